#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/group_progress.h>
#include <moldau/client/admin/reset.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>

#include "../commands.h"
#include "groups/offset_file.h"
#include "kafka_tools/kafka_text.h"
#include "output/table.h"
#include "topics/moments.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using ResetKind = ResetTarget::Kind;

struct GroupPlan {
    std::string group;
    PartitionOffsets in_file;  ///< for ResetKind::file
    std::vector<ResetStep> steps;
    bool is_share_group = false;
};

/// The groups that are to be reset, each with its offsets in the file where there is one.
Task<Outcome<std::vector<GroupPlan>>> find_groups(const Context& context, GroupClient& groups,
                                                  const GroupReset& asked) {
    OffsetFile file;
    const bool has_file = asked.target.kind == ResetKind::file;
    if (has_file) {
        CLI_CO_TRY(read, co_await read_offset_file(context.world, asked.file));
        file = std::move(read);
    }
    std::vector<std::string> ids = asked.groups;
    if (asked.all_groups && has_file) {
        // Also those that were lost: a file of all groups brings them back.
        for (const auto& [id, offsets] : file)
            if (!id.empty()) ids.push_back(id);
        if (ids.empty()) co_return failed(FailureKind::not_found, fmt::format("{} names no groups", asked.file));
    } else if (asked.all_groups) {
        CLI_CO_TRY(listed, co_await groups.consumer_groups(!context.is_kafka_tool()));
        ids = std::move(listed);
    }
    std::vector<GroupPlan> plans;
    for (std::string& id : ids) {
        PartitionOffsets offsets = offsets_of(file, id);
        if (has_file && offsets.empty())
            co_return failed(FailureKind::not_found, fmt::format("{} holds no offsets of group '{}'", asked.file, id));
        plans.push_back({std::move(id), std::move(offsets), {}});
    }
    co_return plans;
}

/// The members would go on where they are, and commit that. Rows of --export change nothing, also while they run.
/// Notes the group's type in the plan.
Task<Outcome<>> check_that_nobody_reads(const Context& context, GroupClient& groups, GroupPlan& plan,
                                        const GroupReset& asked) {
    const std::string& id = plan.group;
    const auto group = co_await groups.describe(id);
    if (!group && group.error().code == FailureKind::not_found) {
        context.note("moldau: there is no group '{}' yet{}", id, asked.execute ? "; this command creates it" : "");
        co_return Outcome<>();
    }
    if (!group) co_return std::unexpected(group.error());
    plan.is_share_group = group->type == "share";
    if (asked.export_csv && !asked.execute) co_return Outcome<>();
    if (group->members.empty() && (group->state == "Empty" || group->state == "Dead")) co_return Outcome<>();
    co_return failed(FailureKind::other,
                     fmt::format("group '{}' is {} with {}; offsets can only be reset while nobody reads: stop its "
                                 "members first ('moldau group describe {} --members' shows them)",
                                 id, group->state, counted(group->members.size(), "member"), id));
}

/// Those that exist of the ones that are asked for.
Task<Outcome<TopicPartitionSet>> partitions_to_reset(const Context& context, const GroupReset& asked,
                                                     const PartitionOffsets& known) {
    Session& session = context.session;
    TopicPartitionSet partitions;
    for (const auto& [partition, offset] : known) partitions.insert(partition);
    for (const auto& [topic, indexes] : asked.topics) partitions.insert({topic, 0});
    CLI_CO_CHECK(co_await session.refresh(topics_of(partitions)));
    if (asked.topics.empty()) {
        const bool must_be_there = asked.target.kind == ResetKind::file;
        for (const TopicPartition& partition : partitions) {
            if (session.has_partition(partition)) continue;
            if (must_be_there)
                co_return failed(FailureKind::not_found,
                                 fmt::format("{} does not exist; {} names it", to_text(partition), asked.file));
            context.note("moldau: {} does not exist any more; its offset stays", to_text(partition));
        }
        std::erase_if(partitions, [&](const TopicPartition& partition) { return !session.has_partition(partition); });
        co_return partitions;
    }
    partitions.clear();
    for (const auto& [name, indexes] : asked.topics) {
        const TopicInfo* topic = session.topic(name);
        const ErrorCode error = topic == nullptr ? ErrorCode::unknown_topic_or_partition : topic->error;
        if (error != ErrorCode::none) co_return std::unexpected(failure_of(error, fmt::format("topic '{}'", name)));
        for (const std::int32_t index : indexes) {
            if (!topic->partitions.contains(index)) co_return no_such_partition(name, index, topic->partitions.size());
            partitions.insert({name, index});
        }
        if (!indexes.empty()) continue;
        for (const auto& [index, partition] : topic->partitions) partitions.insert({name, index});
    }
    co_return partitions;
}

Task<Outcome<std::vector<ResetStep>>> find_steps(const Context& context, GroupClient& groups, const GroupReset& asked,
                                                 const GroupPlan& plan, std::optional<Timestamp> time) {
    Session& session = context.session;
    const PartitionOffsets& in_file = plan.in_file;
    CLI_CO_TRY(committed, co_await fetch_group_offsets(groups, plan.group, plan.is_share_group));
    const PartitionOffsets& known = asked.target.kind == ResetKind::file ? in_file : committed;
    const PartitionOffsets& listed = asked.topics.empty() ? known : in_file;
    CLI_CO_TRY(partitions, co_await partitions_to_reset(context, asked, listed));
    CLI_CO_TRY(inputs, co_await fetch_reset_inputs(session, partitions, committed, time, groups.outage()));
    for (ResetInput& input : inputs)
        if (const auto found = in_file.find(input.partition); found != in_file.end()) input.in_file = found->second;
    co_return plan_reset(asked.target, inputs, flag_advice);
}

