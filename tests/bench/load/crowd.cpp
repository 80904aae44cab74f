#include "crowd.h"

#include <array>
#include <cstdio>
#include <queue>
#include <sys/epoll.h>
#include <sys/prctl.h>

namespace moldau::bench {
namespace {

class CrowdRun {
 public:
    CrowdRun(const Options& options, const Crowd& crowd)
        : crowd_(crowd),
          end_(start_ + std::chrono::milliseconds(options.number("ms", 1000))),
          due_(crowd.size()),
          running_(crowd.size()) {
        ::prctl(PR_SET_TIMERSLACK, 1);
        for (std::size_t i = 0; i < crowd.size(); ++i) {
            epoll_event event{.events = EPOLLIN, .data = {.u64 = i}};
            if (::epoll_ctl(poller_, EPOLL_CTL_ADD, crowd[i]->descriptor(), &event) != 0) fail("cannot watch a socket");
            send_at(start_ + crowd[i]->interval() * static_cast<std::int64_t>(i) / std::ssize(crowd), i);
        }
    }
    CrowdRun(const CrowdRun&) = delete;
    CrowdRun& operator=(const CrowdRun&) = delete;
    ~CrowdRun() { ::close(poller_); }

    Report run() {
        std::array<epoll_event, 64> events{};
        while (running_ > 0) {
            for (; !paused_.empty() && paused_.top().first <= Clock::now(); paused_.pop())
                crowd_[paused_.top().second]->send();
            const std::chrono::nanoseconds wait = paused_.empty()
                                                      ? std::chrono::milliseconds(timeout_ms)
                                                      : std::max(paused_.top().first - Clock::now(), Clock::duration());
            const timespec limit{.tv_sec = wait.count() / std::nano::den, .tv_nsec = wait.count() % std::nano::den};
            const int count = ::epoll_pwait2(poller_, events.data(), events.size(), &limit, nullptr);
            if (count < 0 || (count == 0 && paused_.empty())) fail("the broker does not respond");
            for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count)))
                on_response(event.data.u64);
        }
        return std::move(report_);
    }

 private:
    using Paused = std::pair<Clock::time_point, std::size_t>;

    void send_at(Clock::time_point due, std::size_t client) {
        due_[client] = due;
        if (due <= Clock::now()) return crowd_[client]->send();
        paused_.emplace(due, client);
    }

    void on_response(std::size_t number) {
        CrowdClient& client = *crowd_[number];
        const std::int64_t before = report_.records;
        client.receive(report_);
        if (report_.records > before) report_.seconds = seconds_since(start_);
        if (client.interval() > Clock::duration()) report_.latencies_us.push_back(seconds_since(due_[number]) * 1e6);
        if (Clock::now() < end_ || client.is_behind()) {
            send_at(due_[number] + client.interval(), number);
        } else {
            --running_;
        }
    }

    const Crowd& crowd_;
    const int poller_ = ::epoll_create1(0);
    const Clock::time_point start_ = Clock::now();
    const Clock::time_point end_;
    std::vector<Clock::time_point> due_;  // of each client's last request
    std::priority_queue<Paused, std::vector<Paused>, std::greater<>> paused_;
    std::size_t running_;
    Report report_;
};

}  // namespace

void wait_at_gate(const Options& options) {
    if (options.number("gated", 0) == 0) return;
    std::puts("");
    std::fflush(stdout);
    std::getchar();
}

void run(const Options& options, const Crowd& crowd) {
    wait_at_gate(options);
    print(CrowdRun(options, crowd).run());
}

}  // namespace moldau::bench
