// cluster tails.

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/tail_records.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>

#include "../output/table.h"
#include "../topics/moments.h"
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
                  fmt::format("{} topics have saved tails (records removed by truncation); use --topics to choose "
                              "those whose records go to '{}'",
                              topics.size(), asked.target));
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
        json.key("skipped_keys").begin_array();
        if (counted != counts.end())
            for (const std::string& key : counted->second.skipped_keys) json.value(visible(key));
        json.end_array()
            .field("uncommitted", uncommitted)
            .field("files", files.size())
            .field("saved_at", saved_at.value())
            .end_object();
    }
    if (context.json()) return context.print(json.end_array().end_object().take() + "\n");
    table.empty() ? context.note("There are no saved tails.") : context.print(table.text());
    for (const auto& [name, count] : counts)
        for (const std::string& key : count.skipped_keys)
            context.print(fmt::format("{}: skipped key '{}'\n", to_text(name), visible(key)));
}

using TargetSettings = std::map<std::string, std::string>;

runtime::Task<Outcome<TargetSettings>> fetch_target_settings(const Context& context, const std::string& topic) {
    CLI_CO_TRY(entries, co_await fetch_configs(context.session, {ConfigEntity::Kind::topic, topic}, {}));
    TargetSettings settings;
    for (const ConfigEntry& entry : entries) settings[entry.name] = entry.value.value_or("");
    co_return settings;
}

/// Where the source had deleted its records up to the divergence, the brokers have saved their whole logs.
MirrorTask check_repeats(const Context& context, const MirrorCommand& asked, const ClusterTails& tails) {
    for (const auto& [name, files] : tails.partitions) {
        const Offset first = std::ranges::min(files, {}, &TailFile::first).first;
        if (!co_await find_partition_indexes(context.session, name.topic, name.partition)) continue;
        CLI_CO_TRY(fetched, co_await fetch_once(context.session, {name, first, 1, false, 0}));
        if (!fetched.partitions.empty()) continue;
        const std::string doubt = fmt::format(
            "{} no longer has offset {}, so it is unknown whether its consumers have already read the first of the "
            "saved records",
            to_text(name), first);
        if (asked.executes && !asked.accepts_repeats && asked.target == name.topic)
            co_return failed(
                FailureKind::other,
                doubt + ". Send them to another topic with --to and inspect them there, or add --accept-repeats");
        context.note("moldau: {}", doubt);
    }
    co_return Outcome<>();
}

/// Consumers of the original topic would decode records with the id of a lost schema as something else.
Outcome<> check_schemas_are_whole(const MirrorCommand& asked, const ClusterTails& tails) {
    const auto has_tail = [&tails](std::string_view topic) {
        return std::ranges::any_of(tails.partitions, [topic](const auto& each) { return each.first.topic == topic; });
    };
    if (asked.accepts_loss || !has_tail(schemas_topic) || !has_tail(asked.target)) return {};
    return failed(FailureKind::other,
                  fmt::format("{} has a saved tail too, so some schemas were lost, and their ids may mean other "
                              "schemas now. Send the records to another topic with --to and inspect them there, or add "
                              "--accept-loss",
                              schemas_topic));
}

/// The records of an old drill must not reach the topic together with those of a real failover.
Outcome<> check_one_restore(const ClusterTails& tails) {
    constexpr std::int64_t longest_restore_ms = 600'000;
    std::set<Timestamp> times;
    bool has_several = false;
    for (const auto& [name, files] : tails.partitions)
        for (const TailFile& file : files) {
            times.insert(file.saved_at);
            has_several = has_several || std::ranges::count(files, file.broker, &TailFile::broker) > 1;
        }
    if (times.empty() || (!has_several && *times.rbegin() - *times.begin() <= longest_restore_ms)) return {};
    return failed(
        FailureKind::other,
        fmt::format("the truncated records (tails) were saved at different times between {} and {}, so some may "
                    "come from a failover test. Send them to another topic with --to and inspect them there. Then "
                    "repeat this command with --since TIME, which skips the tails saved before TIME",
                    utc(*times.begin()), utc(*times.rbegin())));
}

