#pragma once
// The partition specs that we follow: none, or the hour, day or month of a top-level timestamp. Pure.

#include <cstdint>
#include <optional>

#include <moldau/iceberg/table_metadata.h>

namespace moldau::iceberg {

enum class Transform : std::uint8_t { none, hour, day, month };

/// `nullopt` for a null timestamp, and in a table without partitions.
using Partition = std::optional<std::int32_t>;

/// Errc::unsupported, with a remedy, for any other default spec.
Result<Transform> transform_of(const TableMetadata& table);

/// Returns the table's spec with that transform of that column, or else a new one. `nullopt` if it has no top-level
/// timestamp of that name, in any case. `transform`: none, hour, day or month.
std::optional<PartitionSpec> spec_for(const TableMetadata& table, const std::string& transform,
                                      std::string_view column);

/// Returns the whole hours, days or months since 1970. Hours beyond 32 bits become the nearest that fit.
/// Requires: the transform is not `none`.
std::int32_t apply_transform(Transform transform, std::int64_t timestamp_us);

}  // namespace moldau::iceberg
