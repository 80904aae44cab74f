// The numbers behind the charts of throughput, for one topic or for all. The page begins with the node's history, and
// derives further rates from totals. Longer spans come from the timestamps in the logs.

#include <moldau/client/offsets.h>

#include "api/log_figures.h"
#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

constexpr std::int64_t history_steps = 48;
constexpr std::int64_t max_history_ms = 366 * std::int64_t{86'400'000};

/// Wraps, so that the difference of two sums is right even if they overflow.
std::uint64_t sum_of(const client::PartitionOffsets& offsets) {
    std::uint64_t sum = 0;
    for (const auto& [partition, offset] : offsets) sum += static_cast<std::uint64_t>(offset.value());
    return sum;
}

}  // namespace

Reply get_totals(Call& call) {
    client::Session& session = call.session;
    const std::optional<std::string> topic = call.input.optional_text("topic");
    const bool wants_bytes = call.input.flag("with_bytes");
    const bool wants_past = call.input.flag("with_past");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(partitions, co_await fetch_partitions(session, topic));
    if (!topic) std::erase_if(partitions, [&](const auto& each) { return is_internal(session.cluster(), each.topic); });
    const client::PartitionOffsets ends = co_await read_offsets(session, partitions, client::latest_offset);
    Json json;
    json.begin_object().field("time", session.shard().clock().wall_time().value());
    json.field("partitions", ends.size()).field("records", std::to_string(sum_of(ends)));
    std::optional<WrittenBytes> written;
    if (wants_bytes) written = co_await read_written_bytes(session, partitions);
    if (written) {
        std::int64_t bytes = 0;
        std::uint32_t leaders_hash = 0;
        for (const auto& [partition, count] : written->counts) {
            bytes += count;
            leaders_hash = 31 * leaders_hash + static_cast<std::uint32_t>(written->leaders[partition].value());
        }
        json.field("bytes", bytes).field("sized_partitions", written->counts.size()).field("leaders", leaders_hash);
        json.field("read_bytes", written->read_bytes).field("commit_time_us", written->commit_time_us);
        json.field("timed_commits", written->timed_commits);
    }
    if (wants_past) {
        std::vector<std::string> topics;
        for (const client::TopicPartition& each : partitions)
            if (each.partition == 0) topics.push_back(each.topic);
        call.histories.records.write_sums(json.key("past_records"), topics);
        // Without any count, no broker has confirmed the user's right to see bytes.
        if (written && !written->counts.empty()) call.histories.bytes.write_sums(json.key("past_bytes"), topics);
    }
    co_return json_response(json.end_object());
}

/// Returns the number of offsets in each step of the last `span_ms`.
Reply get_history(Call& call) {
    client::Session& session = call.session;
    const std::string topic = call.input.text("topic");
    const std::int64_t step_ms = call.input.integer("span_ms", history_steps, max_history_ms) / history_steps;
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(partitions, co_await fetch_partitions(session, topic));
    const Timestamp now = session.shard().clock().wall_time();
    client::PartitionOffsets later = co_await read_offsets(session, partitions, client::latest_offset);
    std::erase_if(partitions, [&later](const auto& each) { return !later.contains(each); });
    client::Outage outage(session.shard());
    Json json;
    json.begin_object().field("step_ms", step_ms).key("steps").begin_array();
    for (std::int64_t step = 1; step <= history_steps; ++step) {
        const Timestamp begin = now - step * step_ms;
        MOLDAU_CO_TRY(found, co_await client::list_offsets(session, partitions, begin, false, outage));
        const std::uint64_t sum = sum_of(later);
        for (const auto& [partition, offset] : found)
            if (offset != no_offset) later[partition] = std::min(later[partition], offset);
        json.begin_object().field("time", begin.value() + step_ms).field("records", sum - sum_of(later)).end_object();
    }
    co_return json_response(json.end_array().end_object());
}

}  // namespace moldau::console
