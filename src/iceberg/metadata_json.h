#pragma once
// Reads a TableMetadata that is already parsed as JSON. Pure.

#include <moldau/iceberg/table_metadata.h>

#include "json_members.h"

namespace moldau::iceberg {

/// Fails as parse_metadata().
Result<TableMetadata> read_metadata(const JsonValue& json);

}  // namespace moldau::iceberg
