#pragma once
// Writes manifests of Parquet data files, and reads them again for a merge. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include <moldau/base/function_ref.h>
#include <moldau/iceberg/avro_writer.h>
#include <moldau/iceberg/manifest_list.h>
#include <moldau/iceberg/partitioning.h>
#include <moldau/parquet/file_writer.h>

namespace moldau::iceberg {

/// Only so many columns of a file have statistics, as in Iceberg's own default.
inline constexpr std::size_t max_columns_with_statistics = 100;

struct DataFile {
    std::string location;
    Partition partition{};
    std::int64_t rows = 0;
    std::int64_t size_bytes = 0;
    /// By the id of the column.
    std::map<std::int32_t, std::int64_t> value_counts{};
    std::map<std::int32_t, std::int64_t> null_counts{};
    std::map<std::int32_t, std::int64_t> nan_counts{};
    std::map<std::int32_t, std::string> lower_bounds{};
    std::map<std::int32_t, std::string> upper_bounds{};

    friend bool operator==(const DataFile&, const DataFile&) = default;
};

/// `fields` are those that the file was written with. Columns within lists and maps get no statistics.
DataFile describe_file(std::string location, Partition partition, std::span<const parquet::Field> fields,
                       const parquet::WrittenFile& file);

/// The commit that added a file. Delete files apply by these numbers, so a merge must keep them.
struct Origin {
    SnapshotId snapshot;
    std::int64_t sequence_number = 0;
    std::int64_t file_sequence_number = 0;

    friend bool operator==(const Origin&, const Origin&) = default;
};

struct WrittenManifest {
    ManifestFile entry;
    Bytes content;
};

class ManifestWriter {
 public:
    /// `snapshot` is the one that will add the manifest. Requires: transform_of() accepts the spec.
    ManifestWriter(PartitionSpec spec, SnapshotId snapshot);

    /// Without an origin the file is new, and inherits its sequence numbers. So the manifest fits any parent.
    void add(const DataFile& file, const std::optional<Origin>& origin = std::nullopt);
    std::size_t size_bytes() const { return container_.size_bytes(); }
    WrittenManifest finish(std::string location, const Schema& schema) &&;

 private:
    PartitionSpec spec_;
    ManifestFile entry_;
    bool has_null_partition_ = false;
    Partition lowest_;
    Partition highest_;
    AvroContainer container_;
};

/// Visits the live files of a manifest that ManifestWriter wrote. Errc::corrupt if they differ from the counts in
/// `entry`. Requires: `entry` was read from a list.
Result<> read_manifest(const ManifestFile& entry, ByteView content,
                       FunctionRef<void(const DataFile&, const Origin&)> visit);

}  // namespace moldau::iceberg
