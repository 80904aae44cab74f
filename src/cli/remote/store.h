#pragma once
// The store that a node's properties name, and the segments in it.

#include <array>
#include <map>
#include <memory>
#include <optional>

#include <moldau/objects/store.h>
#include <moldau/tiering/object_names.h>

#include "commands.h"

namespace moldau::cli {

struct RemoteStore {
    std::unique_ptr<objects::Store> objects;
    std::string prefix;

    std::string key_of(const tiering::SegmentName& segment, tiering::ObjectKind kind) const {
        return prefix + segment.stem() + std::string(suffix_of(kind));
    }
};

/// The sizes of a segment's objects by their kinds; `nullopt` for a missing one.
struct SegmentObjects {
    std::array<std::optional<std::uint64_t>, tiering::object_kinds.size()> sizes;

    std::optional<std::uint64_t> size_of(tiering::ObjectKind kind) const { return sizes.at(std::to_underlying(kind)); }
    std::uint64_t total_bytes() const;
};
using StoredSegments = std::map<tiering::SegmentName, SegmentObjects>;

/// Lists all segments below the prefix, and ignores other objects. Waits for the store.
Result<StoredSegments> list_segments(const RemoteStore& store);

/// Writes "moldau: <message>" to standard error, and returns the exit code of a failure.
ExitCode report_remote_problem(Terminal& terminal, std::string_view message);

}  // namespace moldau::cli
