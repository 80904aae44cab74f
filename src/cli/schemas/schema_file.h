#pragma once
// Reads the file of `schema register` and `schema check`.

#include <moldau/cli/cli.h>

#include "schemas/plans.h"

namespace moldau::cli {

/// Decides by the extension .avsc or .proto, else by the content. Returns `nullopt` if the text could be either.
std::optional<schema::Format> guess_format(std::string_view path, std::string_view text);

/// Accepts UTF-8 and UTF-16. Does not parse the schema.
Outcome<SchemaText> read_schema_file(Terminal& terminal, const SchemaFile& file);

}  // namespace moldau::cli
