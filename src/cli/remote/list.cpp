// remote list: the topics in a store by their keys, and with --partitions their offsets by the manifests.

#include <algorithm>
#include <set>

#include <moldau/base/json.h>
#include <moldau/base/utc.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "../topics/selection.h"
#include "manifests.h"

namespace moldau::cli {
namespace {

using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentName;

constexpr std::size_t max_reported_segments = 20;

struct StoredSum {
    std::int64_t segments = 0;
    std::int64_t bytes = 0;
    std::set<PartitionIndex> partitions{};
    std::vector<tiering::OffsetRange> ranges{};
    Timestamp newest = no_timestamp;
};

Outcome<> keep_topics(StoredSegments& segments, const std::vector<std::string>& patterns) {
    std::vector<std::string> all;  // sorted, as the segments are
    for (const auto& [name, objects] : segments)
        if (all.empty() || all.back() != name.topic) all.push_back(name.topic);
    MOLDAU_TRY(wanted, select_matching(patterns, std::move(all), "in the store"));
    std::erase_if(segments,
                  [&wanted](const auto& each) { return !std::ranges::binary_search(wanted, each.first.topic); });
    return {};
}

std::string topics_text(const StoredSegments& segments, OutputFormat output) {
    std::map<std::pair<std::string, TopicId>, StoredSum> topics;
    for (const auto& [name, objects] : segments) {
        StoredSum& sum = topics[{name.topic, name.topic_id}];
        ++sum.segments;
        sum.bytes += static_cast<std::int64_t>(objects.total_bytes());
        sum.partitions.insert(name.partition);
    }
    Table table({{"TOPIC"}, {"ID"}, {"PARTITIONS", Align::right}, {"SEGMENTS", Align::right}, {"SIZE", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [topic, sum] : topics) {
        table.add({visible(topic.first), topic.second.to_string(), std::to_string(sum.partitions.size()),
                   std::to_string(sum.segments), size_text(sum.bytes)});
        json.begin_object().field("topic", topic.first).field("id", topic.second.to_string());
        json.field("partitions", sum.partitions.size())
            .field("segments", sum.segments)
            .field("size_bytes", sum.bytes)
            .end_object();
    }
    return output == OutputFormat::json ? json.end_array().take() + "\n" : table.text();
}

std::string partitions_text(const std::vector<Result<Manifest>>& manifests, OutputFormat output) {
    std::map<std::tuple<std::string, TopicId, PartitionIndex>, StoredSum> partitions;
    for (const Result<Manifest>& manifest : manifests) {
        if (!manifest) continue;
        const SegmentName& name = manifest->segment;
        StoredSum& sum = partitions[{name.topic, name.topic_id, name.partition}];
        ++sum.segments;
        sum.bytes += static_cast<std::int64_t>(manifest->log_bytes);
        sum.ranges.push_back({name.start, manifest->end});
        sum.newest = std::max(sum.newest, manifest->max_timestamp);
    }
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
    return report_remote_problem(terminal, fmt::format("{} segments cannot be used, and are not counted", count));
}

/// Only the newest backup of each cluster is read.
Result<std::string> backups_text(const RemoteStore& store, OutputFormat output) {
    MOLDAU_TRY(names, list_backups(store));
    Table table({{"BACKUP"}, {"TIME"}, {"CLUSTER"}, {"TOPICS", Align::right}, {"GROUPS", Align::right}});
    Json json;
    json.begin_array();
    for (auto name = names.begin(); name != names.end(); ++name) {
        std::vector<std::string> row{backup_text(*name), utc(name->time), "", "", ""};
        json.begin_object().field("backup", row.front()).field("time", name->time.value());
        const bool is_newest = std::next(name) == names.end() || std::next(name)->owner != name->owner;
        if (const auto backup = is_newest ? read_backup(store, *name) : fail(Errc::not_found, "")) {
            row = {row[0], row[1], visible(backup->cluster_id), std::to_string(backup->topics.size()),
                   std::to_string(backup->groups.size())};
            json.field("cluster_id", backup->cluster_id).field("topics", backup->topics.size());
            json.field("groups", backup->groups.size());
        }
        table.add(std::move(row));
        json.end_object();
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
    if (const Outcome<> kept = keep_topics(*segments, asked.topics); !kept) {
        report_remote_problem(terminal, kept.error().message);
        return exit_code_of(kept.error().code);
    }
    if (segments->empty() && output != OutputFormat::json) {
        terminal.write_error(visible(
            fmt::format("The {} has no segments with the prefix '{}'.\n", store.objects->name(), store.prefix)));
        return ExitCode::ok;
    }
    if (!asked.shows_partitions) {
        static_cast<void>(terminal.write_output(bytes_of(topics_text(*segments, output))));
        return ExitCode::ok;
    }
    const auto manifests = read_manifests(store, *segments);
    if (!manifests) return report_remote_problem(terminal, manifests.error().message);
    static_cast<void>(terminal.write_output(bytes_of(partitions_text(*manifests, output))));
    return report_unusable(terminal, store, *segments, *manifests);
}

}  // namespace moldau::cli
