// GetTelemetrySubscriptions and PushTelemetry, version 0: a client learns which of its metrics are wanted, and pushes
// them. As in Apache Kafka neither needs a right.

#include <moldau/base/log.h>
#include <moldau/protocol/messages/get_telemetry_subscriptions.h>
#include <moldau/protocol/messages/push_telemetry.h>
#include <moldau/runtime/milliseconds.h>

#include "api_entry.h"
#include "client_telemetry.h"
#include "handlers.h"

namespace moldau::api {
namespace {

using protocol::Codec;
using protocol::ErrorCode;
using protocol::GetTelemetrySubscriptionsRequest;
using protocol::PushTelemetryRequest;

telemetry::Client client_of(const Call& call, const Uuid& instance) {
    const net::Peer& peer = call.peer();
    return {.instance = instance,
            .id = call.request.client_id,
            .software_name = peer.client_software_name,
            .software_version = peer.client_software_version,
            .address = peer.address.host,
            .port = peer.address.port};
}

Answer<protocol::GetTelemetrySubscriptionsResponse> get_subscriptions(Call& call,
                                                                      GetTelemetrySubscriptionsRequest& request) {
    ClientTelemetry& state = *call.shell.telemetry;
    const telemetry::Client client = client_of(
        call, request.client_instance_id.is_zero() ? call.shard().random().uuid() : request.client_instance_id);
    const telemetry::Admission admission = co_await runtime::call_on(call.shard(), state.shard, [&] {
        return state.instances.get(*call.shell.node.view(state.shard).image, client, runtime::to_ms(state.shard.now()));
    });
    protocol::GetTelemetrySubscriptionsResponse response{.error_code = admission.error};
    if (admission.error != ErrorCode::none) co_return response;
    response.client_instance_id = client.instance;
    response.subscription_id = admission.subscription_id;
    for (const Codec codec : {Codec::zstd, Codec::lz4, Codec::gzip, Codec::snappy})
        response.accepted_compression_types.push_back(static_cast<std::int8_t>(codec));
    response.push_interval_ms = admission.subscription.interval_ms;
    response.telemetry_max_bytes = state.max_push_bytes;
    response.delta_temporality = true;
    response.requested_metrics.assign(admission.subscription.prefixes.begin(), admission.subscription.prefixes.end());
    co_return response;
}

/// On the first shard.
runtime::Task<ErrorCode> take_push(const node::Node& node, ClientTelemetry& state, const telemetry::Client& client,
                                   const PushTelemetryRequest& request) {
    const ByteView payload = request.metrics;
    const auto max_bytes = static_cast<std::size_t>(state.max_push_bytes);
    const telemetry::Push push{request.subscription_id, request.terminating, request.compression_type,
                               payload.size() > max_bytes};
    const telemetry::Admission admission =
        state.instances.push(*node.view(state.shard).image, client, push, runtime::to_ms(state.shard.now()));
    if (admission.error != ErrorCode::none) state.series.count_rejected_push();
    if (admission.error != ErrorCode::none || payload.empty()) co_return admission.error;

    while (std::exchange(state.is_decoding, true)) co_await state.decoded.wait();
    Result<telemetry::Points> points = co_await runtime::run_blocking(node.disk(), state.shard, [&] {
        return telemetry::decode_points(static_cast<Codec>(push.compression), payload, max_bytes, client,
                                        admission.subscription);
    });
    state.is_decoding = false;
    state.decoded.notify_all();
    if (!points) {
        state.series.count_rejected_push();
        if (state.undecodable_push.is_due(state.shard.now()))
            log::warn("the metrics of client {} at {} cannot be read: {}", client.id, client.address,
                      points.error().message);
        co_return ErrorCode::invalid_record;
    }
    // Points above the limits are no error, because Java stops its telemetry after one.
    const std::uint64_t dropped_before = state.series.counters().dropped_points;
    state.series.add(client.id, std::move(*points), runtime::to_ms(state.shard.now()),
                     telemetry::lifetime_ms(admission.subscription));
    if (state.series.counters().dropped_points > dropped_before && state.dropped_points.is_due(state.shard.now()))
        log::warn("metrics of client {} exceed the limits and are dropped; subscribe to fewer metrics or clients",
                  client.id);
    co_return ErrorCode::none;
}

Answer<protocol::PushTelemetryResponse> push_telemetry(Call& call, PushTelemetryRequest& request) {
    ClientTelemetry& state = *call.shell.telemetry;
    const telemetry::Client client = client_of(call, request.client_instance_id);
    const ErrorCode error = co_await runtime::run_on(
        call.shard(), state.shard, [&] { return take_push(call.shell.node, state, client, request); });
    co_return protocol::PushTelemetryResponse{.error_code = error};
}

}  // namespace

std::vector<ServedApi> telemetry_apis() {
    return {api<GetTelemetrySubscriptionsRequest, get_subscriptions>(), api<PushTelemetryRequest, push_telemetry>()};
}

bool is_disabled_telemetry_api(const ClientTelemetry* telemetry, std::int16_t api_key) {
    if (telemetry != nullptr) return false;
    return api_key == GetTelemetrySubscriptionsRequest::api_key || api_key == PushTelemetryRequest::api_key;
}

}  // namespace moldau::api
