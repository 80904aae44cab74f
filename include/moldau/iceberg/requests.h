#pragma once
// Builds the CreateTableRequest and the CommitTableRequests of Iceberg's REST protocol. Each commit asserts the
// table's UUID and the parts of `table` that it depends on. Pure.

#include <span>
#include <string>

#include <moldau/iceberg/manifest_list.h>
#include <moldau/iceberg/schema_union.h>

namespace moldau::iceberg {

/// Asks for format version 2.
std::string create_request(std::string_view name, const Schema& schema, const PartitionSpec& spec,
                           Properties properties);

std::string schema_request(const TableMetadata& table, const SchemaUnion& united);

/// Requires: `spec` is from spec_for() of `table`.
std::string spec_request(const TableMetadata& table, const PartitionSpec& spec);
std::string properties_request(const TableMetadata& table, const Properties& properties);

struct AddedData {
    std::int64_t files = 0;
    std::int64_t rows = 0;
    std::int64_t size_bytes = 0;
};

/// Returns our next snapshot on the branch main, without a manifest list.
Snapshot next_snapshot(const TableMetadata& table, SnapshotId id, Timestamp now);

/// Requires for both: `snapshot` is from next_snapshot() of `table`.
std::string append_request(const TableMetadata& table, const Snapshot& snapshot, const AddedData& added,
                           const Properties& properties);
/// For a snapshot that has the same data files in other manifests.
std::string merge_request(const TableMetadata& table, const Snapshot& snapshot);

std::string expiry_request(const TableMetadata& table, std::span<const Snapshot> expired);

}  // namespace moldau::iceberg
