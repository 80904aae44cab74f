#include <moldau/background/scheduler.h>
#include <moldau/runtime/holding.h>

namespace moldau::background {

void Scheduler::spawn(runtime::Task<void> task) {
    runtime::spawn(shard_, runtime::run_holding(std::move(task), tasks_.enter()));
}

runtime::Task<bool> Scheduler::wait(runtime::TimePoint deadline) {
    if (is_stopped_) co_return false;
    const bool is_woken = co_await changed_.wait(deadline);
    co_return is_woken && !is_stopped_;
}

void Scheduler::stop() {
    if (!std::exchange(is_stopped_, true)) changed_.notify_all();
}

runtime::Task<void> Scheduler::join() {
    stop();
    co_await tasks_.close();
}

}  // namespace moldau::background
