#pragma once
// The manifest of a remote segment (docs/internals/formats/remote-segments.md), and the offsets that several cover.
// Pure.

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/tiering/catalogue.h>

namespace moldau::tiering {

struct ObjectPart {
    std::uint64_t position = 0;
    std::uint64_t size_bytes = 0;
    friend bool operator==(const ObjectPart&, const ObjectPart&) = default;
};

/// The parts of `.indexes`, in their order.
enum class IndexKind : std::uint8_t { offsets, times, producers, epochs, transactions };
inline constexpr std::size_t index_kinds = 5;

/// A manifest is far smaller.
inline constexpr std::size_t max_manifest_bytes = 16 << 20;

struct Manifest {
    SegmentName segment;
    Offset end;  ///< exclusive
    Timestamp max_timestamp;
    std::uint64_t log_bytes = 0;
    std::uint64_t indexes_bytes = 0;
    std::array<ObjectPart, index_kinds> index_parts{};
    std::vector<storage::EpochStart> epochs{};
    Timestamp copied_at = no_timestamp;  ///< by the clock of the broker; set only in a parsed manifest

    /// Requires: `indexes` has `indexes_bytes`.
    ByteView part_of(ByteView indexes, IndexKind kind) const;
    /// Returns the finished copy that it describes.
    RemoteSegment as_segment() const;
};

/// `index_sizes`: of the parts of `.indexes`.
Manifest manifest_of(const RemoteSegment& segment, const std::array<std::uint64_t, index_kinds>& index_sizes);
std::string write_manifest(const Manifest& manifest, NodeId broker, Timestamp now);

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
