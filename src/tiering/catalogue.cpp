#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/remote_log_segment_metadata_record.h>
#include <moldau/protocol/records/remote_log_segment_metadata_update_record.h>
#include <moldau/protocol/records/remote_partition_delete_metadata_record.h>
#include <moldau/protocol/writer.h>
#include <moldau/tiering/catalogue.h>
#include <moldau/tiering/chain.h>

namespace moldau::tiering {
namespace {

using Started = protocol::RemoteLogSegmentMetadataRecord;
using Updated = protocol::RemoteLogSegmentMetadataUpdateRecord;

constexpr std::uint32_t frame_version = 1;
constexpr std::uint32_t prefix_tag = 1;
constexpr std::uint32_t stem_tag = 2;

bool may_become(SegmentState from, SegmentState to) {
    using enum SegmentState;
    return (from == copy_started && to == copy_finished) || (from <= copy_finished && to == delete_started) ||
           (from == delete_started && to == delete_finished);
}

template <class Record>
Result<Record> decode_record(protocol::Reader& reader) {
    Record record = Record::decode(reader, 0);
    if (const Result<> whole = reader.finish(Record::message_name); !whole)
        return fail(Errc::corrupt, whole.error().message);
    return record;
}

std::optional<ByteView> view_of(const std::optional<protocol::Blob>& blob) {
    return blob ? std::optional(blob->view()) : std::nullopt;
}

/// The plugin's custom metadata is a section of tagged fields.
Result<> take_location(RemoteSegment& segment, std::optional<ByteView> custom_metadata) {
    if (!custom_metadata || custom_metadata->empty()) return {};
    protocol::Reader reader(*custom_metadata);
    for (std::uint32_t count = reader.tag_count(); count > 0 && reader.ok(); --count) {
        const protocol::Reader::Tag tag = reader.begin_tag();
        if (tag.number != prefix_tag && tag.number != stem_tag) {
            reader.skip_tag(tag);
            continue;
        }
        const std::string text(text_of(reader.bytes(reader.text_length(true).value)));
        (tag.number == prefix_tag ? segment.recorded_prefix : segment.recorded_stem) = text;
        reader.end_tag(tag);
    }
    if (const Result<> whole = reader.finish("the custom metadata"); !whole)
        return fail(Errc::corrupt, whole.error().message);
    return {};
}

RemoteSegment segment_of(const Started& record) {
    const auto& place = record.remote_log_segment_id.topic_id_partition;
    RemoteSegment segment{
        .name = {place.name.str(), place.id, place.partition, record.start_offset, record.remote_log_segment_id.id},
        .state = static_cast<SegmentState>(record.remote_log_segment_state),
        .size_bytes = static_cast<std::uint32_t>(record.segment_size_in_bytes),
        .end = std::min(record.end_offset, Offset(INT64_MAX - 1)) + 1,
        .max_timestamp = record.max_timestamp_ms,
        .may_have_aborts = !record.txn_index_empty};
    for (const auto& entry : record.segment_leader_epochs) segment.epochs.push_back({entry.leader_epoch, entry.offset});
    std::ranges::sort(segment.epochs, {}, &storage::EpochStart::epoch);
    return segment;
}

/// Fills in the fields that both kinds of records have.
template <class Record>
Bytes encode_record(Record record, const SegmentName& name, SegmentState state, NodeId broker, Timestamp now) {
    record.remote_log_segment_id.id = name.id;
    auto& place = record.remote_log_segment_id.topic_id_partition;
    place.name = protocol::Text::borrow(name.topic);
    place.id = name.topic_id;
    place.partition = name.partition;
    record.broker_id = broker;
    record.event_timestamp_ms = now;
    record.remote_log_segment_state = std::to_underlying(state);
    protocol::Writer writer;
    record.encode(writer, 0);
    Bytes value{frame_version, static_cast<std::uint8_t>(Record::record_key), 0};
    value.insert(value.end(), writer.view().begin(), writer.view().end());
    return value;
}

template <class Segments>
auto place_of(Segments& segments, const SegmentName& name) {
    return std::ranges::lower_bound(segments, std::pair(name.start, name.id), {},
                                    [](const SegmentPtr& each) { return std::pair(each->name.start, each->name.id); });
}

}  // namespace

std::string RemoteSegment::key_of(ObjectKind kind, const std::string& prefix) const {
    return fmt::format("{}{}{}", recorded_prefix.value_or(prefix), recorded_stem ? *recorded_stem : name.stem(),
                       suffix_of(kind));
}

SegmentPtr Copies::find(const SegmentName& name) const {
    const auto found = place_of(segments, name);
    return found != segments.end() && (*found)->name.id == name.id ? *found : nullptr;
}

bool Deletions::OldestFirst::operator()(const SegmentPtr& a, const SegmentPtr& b) const {
    return std::tie(a->deleted_at, a->name) < std::tie(b->deleted_at, b->name);
}

void Deletions::add(const SegmentPtr& segment) {
    const bool is_new = segments_.insert(segment).second;
    MOLDAU_ASSERT(is_new && segment->state == SegmentState::delete_started);
    if (!segment->was_finished) return;
    size_bytes_ += segment->size_bytes;
    Times& times = topics_[segment->name.topic_id];
    times.topic = segment->name.topic;
    times.deleted_at.insert(segment->deleted_at);
}

void Deletions::remove(const SegmentPtr& segment) {
    const bool was_here = segments_.erase(segment) == 1;
    MOLDAU_ASSERT(was_here);
    if (!segment->was_finished) return;
    size_bytes_ -= segment->size_bytes;
    std::multiset<Timestamp>& times = topics_.at(segment->name.topic_id).deleted_at;
    times.erase(times.find(segment->deleted_at));
    if (times.empty()) topics_.erase(segment->name.topic_id);
}

std::vector<SegmentPtr> Deletions::due(Timestamp now, std::int64_t delay_ms, std::size_t count) const {
    std::vector<SegmentPtr> due;
    for (const SegmentPtr& segment : segments_) {
        if (due.size() == count || (delay_ms > 0 && segment->deleted_at > now - delay_ms)) break;
        due.push_back(segment);
    }
    return due;
}

bool Catalogue::knows_topic(TopicId id) const {
    const auto first = partitions_.lower_bound({id, PartitionIndex(0)});
    return first != partitions_.end() && first->first.first == id;
}

Result<std::optional<PartitionKey>> Catalogue::replay(ByteView value) {
    protocol::Reader reader(value);
    const std::uint32_t frame = reader.uvarint();
    const std::uint32_t type = reader.uvarint();
    const std::uint32_t version = reader.uvarint();
    if (!reader.ok() || frame != frame_version) return fail(Errc::corrupt, "it is no record of remote metadata");
    if (version == 0 && type == Started::record_key) {
        MOLDAU_TRY(record, decode_record<Started>(reader));
        return add(segment_of(record), view_of(record.custom_metadata));
    }
    if (version == 0 && type == Updated::record_key) {
        MOLDAU_TRY(record, decode_record<Updated>(reader));
        return change(record.remote_log_segment_id.id, static_cast<SegmentState>(record.remote_log_segment_state),
                      record.event_timestamp_ms, view_of(record.custom_metadata));
    }
    // Kafka's brokers never write it: they delete each segment of a partition.
    if (type == protocol::RemotePartitionDeleteMetadataRecord::record_key) return std::nullopt;
    return fail(Errc::unsupported, fmt::format("records of type {} in version {} are not known", type, version));
}

Result<std::optional<PartitionKey>> Catalogue::add(RemoteSegment segment, std::optional<ByteView> custom_metadata) {
    if (segment.state != SegmentState::copy_started || segments_.contains(segment.name.id)) return std::nullopt;
    if (segment.name.start < Offset(0) || segment.end <= segment.name.start)
        return fail(Errc::corrupt, "the segment has no offsets");
    MOLDAU_CHECK(take_location(segment, custom_metadata));
    const auto added = std::make_shared<const RemoteSegment>(std::move(segment));
    segments_.emplace(added->name.id, added);
    std::deque<SegmentPtr>& segments = partitions_[added->partition()].segments;
    segments.insert(place_of(segments, added->name), added);
    return added->partition();
}

Result<std::optional<PartitionKey>> Catalogue::change(Uuid id, SegmentState state, Timestamp time,
                                                      std::optional<ByteView> custom_metadata) {
    const auto found = segments_.find(id);
    if (found == segments_.end() || !may_become(found->second->state, state)) return std::nullopt;
    if (state == SegmentState::delete_finished) {
        deletions_.remove(found->second);
        segments_.erase(found);
        return std::nullopt;
    }
    const auto changed = std::make_shared<RemoteSegment>(*found->second);
    changed->state = state;
    MOLDAU_CHECK(take_location(*changed, custom_metadata));
    Copies& copies = partitions_.at(changed->partition());
    const auto place = place_of(copies.segments, changed->name);
    if (state == SegmentState::copy_finished) {
        *place = changed;
    } else {
        changed->deleted_at = time;
        changed->was_finished = found->second->state == SegmentState::copy_finished;
        copies.segments.erase(place);
        if (changed->was_finished && changed->end > copies.deleted_end && !is_replaced(*changed, copies))
            copies.deleted_end = changed->end;
        deletions_.add(changed);
    }
    found->second = changed;
    return changed->partition();
}

std::optional<Uuid> finished_segment(ByteView value) {
    protocol::Reader reader(value);
    if (reader.uvarint() != frame_version || reader.uvarint() != Updated::record_key || reader.uvarint() != 0)
        return std::nullopt;
    const Result<Updated> record = decode_record<Updated>(reader);
    if (!record || record->remote_log_segment_state != std::to_underlying(SegmentState::copy_finished))
        return std::nullopt;
    return record->remote_log_segment_id.id;
}

Bytes encode_change(const RemoteSegment& segment, SegmentState state, NodeId broker, Timestamp now) {
    if (state != SegmentState::copy_started) return encode_record(Updated(), segment.name, state, broker, now);
    Started record;
    record.start_offset = segment.name.start;
    record.end_offset = segment.end - 1;
    record.max_timestamp_ms = segment.max_timestamp;
    for (const auto& [epoch, start] : segment.epochs) record.segment_leader_epochs.push_back({epoch, start});
    record.segment_size_in_bytes = static_cast<std::int32_t>(segment.size_bytes);
    record.txn_index_empty = !segment.may_have_aborts;
    return encode_record(std::move(record), segment.name, state, broker, now);
}

// Java's Objects.hash(low half of the id, high half, partition).
Bytes partitioning_key(const PartitionKey& partition) {
    const auto hash_of_half = [&partition](std::size_t position) {
        const auto half = load_big_endian<std::uint64_t>(&partition.first.bytes.at(position));
        return static_cast<std::uint32_t>(half ^ (half >> 32));
    };
    std::uint32_t hash = 1;
    for (const std::uint32_t part :
         {hash_of_half(8), hash_of_half(0), static_cast<std::uint32_t>(partition.second.value())})
        hash = 31 * hash + part;
    Bytes key(sizeof hash);
    store_big_endian(key.data(), hash);
    return key;
}

}  // namespace moldau::tiering
