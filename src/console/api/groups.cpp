// Lists, describes, resets and deletes groups of every kind.

#include <moldau/client/admin/group_progress.h>

#include "api/group_survey.h"
#include "api/log_figures.h"
#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

void write_member(Json& json, const client::MemberInfo& member) {
    json.begin_object().field("id", member.id).field("instance", member.instance_id);
    json.field("client", member.client_id).field("host", member.host);
    json.field("partition_count", member.partitions.size()).field("assignment", client::to_text(member.partitions));
    if (member.consumer && member.consumer->target != member.partitions)
        json.field("target", client::to_text(member.consumer->target));
    if (member.streams) {
        json.array_field("active_tasks", member.streams->active_tasks);
        json.array_field("standby_tasks", member.streams->standby_tasks);
    }
    json.end_object();
}

/// A member's assignment may name topics that the user must not describe. Their rows have no end.
void write_past_lags(Json& json, const History& lags, const std::string& group,
                     const std::vector<client::LagRow>& rows) {
    std::set<std::string> topics;
    for (const client::LagRow& row : rows)
        if (row.log_end) topics.insert(row.partition.topic);
    json.key("past").begin_array();
    for (const std::string& topic : topics) {
        lags.write_sums(json.begin_object().field("topic", topic).key("lags"), {lag_series_of(group, topic)});
        json.end_object();
    }
    json.end_array();
}

client::ResetTarget reset_target_of(Input& input) {
    using Kind = client::ResetTarget::Kind;
    constexpr Kind kinds[] = {Kind::earliest, Kind::latest, Kind::offset, Kind::time, Kind::shift};
    const Kind kind = kinds[input.choice("to", {"earliest", "latest", "offset", "time", "shift"})];
    if (kind == Kind::earliest || kind == Kind::latest) return {kind};
    return {kind, input.integer("value", kind == Kind::shift ? -Input::max_int64 : 0, Input::max_int64)};
}

/// Returns the partitions of `topic`, or else those of `offsets` that still exist.
runtime::Task<client::Outcome<client::TopicPartitionSet>> find_reset_partitions(
    client::Session& session, std::optional<std::string> topic, const client::PartitionOffsets& offsets) {
    if (topic) co_return co_await fetch_partitions(session, topic);
    client::TopicPartitionSet partitions;
    for (const auto& [partition, offset] : offsets) partitions.insert(partition);
    MOLDAU_CO_CHECK(co_await session.refresh(topics_of(partitions)));
    std::erase_if(partitions, [&session](const auto& partition) { return !session.has_partition(partition); });
    co_return partitions;
}

client::Outcome<http::Response> response_of(const client::PartitionErrors& errors) {
    const auto is_failed = [](const auto& each) { return each.second != protocol::ErrorCode::none; };
    const auto first = std::ranges::find_if(errors, is_failed);
    if (first == errors.end()) return done_response();
    const std::string subject =
        fmt::format("{} of {} partitions are unchanged, among them {}", std::ranges::count_if(errors, is_failed),
                    errors.size(), to_text(first->first));
    return std::unexpected(client::failure_of(first->second, subject));
}

}  // namespace

Reply get_groups(Call& call) {
    MOLDAU_CO_TRY(groups, co_await survey_groups(call.session));
    co_await add_lag_reports(call.session, groups);
    Json json;
    json.begin_array();
    for (const auto& [id, group] : groups) {
        json.begin_object().field("name", id).field("type", group.listed.type).field("state", group.listed.state);
        json.field("protocol_type", group.listed.protocol_type).field("members", group.members);
        json.field("is_lag_partial", group.is_lag_partial).field("cause", group.cause).field("lag_ms", group.lag_ms);
        json.key("topics").begin_array();
        for (const auto& [topic, lag] : group.lags)
            json.begin_object().field("name", topic).key("lag").json(lag ? fmt::to_string(*lag) : "null").end_object();
        json.end_array().end_object();
    }
    co_return json_response(json.end_array());
}

Reply get_group(Call& call) {
    const std::string name = call.input.text("name");
    const bool wants_past = call.input.flag("with_past");
    MOLDAU_CO_CHECK(call.input.check());
    client::GroupClient groups(call.session, {});
    MOLDAU_CO_TRY(group, co_await groups.describe(name));
    if (group.type == "streams") MOLDAU_CO_CHECK(co_await client::drop_absent_partitions(call.session, group));
    MOLDAU_CO_TRY(rows, co_await client::fetch_lag_rows(call.session, groups, group, client::IfOffline::skip));
    const client::LagReport report = co_await client::fetch_lag_report(call.session, group);
    Json json;
    json.begin_object().field("name", group.id).field("type", group.type).field("state", group.state);
    json.field("protocol_type", group.protocol_type).field("assignor", group.protocol).field("epoch", group.epoch);
    json.field("coordinator", group.coordinator.value())
        .field("time", call.session.shard().clock().wall_time().value());
    if (wants_past) write_past_lags(json, call.histories.lags, name, rows);
    json.key("causes").begin_array();
    for (const client::LagCause& cause : report.causes) {
        write_partition(json.begin_object(), cause.partition).field("offset", offset_text(cause.offset));
        json.field("kind", cause.kind).field("message", cause.message).field("remedy", cause.remedy).end_object();
    }
    json.end_array().key("members").begin_array();
    for (const client::MemberInfo& member : group.members) write_member(json, member);
    json.end_array().key("partitions").begin_array();
    // A partition of a share group has a row for each of its members.
    for (auto row = rows.begin(); row != rows.end();) {
        write_partition(json.begin_object(), row->partition).field("lag", row->lag());
        json.field("lag_ms", value_at(report.lag_ms, row->partition)).field("is_uncommitted", row->is_uncommitted);
        json.field("committed", offset_text(row->committed)).field("end", offset_text(row->log_end));
        json.field("is_offline", !row->log_end && call.session.has_partition(row->partition));
        json.key("clients").begin_array();
        for (const auto first = row; row != rows.end() && row->partition == first->partition; ++row)
            if (row->member != nullptr) json.value(row->member->client_id);
        json.end_array().end_object();
    }
    co_return json_response(json.end_array().end_object());
}

