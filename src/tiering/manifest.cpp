#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/number.h>
#include <moldau/tiering/manifest.h>

namespace moldau::tiering {
namespace {

using JsonValue = boost::json::value;

constexpr std::array<std::string_view, index_kinds> index_names{"offset", "timestamp", "producerSnapshot",
                                                                "leaderEpoch", "transaction"};

std::unexpected<Error> lacks(std::string_view name) {
    return fail(Errc::corrupt, fmt::format("the manifest has no valid {}", name));
}

Result<std::int64_t> number_in(const JsonValue& object, std::string_view name, std::int64_t least, std::int64_t most) {
    const std::optional<std::int64_t> number = integer_member(object, name);
    if (!number || *number < least || *number > most) return lacks(name);
    return *number;
}

Result<Uuid> id_in(const JsonValue& object, std::string_view name) {
    const std::optional<Uuid> id = Uuid::parse(string_member(object, name).value_or(""));
    if (!id) return lacks(name);
    return *id;
}

Result<SegmentName> segment_in(const JsonValue& metadata) {
    const JsonValue& id = member(metadata, "remoteLogSegmentId");
    const JsonValue& place = member(member(id, "topicIdPartition"), "topicPartition");
    const std::optional<std::string_view> topic = string_member(place, "topic");
    if (!topic) return lacks("topic");
    MOLDAU_TRY(topic_id, id_in(member(id, "topicIdPartition"), "topicId"));
    MOLDAU_TRY(partition, number_in(place, "partition", 0, INT32_MAX));
    MOLDAU_TRY(start, number_in(metadata, "startOffset", 0, INT64_MAX - 1));
    MOLDAU_TRY(segment_id, id_in(id, "id"));
    return SegmentName{std::string(*topic), topic_id, PartitionIndex(static_cast<std::int32_t>(partition)),
                       Offset(start), segment_id};
}

Result<> read_index_parts(const JsonValue& indexes, Manifest& manifest) {
    for (std::size_t kind = 0; kind < index_kinds; ++kind) {
        const JsonValue& index = member(indexes, index_names.at(kind));
        if (index.is_null() && kind == std::to_underlying(IndexKind::transactions)) continue;
        MOLDAU_TRY(position, number_in(index, "position", 0, INT32_MAX));
        MOLDAU_TRY(size, number_in(index, "size", 0, INT32_MAX));
        manifest.index_parts.at(kind) = {static_cast<std::uint64_t>(position), static_cast<std::uint64_t>(size)};
        manifest.indexes_bytes = std::max(manifest.indexes_bytes, static_cast<std::uint64_t>(position + size));
    }
    return {};
}

Result<> read_epochs(const JsonValue& epochs, Manifest& manifest) {
    if (!epochs.is_object()) return lacks("segmentLeaderEpochs");
    for (const auto& entry : epochs.get_object()) {
        const std::string_view key(entry.key().data(), entry.key().size());
        const std::optional<std::int32_t> epoch = parse_number<std::int32_t>(key);
        const std::optional<std::int64_t> start = integer_member(epochs, key);
        if (!epoch || !start || *epoch < 0 || *start < 0) return lacks("segmentLeaderEpochs");
        manifest.epochs.push_back({LeaderEpoch(*epoch), Offset(*start)});
    }
    std::ranges::sort(manifest.epochs, {}, &storage::EpochStart::epoch);
    return {};
}

void write_chunk_index(Json& json, std::uint64_t log_bytes) {
    // The plugin downloads such pieces.
    constexpr std::uint64_t chunk_bytes = 4 << 20;
    const std::uint64_t last_bytes = log_bytes == 0 ? 0 : ((log_bytes - 1) % chunk_bytes) + 1;
    json.key("chunkIndex").begin_object().field("type", "fixed").field("originalChunkSize", chunk_bytes);
    json.field("originalFileSize", log_bytes).field("transformedChunkSize", chunk_bytes);
    json.field("finalTransformedChunkSize", last_bytes).end_object();
}

void write_index_parts(Json& json, const Manifest& manifest) {
    json.key("segmentIndexes").begin_object();
    for (std::size_t kind = 0; kind < index_kinds; ++kind) {
        const ObjectPart& part = manifest.index_parts.at(kind);
        json.key(index_names.at(kind));
        if (part.size_bytes == 0 && kind == std::to_underlying(IndexKind::transactions)) {
            json.null();
        } else {
            json.begin_object().field("position", part.position).field("size", part.size_bytes).end_object();
        }
    }
    json.end_object();
}

void write_segment_id(Json& json, const SegmentName& name) {
    json.key("remoteLogSegmentId").begin_object();
    json.key("topicIdPartition").begin_object().field("topicId", name.topic_id.to_string());
    json.key("topicPartition").begin_object().field("topic", name.topic).field("partition", name.partition.value());
    json.end_object().end_object().field("id", name.id.to_string()).end_object();
}

}  // namespace

ByteView Manifest::part_of(ByteView indexes, IndexKind kind) const {
    const ObjectPart& part = index_parts.at(std::to_underlying(kind));
    MOLDAU_ASSERT(part.position + part.size_bytes <= indexes.size());
    return indexes.subspan(part.position, part.size_bytes);
}

RemoteSegment Manifest::as_segment() const {
    return {.name = segment,
            .state = SegmentState::copy_finished,
            .size_bytes = log_bytes,
            .end = end,
            .max_timestamp = max_timestamp,
            .epochs = epochs,
            .may_have_aborts = index_parts.back().size_bytes > 0};
}

Manifest manifest_of(const RemoteSegment& segment, const std::array<std::uint64_t, index_kinds>& index_sizes) {
    Manifest manifest{segment.name, segment.end, segment.max_timestamp, segment.size_bytes};
    for (std::size_t kind = 0; kind < index_kinds; ++kind) {
        manifest.index_parts.at(kind) = {manifest.indexes_bytes, index_sizes.at(kind)};
        manifest.indexes_bytes += index_sizes.at(kind);
    }
    manifest.epochs = segment.epochs;
    return manifest;
}

std::string write_manifest(const Manifest& manifest, NodeId broker, Timestamp now) {
    Json json;
    json.begin_object().field("version", "1");
    write_chunk_index(json, manifest.log_bytes);
    write_index_parts(json, manifest);
    json.field("compression", false).key("remoteLogSegmentMetadata").begin_object();
    write_segment_id(json, manifest.segment);
    json.field("startOffset", manifest.segment.start.value()).field("endOffset", manifest.end.value() - 1);
    json.field("maxTimestampMs", manifest.max_timestamp.value()).field("brokerId", broker.value());
    json.field("eventTimestampMs", now.value()).key("segmentLeaderEpochs").begin_object();
    for (const auto& [epoch, start] : manifest.epochs) json.field(std::to_string(epoch.value()), start.value());
    json.end_object().field("txnIdxEmpty", manifest.index_parts.back().size_bytes == 0);
    return json.end_object().end_object().take();
}

Result<Manifest> parse_manifest(std::string_view text) {
    const Result<JsonValue> root = parse_json(text);
    if (!root) return fail(Errc::corrupt, "the manifest is no JSON: " + root.error().message);
    const std::optional<std::string_view> version = string_member(*root, "version");
    if (!version) return lacks("version");
    if (version != "1") return fail(Errc::unsupported, "the manifest has a version other than 1");
    if (member(*root, "compression") == JsonValue(true)) return fail(Errc::unsupported, "the plugin has compressed it");
    if (!member(*root, "encryption").is_null()) return fail(Errc::unsupported, "the plugin has encrypted it");
    const JsonValue& metadata = member(*root, "remoteLogSegmentMetadata");
    MOLDAU_TRY(segment, segment_in(metadata));
    MOLDAU_TRY(last, number_in(metadata, "endOffset", segment.start.value(), INT64_MAX - 1));
    MOLDAU_TRY(max_timestamp, number_in(metadata, "maxTimestampMs", INT64_MIN, INT64_MAX));
    MOLDAU_TRY(log_bytes, number_in(member(*root, "chunkIndex"), "originalFileSize", 0, INT32_MAX));
    Manifest manifest{std::move(segment), Offset(last + 1), Timestamp(max_timestamp),
                      static_cast<std::uint64_t>(log_bytes)};
    MOLDAU_CHECK(read_index_parts(member(*root, "segmentIndexes"), manifest));
    MOLDAU_CHECK(read_epochs(member(metadata, "segmentLeaderEpochs"), manifest));
    manifest.copied_at = Timestamp(integer_member(metadata, "eventTimestampMs").value_or(no_timestamp.value()));
    return manifest;
}

std::vector<OffsetRange> join_ranges(std::vector<OffsetRange> ranges) {
    std::ranges::sort(ranges);
    std::vector<OffsetRange> joined;
    for (const OffsetRange& range : ranges) {
        if (joined.empty() || joined.back().end < range.start) joined.push_back(range);
        joined.back().end = std::max(joined.back().end, range.end);
    }
    return joined;
}

}  // namespace moldau::tiering
