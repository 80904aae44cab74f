#include "catalogue/feed.h"

#include <algorithm>
#include <ranges>

#include <moldau/backup/names.h>
#include <moldau/base/log.h>
#include <moldau/client/partitioner.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::remote {

using metadata::remote_metadata_topic;
using protocol::ErrorCode;
using runtime::Task;
using tiering::PartitionKey;

namespace {

constexpr runtime::Duration poll_backoff = std::chrono::milliseconds(100);
constexpr runtime::Duration creation_backoff = std::chrono::seconds(1);
constexpr runtime::Duration read_back_timeout = std::chrono::seconds(10);
constexpr std::size_t recorded_batch_bytes = 128 << 10;

std::unexpected<Error> catalogue_not_read() {
    return fail(Errc::would_block, fmt::format("{} is not read yet", remote_metadata_topic));
}

}  // namespace

metadata::TopicPtr Feed::current_topic() const {
    metadata::TopicPtr topic = topic_.find();
    return topic && topic->id == topic_id_ && topic->partitions.size() == parts_.size() ? topic : nullptr;
}

void Feed::on_views(bool is_needed) {
    is_needed_ = is_needed;
    if (is_closed_) return;
    const metadata::TopicPtr topic = topic_.find();
    if (!current_topic() && (topic || !parts_.empty())) {
        topic_id_ = topic ? topic->id : TopicId();
        parts_.assign(topic ? topic->partitions.size() : 0, Part());
        ports_.on_loading();
    }
    if (!topic) {
        if (is_needed && !std::exchange(is_creating_, true)) runtime::spawn(shard_, create_topic(tasks_.enter()));
        return;
    }
    for (const auto& [index, partition] : topic->partitions)
        if (partition.leader != no_node && followed_.insert(partition.leader).second)
            runtime::spawn(shard_, follow(partition.leader, tasks_.enter()));
}

Task<void> Feed::create_topic([[maybe_unused]] runtime::Gate::Hold hold) {
    for (std::string problem; !is_closed_ && is_needed_ && !topic_.find();) {
        const Result<> created = co_await topic_.create();
        if (!created && std::exchange(problem, created.error().message) != created.error().message)
            log::warn("nothing is tiered or backed up yet: {}", problem);
        if (!is_closed_) co_await closed_.wait(shard_.now() + creation_backoff);
    }
    is_creating_ = false;
}

Task<void> Feed::follow(NodeId leader, [[maybe_unused]] runtime::Gate::Hold hold) {
    while (!is_closed_) {
        const metadata::TopicPtr topic = current_topic();
        if (!topic) break;
        std::vector<PartitionIndex> unbounded;
        MetadataTopic::Offsets positions;
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader != leader) continue;
            const Offset position = parts_.at(static_cast<std::size_t>(index.value())).position;
            if (position == no_offset) unbounded.push_back(index);
            if (position != no_offset) positions[index] = position;
        }
        if (unbounded.empty() && positions.empty()) break;
        if (!unbounded.empty()) co_await find_bounds(topic, leader, std::move(unbounded));
        bool has_read = false;
        if (!positions.empty()) has_read = co_await poll(topic, leader, std::move(positions));
        if (!has_read && !is_closed_) co_await closed_.wait(shard_.now() + poll_backoff);
    }
    followed_.erase(leader);
}

// The high watermark in a Fetch response would not do: a new leader's may lack committed records.
Task<void> Feed::find_bounds(metadata::TopicPtr topic, NodeId leader, std::vector<PartitionIndex> partitions) {
    const auto starts = co_await topic_.list_offsets(topic, leader, partitions, replication::earliest_query);
    const auto ends = co_await topic_.list_offsets(topic, leader, partitions, replication::latest_query);
    if (topic->id != topic_id_) co_return;
    for (const PartitionIndex index : partitions) {
        Part& part = parts_.at(static_cast<std::size_t>(index.value()));
        if (!starts.contains(index) || !ends.contains(index) || part.position != no_offset) continue;
        part.position = starts.at(index);
        part.loaded_at = ends.at(index);
        if (part.position > Offset(0))
            log::warn(
                "{}-{} begins at offset {}, so some remote segments may be unknown; 'moldau cluster health' then "
                "reports a gap",
                topic->name, index, part.position);
    }
    ports_.on_loading();
}