/// Commits the steps; leaves in the plan those that were taken. Returns the exit code.
Task<Outcome<ExitCode>> apply(const Context& context, GroupClient& groups, GroupPlan& plan) {
    PartitionOffsets offsets;
    for (const ResetStep& step : plan.steps) offsets[step.partition] = step.offset;
    CLI_CO_TRY(errors, co_await set_group_offsets(groups, plan.group, plan.is_share_group, offsets));
    ExitCode code = ExitCode::ok;
    for (const auto& [partition, error] : errors) {
        if (error != ErrorCode::none) code = first_failure(code, context.report(failure_of(error, to_text(partition))));
    }
    std::erase_if(plan.steps, [&](const ResetStep& step) {
        const auto found = errors.find(step.partition);
        return found == errors.end() || found->second != ErrorCode::none;
    });
    co_return code;
}

/// Plans the steps of one group, and takes them with --execute. Returns the exit code.
Task<Outcome<ExitCode>> reset_one(const Context& context, GroupClient& groups, const GroupReset& asked, GroupPlan& plan,
                                  std::optional<Timestamp> time) {
    CLI_CO_CHECK(co_await check_that_nobody_reads(context, groups, plan, asked));
    CLI_CO_TRY(steps, co_await find_steps(context, groups, asked, plan, time));
    if (steps.empty() && !asked.all_groups)
        co_return failed(FailureKind::not_found,
                         fmt::format("group '{}' has no offsets; name the topics with --topic", plan.group));
    for (const ResetStep& step : steps)
        if (!step.notice.empty()) context.note("moldau: {}", step.notice);
    plan.steps = std::move(steps);
    if (!asked.execute || plan.steps.empty()) co_return ExitCode::ok;
    co_return co_await apply(context, groups, plan);
}

void write(Json& json, const GroupPlan& plan, bool executed) {
    json.begin_object().field("group", plan.group).field("executed", executed).key("partitions").begin_array();
    for (const ResetStep& step : plan.steps) {
        json.begin_object().field("topic", step.partition.topic).field("partition", step.partition.partition);
        json.key("committed_offset");
        step.committed ? json.value(step.committed->value()) : json.null();
        json.field("new_offset", step.offset.value()).end_object();
    }
    json.end_array().end_object();
}

std::string table_of(const GroupPlan& plan, bool executed) {
    Table table({{"TOPIC"}, {"PARTITION", Align::right}, {"COMMITTED", Align::right}, {"NEW OFFSET", Align::right}});
    for (const ResetStep& step : plan.steps)
        table.add({step.partition.topic, std::to_string(step.partition.partition),
                   step.committed ? fmt::format("{}", *step.committed) : "-", fmt::format("{}", step.offset)});
    const std::string count = counted(plan.steps.size(), "offset");
    return table.text() +
           (executed ? fmt::format("\nReset {} of group {}.\n", count, plan.group)
                     : fmt::format("\nWould reset {} of group {}; add --execute to do it.\n", count, plan.group));
}

/// One group that was named is an object, as a row without its name; several are an array, and rows with their names.
void print_plans(const Context& context, const GroupReset& asked, const std::vector<GroupPlan>& plans) {
    const bool is_one = !asked.all_groups && asked.groups.size() == 1;
    std::string text;
    Json json;
    if (!is_one) json.begin_array();
    for (const GroupPlan& plan : plans) {
        write(json, plan, asked.execute);
        if (asked.export_csv) {
            for (const ResetStep& step : plan.steps)
                text += offset_row(is_one ? "" : plan.group, step.partition, step.offset);
        } else if (context.is_kafka_tool()) {
            text += kafka_reset_text(plan.group, plan.steps);
        } else {
            text += (text.empty() ? "" : "\n") + table_of(plan, asked.execute);
        }
    }
    if (!is_one) json.end_array();
    if (asked.export_csv) return context.print_file(text);
    context.print(context.json() ? json.take() + "\n" : text);
}

}  // namespace

CommandTask run_command(const Context& context, const GroupReset& asked) {
    GroupClient groups(context.session, context.notices());
    auto plans = co_await find_groups(context, groups, asked);
    if (!plans) co_return context.report(plans.error());
    std::optional<Timestamp> time;
    if (asked.target.kind == ResetKind::time || asked.target.kind == ResetKind::ago)
        time = resolve_and_print(context, {asked.target.value, asked.target.kind == ResetKind::ago});
    ExitCode code = ExitCode::ok;
    std::vector<GroupPlan> done;
    for (GroupPlan& plan : *plans) {
        const auto reset = co_await reset_one(context, groups, asked, plan, time);
        code = first_failure(code, reset ? *reset : context.report(reset.error()));
        if (reset && !(asked.all_groups && plan.steps.empty())) done.push_back(std::move(plan));
    }
    if (!done.empty() || asked.all_groups || asked.groups.size() > 1) print_plans(context, asked, done);
    co_return code;
}

}  // namespace moldau::cli
