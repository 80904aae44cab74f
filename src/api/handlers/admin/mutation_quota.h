#pragma once
// The quota controller_mutation_rate (KIP-599), which counts the partitions that a client creates and deletes. It is
// kept on the node of the active controller. A request is throttled as a whole.

#include <moldau/api/security.h>
#include <moldau/protocol/messages/create_topics.h>

#include "../../security/quotas.h"
#include "../controller_call.h"

namespace moldau::api {

/// As decide(). From `first_strict_version` on, a client over its quota gets Errc::would_block, which stands for
/// THROTTLING_QUOTA_EXCEEDED; older ones are only delayed. `count(image before, response)` returns the partitions.
template <class Request, class Count>
runtime::Task<Result<typename Request::Response>> decide_mutation(Call& call, const Request& request,
                                                                  std::int16_t first_strict_version, Count count) {
    runtime::Shard& shard = call.shard();
    const bool is_strict = call.version() >= first_strict_version;
    const runtime::Duration timeout = patience_of(request.timeout_ms);
    const auto image = call.shell.node.view(shard).image;
    std::optional<Meter> meter;
    if (!image->client_quotas.empty() && call.shell.node.controller().is_here())
        meter = call.shell.security->quotas->find(*image, call.request, QuotaKind::mutations, shard.now());
    if (const auto debt = meter ? meter->charge(0, shard.now()) : runtime::Duration(); is_strict && debt.count() > 0) {
        throttle(call.request, debt, shard.now());
        co_return fail(Errc::would_block, "The client exceeds its controller_mutation_rate.");
    }

    auto answer = co_await decide(call, request, timeout);
    // A remote controller is asked in the newest version, whose error an old client does not know.
    if (answer && !is_strict && !meter && answer->throttle_time_ms > 0 && count(*image, *answer) == 0) {
        co_await runtime::sleep_until(
            shard, shard.now() + std::min(timeout, runtime::duration_of_ms(answer->throttle_time_ms)));
        answer = co_await decide(call, request, timeout);
    }
    if (answer && meter)
        throttle(call.request, meter->charge(static_cast<double>(count(*image, *answer)), shard.now()), shard.now());
    co_return answer;
}

/// Creates topics that a client has not asked for. They count against its quota, which is then always strict.
inline auto create_for_client(Call& call, const protocol::CreateTopicsRequest& request) {
    return decide_mutation(call, request, 0, [](const metadata::Image&, const auto& response) {
        std::int64_t partitions = 0;
        for (const auto& topic : response.topics) partitions += std::max(topic.num_partitions, 0);
        return partitions;
    });
}

}  // namespace moldau::api