Task<bool> Feed::poll(metadata::TopicPtr topic, NodeId leader, MetadataTopic::Offsets positions) {
    const auto all = co_await topic_.fetch(topic, leader, positions);
    if (!all || topic->id != topic_id_) co_return false;
    bool is_served = true;
    bool has_records = false;
    for (const MetadataTopic::Fetched& fetched : *all) {
        const auto asked = positions.find(fetched.index);
        // The task of another leader may have read the partition meanwhile.
        if (asked == positions.end() ||
            parts_.at(static_cast<std::size_t>(fetched.index.value())).position != asked->second)
            continue;
        const bool is_taken = take(fetched);
        is_served = is_served && is_taken;
        has_records = has_records || (is_taken && !fetched.records.empty());
    }
    advanced_.notify_all();
    co_return is_served || has_records;
}

bool Feed::take(const MetadataTopic::Fetched& fetched) {
    Part& part = parts_.at(static_cast<std::size_t>(fetched.index.value()));
    if (fetched.error == ErrorCode::offset_out_of_range) {
        log::warn(
            "{}-{} has lost offset {}, so this broker reloads its list of remote segments from the start of that "
            "partition. 'moldau cluster health' reports a gap if segments are now unknown",
            remote_metadata_topic, fetched.index, part.position);
        part = Part();
        ports_.on_loading();
    }
    if (fetched.error != ErrorCode::none) return false;
    const bool was_loaded = part.is_loaded();
    std::set<PartitionKey> changes;
    const auto replay = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
        const auto changed = record.value ? part.catalogue.replay(*record.value) : std::nullopt;
        if (changed && *changed) changes.insert(**changed);
        if (!changed)
            log::error("the record of {}-{} at offset {} is skipped: {}", remote_metadata_topic, fetched.index, offset,
                       changed.error().message);
        part.position = offset + 1;
        return true;
    };
    const Result<> read = reader_.read(fetched.records, part.position, {}, replay);
    if (read) part.position = std::max(part.position, client::end_of_batches(fetched.records, part.position));
    for (const PartitionKey& partition : changes) recorded_topics_.insert(partition.first);
    if (was_loaded && !changes.empty()) ports_.on_changes(changes);
    if (!was_loaded && part.is_loaded()) ports_.on_loading();
    return read.has_value();
}

std::size_t Feed::part_of(const PartitionKey& partition) const {
    return static_cast<std::size_t>(
        client::partition_of_key(tiering::partitioning_key(partition), static_cast<std::int32_t>(parts_.size())));
}

bool Feed::is_loaded(const PartitionKey& partition) const {
    return !parts_.empty() && parts_[part_of(partition)].is_loaded();
}

bool Feed::is_loaded() const {
    return !parts_.empty() && std::ranges::all_of(parts_, &Part::is_loaded);
}

bool Feed::leads_first_partition() const {
    const metadata::TopicPtr topic = current_topic();
    const metadata::Partition* first = topic ? topic->partitions.find(PartitionIndex(0)) : nullptr;
    return first != nullptr && first->leader == node_.options().id;
}

CopiesSnapshot Feed::snapshot_of(const PartitionKey& partition) {
    if (!is_loaded(partition)) return {nullptr, ++version_};
    const auto& known = parts_[part_of(partition)].catalogue.partitions();
    const auto found = known.find(partition);
    return {std::make_shared<const tiering::Copies>(found == known.end() ? tiering::Copies() : found->second),
            ++version_};
}

std::vector<const tiering::Catalogue*> Feed::loaded_catalogues(bool only_led) const {
    std::vector<const tiering::Catalogue*> catalogues;
    const metadata::TopicPtr own = current_topic();
    if (!own) return catalogues;
    for (const auto& [index, partition] : own->partitions) {
        const Part& part = parts_.at(static_cast<std::size_t>(index.value()));
        if (part.is_loaded() && (!only_led || partition.leader == node_.options().id))
            catalogues.push_back(&part.catalogue);
    }
    return catalogues;
}

std::vector<tiering::SegmentPtr> Feed::segments_of(TopicId topic, bool only_led) const {
    std::vector<tiering::SegmentPtr> segments;
    for (const tiering::Catalogue* catalogue : loaded_catalogues(only_led)) {
        const auto& known = catalogue->partitions();
        for (auto each = known.lower_bound({topic, PartitionIndex(0)});
             each != known.end() && each->first.first == topic; ++each)
            segments.insert(segments.end(), each->second.segments.begin(), each->second.segments.end());
    }
    return segments;
}

