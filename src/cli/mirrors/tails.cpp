// mirror tails.

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include <moldau/base/utc.h>
#include <moldau/client/admin/tail_records.h>
#include <moldau/client/single_partition.h>

#include "../output/table.h"
#include "../topics/selection.h"
#include "commands.h"

namespace moldau::cli {
namespace {

Outcome<> keep_selected_tails(const MirrorCommand& asked, ClusterTails& tails) {
    std::vector<std::string> names;
    for (const auto& [name, files] : tails.partitions)
        if (names.empty() || names.back() != name.topic) names.push_back(name.topic);
    MOLDAU_TRY(topics, select_matching(asked.topics, std::move(names), "with a saved tail"));
    std::erase_if(tails.partitions,
                  [&topics](const auto& each) { return std::ranges::count(topics, each.first.topic) == 0; });
    if (asked.target.empty() || topics.size() < 2 || !asked.topics.empty()) return {};
    return failed(FailureKind::invalid,
                  fmt::format("{} topics have tails; name those for '{}' with --topics", topics.size(), asked.target));
}

void print_tails(const Context& context, const MirrorCommand& asked, const ClusterTails& tails,
                 const std::map<TopicPartition, TailCounts>& counts) {
    Table table({{"TOPIC"},
                 {"PARTITION", Align::right},
                 {"FIRST", Align::right},
                 {"LAST", Align::right},
                 {"RECORDS", Align::right},
                 {"UNCOMMITTED", Align::right},
                 {"FILES", Align::right},
                 {"BROKERS"},
                 {"LAST SAVED"}});
    Json json;
    json.begin_object().field("executed", asked.executes).key("tails").begin_array();
    for (const auto& [name, files] : tails.partitions) {
        const Offset first = std::ranges::min(files, {}, &TailFile::first).first;
        const Offset end = std::ranges::max(files, {}, &TailFile::end).end;
        const Timestamp saved_at = std::ranges::max(files, {}, &TailFile::saved_at).saved_at;
        std::set<std::int32_t> brokers;
        for (const TailFile& file : files) brokers.insert(file.broker.value());
        const auto counted = counts.find(name);
        const auto records = counted == counts.end() ? std::nullopt : std::optional(counted->second.records);
        const auto uncommitted = counted == counts.end() ? std::nullopt : std::optional(counted->second.uncommitted);
        table.add({name.topic, std::to_string(name.partition), fmt::to_string(first), fmt::to_string(end - 1),
                   lag_records_text(records), lag_records_text(uncommitted), std::to_string(files.size()),
                   fmt::to_string(fmt::join(brokers, ",")), utc(saved_at)});
        json.begin_object().field("topic", name.topic).field("partition", name.partition);
        json.field("first", first.value()).field("end", end.value()).field("records", records);
        json.field("uncommitted", uncommitted)
            .field("files", files.size())
            .field("saved_at", saved_at.value())
            .end_object();
    }
    if (context.json()) return context.print(json.end_array().end_object().take() + "\n");
    table.empty() ? context.note("There are no saved tails.") : context.print(table.text());
}

/// Where the source had deleted its records up to the divergence, the brokers have saved their whole logs.
MirrorTask check_repeats(const Context& context, const MirrorCommand& asked, const ClusterTails& tails) {
    for (const auto& [name, files] : tails.partitions) {
        const Offset first = std::ranges::min(files, {}, &TailFile::first).first;
        if (!co_await find_partition_indexes(context.session, name.topic, name.partition)) continue;
        CLI_CO_TRY(fetched, co_await fetch_once(context.session, {name, first, 1, false, 0}));
        if (!fetched.partitions.empty()) continue;
        const std::string doubt = fmt::format(
            "{} no longer has offset {}, so it is unknown whether its consumers have had the first records of the tail",
            to_text(name), first);
        if (asked.executes && !asked.accepts_repeats && asked.target == name.topic)
            co_return failed(FailureKind::other, doubt + ". Look at them in another topic, or add --accept-repeats");
        context.note("moldau: {}", doubt);
    }
    co_return Outcome<>();
}

MirrorTask discard_tails(const Context& context, const ClusterTails& tails) {
    for (const auto& [name, files] : tails.partitions)
        for (const TailFile& file : files) CLI_CO_CHECK(co_await discard_tail(context.session, name.topic, file));
    co_return Outcome<>();
}

}  // namespace

MirrorTask handle_saved_tails(const Context& context, const MirrorCommand& asked) {
    CLI_CO_TRY(tails, co_await fetch_saved_tails(context.session));
    CLI_CO_CHECK(keep_selected_tails(asked, tails));
    const bool changes = !asked.target.empty() || asked.discards;
    if (!asked.target.empty()) {
        CLI_CO_CHECK(co_await find_partition_indexes(context.session, asked.target, std::nullopt));
        CLI_CO_CHECK(co_await check_repeats(context, asked, tails));
    }
    Outcome<> done;
    // That broker's tails would later be produced a second time.
    for (const auto& [broker, reason] : tails.failures)
        done = failed(FailureKind::other, fmt::format("the tails of broker {} are unknown: {}", broker, reason));
    std::map<TopicPartition, TailCounts> counts;
    for (const auto& [name, files] : tails.partitions)
        if (done && !asked.target.empty())
            done =
                co_await produce_tails(context.session, name, files, asked.executes ? asked.target : "", counts[name]);
    print_tails(context, asked, tails, counts);
    for (const auto& [name, count] : counts)
        if (count.present > 0)
            context.note("An earlier run has produced {} records of {}; they were not repeated.", count.present,
                         to_text(name));
    if (!done && asked.executes && !counts.empty())
        done.error().message += "\nThe column RECORDS shows how many were produced. The next run goes on after them.";
    CLI_CO_CHECK(done);
    if (asked.discards && asked.executes) {
        // Produced records are recognized only as long as all tails of their partition exist.
        if (!counts.empty())
            context.note("All records are produced. If the rest fails, repeat the command without --to.");
        CLI_CO_CHECK(co_await discard_tails(context, tails));
    }
    if (!changes || tails.partitions.empty()) co_return Outcome<>();
    if (!asked.executes) {
        context.note("Nothing was changed; --execute does it.");
    } else {
        context.note("{}", asked.discards ? "Done." : "Done. The tails remain; --discard removes them.");
    }
    co_return Outcome<>();
}

}  // namespace moldau::cli
