#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/base/byte_parts.h>
#include <moldau/base/log.h>
#include <moldau/storage/journal.h>

namespace moldau::storage {
namespace {

/// A cloud volume writes about so much in the time that it charges for the sync of a segment.
constexpr std::uint64_t largest_journal_entry_bytes = 64 << 10;
constexpr std::uint64_t largest_journal_backlog_bytes = 4 << 20;
constexpr std::uint64_t smallest_growth_bytes = 64 << 10;
/// Producers wait while the zeros are written.
constexpr std::uint64_t largest_growth_bytes = 1 << 20;
/// Each log syncs its segment once for each file, so this is the average gain of such a sync.
constexpr std::uint64_t file_bytes_per_log = 192 << 10;
constexpr std::array<std::uint8_t, runtime::File::direct_block_bytes> zero_block{};
constexpr std::uint64_t least_direct_file_bytes = 4 * zero_block.size();
/// Between the syncs of a local disk and those of a cloud volume.
constexpr runtime::Duration slow_write_time = std::chrono::microseconds(700);
constexpr int slow_writes_of_32 = 24;

}  // namespace

Journal::Journal(runtime::Disk& disk, JournalOptions options)
    : disk_(disk),
      options_(std::move(options)),
      block_bytes_(options_.max_bytes / journal_file_names.size() >= least_direct_file_bytes ? zero_block.size() : 1),
      next_{.generation = (options_.random >> 2) | (1ULL << 62)} {}

std::size_t Journal::max_entry_bytes() const {
    return std::min(largest_journal_entry_bytes, max_file_bytes() / 4);
}

std::size_t Journal::max_pending_bytes() const {
    return std::min(largest_journal_backlog_bytes, max_file_bytes() / 2);
}

// A log holds one pin at most.
std::uint64_t Journal::allowed_file_bytes() const {
    const auto logs = static_cast<std::uint64_t>(files_[0].pins.use_count() + files_[1].pins.use_count());
    const std::uint64_t wanted = whole_blocks(std::max(logs * file_bytes_per_log, options_.base_bytes / files_.size()));
    return std::min(wanted, max_file_bytes() / block_bytes_ * block_bytes_);
}

bool Journal::is_slow() const {
    return std::popcount(slow_writes_.load(std::memory_order_relaxed)) >= slow_writes_of_32;
}

void Journal::subscribe(runtime::Shard& home, OnSwitch on_switch) {
    shared_.with([&](Shared& shared) { shared.subscribers.push_back({&home, std::move(on_switch)}); });
}

void Journal::submit(JournalEntries entries, std::size_t appends, runtime::Shard& home, Done done) {
    MOLDAU_ASSERT(entries.size() > 0);
    bool is_gathered = false;
    const bool had_writer = shared_.with([&](Shared& shared) {
        shared.pending.push_back({std::move(entries), appends, &home, std::move(done)});
        shared.pending_appends += appends;
        is_gathered = shared.awaited_appends > 0 && shared.pending_appends >= shared.awaited_appends;
        if (is_gathered) shared.awaited_appends = 0;
        return std::exchange(shared.has_writer, true);
    });
    if (is_gathered) gathered_.notify();
    if (!had_writer) runtime::post_journal_write(disk_, [self = shared_from_this()] { self->write_pending(); });
}

void Journal::write_pending() {
    while (take_group()) {
        const runtime::Clock& clock = group_.front().home->clock();
        const runtime::TimePoint begin = clock.now();
        const Result<Pin> pin = failure_ ? std::unexpected(*failure_) : write_group();
        if (!pin && !is_shortage(pin.error())) failure_ = pin.error();
        const runtime::Duration pause = begin - std::exchange(written_at_, clock.now());
        const runtime::Duration took = written_at_ - begin;
        slow_writes_ = slow_writes_ << 1 | (took >= std::max(slow_write_time, pause) ? 1U : 0U);
        std::size_t written = 0;
        for (Submission& each : group_) {
            written += each.appends;
            each.entries = {};  // so that the shards free the requests' buffers, which is cheaper there
        }
        // Before the results are posted, because their producers may return at once.
        const JournalLinger::Wait wait = linger_.on_written(
            took, written, shared_.with([](const Shared& shared) { return shared.pending_appends; }));
        for (Submission& each : group_) each.home->post([done = std::move(each.done), pin]() mutable { done(pin); });
        group_.clear();
        if (wait.appends > 0) linger(wait);
    }
}

void Journal::linger(const JournalLinger::Wait& wait) {
    const bool lacks_appends = shared_.with([&](Shared& shared) {
        shared.awaited_appends = shared.pending_appends < wait.appends ? wait.appends : 0;
        return shared.awaited_appends > 0;
    });
    if (lacks_appends) disk_.pause_journal_write(gathered_, wait.time);
}

bool Journal::take_group() {
    return shared_.with([this](Shared& shared) {
        MOLDAU_ASSERT(shared.has_writer && group_.empty());
        std::uint64_t size = journal_file_header_bytes + journal_group_header_bytes;
        for (Submission& each : shared.pending) {
            size += each.entries.size();
            if (!group_.empty() && size > allowed_file_bytes()) break;
            shared.pending_appends -= each.appends;
            group_.push_back(std::move(each));
        }
        shared.pending.erase(shared.pending.begin(), shared.pending.begin() + std::ssize(group_));
        shared.awaited_appends = 0;
        shared.has_writer = !group_.empty();
        return shared.has_writer;
    });
}

Result<Journal::Pin> Journal::write_group() {
    MOLDAU_ASSERT(!group_.empty() && !failure_);
    parts_.assign(2, {});  // for the last block's bytes and the header
    for (const Submission& each : group_) each.entries.add_parts_to(parts_);
    const std::uint64_t size = journal_group_header_bytes + size_of_parts(parts_);
    const Result<> room = current_ ? grow(files_[next_.generation % 2], position_ + size) : Result<>();
    if (!room && !is_shortage(room.error())) return std::unexpected(room.error());
    if (!room || !current_) MOLDAU_CHECK(switch_file(size));

    MOLDAU_ASSERT(current_ && *current_ == next_.generation);
    MOLDAU_ASSERT(position_ >= journal_file_header_bytes);
    MOLDAU_ASSERT(position_ + size <= files_[next_.generation % 2].size_bytes);
    const auto header = encode_journal_group_header(next_, std::span(parts_).subspan(2));
    parts_[1] = header;
    MOLDAU_CHECK(append_parts(files_[next_.generation % 2]));
    ++next_.sequence;
    return current_;
}

Result<> Journal::append_parts(File& file) {
    MOLDAU_ASSERT(last_block_.size() == position_ % block_bytes_);
    parts_.front() = last_block_;
    const std::uint64_t begin = position_ - last_block_.size();
    const std::size_t size = size_of_parts(parts_);
    parts_.push_back(ByteView(zero_block).first(whole_blocks(size) - size));
    MOLDAU_CHECK(file.handle->write_at(parts_, begin));
    MOLDAU_CHECK(file.handle->sync());
    if (begin == 0) {
        file.first_block.resize(block_bytes_);
        copy_from_parts(parts_, 0, file.first_block);
    }
    // The first part points into `last_block_`.
    std::array<std::uint8_t, zero_block.size()> memory;  // NOLINT(cppcoreguidelines-pro-type-member-init): filled next
    const MutableBytes rest = MutableBytes(memory).first(size % block_bytes_);
    copy_from_parts(parts_, size - rest.size(), rest);
    last_block_.assign(rest.begin(), rest.end());
    position_ = begin + size;
    return {};
}

Result<> Journal::grow(File& file, std::uint64_t size_bytes) {
    MOLDAU_ASSERT(file.handle && file.size_bytes <= max_file_bytes());
    if (size_bytes <= file.size_bytes) return {};
    const std::uint64_t step = std::clamp(file.size_bytes, smallest_growth_bytes, largest_growth_bytes);
    const std::uint64_t target =
        std::min(whole_blocks(std::max(size_bytes, file.size_bytes + step)), allowed_file_bytes());
    if (target < size_bytes || !options_.reserve(target - file.size_bytes))
        return fail(Errc::no_space, "the journal cannot grow");
    // The page cache gets the file page by page, so that it holds small units: each sync writes only a few pages.
    const std::uint64_t bytes_per_write = file.is_direct ? largest_growth_bytes : zero_block.size();
    std::vector<ByteView> zeros;
    while (file.size_bytes < target) {
        const std::uint64_t size = std::min(bytes_per_write, target - file.size_bytes);
        zeros.assign(std::max<std::size_t>(size / zero_block.size(), 1),
                     ByteView(zero_block).first(std::min<std::uint64_t>(size, zero_block.size())));
        MOLDAU_CHECK(file.handle->write_at(zeros, file.size_bytes));
        file.size_bytes += size;
    }
    return {};
}

Result<> Journal::switch_file(std::uint64_t group_bytes) {
    const JournalGroupId first{next_.generation + 1, next_.sequence};
    File& file = files_[first.generation % 2];
    if (!file.pins.expired()) return fail(Errc::no_space, "the journal is full");
    if (!file.handle) {
        const std::string path = runtime::join_path(options_.directory, journal_file_names[first.generation % 2]);
        MOLDAU_TRY(handle, disk_.open(path, runtime::OpenMode::create));
        file.handle = std::move(handle);
        file.is_direct = block_bytes_ > 1 && file.handle->bypass_cache();
        if (block_bytes_ > 1 && !file.is_direct)
            log::info("{}: the file system rejects direct writes, so the journal uses the page cache", path);
    }
    MOLDAU_CHECK(grow(file, journal_file_header_bytes + group_bytes));
    // The header has a sync of its own. Otherwise a torn first group would look like damage to the old generation.
    const auto header = encode_journal_file_header(first);
    // The old groups in its block stay, because they count until the new header is on the disk.
    file.first_block.resize(whole_blocks(header.size()));
    std::ranges::copy(header, file.first_block.begin());
    const ByteView parts[] = {file.first_block};
    MOLDAU_CHECK(file.handle->write_at(parts, 0));
    MOLDAU_CHECK(file.handle->sync());
    if (!file.has_durable_name) MOLDAU_CHECK(disk_.sync_directory(options_.directory));
    file.has_durable_name = true;

    next_ = first;
    position_ = header.size();
    last_block_.assign(header.end() - header.size() % block_bytes_, header.end());
    file.pins = current_ = std::make_shared<const std::uint64_t>(first.generation);
    for (const Subscriber& each : shared_.with([](const Shared& shared) { return shared.subscribers; }))
        each.home->post([on_switch = each.on_switch, first] { on_switch(first.generation); });
    return {};
}

}  // namespace moldau::storage
