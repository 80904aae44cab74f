#pragma once
// Java's syntax for login modules, as in sasl.jaas.config and in JAAS files. Errors never quote a value. Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/base/result.h>

namespace moldau::security {

struct JaasEntry {
    std::string module;  ///< the Java class
    Properties options;

    /// Returns an empty text for a missing option.
    std::string option(std::string_view name) const;
};

/// Parses `module flag name=value … ;`.
Result<JaasEntry> parse_jaas_entry(std::string_view text);

using JaasSections = std::map<std::string, std::vector<JaasEntry>, std::less<>>;

/// Parses `Name { entry … };` any number of times.
Result<JaasSections> parse_jaas_file(std::string_view bytes);

/// Returns `value` in quotes, as the parser reads it.
std::string quote_for_jaas(std::string_view value);

}  // namespace moldau::security
