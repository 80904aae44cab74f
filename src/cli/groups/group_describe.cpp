#include <fmt/ranges.h>

#include <moldau/base/json.h>
#include <moldau/client/admin/group_progress.h>
#include <moldau/client/admin/lag.h>
#include <moldau/client/admin/lag_causes.h>
#include <moldau/client/offsets.h>
#include <moldau/client/time_span.h>
#include <moldau/runtime/endpoint_text.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"
#include "output/table.h"

namespace moldau::cli {

using runtime::Task;

namespace {

using GroupView = GroupDescribe::View;

/// What is shown of one group.
struct Described {
    GroupInfo group;
    std::string coordinator;
    std::vector<LagRow> rows;  // of GroupView::offsets
    LagReport report{};        // the same

    std::optional<std::int64_t> lag_ms_of(const LagRow& row) const {
        const auto found = report.lag_ms.find(row.partition);
        return found == report.lag_ms.end() ? std::nullopt : std::optional(found->second);
    }
};

std::string or_dash(std::string_view text) {
    return text.empty() ? "-" : std::string(text);
}

template <class T>
std::string or_dash(const std::optional<T>& number) {
    return number ? fmt::format("{}", *number) : "-";
}

std::optional<std::int64_t> value_of(const std::optional<Offset>& offset) {
    return offset ? std::optional(offset->value()) : std::nullopt;
}

std::string coordinator_text(const Session& session, NodeId node) {
    const auto broker = session.cluster().brokers.find(node);
    if (broker == session.cluster().brokers.end()) return std::to_string(node.value());
    return fmt::format("{} ({})", node, to_text(broker->second.endpoint));
}

std::string header_of(const Described& described) {
    const GroupInfo& group = described.group;
    std::string text = fmt::format("Group:       {}\nType:        {}\nState:       {}\nProtocol:    {}\n", group.id,
                                   group.type, group.state, or_dash(group.protocol));
    if (group.epoch) {
        text += fmt::format("Epoch:       {}{}\n", *group.epoch,
                            group.epoch == group.target_epoch
                                ? ""
                                : fmt::format(" (the assignment is of epoch {})", or_dash(group.target_epoch)));
    }
    return text + fmt::format("Coordinator: {}\nMembers:     {}\n", described.coordinator, group.members.size());
}

std::string one_line(std::string text) {
    std::ranges::replace(text, '\n', ' ');
    return visible(text);
}

std::string lag_summary(const Described& described) {
    std::map<TopicPartition, std::int64_t> lags;  // a partition has a row for each of its members
    bool has_uncommitted = false;
    for (const LagRow& row : described.rows) {
        if (row.lag()) lags[row.partition] = std::max<std::int64_t>(*row.lag(), 0);
        has_uncommitted |= row.is_uncommitted;
    }
    double total = 0;
    for (const auto& [partition, lag] : lags) total += static_cast<double>(lag);
    std::int64_t longest_ms = 0;
    for (const auto& [partition, ms] : described.report.lag_ms) longest_ms = std::max(longest_ms, ms);
    const std::string age =
        longest_ms == 0 ? "" : fmt::format(" (the oldest has waited {})", time_span_text(longest_ms));
    std::string text = lags.empty() ? "" : fmt::format("Lag:         {:.0f}{}\n", total, age);
    std::map<TopicPartition, std::int64_t> missed;
    for (const LagRow& row : described.rows) missed[row.partition] = row.missed();
    std::int64_t all_missed = 0;
    for (const auto& [partition, count] : missed) all_missed += count;
    if (all_missed > 0 && std::ranges::count(described.report.causes, "missed", &LagCause::kind) > 0)
        text +=
            fmt::format("Missed:      {} (offsets that were deleted before the group committed them)\n", all_missed);
    for (const LagCause& cause : described.report.causes)
        text += fmt::format("Cause:       {}\n             {}\n", one_line(cause.message), cause.remedy);
    if (has_uncommitted)
        text += "Note:        * marks a partition without a commit, which counts from its first record.\n";
    return text;
}

std::string offsets_table(const Described& described) {
    const bool has_times = !described.report.lag_ms.empty();
    std::vector<Column> columns{{"TOPIC"},
                                {"PARTITION", Align::right},
                                {described.group.type == "share" ? "START" : "COMMITTED", Align::right},
                                {"LOG END", Align::right},
                                {"LAG", Align::right}};
    columns.insert(columns.end(), {{"MEMBER"}, {"HOST"}, {"CLIENT"}});
    if (has_times) columns.push_back({"TIME LAG", Align::right});  // last, because scripts count columns
    Table table(std::move(columns));
    for (const LagRow& row : described.rows) {
        std::vector<std::string> cells{row.partition.topic, std::to_string(row.partition.partition),
                                       or_dash(row.committed), or_dash(row.log_end),
                                       or_dash(row.lag()) + (row.is_uncommitted ? "*" : "")};
        cells.insert(cells.end(), {row.member == nullptr ? "-" : row.member->id,
                                   row.member == nullptr ? "-" : or_dash(row.member->host),
                                   row.member == nullptr ? "-" : or_dash(row.member->client_id)});
        if (has_times) {
            const std::optional<std::int64_t> ms = described.lag_ms_of(row);
            std::erase(cells.emplace_back(!ms ? "-" : *ms == 0 ? "0" : time_span_text(*ms)), ' ');
        }
        table.add(std::move(cells));
    }
    return table.empty() ? "" : lag_summary(described) + "\n" + table.text();
}

std::string streams_members_table(const GroupInfo& group, bool verbose) {
    std::vector<Column> columns{{"MEMBER"}, {"INSTANCE"}, {"HOST"}, {"CLIENT"}, {"ACTIVE TASKS"}, {"STANDBY TASKS"}};
    if (verbose) columns.insert(columns.end(), {{"PROCESS"}, {"EPOCH", Align::right}, {"ASSIGNMENT"}});
    const auto list = [](const std::vector<std::string>& tasks) {
        return or_dash(fmt::format("{}", fmt::join(tasks, ",")));
    };
    Table table(std::move(columns));
    for (const MemberInfo& member : group.members) {
        const StreamsMember& streams = *member.streams;
        std::vector<std::string> cells{member.id,
                                       or_dash(member.instance_id.value_or("")),
                                       or_dash(member.host),
                                       or_dash(member.client_id),
                                       list(streams.active_tasks),
                                       list(streams.standby_tasks)};
        if (verbose)
            cells.insert(cells.end(), {or_dash(streams.process_id), std::to_string(streams.epoch),
                                       or_dash(to_text(member.partitions))});
        table.add(std::move(cells));
    }
    return table.empty() ? "" : "\n" + table.text();
}

std::string members_table(const Described& described, bool verbose) {
    if (described.group.type == "streams") return streams_members_table(described.group, verbose);
    std::vector<Column> columns{{"MEMBER"}, {"INSTANCE"}, {"HOST"}, {"CLIENT"}, {"PARTITIONS", Align::right}};
    const bool has_targets = described.group.type == "consumer";
    if (verbose && has_targets) {
        columns.insert(columns.end(), {{"TYPE"}, {"EPOCH", Align::right}, {"ASSIGNMENT"}, {"TARGET"}});
    } else if (verbose) {
        columns.push_back({"ASSIGNMENT"});
    }
    Table table(std::move(columns));
    for (const MemberInfo& member : described.group.members) {
        std::vector<std::string> cells{member.id, or_dash(member.instance_id.value_or("")), or_dash(member.host),
                                       or_dash(member.client_id), std::to_string(member.partitions.size())};
        if (verbose && member.consumer) {
            cells.push_back(or_dash(member.consumer->type));
            cells.push_back(std::to_string(member.consumer->epoch));
        }
        if (verbose) cells.push_back(or_dash(to_text(member.partitions)));
        if (verbose && member.consumer) cells.push_back(or_dash(to_text(member.consumer->target)));
        table.add(std::move(cells));
    }
    return table.empty() ? "" : "\n" + table.text();
}

void write_offsets(Json& json, const Described& described) {
    json.key("causes").begin_array();
    for (const LagCause& cause : described.report.causes) {
        json.begin_object().field("kind", cause.kind).field("message", cause.message).field("remedy", cause.remedy);
        json.field("topic", cause.partition.topic).field("partition", cause.partition.partition);
        json.field("offset", cause.offset.value()).end_object();
    }
    json.end_array().key("partitions").begin_array();
    for (const LagRow& row : described.rows) {
        json.begin_object()
            .field("topic", row.partition.topic)
            .field("partition", row.partition.partition)
            .field("committed_offset", value_of(row.committed))
            .field("log_end_offset", value_of(row.log_end))
            .field("lag", row.lag());
        if (row.missed() > 0) json.field("missed", row.missed());
        if (const auto ms = described.lag_ms_of(row)) json.field("lag_ms", *ms);
        if (row.member != nullptr)
            json.field("member", row.member->id).field("host", row.member->host).field("client", row.member->client_id);
        json.end_object();
    }
    json.end_array();
}

void write_partitions(Json& json, std::string_view name, const TopicPartitionSet& partitions) {
    json.key(name).begin_array();
    for (const auto& [topic, index] : partitions)
        json.begin_object().field("topic", topic).field("partition", index).end_object();
    json.end_array();
}

void write_streams_member(Json& json, const StreamsMember& member) {
    const auto write_tasks = [&](std::string_view name, const std::vector<std::string>& tasks) {
        json.key(name).begin_array();
        for (const std::string& task : tasks) json.value(task);
        json.end_array();
    };
    json.field("process", member.process_id).field("epoch", member.epoch);
    write_tasks("active_tasks", member.active_tasks);
    write_tasks("standby_tasks", member.standby_tasks);
}

void write_members(Json& json, const GroupInfo& group, bool verbose) {
    json.key("members").begin_array();
    for (const MemberInfo& member : group.members) {
        json.begin_object()
            .field("member", member.id)
            .field("instance", member.instance_id)
            .field("host", member.host)
            .field("client", member.client_id)
            .field("partition_count", member.partitions.size());
        if (member.consumer) json.field("type", member.consumer->type).field("epoch", member.consumer->epoch);
        if (member.streams) write_streams_member(json, *member.streams);
        if (verbose) write_partitions(json, "partitions", member.partitions);
        if (verbose && member.consumer) write_partitions(json, "target_partitions", member.consumer->target);
        json.end_object();
    }
    json.end_array();
}

Json json_of(const std::vector<Described>& all, const GroupDescribe& asked) {
    Json json;
    json.begin_array();
    for (const Described& each : all) {
        json.begin_object()
            .field("group", each.group.id)
            .field("type", each.group.type)
            .field("state", each.group.state)
            .field("protocol_type", each.group.protocol_type)
            .field("protocol", each.group.protocol)
            .field("epoch", each.group.epoch)
            .field("target_epoch", each.group.target_epoch)
            .field("coordinator", each.group.coordinator.value())
            .field("member_count", each.group.members.size());
        if (asked.view == GroupView::offsets) write_offsets(json, each);
        if (asked.view == GroupView::members) write_members(json, each.group, asked.verbose);
        json.end_object();
    }
    json.end_array();
    return json;
}

std::string tables_of(const std::vector<Described>& all, const GroupDescribe& asked) {
    if (asked.view == GroupView::state) {
        Table table({{"GROUP"},
                     {"TYPE"},
                     {"STATE"},
                     {"PROTOCOL"},
                     {"EPOCH", Align::right},
                     {"TARGET EPOCH", Align::right},
                     {"COORDINATOR"},
                     {"MEMBERS", Align::right}});
        for (const Described& each : all)
            table.add({each.group.id, each.group.type, each.group.state, or_dash(each.group.protocol),
                       or_dash(each.group.epoch), or_dash(each.group.target_epoch), each.coordinator,
                       std::to_string(each.group.members.size())});
        return table.text();
    }
    std::string text;
    for (const Described& each : all)
        text +=
            fmt::format("{}{}{}", text.empty() ? "" : "\n", header_of(each),
                        asked.view == GroupView::offsets ? offsets_table(each) : members_table(each, asked.verbose));
    return text;
}

Task<Outcome<Described>> describe_one(Session& session, GroupClient& groups, std::string id, GroupView view) {
    CLI_CO_TRY(group, co_await groups.describe(std::move(id)));
    if (group.type == "streams") CLI_CO_CHECK(co_await drop_absent_partitions(session, group));
    Described described{std::move(group), coordinator_text(session, group.coordinator), {}};
    if (view != GroupView::offsets) co_return described;
    CLI_CO_TRY(rows, co_await fetch_lag_rows(session, groups, described.group));
    described.rows = std::move(rows);
    co_return described;
}

}  // namespace

CommandTask run_command(const Context& context, const GroupDescribe& asked) {
    GroupClient groups(context.session, context.notices());
    std::vector<std::string> ids = asked.groups;
    if (ids.empty()) {
        auto listed = co_await groups.list({}, {});
        if (!listed) co_return context.report(listed.error());
        for (ListedGroup& group : *listed) ids.push_back(std::move(group.id));
    }
    ExitCode code = ExitCode::ok;
    std::vector<Described> all;
    for (const std::string& id : ids) {
        auto described = co_await describe_one(context.session, groups, id, asked.view);
        if (described && !described->rows.empty() && !context.is_kafka_tool())
            described->report = co_await fetch_lag_report(context.session, described->group);
        if (described) {
            all.push_back(std::move(*described));
        } else {
            code = first_failure(code, context.report(described.error()));
        }
    }
    if (context.is_kafka_tool()) {
        for (const Described& each : all)
            context.print(kafka_group_text(each.group, each.coordinator, each.rows, asked));
        co_return code;
    }
    context.print(context.json() ? json_of(all, asked).take() + "\n" : tables_of(all, asked));
    co_return code;
}

}  // namespace moldau::cli
