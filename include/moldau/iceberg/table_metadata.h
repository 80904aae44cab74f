#pragma once
// The parts of a TableMetadata of format version 2 that a writer needs. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/iceberg/schema.h>

namespace moldau::iceberg {

using SnapshotId = Strong<struct SnapshotIdTag, std::int64_t>;
using Properties = std::map<std::string, std::string, std::less<>>;

/// The member engine-name of our snapshots' summaries.
inline constexpr std::string_view engine_name = "moldau";

/// The ids of partition fields begin after it.
inline constexpr std::int32_t no_partition_id = 999;

struct PartitionField {
    std::string name;
    std::string transform;
    std::int32_t source_id = 0;
    std::int32_t id = 0;

    friend bool operator==(const PartitionField&, const PartitionField&) = default;
};

struct PartitionSpec {
    std::int32_t id = 0;
    std::vector<PartitionField> fields;

    friend bool operator==(const PartitionSpec&, const PartitionSpec&) = default;
};

struct Snapshot {
    SnapshotId id;
    std::optional<SnapshotId> parent{};
    std::int64_t sequence_number = 0;
    Timestamp timestamp{};
    std::string manifest_list{};  ///< empty in some snapshots of format version 1
    bool is_ours = false;
};

/// A branch or a tag.
struct Reference {
    SnapshotId snapshot;
    bool is_branch = true;
    std::optional<std::int64_t> min_snapshots{};
    std::optional<std::int64_t> max_snapshot_age_ms{};
};

struct TableMetadata {
    std::string uuid;
    std::string location;  ///< without a slash at the end
    std::int64_t last_sequence_number = 0;
    Timestamp updated_at;
    std::int32_t last_column_id = 0;
    std::int64_t next_schema_id = 0;
    Schema schema;                     ///< the current one
    PartitionSpec spec;                ///< the default one
    std::vector<PartitionSpec> specs;  ///< all that are well-formed
    std::int32_t last_partition_id = 0;
    Properties properties;
    std::size_t schemas_bytes = 0;  ///< of the JSON of all its schemas and properties
    std::map<SnapshotId, Snapshot> snapshots;
    std::map<std::string, Reference, std::less<>> references;  ///< each names one of `snapshots`
    /// The members total-* of the current snapshot's summary. Other engines may omit some.
    std::map<std::string, std::int64_t> totals;

    /// Returns the snapshot of the branch main; null if there is none.
    const Snapshot* current_snapshot() const;
    /// These return `fallback` if the property is missing or malformed.
    std::int64_t number_property(std::string_view name, std::int64_t fallback) const;
    bool flag_property(std::string_view name, bool fallback) const;
};

/// Errc::unsupported for another format version, Errc::corrupt if it is malformed.
Result<TableMetadata> parse_metadata(std::string_view text);

/// Returns the array of the spec's fields.
std::string to_json(const PartitionSpec& spec);

}  // namespace moldau::iceberg