Reply plan_group_reset(Call& call) {
    const std::string name = call.input.text("name");
    const std::optional<std::string> topic = call.input.optional_text("topic");
    const std::vector<std::int32_t> indexes = call.input.indexes("partitions");
    const client::ResetTarget target = reset_target_of(call.input);
    MOLDAU_CO_CHECK(call.input.check());
    client::GroupClient groups(call.session, {});
    MOLDAU_CO_TRY(group, co_await groups.describe(name));
    MOLDAU_CO_TRY(offsets, co_await client::fetch_group_offsets(groups, name, group.type == "share"));
    MOLDAU_CO_TRY(partitions, co_await find_reset_partitions(call.session, topic, offsets));
    if (topic && !indexes.empty()) {
        const std::size_t count = std::exchange(partitions, {}).size();
        for (const std::int32_t index : indexes) {
            if (!call.session.has_partition({*topic, index})) co_return client::no_such_partition(*topic, index, count);
            partitions.insert({*topic, index});
        }
    }
    const auto time =
        target.kind == client::ResetTarget::Kind::time ? std::optional(Timestamp(target.value)) : std::nullopt;
    MOLDAU_CO_TRY(inputs,
                  co_await client::fetch_reset_inputs(call.session, partitions, offsets, time, groups.outage()));
    if (target.kind == client::ResetTarget::Kind::shift)
        std::erase_if(inputs, [](const client::ResetInput& input) { return !input.committed; });
    MOLDAU_CO_TRY(steps, client::plan_reset(target, inputs));
    Json json;
    json.begin_object().field("members", group.members.size()).key("steps").begin_array();
    for (std::size_t i = 0; i < steps.size(); ++i) {
        write_partition(json.begin_object(), steps[i].partition).field("committed", offset_text(steps[i].committed));
        json.field("offset", offset_text(steps[i].offset)).field("lag", inputs[i].log_end - steps[i].offset);
        json.field("notice", steps[i].notice).end_object();
    }
    co_return json_response(json.end_array().end_object());
}

/// Takes the steps of a plan, so that the result is the one that the user has seen.
Reply reset_group(Call& call) {
    const std::string name = call.input.text("name");
    client::PartitionOffsets offsets;
    for (Input& step : call.input.objects("steps"))
        offsets[{step.text("topic"), step.index("partition")}] = Offset(step.integer("offset", 0, Input::max_int64));
    MOLDAU_CO_CHECK(call.input.check());
    client::GroupClient groups(call.session, {});
    MOLDAU_CO_TRY(group, co_await groups.describe(name));
    if (!group.members.empty())
        co_return client::failed(client::FailureKind::other,
                                 fmt::format("group '{}' has members; stop them first", name));
    MOLDAU_CO_TRY(errors, co_await client::set_group_offsets(groups, name, group.type == "share", std::move(offsets)));
    co_return response_of(errors);
}

Reply delete_group(Call& call) {
    const std::string name = call.input.text("name");
    MOLDAU_CO_CHECK(call.input.check());
    client::GroupClient groups(call.session, {});
    MOLDAU_CO_CHECK(co_await groups.remove(name));
    co_return done_response();
}

Reply delete_group_offsets(Call& call) {
    const std::string name = call.input.text("name");
    const std::string topic = call.input.text("topic");
    MOLDAU_CO_CHECK(call.input.check());
    client::GroupClient groups(call.session, {});
    MOLDAU_CO_TRY(group, co_await groups.describe(name));
    const bool is_share_group = group.type == "share";
    MOLDAU_CO_TRY(offsets, co_await client::fetch_group_offsets(groups, name, is_share_group));
    client::TopicPartitionSet partitions;
    for (const auto& [partition, offset] : offsets)
        if (partition.topic == topic) partitions.insert(partition);
    if (partitions.empty())
        co_return client::failed(client::FailureKind::not_found,
                                 fmt::format("group '{}' has no offsets of topic '{}'", name, topic));
    auto deletion =
        is_share_group ? groups.delete_share_offsets(name, partitions) : groups.delete_offsets(name, partitions);
    MOLDAU_CO_TRY(errors, co_await std::move(deletion));
    co_return response_of(errors);
}

}  // namespace moldau::console
