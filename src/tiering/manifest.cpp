#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/tiering/manifest.h>

namespace moldau::tiering {
namespace {

using JsonValue = boost::json::value;

/// Returns null for a missing member, so that calls can be nested.
const JsonValue& member(const JsonValue& object, std::string_view name) {
    static const JsonValue null;
    const JsonValue* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found == nullptr ? null : *found;
}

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

Result<std::uint64_t> size_of_indexes(const JsonValue& indexes) {
    std::int64_t end = 0;
    for (const std::string_view name : {"offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"}) {
        const JsonValue& index = member(indexes, name);
        if (index.is_null() && name == "transaction") continue;
        MOLDAU_TRY(position, number_in(index, "position", 0, INT32_MAX));
        MOLDAU_TRY(size, number_in(index, "size", 0, INT32_MAX));
        end = std::max(end, position + size);
    }
    return static_cast<std::uint64_t>(end);
}

}  // namespace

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
    MOLDAU_TRY(indexes_bytes, size_of_indexes(member(*root, "segmentIndexes")));
    return Manifest{std::move(segment), Offset(last + 1), Timestamp(max_timestamp),
                    static_cast<std::uint64_t>(log_bytes), indexes_bytes};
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
