#pragma once
// Reads the manifest lists of any engine, and writes ours. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/iceberg/table_metadata.h>

namespace moldau::iceberg {

struct PartitionSummary {
    bool has_null = false;
    std::optional<bool> has_nan{};
    std::optional<std::string> lower_bound{};
    std::optional<std::string> upper_bound{};

    friend bool operator==(const PartitionSummary&, const PartitionSummary&) = default;
};

struct FileCounts {
    std::int64_t files = 0;
    std::int64_t rows = 0;

    friend bool operator==(const FileCounts&, const FileCounts&) = default;
};

/// An entry of a manifest list.
struct ManifestFile {
    std::string location;
    std::int64_t size_bytes = 0;
    std::int64_t spec_id = 0;
    std::int64_t content = 0;  ///< 0: data files; 1: delete files
    /// In a new manifest `nullopt` stands for the number of the snapshot that adds it.
    std::optional<std::int64_t> sequence_number{};
    std::optional<std::int64_t> min_sequence_number{};
    SnapshotId added_by{};
    FileCounts added{};
    FileCounts existing{};
    FileCounts deleted{};
    std::optional<std::vector<PartitionSummary>> partitions{};
    std::optional<std::string> key_metadata{};

    friend bool operator==(const ManifestFile&, const ManifestFile&) = default;
};

/// Finds fields by their ids, and skips unknown ones. Errc::corrupt if it is malformed; Errc::unsupported, with a
/// remedy, for an unknown codec or an old list without counts.
Result<std::vector<ManifestFile>> read_manifest_list(ByteView content);

Bytes write_manifest_list(const Snapshot& snapshot, std::span<const ManifestFile> manifests);

}  // namespace moldau::iceberg
