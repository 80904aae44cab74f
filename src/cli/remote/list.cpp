// remote list: the topics in a store by their keys, and with --partitions their offsets by the manifests.

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>

#include <moldau/base/json.h>
#include <moldau/base/utc.h>
#include <moldau/tiering/manifest.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "../topics/selection.h"
#include "store.h"

namespace moldau::cli {
namespace {

using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentName;

/// Hides the distance to the store.
constexpr std::size_t manifests_at_once = 32;
constexpr std::size_t max_manifest_bytes = 16 << 20;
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

Result<Manifest> read_manifest(const RemoteStore& store, const SegmentName& name, const SegmentObjects& objects) {
    MOLDAU_TRY(bytes, store.objects->get(store.key_of(name, ObjectKind::manifest), {0, max_manifest_bytes}));
    MOLDAU_TRY(manifest, tiering::parse_manifest(text_of(bytes)));
    if (manifest.segment != name) return fail(Errc::corrupt, "the manifest describes another segment");
    for (const auto& [kind, size] :
         {std::pair(ObjectKind::log, manifest.log_bytes), {ObjectKind::indexes, manifest.indexes_bytes}}) {
        if (!objects.size_of(kind)) return fail(Errc::corrupt, fmt::format("{} is missing", suffix_of(kind)));
        if (objects.size_of(kind) != size)
            return fail(Errc::corrupt,
                        fmt::format("{} has {} bytes instead of {}", suffix_of(kind), *objects.size_of(kind), size));
    }
    return manifest;
}

bool is_of_one_segment(const Error& error) {
    return error.code == Errc::corrupt || error.code == Errc::unsupported || error.code == Errc::not_found;
}

/// Returns the manifests in the order of `segments`. Fails as a whole once the store does.
Result<std::vector<Result<Manifest>>> read_manifests(const RemoteStore& store, const StoredSegments& segments) {
    std::vector<const StoredSegments::value_type*> wanted;
    for (const auto& each : segments) wanted.push_back(&each);
    std::vector<Result<Manifest>> manifests(wanted.size());
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
        for (std::size_t index = next++; index < wanted.size(); index = next++) {
            manifests[index] = read_manifest(store, wanted[index]->first, wanted[index]->second);
            if (!manifests[index] && !is_of_one_segment(manifests[index].error())) next = wanted.size();
        }
    };
    std::vector<std::jthread> threads;
    while (threads.size() < std::min(manifests_at_once, wanted.size())) threads.emplace_back(work);
    threads.clear();
    for (const Result<Manifest>& each : manifests)
        if (!each && !is_of_one_segment(each.error())) return std::unexpected(each.error());
    return manifests;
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

}  // namespace

ExitCode remote_list(Environment& environment, const RemoteCommand& asked, OutputFormat output) {
    Terminal& terminal = environment.terminal();
    const RemoteStore& store = *asked.store;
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
