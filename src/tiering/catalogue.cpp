#include <fmt/format.h>

#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/remote_log_segment_metadata_record.h>
#include <moldau/protocol/records/remote_log_segment_metadata_update_record.h>
#include <moldau/protocol/records/remote_partition_delete_metadata_record.h>
#include <moldau/tiering/catalogue.h>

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

}  // namespace

std::string RemoteSegment::key_of(ObjectKind kind, const std::string& prefix) const {
    return fmt::format("{}{}{}", recorded_prefix.value_or(prefix), recorded_stem ? *recorded_stem : name.stem(),
                       suffix_of(kind));
}

Result<> Catalogue::replay(ByteView value) {
    protocol::Reader reader(value);
    const std::uint32_t frame = reader.uvarint();
    const std::uint32_t type = reader.uvarint();
    const std::uint32_t version = reader.uvarint();
    if (!reader.ok() || frame != frame_version) return fail(Errc::corrupt, "it is no record of remote metadata");
    if (version == 0 && type == Started::record_key) {
        MOLDAU_TRY(record, decode_record<Started>(reader));
        const auto& place = record.remote_log_segment_id.topic_id_partition;
        return add({.name = {place.name.str(), place.id, place.partition, record.start_offset,
                             record.remote_log_segment_id.id},
                    .state = static_cast<SegmentState>(record.remote_log_segment_state),
                    .size_bytes = static_cast<std::uint32_t>(record.segment_size_in_bytes)},
                   view_of(record.custom_metadata));
    }
    if (version == 0 && type == Updated::record_key) {
        MOLDAU_TRY(record, decode_record<Updated>(reader));
        return change(record.remote_log_segment_id.id, static_cast<SegmentState>(record.remote_log_segment_state),
                      view_of(record.custom_metadata));
    }
    // Kafka's brokers never write it: they delete each segment of a partition.
    if (type == protocol::RemotePartitionDeleteMetadataRecord::record_key) return {};
    return fail(Errc::unsupported, fmt::format("records of type {} in version {} are not known", type, version));
}

Result<> Catalogue::add(RemoteSegment segment, std::optional<ByteView> custom_metadata) {
    if (segment.state != SegmentState::copy_started) return {};
    MOLDAU_CHECK(take_location(segment, custom_metadata));
    topics_.insert(segment.name.topic_id);
    const Uuid id = segment.name.id;
    segments_.try_emplace(id, std::move(segment));
    return {};
}

Result<> Catalogue::change(Uuid id, SegmentState state, std::optional<ByteView> custom_metadata) {
    const auto found = segments_.find(id);
    if (found == segments_.end() || !may_become(found->second.state, state)) return {};
    RemoteSegment changed = found->second;
    changed.state = state;
    MOLDAU_CHECK(take_location(changed, custom_metadata));
    if (state == SegmentState::delete_finished) {
        segments_.erase(found);
    } else {
        found->second = std::move(changed);
    }
    return {};
}

}  // namespace moldau::tiering
