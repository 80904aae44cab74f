#pragma once
// The values of --property and its like.

#include <map>
#include <optional>
#include <string>

#include <moldau/base/text.h>

#include "kafka_tools/tool_flags.h"

namespace moldau::cli {

class ToolProperties {
 public:
    /// Reads the files first, so that `entries` override them.
    static Result<ToolProperties> read(const Words& files, const Words& entries);

    /// Returns the value, and removes the property.
    std::optional<std::string> take(const std::string& key) {
        auto entry = values_.extract(key);
        return entry ? std::optional(std::move(entry.mapped())) : std::nullopt;
    }
    bool take_switch(const std::string& key, bool otherwise = false) {
        const std::optional<std::string> value = take(key);
        return value ? lower_case(trimmed(*value)) == "true" : otherwise;
    }
    void set(const std::string& key, std::string value) { values_[key] = std::move(value); }
    const std::map<std::string, std::string>& rest() const { return values_; }

 private:
    std::map<std::string, std::string> values_;
};

}  // namespace moldau::cli
