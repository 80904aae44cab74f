#include "moves/move_watch.h"

#include <deque>

#include <moldau/runtime/backoff.h>

namespace moldau::cli {

using runtime::Task;

namespace {

constexpr runtime::Duration first_poll_interval = std::chrono::milliseconds(100);
constexpr runtime::Duration last_poll_interval = std::chrono::seconds(2);
/// Between lines of progress where standard error is no terminal.
constexpr runtime::Duration log_interval = std::chrono::seconds(10);
/// Longer than the window of a throttle, which copies in bursts.
constexpr runtime::Duration rate_window = std::chrono::seconds(60);
constexpr runtime::Duration min_rate_window = std::chrono::seconds(3);

class MoveWatch {
 public:
    explicit MoveWatch(const Context& context)
        : context_(context), shard_(context.world.shard), interrupt_(shard_), shown_at_(shard_.now()) {
        context_.world.on_interrupt([this] {
            is_interrupted_ = true;
            interrupt_.notify_all();
        });
    }
    ~MoveWatch() {
        context_.world.on_interrupt({});
        if (has_open_line_) context_.world.terminal.write_status("");
    }
    MoveWatch(const MoveWatch&) = delete;
    MoveWatch& operator=(const MoveWatch&) = delete;

    // Brokers and controllers may restart meanwhile, so only failures that last for the whole timeout count.
    Task<Outcome<>> wait(const PollMoves& poll_moves, std::string_view continuation) {
        runtime::TimePoint deadline = context_.session.deadline();
        for (runtime::Backoff polls(first_poll_interval, last_poll_interval);;) {
            const Outcome<bool> is_done = co_await poll(poll_moves);
            if (is_done && *is_done) co_return Outcome<>();
            if (is_done) deadline = context_.session.deadline();
            if (!is_done && (shard_.now() >= deadline || is_done.error().code == FailureKind::denied))
                co_return failed(is_done.error().code, fmt::format("{}. {}", is_done.error().message, continuation));
            if (!is_interrupted_)
                static_cast<void>(co_await interrupt_.wait(runtime::after(shard_.now(), polls.next())));
            if (is_interrupted_) co_return failed(FailureKind::other, fmt::format("interrupted. {}", continuation));
        }
    }

 private:
    Task<Outcome<bool>> poll(const PollMoves& poll_moves) {
        CLI_CO_TRY(progress, co_await poll_moves());
        if (progress.running == 0) co_return true;
        progress.bytes_per_second = measure_rate(progress.missing_bytes);
        show(progress);
        co_return false;
    }

    std::int64_t measure_rate(std::int64_t missing_bytes) {
        const runtime::TimePoint now = shard_.now();
        samples_.emplace_back(now, missing_bytes);
        while (now - samples_.front().first > rate_window) samples_.pop_front();
        const auto [then, missing_then] = samples_.front();
        if (now - then < min_rate_window) return 0;
        return (missing_then - missing_bytes) * 1000 / ((now - then) / std::chrono::milliseconds(1));
    }

    void show(const MoveProgress& progress) {
        Terminal& terminal = context_.world.terminal;
        if (terminal.error_is_terminal()) {
            terminal.write_status(progress_text(progress));
            has_open_line_ = true;
        } else if (shard_.now() - shown_at_ >= log_interval) {
            context_.note("{}", progress_text(progress));
            shown_at_ = shard_.now();
        }
    }

    const Context& context_;
    runtime::Shard& shard_;
    runtime::Signal interrupt_;
    bool is_interrupted_ = false;
    bool has_open_line_ = false;
    runtime::TimePoint shown_at_;
    std::deque<std::pair<runtime::TimePoint, std::int64_t>> samples_;
};

}  // namespace

Task<Outcome<>> watch_moves(const Context& context, PollMoves poll_moves, std::string_view continuation) {
    MoveWatch watch(context);
    co_return co_await watch.wait(poll_moves, continuation);
}

}  // namespace moldau::cli
