#pragma once
// Reads the file of `schema register` and `schema check`.

#include <moldau/cli/cli.h>

#include "schemas/plans.h"

namespace moldau::cli {

/// Accepts UTF-8 and UTF-16. Does not parse the schema.
Outcome<SchemaText> read_schema_file(Terminal& terminal, const SchemaFile& file);

}  // namespace moldau::cli
