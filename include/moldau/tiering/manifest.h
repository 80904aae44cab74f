#pragma once
// The manifest of a remote segment (docs/formats/remote-segments.md), and the offsets that several cover. Pure.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/tiering/object_names.h>

namespace moldau::tiering {

struct Manifest {
    SegmentName segment;
    Offset end;  ///< exclusive
    Timestamp max_timestamp;
    std::uint64_t log_bytes = 0;
    std::uint64_t indexes_bytes = 0;
};

/// Errors: corrupt; unsupported for another version, and for a compressed or encrypted segment.
Result<Manifest> parse_manifest(std::string_view text);

struct OffsetRange {
    Offset start;
    Offset end;  ///< exclusive
    friend auto operator<=>(const OffsetRange&, const OffsetRange&) = default;
};

/// Joins the ranges that overlap or touch, and sorts the result. Copies overlap, because replicas roll their segments
/// at different offsets.
std::vector<OffsetRange> join_ranges(std::vector<OffsetRange> ranges);

}  // namespace moldau::tiering
