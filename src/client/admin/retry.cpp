#include <algorithm>

#include <moldau/client/retry.h>

namespace moldau::client {

runtime::Task<Outcome<>> retry_until(Session& session, runtime::TimePoint deadline,
                                     std::function<runtime::Task<Outcome<std::optional<WaitReason>>>()> step,
                                     runtime::Duration interval) {
    runtime::Shard& shard = session.shard();
    while (true) {
        const Outcome<std::optional<WaitReason>> reason = co_await step();
        if (reason && !*reason) co_return Outcome<>();
        if (!reason && !reason.error().retriable) co_return std::unexpected(reason.error());
        if (shard.now() >= deadline)
            co_return failed(FailureKind::timed_out, reason ? **reason : reason.error().message);
        co_await runtime::sleep_until(shard, std::min(deadline, runtime::after(shard.now(), interval)));
    }
}

}  // namespace moldau::client