std::vector<const tiering::Deletions*> Feed::deletions(bool only_led) const {
    std::vector<const tiering::Deletions*> deletions;
    for (const tiering::Catalogue* catalogue : loaded_catalogues(only_led))
        deletions.push_back(&catalogue->deletions());
    return deletions;
}

TopicId Feed::owner() const {
    return backup::owner_of(topic_id_, metadata::backup_generation(*node_.view(shard_).image));
}

backup::GuardedClock::Reading Feed::read_clock() {
    const auto delay = node_.config(*node_.view(shard_).image).broker_value("moldau.remote.delete.delay.ms");
    return clock_.read(shard_.clock().wall_time(), shard_.now(), metadata::parse_integer(delay.value_or("")));
}

Result<bool> Feed::is_retained(const tiering::RemoteSegment& segment) const {
    if (!is_loaded(segment.partition())) return catalogue_not_read();
    const auto& known = parts_[part_of(segment.partition())].catalogue.segments();
    const auto found = known.find(segment.name.id);
    return found != known.end() && found->second->was_finished;
}

std::vector<tiering::SegmentPtr> Feed::newest_copies(std::size_t count) const {
    std::vector<tiering::SegmentPtr> newest;
    const metadata::Image& image = *node_.view(shard_).image;
    for (const Part& part : parts_) {
        if (!part.is_loaded()) continue;
        for (const auto& [key, copies] : part.catalogue.partitions()) {
            const metadata::TopicPtr topic = image.find_topic(key.first);
            if (!topic || !metadata::is_tiered(image, topic->name)) continue;
            const auto backwards = copies.segments | std::views::reverse;
            const auto found =
                std::ranges::find(backwards, tiering::SegmentState::copy_finished, &tiering::RemoteSegment::state);
            if (found != backwards.end()) newest.push_back(*found);
            if (newest.size() == count) return newest;
        }
    }
    return newest;
}

Task<Result<CopiesSnapshot>> Feed::record(tiering::SegmentPtr segment, tiering::SegmentState state) {
    MOLDAU_CO_CHECK(co_await record_all(std::vector(1, segment), state));
    co_return snapshot_of(segment->partition());
}

Task<Result<>> Feed::record_all(std::vector<tiering::SegmentPtr> segments, tiering::SegmentState state) {
    const runtime::Gate::Hold hold = tasks_.enter();
    const metadata::TopicPtr topic = current_topic();
    const auto is_current = [&] {
        return !is_closed_ && topic && topic->id == topic_id_ && topic->partitions.size() == parts_.size();
    };
    if (!is_current()) co_return catalogue_not_read();
    std::map<std::size_t, std::vector<tiering::SegmentPtr>> by_part;
    for (tiering::SegmentPtr& segment : segments) {
        const std::size_t part = part_of(segment->partition());
        by_part[part].push_back(std::move(segment));
    }
    // One deletion has one time, so that its objects stay together.
    const Timestamp now = read_clock().latest;
    std::map<std::size_t, Offset> ends;
    for (const auto& [part, of_part] : by_part) {
        for (auto next = of_part.begin(); next != of_part.end();) {
            if (!is_current() || !parts_[part].is_loaded()) co_return catalogue_not_read();
            std::vector<Bytes> values;
            for (std::size_t bytes = 0; next != of_part.end() && bytes < recorded_batch_bytes; ++next) {
                values.push_back(tiering::encode_change(**next, state, node_.options().id, now));
                bytes += values.back().size();
            }
            const Result<Offset> end =
                co_await topic_.append(topic, PartitionIndex(static_cast<std::int32_t>(part)), std::move(values));
            if (!end) co_return std::unexpected(end.error());
            ends[part] = *end;
        }
    }
    const auto is_read_back = [this](const auto& each) {
        return parts_[each.first].is_loaded() && parts_[each.first].position >= each.second;
    };
    for (const auto deadline = shard_.now() + read_back_timeout; is_current() && shard_.now() < deadline;) {
        if (std::ranges::all_of(ends, is_read_back)) co_return Result<>();
        co_await advanced_.wait(deadline);
    }
    co_return fail(Errc::would_block, fmt::format("a record of {} is not read back in time", remote_metadata_topic));
}

Task<void> Feed::close() {
    is_closed_ = true;
    closed_.notify_all();
    advanced_.notify_all();
    co_await topic_.close();
    co_await tasks_.close();
}

}  // namespace moldau::remote
