#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/delete_records.h>
#include <moldau/client/admin/protection.h>
#include <moldau/client/offsets.h>
#include <moldau/runtime/disk.h>

#include "../commands.h"
#include "groups/offset_file.h"
#include "output/flat_list.h"
#include "topics/moments.h"
#include "topics/selection.h"

namespace moldau::cli {

using runtime::Task;

namespace {

struct TrimStep {
    TopicPartition partition;
    Offset log_start{0};
    Offset log_end{0};
    Offset new_start{0};

    /// At most, since a compacted log or one of transactions has fewer records than offsets.
    std::int64_t records() const { return new_start - log_start; }
    /// Such an offset is most likely a typing error. Nothing is deleted, as by kafka-delete-records.
    bool is_out_of_range() const { return new_start > log_end; }
};

/// Where each partition is to begin as far as its file says so, and the filters that name just those.
struct FilePlan {
    PartitionOffsets offsets;
    std::vector<PartitionFilter> filters;
};

Task<Outcome<FilePlan>> read_plan(const Context& context, std::string path) {
    CLI_CO_TRY(file, co_await read_offset_file(context.world, path));
    FilePlan plan{offsets_of(file, ""), {}};
    if (plan.offsets.empty() || file.size() > 1)
        co_return failed(FailureKind::other,
                         fmt::format("{} must contain only rows of the form topic,partition,offset", path));
    for (const auto& [partition, offset] : plan.offsets)
        plan.filters.push_back({partition.topic, {{partition.partition, std::int64_t{partition.partition} + 1}}});
    co_return plan;
}

Task<Outcome<std::vector<TrimStep>>> find_steps(const Context& context, const TopicTrim& asked, Outage& outage) {
    Session& session = context.session;
    FilePlan file;
    if (asked.target.kind == TrimTarget::Kind::file) {
        CLI_CO_TRY(read, co_await read_plan(context, asked.target.file));
        file = std::move(read);
    }
    const auto& filters = asked.target.kind == TrimTarget::Kind::file ? file.filters : asked.filters;
    CLI_CO_TRY(partitions, co_await find_partitions(session, filters, InternalTopics::excluded, Purpose::change));
    CLI_CO_TRY(starts, co_await list_offsets(session, partitions, earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await list_offsets(session, partitions, latest_offset, false, outage));
    PartitionOffsets at_time;
    if (asked.target.kind == TrimTarget::Kind::time) {
        const Timestamp time = resolve_and_print(context, asked.target.time);
        // Most likely a typing error, which would delete everything.
        if (time > context.world.shard.clock().wall_time())
            co_return failed(
                FailureKind::other,
                "this time is in the future, so the trim could delete all records; choose a time in the past");
        CLI_CO_TRY(found, co_await list_offsets(session, partitions, time, false, outage));
        at_time = std::move(found);
    }
    std::vector<TrimStep> steps;
    for (const TopicPartition& partition : partitions) {
        Offset wanted = ends[partition];
        if (asked.target.kind == TrimTarget::Kind::offset) wanted = Offset(asked.target.offset);
        if (asked.target.kind == TrimTarget::Kind::file) wanted = file.offsets[partition];
        if (asked.target.kind == TrimTarget::Kind::time) wanted = at_time[partition];
        // Where no record is as late, all are before the time. In files of kafka-delete-records, -1 is the end, too.
        if (wanted == no_offset) wanted = ends[partition];
        const Offset start = starts[partition];
        steps.push_back({partition, start, std::max(start, ends[partition]), std::max(start, wanted)});
    }
    co_return steps;
}

/// Removes the steps that no broker would take, and reports them. Returns the exit code.
ExitCode refuse_out_of_range(const Context& context, std::vector<TrimStep>& steps) {
    ExitCode code = ExitCode::ok;
    for (const TrimStep& step : steps) {
        if (!step.is_out_of_range()) continue;
        const protocol::Text reason(fmt::format("offset {} is beyond its end, {}", step.new_start, step.log_end));
        code = context.report(failure_of(protocol::ErrorCode::offset_out_of_range, to_text(step.partition), reason));
    }
    std::erase_if(steps, [](const TrimStep& step) { return step.is_out_of_range(); });
    return code;
}

void print_steps(const Context& context, const std::vector<TrimStep>& steps, bool executed) {
    FlatList list({{"TOPIC", "topic"},
                   {"PARTITION", "partition", Align::right},
                   {"LOG START", "log_start_offset", Align::right},
                   {"NEW START", "new_start_offset", Align::right},
                   {"LOG END", "log_end_offset", Align::right},
                   {"RECORDS", "records", Align::right}});
    std::int64_t records = 0;
    for (const TrimStep& step : steps) {
        records += step.records();
        list.add({step.partition.topic, step.partition.partition, step.log_start.value(), step.new_start.value(),
                  step.log_end.value(), step.records()});
    }
    Json json;
    json.begin_object().field("executed", executed).key("partitions").json(list.json()).end_object();
    const std::string count = counted(records, "record");
    context.print(context.json()
                      ? json.take() + "\n"
                      : list.table() +
                            (executed ? fmt::format("\nDeleted up to {}.\n", count)
                                      : fmt::format("\nWould delete up to {}; add --execute to do it.\n", count)));
}

}  // namespace

CommandTask run_command(const Context& context, const TopicTrim& asked) {
    Outage outage(context.world.shard, context.notices());
    CLI_CO_TRY(steps, co_await find_steps(context, asked, outage));
    ExitCode code = refuse_out_of_range(context, steps);
    std::set<std::string> topics;
    for (const TrimStep& step : steps)
        if (!asked.execute) topics.insert(step.partition.topic);
    const auto refused = co_await find_protected(context.session, {topics.begin(), topics.end()});
    for (const auto& [topic, failure] : refused) code = first_failure(code, context.report(failure));
    std::erase_if(steps, [&refused](const TrimStep& step) { return refused.contains(step.partition.topic); });
    PartitionOffsets new_starts;
    for (const TrimStep& step : steps)
        if (step.records() > 0) new_starts[step.partition] = step.new_start;
    if (asked.execute) {
        const auto failures = co_await delete_records(context.session, std::move(new_starts), outage);
        for (const auto& [partition, failure] : failures) code = first_failure(code, context.report(failure));
        std::erase_if(steps, [&failures](const TrimStep& step) { return failures.contains(step.partition); });
    }
    print_steps(context, steps, asked.execute);
    co_return code;
}

}  // namespace moldau::cli
