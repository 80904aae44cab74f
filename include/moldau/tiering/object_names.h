#pragma once
// The keys of a remote segment's objects, as Aiven's plugin makes them (docs/internals/formats/remote-segments.md).
// Pure.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/ids.h>

namespace moldau::tiering {

/// One try to copy a segment. A second try has another `id`.
struct SegmentName {
    std::string topic;
    TopicId topic_id;
    PartitionIndex partition;
    Offset start;
    Uuid id;

    /// Returns the keys of its objects, without prefix and suffix.
    std::string stem() const;
    friend auto operator<=>(const SegmentName&, const SegmentName&) = default;
};

enum class ObjectKind : std::uint8_t { log, indexes, manifest };
inline constexpr std::array object_kinds{ObjectKind::log, ObjectKind::indexes, ObjectKind::manifest};
std::string_view suffix_of(ObjectKind kind);

struct ObjectName {
    SegmentName segment;
    ObjectKind kind;
};

/// `key` lacks the prefix. Returns `nullopt` for the key of any other object.
std::optional<ObjectName> parse_object_name(std::string_view key);

}  // namespace moldau::tiering
