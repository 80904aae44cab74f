// remote list: the topics in a store by the keys of their segments and by the newest backups, and with --partitions
// their offsets.

#include <algorithm>
#include <set>

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "../topics/selection.h"
#include "store.h"

namespace moldau::cli {
namespace {

using tiering::Manifest;
using tiering::ObjectKind;

constexpr std::size_t max_reported_segments = 20;

using StoredTopic = std::pair<std::string, TopicId>;
using Backups = std::vector<backup::Backup>;

struct StoredSum {
    std::int64_t segments = 0;
    std::int64_t bytes = 0;
    std::int64_t backup_bytes = 0;  ///< of the extents, which `bytes` includes
    std::set<std::int32_t> partitions{};
    std::vector<tiering::OffsetRange> ranges{};
    Timestamp newest = no_timestamp;
    std::optional<Timestamp> restorable_until{};  ///< of deleted records
    bool is_deleted = false;

    void add(std::int32_t partition, const backup::Extent& extent) {
        bytes += static_cast<std::int64_t>(extent.size_bytes);
        backup_bytes += static_cast<std::int64_t>(extent.size_bytes);
        partitions.insert(partition);
        ranges.push_back({extent.start, extent.end});
        newest = std::max(newest, extent.max_timestamp);
    }
};

/// Returns the newest backup of each cluster, as far as it can be read.
Result<Backups> read_newest_backups(const RemoteStore& store) {
    MOLDAU_TRY(names, list_backups(store));
    Backups backups;
    for (auto name = names.begin(); name != names.end(); ++name) {
        if (std::next(name) != names.end() && std::next(name)->owner == name->owner) continue;
        Result<backup::Backup> read = read_backup(store, *name);
        if (!read && !backup::is_of_one_object(read.error())) return std::unexpected(read.error());
        if (read) backups.push_back(std::move(*read));
    }
    return backups;
}

Outcome<> keep_topics(StoredSegments& segments, Backups& backups, const std::vector<std::string>& patterns) {
    std::set<std::string> all;
    for (const auto& [name, objects] : segments) all.insert(name.topic);
    for (const backup::Backup& each : backups) {
        for (const auto& [name, topic] : each.topics)
            if (topic.holds_records) all.insert(name);
        for (const auto& [id, deletion] : each.deletions) all.insert(deletion.topic);
    }
    MOLDAU_TRY(wanted, select_matching(patterns, {all.begin(), all.end()}, "in the store"));
    const auto is_unwanted = [&wanted](const std::string& topic) { return !std::ranges::binary_search(wanted, topic); };
    std::erase_if(segments, [&](const auto& each) { return is_unwanted(each.first.topic); });
    for (backup::Backup& each : backups) {
        std::erase_if(each.topics, [&](const auto& topic) { return is_unwanted(topic.first); });
        std::erase_if(each.deletions, [&](const auto& deletion) { return is_unwanted(deletion.second.topic); });
    }
    return {};
}

std::map<StoredTopic, StoredSum> sum_topics(const StoredSegments& segments, const Backups& backups) {
    std::map<StoredTopic, StoredSum> topics;
    for (const auto& [name, objects] : segments) {
        StoredSum& sum = topics[{name.topic, name.topic_id}];
        ++sum.segments;
        sum.bytes += static_cast<std::int64_t>(objects.total_bytes());
        sum.partitions.insert(name.partition.value());
    }
    for (const backup::Backup& each : backups) {
        for (const auto& [name, topic] : each.topics)
            for (const auto& [index, partition] : topic.partitions)
                for (const backup::Extent& extent : partition.extents) topics[{name, topic.id}].add(index, extent);
        for (const auto& [id, deletion] : each.deletions) {
            StoredSum& sum = topics[{deletion.topic, id}];
            sum.restorable_until = deletion.until;
            sum.is_deleted = !each.topics.contains(deletion.topic) || each.topics.at(deletion.topic).id != id;
        }
    }
    return topics;
}

std::string topics_text(const std::map<StoredTopic, StoredSum>& topics, OutputFormat output) {
    Table table({{"TOPIC"},
                 {"ID"},
                 {"PARTITIONS", Align::right},
                 {"SEGMENTS", Align::right},
                 {"SIZE", Align::right},
                 {"DELETED"},
                 {"RESTORABLE UNTIL"}});
    Json json;
    json.begin_array();
    for (const auto& [topic, sum] : topics) {
        const std::optional<Timestamp>& until = sum.restorable_until;
        const std::string deleted = sum.is_deleted ? "topic" : "records";
        table.add({visible(topic.first), topic.second.to_string(), std::to_string(sum.partitions.size()),
                   std::to_string(sum.segments), size_text(sum.bytes), until ? deleted : "-",
                   until ? utc(*until) : "-"});
        json.begin_object().field("topic", topic.first).field("id", topic.second.to_string());
        json.field("partitions", sum.partitions.size()).field("segments", sum.segments).field("size_bytes", sum.bytes);
        if (sum.backup_bytes > 0) json.field("backup_bytes", sum.backup_bytes);
        if (until) json.field("deleted", deleted).field("restorable_until", until->value());
        json.end_object();
    }
    return output == OutputFormat::json ? json.end_array().take() + "\n" : table.text();
}

std::string partitions_text(const std::vector<Result<Manifest>>& manifests, const Backups& backups,
                            OutputFormat output) {
    std::map<std::tuple<std::string, TopicId, PartitionIndex>, StoredSum> partitions;
    for (const Result<Manifest>& manifest : manifests) {
        if (!manifest) continue;
        const tiering::SegmentName& name = manifest->segment;
        StoredSum& sum = partitions[{name.topic, name.topic_id, name.partition}];
        ++sum.segments;
        sum.bytes += static_cast<std::int64_t>(manifest->log_bytes);
        sum.ranges.push_back({name.start, manifest->end});
        sum.newest = std::max(sum.newest, manifest->max_timestamp);
    }
    for (const backup::Backup& each : backups)
        for (const auto& [name, topic] : each.topics)
            for (const auto& [index, partition] : topic.partitions)
                for (const backup::Extent& extent : partition.extents)
                    partitions[{name, topic.id, PartitionIndex(index)}].add(index, extent);
    Table table({{"TOPIC"},
                 {"ID"},
                 {"PARTITION", Align::right},
                 {"SEGMENTS", Align::right},
                 {"SIZE", Align::right},
                 {"NEWEST RECORD"},
                 {"OFFSETS"}});
    Json json;
    json.begin_array();
    for (const auto& [name, sum] : partitions) {
        const auto& [topic, id, index] = name;
        json.begin_object().field("topic", topic).field("id", id.to_string()).field("partition", index.value());
        json.field("segments", sum.segments).field("size_bytes", sum.bytes).field("max_timestamp", sum.newest.value());
        json.key("offsets").begin_array();
        std::vector<std::string> ranges;
        for (const tiering::OffsetRange& range : tiering::join_ranges(sum.ranges)) {
            ranges.push_back(fmt::format("{} to {}", range.start, range.end - 1));
            json.begin_object().field("start", range.start.value()).field("end", range.end.value()).end_object();
        }
        json.end_array().end_object();
        table.add({visible(topic), id.to_string(), std::to_string(index.value()), std::to_string(sum.segments),
                   size_text(sum.bytes), sum.newest == no_timestamp ? "-" : utc(sum.newest),
                   fmt::format("{}", fmt::join(ranges, ", "))});
    }
    return output == OutputFormat::json ? json.end_array().take() + "\n" : table.text();
}

ExitCode report_unusable(Terminal& terminal, const RemoteStore& store, const StoredSegments& segments,
                         const std::vector<Result<Manifest>>& manifests) {
    std::size_t count = 0;
    auto manifest = manifests.begin();
    for (const auto& [name, objects] : segments) {
        const Result<Manifest>& each = *manifest++;
        // Retention may have deleted the segment since it was listed.
        if (!each && each.error().code != Errc::not_found && ++count <= max_reported_segments)
            report_remote_problem(terminal, fmt::format("{}{}: {}", store.prefix, name.stem(), each.error().message));
    }
    if (count == 0) return ExitCode::ok;
    return report_remote_problem(
        terminal, fmt::format("{} unusable and not counted", counted(count, "segment is", "segments are")));
}

Result<std::string> backups_text(const RemoteStore& store, OutputFormat output) {
    MOLDAU_TRY(names, list_backups(store));
    // These come after the backups, whose objects are older than they are.
    MOLDAU_TRY(segments, list_segments(store));
    std::map<TopicId, backup::PackSizes> packs;
    for (const backup::BackupName& name : names) {
        if (packs.contains(name.owner)) continue;
        MOLDAU_TRY(objects, list_own_objects(store, name.owner));
        packs[name.owner] = std::move(objects.packs);
    }
    struct Row {
        std::string cluster_id{};
        std::size_t topics = 0;
        std::size_t groups = 0;
        std::vector<std::string> lagging{};
        std::string lack{};
        std::string left_out{};
    };
    std::vector<Result<Row>> rows(names.size());
    MOLDAU_CHECK(store.for_each(names.size(), [&](std::size_t index) -> Result<> {
        const Result<backup::Backup> read = read_backup(store, names[index]);
        if (!read && !backup::is_of_one_object(read.error())) return std::unexpected(read.error());
        rows[index] = !read ? Result<Row>(std::unexpected(read.error()))
                            : Row{read->cluster_id,           read->topics.size(),   read->groups.size(),
                                  read->lagging_partitions(), read->describe_lack(), read->describe_left_out()};
        if (const std::string expired = read ? find_expired(*read, packs.at(names[index].owner), segments) : "";
            !expired.empty())
            rows[index]->lack += fmt::format("{}the store no longer has all its records, such as those of {}",
                                             rows[index]->lack.empty() ? "" : "; ", expired);
        return {};
    }));
    Table table({{"BACKUP"}, {"TIME"}, {"CLUSTER"}, {"TOPICS", Align::right}, {"GROUPS", Align::right}, {"STATE"}});
    Json json;
    json.begin_array();
    for (std::size_t i = 0; i < names.size(); ++i) {
        const Result<Row>& row = rows[i];
        if (!row && row.error().code == Errc::not_found) continue;  // thinned since the listing
        json.begin_object().field("backup", names[i].text()).field("time", names[i].time.value());
        json.field("complete", row && row->lack.empty());
        if (!row) {
            table.add({names[i].text(), utc(names[i].time), "", "", "", visible("unreadable: " + row.error().message)});
            json.field("problem", row.error().message).end_object();
            continue;
        }
        table.add({names[i].text(), utc(names[i].time), visible(row->cluster_id), std::to_string(row->topics),
                   std::to_string(row->groups),
                   visible(!row->lack.empty()      ? "incomplete: " + row->lack
                           : row->left_out.empty() ? "complete"
                                                   : "complete, but " + row->left_out)});
        json.field("cluster_id", row->cluster_id).field("topics", row->topics).field("groups", row->groups);
        if (!row->lack.empty()) json.field("problem", row->lack);
        if (!row->left_out.empty()) json.field("left_out", row->left_out);
        json.key("lagging_partitions").begin_array();
        for (const std::string& partition : row->lagging) json.value(partition);
        json.end_array().end_object();
    }
    return output == OutputFormat::json ? json.end_array().take() + "\n" : table.text();
}

}  // namespace

ExitCode remote_list(Environment& environment, const RemoteCommand& asked, OutputFormat output) {
    Terminal& terminal = environment.terminal();
    const RemoteStore& store = *asked.store;
    if (asked.shows_backups) {
        const Result<std::string> text = backups_text(store, output);
        if (!text) return report_remote_problem(terminal, text.error().message);
        static_cast<void>(terminal.write_output(bytes_of(*text)));
        return ExitCode::ok;
    }
    Result<StoredSegments> segments = list_segments(store);
    if (!segments) return report_remote_problem(terminal, segments.error().message);
    // The manifest is written last and deleted first.
    std::erase_if(*segments, [](const auto& each) { return !each.second.size_of(ObjectKind::manifest); });
    Result<Backups> backups = read_newest_backups(store);
    if (!backups) return report_remote_problem(terminal, backups.error().message);
    if (const Outcome<> kept = keep_topics(*segments, *backups, asked.topics); !kept) {
        report_remote_problem(terminal, kept.error().message);
        return exit_code_of(kept.error().code);
    }
    const std::map<StoredTopic, StoredSum> topics = sum_topics(*segments, *backups);
    if (topics.empty() && output != OutputFormat::json) {
        terminal.write_error(visible(
            fmt::format("The {} has no segments with the prefix '{}'.\n", store.objects->name(), store.prefix)));
        return ExitCode::ok;
    }
    if (!asked.shows_partitions) {
        static_cast<void>(terminal.write_output(bytes_of(topics_text(topics, output))));
        return ExitCode::ok;
    }
    const auto manifests = read_manifests(store, *segments);
    if (!manifests) return report_remote_problem(terminal, manifests.error().message);
    static_cast<void>(terminal.write_output(bytes_of(partitions_text(*manifests, *backups, output))));
    return report_unusable(terminal, store, *segments, *manifests);
}

}  // namespace moldau::cli
