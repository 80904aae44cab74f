#include <moldau/node/active_controller.h>

namespace moldau::node {

runtime::Task<Result<>> ActiveController::send(runtime::Shard& home, RemoteCall call, runtime::TimePoint deadline,
                                               const net::Origin* origin) {
    return runtime::run_on(home, first_,
                           [this, call, deadline, origin] { return remote_.ask(call, deadline, origin); });
}

runtime::Task<Result<Offset>> ActiveController::decide(runtime::Shard& home, Proposal proposal, RemoteCall call,
                                                       runtime::Duration timeout, const net::Origin* origin) {
    const runtime::TimePoint deadline = runtime::after(home.now(), timeout);
    while (!local_.is_active()) {
        const Result<> sent = co_await send(home, call, deadline, origin);
        if (sent) co_return no_offset;
        if (sent.error().code != Errc::would_block) co_return std::unexpected(sent.error());
        if (home.now() >= deadline) co_return fail(Errc::timed_out, "this node has been elected, and is not ready yet");
        co_await runtime::sleep_until(home, runtime::after(home.now(), std::chrono::milliseconds(1)));
    }
    co_return co_await local_.ask(home, proposal, timeout);
}

runtime::Task<Result<>> ActiveController::decide_and_show(runtime::Shard& home, Proposal proposal, RemoteCall call,
                                                          ImageTest shows_it, runtime::Duration timeout,
                                                          const net::Origin* origin) {
    const runtime::TimePoint deadline = runtime::after(home.now(), timeout);
    MOLDAU_CO_TRY(end, co_await decide(home, proposal, call, timeout, origin));
    co_return co_await runtime::run_on(home, first_, [&] { return wait_until_shown(end, shows_it, deadline); });
}

runtime::Task<Result<>> ActiveController::wait_until_shown(Offset end, ImageTest shows_it,
                                                           runtime::TimePoint deadline) {
    while (end == no_offset ? !shows_it(*image_) : published_end_ < end) {
        if (closed_) co_return fail(Errc::closed, "this node stops");
        if (!co_await changed_.wait(deadline))
            co_return fail(Errc::timed_out, "the change is recorded but has not taken effect yet; check again later");
    }
    co_return Result<>{};
}

void ActiveController::on_published(Offset end, std::shared_ptr<const metadata::Image> image) {
    published_end_ = end;
    image_ = std::move(image);
    changed_.notify_all();
}

void ActiveController::give_up() {
    closed_ = true;
    changed_.notify_all();
    remote_.give_up();
}

runtime::Task<void> ActiveController::close() {
    give_up();
    co_await remote_.close();
}

}  // namespace moldau::node
