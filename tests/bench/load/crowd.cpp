#include "crowd.h"

#include <array>
#include <cstdio>
#include <sys/epoll.h>

namespace moldau::bench {

void run(const Options& options, const Crowd& crowd) {
    if (options.number("gated", 0) != 0) {
        std::puts("");
        std::fflush(stdout);
        std::getchar();
    }
    const int poller = ::epoll_create1(0);
    const auto start = Clock::now();
    const auto end = start + std::chrono::milliseconds(options.number("ms", 1000));
    for (const auto& client : crowd) {
        epoll_event event{.events = EPOLLIN, .data = {.ptr = client.get()}};
        if (::epoll_ctl(poller, EPOLL_CTL_ADD, client->descriptor(), &event) != 0) fail("cannot watch a socket");
        client->send();
    }
    Report report;
    std::array<epoll_event, 64> events{};
    for (std::size_t waiting = crowd.size(); waiting > 0;) {
        const int count = ::epoll_wait(poller, events.data(), events.size(), timeout_ms);
        if (count <= 0) fail("the broker does not respond");
        for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
            CrowdClient& client = *static_cast<CrowdClient*>(event.data.ptr);
            const std::int64_t before = report.records;
            client.receive(report);
            if (report.records > before) report.seconds = seconds_since(start);
            if (Clock::now() < end || client.is_behind()) {
                client.send();
            } else {
                --waiting;
            }
        }
    }
    ::close(poller);
    print(std::move(report));
}

}  // namespace moldau::bench
