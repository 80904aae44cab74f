#include <exception>

#include <boost/asio/co_spawn.hpp>

#include <moldau/runtime/async.h>

namespace moldau::runtime {

void spawn(Shard& shard, Task<void> task) {
    boost::asio::co_spawn(shard.executor(), std::move(task), [](std::exception_ptr failure) {
        if (failure) std::rethrow_exception(failure);
    });
}

namespace {

Task<void> run_and_return(Shard& home, FunctionRef<Task<void>()> make, Handler<> done) {
    co_await make();
    home.post([done = std::move(done)]() mutable { std::move(done)(); });
}

Task<void> run_elsewhere(Shard& home, Shard& target, FunctionRef<Task<void>()> make) {
    co_await async<>([&](Handler<> done) {
        target.post([&home, &target, make, done = std::move(done)]() mutable {
            spawn(target, run_and_return(home, make, std::move(done)));
        });
    });
}

}  // namespace

Task<void> detail::call_there(FunctionRef<void(Work&)> post, Shard& home, FunctionRef<void()> call) {
    co_await async<>(
        [&](Handler<> done) { post(*new CallWork<FunctionRef<void()>, void>(call, home, std::move(done))); });
}

Task<void> detail::run_there(Shard& home, Shard& target, FunctionRef<Task<void>()> make) {
    return &home == &target ? make() : run_elsewhere(home, target, make);
}

Signal::~Signal() {
    // A dropped handler may end coroutines that use this signal: let them find it empty.
    const std::list<Waiter> waiters = std::exchange(waiters_, {});
    for (const Waiter& waiter : waiters) shard_.timers().cancel(waiter.timer);
}

void Signal::add(TimePoint deadline, Handler<bool> handler) {
    const auto waiter = waiters_.emplace(waiters_.end());
    waiter->timer =
        shard_.timers().add(deadline, [this, &shard = shard_, waiter, handler = std::move(handler)]() mutable {
            const bool notified = waiter->notified;
            if (!notified) waiters_.erase(waiter);
            shard.post([handler = std::move(handler), notified]() mutable { std::move(handler)(notified); });
        });
}

// A shard that has ended destroys a woken coroutine at once. It may own this signal, so no member is used afterwards.
void Signal::notify_all() {
    if (waiters_.empty()) return;
    TimerQueue& timers = shard_.timers();
    for (Waiter& waiter : std::exchange(waiters_, {})) {
        waiter.notified = true;
        if (auto complete = timers.take(waiter.timer)) complete();  // An ended shard may have dropped it.
    }
}

Task<void> next_slice(Shard& shard) {
    co_await async<>(
        [&shard](Handler<> done) { shard.post_slice(*new detail::CallableWork<Handler<>>(std::move(done))); });
}

Mutex::Lock::~Lock() {
    if (!line_) return;
    const bool was_held = place_ == line_->begin();
    line_->erase(place_);
    if (was_held && !line_->empty()) line_->front().turn.notify_all();
}

Task<Mutex::Lock> Mutex::lock(TimePoint deadline, bool is_urgent) {
    Lock lock;
    lock.line_ = line_;
    auto next = line_->end();
    if (is_urgent && !line_->empty())
        next = std::find_if(std::next(line_->begin()), next, [](const Place& place) { return !place.is_urgent; });
    lock.place_ = line_->emplace(next, shard_, is_urgent);
    while (lock.place_ != lock.line_->begin())
        if (!co_await lock.place_->turn.wait(deadline)) co_return Lock();
    co_return lock;
}

Task<bool> Gate::close(TimePoint deadline) {
    closing_ = true;
    while (inside_ > 0)
        if (!co_await left_.wait(deadline)) co_return inside_ == 0;
    co_return true;
}

void Gate::leave() {
    --inside_;
    if (inside_ == 0) left_.notify_all();
}

}  // namespace moldau::runtime
