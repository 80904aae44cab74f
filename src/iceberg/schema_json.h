#pragma once
// Reads the JSON of a table's schema. Pure.

#include <moldau/iceberg/schema.h>

#include "json_members.h"

namespace moldau::iceberg {

/// Errc::corrupt if it is malformed.
Result<Schema> parse_schema(const JsonValue& json);

}  // namespace moldau::iceberg
