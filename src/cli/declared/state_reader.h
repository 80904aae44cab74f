#pragma once
// Reads a document in Moldau's own format (docs/APPLY.md).

#include <functional>

#include "declared/state.h"
#include "declared/yaml_value.h"

namespace moldau::cli {

/// The sources that a document refers to. Paths are as the document has them.
struct DocumentSources {
    std::function<Outcome<std::string>(const std::string& path)> password_file;
    std::function<std::optional<std::string>(const std::string& name)> variable;
    std::function<Outcome<SchemaText>(const std::string& path, std::optional<schema::Format> format)> schema_file;
};

/// Adds the document's entries to `declaration`. Mistakes are recorded through `document`.
void read_state_document(const YamlValue& document, const DocumentSources& sources, Declaration& declaration);

}  // namespace moldau::cli
