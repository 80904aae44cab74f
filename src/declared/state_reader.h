#pragma once
// Reads a document in Moldau's own format (docs/operating/apply.md).

#include <moldau/declared/declaration_reader.h>
#include <moldau/declared/state.h>

#include "yaml_value.h"

namespace moldau::declared {

/// Adds the document's entries to `declaration`. Mistakes are recorded through `document`.
void read_state_document(const YamlValue& document, const DocumentSources& sources, Declaration& declaration);

}  // namespace moldau::declared
