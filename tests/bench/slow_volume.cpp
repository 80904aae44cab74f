// Turns a file into the content of an imitated cloud volume: `slow_volume FILE BYTES`. Put a loop device on it.
//
// It serves the file through FUSE from its memory until the file is unmounted. It prints a line when it is ready. Each
// read and write takes 1 ms. Together they get 3,000 operations of up to 256 KiB and 125 MB a second, like a gp3 volume
// of Amazon. Needs root.

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <deque>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <span>
#include <string>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::nanoseconds latency = std::chrono::milliseconds(1);
constexpr std::chrono::nanoseconds time_per_operation(std::nano::den / 3000);
constexpr std::chrono::nanoseconds time_per_byte(std::nano::den / 125'000'000);
/// Unused allowance lasts so long.
constexpr std::chrono::milliseconds burst{10};
constexpr std::uint32_t max_operation_bytes = 256 << 10;
constexpr std::uint32_t page_bytes = 4096;

template <class T>
T load(std::span<const char> bytes) {
    T value{};
    std::memcpy(&value, bytes.data(), std::min(sizeof value, bytes.size()));
    return value;
}

class Volume {
 public:
    Volume(int device, std::span<char> content) : device_(device), content_(content) {}

    void serve() {
        std::vector<char> request(max_operation_bytes + page_bytes);
        while (true) {
            for (; !delayed_.empty() && delayed_.front().due <= Clock::now(); delayed_.pop_front())
                finish(delayed_.front());
            const auto wait = delayed_.empty() ? std::chrono::seconds(1)
                                               : std::max(delayed_.front().due - Clock::now(), Clock::duration());
            const timespec limit{.tv_sec = wait.count() / std::nano::den, .tv_nsec = wait.count() % std::nano::den};
            pollfd readable{.fd = device_, .events = POLLIN, .revents = 0};
            if (::ppoll(&readable, 1, &limit, nullptr) <= 0) continue;
            const ssize_t size = ::read(device_, request.data(), request.size());
            if (size < 0 && errno == ENODEV) return;
            if (size > 0) begin(std::span(request).first(static_cast<std::size_t>(size)));
        }
    }

 private:
    struct Transfer {
        Clock::time_point due;
        std::uint64_t id;
        bool is_read;
        std::span<char> range;
    };

    void respond(std::uint64_t id, int error, void* body = nullptr, std::size_t size = 0) const {
        fuse_out_header header{.len = static_cast<std::uint32_t>(sizeof header + size), .error = -error, .unique = id};
        const std::array<iovec, 2> parts{{{&header, sizeof header}, {body, size}}};
        if (::writev(device_, parts.data(), parts.size()) < 0) std::perror("slow_volume");
    }

    void finish(const Transfer& transfer) const {
        if (transfer.is_read) return respond(transfer.id, 0, transfer.range.data(), transfer.range.size());
        fuse_write_out written{.size = static_cast<std::uint32_t>(transfer.range.size()), .padding = 0};
        respond(transfer.id, 0, &written, sizeof written);
    }

    void delay(std::uint64_t id, bool is_read, std::span<char> range) {
        const Clock::time_point now = Clock::now();
        operations_end_ = std::max(operations_end_, now - burst) + time_per_operation;
        bytes_end_ = std::max(bytes_end_, now - burst) + time_per_byte * std::ssize(range);
        delayed_.push_back({std::max({now, operations_end_, bytes_end_}) + latency, id, is_read, range});
    }

    void begin(std::span<const char> request) {
        const auto header = load<fuse_in_header>(request);
        const auto body = request.subspan(sizeof header);
        if (header.opcode == FUSE_READ || header.opcode == FUSE_WRITE) {
            const auto place = load<fuse_write_in>(body);  // begins like fuse_read_in
            const std::span<char> range = content_.subspan(place.offset, place.size);
            if (header.opcode == FUSE_WRITE) std::ranges::copy(body.subspan(sizeof place), range.begin());
            delay(header.unique, header.opcode == FUSE_READ, range);
        } else if (header.opcode == FUSE_INIT) {
            fuse_init_out limits{};
            limits.major = FUSE_KERNEL_VERSION;
            limits.minor = FUSE_KERNEL_MINOR_VERSION;
            limits.flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES;
            limits.max_background = limits.congestion_threshold = 256;
            limits.max_write = max_operation_bytes;
            limits.max_pages = max_operation_bytes / page_bytes;
            respond(header.unique, 0, &limits, sizeof limits);
        } else if (header.opcode == FUSE_GETATTR) {
            fuse_attr_out status{};
            status.attr_valid = UINT32_MAX;
            status.attr.ino = status.attr.nlink = 1;
            status.attr.size = content_.size();
            status.attr.mode = S_IFREG | S_IRUSR | S_IWUSR;
            respond(header.unique, 0, &status, sizeof status);
        } else if (header.opcode == FUSE_OPEN) {
            fuse_open_out opened{};
            respond(header.unique, 0, &opened, sizeof opened);
        } else if (header.opcode != FUSE_FORGET && header.opcode != FUSE_INTERRUPT) {
            respond(header.unique, ENOSYS);
        }
    }

    int device_;
    std::span<char> content_;
    std::deque<Transfer> delayed_;      // they are due in this order
    Clock::time_point operations_end_;  // when the allowance covers all that has arrived
    Clock::time_point bytes_end_;
};

}  // namespace

int main(int count, char** words) {
    if (count != 3) return 2;
    const std::size_t size = std::stoull(words[2]);
    void* memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    const int device = ::open("/dev/fuse", O_RDWR);
    const std::string options = "rootmode=100000,user_id=0,group_id=0,fd=" + std::to_string(device);
    if (memory == MAP_FAILED || device < 0 || ::mount("slow_volume", words[1], "fuse", 0, options.c_str()) != 0) {
        std::perror("slow_volume");
        return 1;
    }
    ::prctl(PR_SET_TIMERSLACK, 1);
    std::puts("ready");
    std::fflush(stdout);
    Volume(device, {static_cast<char*>(memory), size}).serve();
}
