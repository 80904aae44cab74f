#pragma once
// Reads the settings of a table that are off by default. Pure.

#include <moldau/metadata/tables.h>

namespace moldau::metadata {

/// `settings`: the topic's own. Errc::invalid names the setting.
Result<TableOptions> parse_table_options(const ConfigMap& settings);

}  // namespace moldau::metadata