/// Returns why a tail may still be the only copy of some records after they are produced.
std::vector<std::string> find_last_copies(const Context& context, const std::string& target, TargetSettings settings,
                                          const std::map<TopicPartition, TailCounts>& counts) {
    std::vector<std::string> reasons;
    const std::int64_t retention_ms = parse_number<std::int64_t>(settings["retention.ms"]).value_or(-1);
    const bool expires = retention_ms >= 0 && settings["cleanup.policy"].contains("delete") &&
                         settings["message.timestamp.type"] != "LogAppendTime";
    const Timestamp now = context.session.shard().clock().wall_time();
    for (const auto& [name, count] : counts) {
        if (count.common > 0)
            reasons.push_back(
                fmt::format("not producing {} of {}, because the partition has or had records with the same offsets "
                            "and leader epochs. If the topic was recreated since, use 'moldau storage tails export'",
                            counted(count.common, "record"), to_text(name)));
        if (count.skipped > 0)
            reasons.push_back(fmt::format("not producing {} of {}, because '{}' has newer records for the skipped keys",
                                          counted(count.skipped, "record"), to_text(name), target));
        if (expires && count.oldest && now - *count.oldest > retention_ms)
            reasons.push_back(
                fmt::format("records of {} are older than the retention.ms of '{}', which may delete them at once",
                            to_text(name), target));
    }
    return reasons;
}

}  // namespace

MirrorTask handle_saved_tails(const Context& context, const MirrorCommand& asked) {
    CLI_CO_CHECK(client::check_target_of_copies(asked.target));
    CLI_CO_TRY(tails, co_await fetch_saved_tails(context.session));
    if (asked.since) {
        const Timestamp since = resolve_and_print(context, *asked.since);
        for (auto& [name, files] : tails.partitions)
            std::erase_if(files, [since](const TailFile& file) { return file.saved_at < since; });
        std::erase_if(tails.partitions, [](const auto& each) { return each.second.empty(); });
    }
    CLI_CO_CHECK(check_schemas_are_whole(asked, tails));
    CLI_CO_CHECK(keep_selected_tails(asked, tails));
    const bool changes = !asked.target.empty() || asked.discards;
    client::ResumedProduction production(context.session, asked.target);
    client::TailTarget target{.topic = asked.target,
                              .accepts_revived_keys = asked.accepts_loss,
                              .production = asked.executes ? &production : nullptr};
    TargetSettings settings;
    if (!asked.target.empty()) {
        CLI_CO_TRY(indexes, co_await find_partition_indexes(context.session, asked.target, std::nullopt));
        CLI_CO_TRY(fetched, co_await fetch_target_settings(context, asked.target));
        settings = std::move(fetched);
        target.partitions = std::max(static_cast<std::int32_t>(indexes.size()), 1);
        if (settings["cleanup.policy"].contains("compact"))
            target.tombstone_ms = parse_number<std::int64_t>(settings["delete.retention.ms"]).value_or(0);
        const auto is_target = [&asked](const auto& each) { return each.first.topic == asked.target; };
        if (!asked.since && std::ranges::any_of(tails.partitions, is_target)) CLI_CO_CHECK(check_one_restore(tails));
        CLI_CO_CHECK(co_await check_repeats(context, asked, tails));
    }
    Outcome<> done;
    // That broker's tails would later be produced a second time.
    for (const auto& [broker, reason] : tails.failures)
        done = failed(FailureKind::other, fmt::format("the tails of broker {} are unknown: {}", broker, reason));
    std::map<TopicPartition, TailCounts> counts;
    for (const auto& [name, files] : tails.partitions)
        if (done && !asked.target.empty())
            done = co_await produce_tails(context.session, name, files, target, counts[name]);
    print_tails(context, asked, tails, counts);
    for (const auto& [name, count] : counts)
        if (count.present > 0)
            context.note("An earlier run has produced {} of {}, which this run did not repeat.",
                         counted(count.present, "record"), to_text(name));
    if (!done && asked.executes && !counts.empty())
        done.error().message += "\nThe column RECORDS shows how many were produced. The next run goes on after them.";
    CLI_CO_CHECK(done);
    const std::vector<std::string> last_copies = find_last_copies(context, asked.target, settings, counts);
    for (const std::string& reason : last_copies) context.note("moldau: {}", reason);
    if (asked.discards && asked.executes) {
        if (!last_copies.empty())
            co_return failed(FailureKind::other,
                             "the saved tails were not deleted, because they may be the only copy of the records "
                             "named above; --discard without --to deletes them anyway");
        // Produced records are recognized only as long as all tails of their partition exist.
        if (!counts.empty())
            context.note("All records are produced. If discarding the tails fails, repeat the command without --to.");
        for (const auto& [name, files] : tails.partitions)
            for (const TailFile& file : files) CLI_CO_CHECK(co_await discard_tail(context.session, name.topic, file));
    }
    if (!changes || tails.partitions.empty()) co_return Outcome<>();
    if (!asked.executes) {
        context.note("Nothing was changed; add --execute to do it.");
    } else {
        context.note("{}", asked.discards
                               ? "Done."
                               : "Done. The files with the saved records remain; --discard without --to deletes them.");
    }
    co_return Outcome<>();
}

}  // namespace moldau::cli
