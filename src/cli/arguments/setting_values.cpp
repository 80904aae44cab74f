#include "arguments/setting_values.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/admin/setting_units.h>
#include <moldau/config/config_def.h>

#include "arguments/values.h"

namespace moldau::cli {

namespace {

/// Whether `text` is "name=…" with the name of a setting of topics, brokers or groups.
bool begins_with_setting(std::string_view text) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) return false;
    const std::string_view name = trimmed(text.substr(0, equals));
    return metadata::find_config(metadata::topic_configs(), name) != nullptr ||
           metadata::find_config(metadata::group_configs(), name) != nullptr ||
           metadata::find_broker_config(name) != nullptr;
}

/// The position of the first comma that is not within brackets.
std::size_t find_comma_outside_brackets(std::string_view text) {
    int depth = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '[') ++depth;
        if (text[at] == ']') --depth;
        if (text[at] == ',' && depth <= 0) return at;
    }
    return std::string_view::npos;
}

Result<KeyValues> with_units_applied(KeyValues settings) {
    for (auto& [key, value] : settings) {
        MOLDAU_TRY(plain, apply_unit(key, value));
        value = std::move(plain);
    }
    return settings;
}

}  // namespace

Result<KeyValues> parse_settings(std::string_view text) {
    KeyValues settings;
    std::size_t comma = text.find(',');
    while (comma != std::string_view::npos) {
        const std::string_view rest = text.substr(comma + 1);
        if (!begins_with_setting(rest)) {
            comma = text.find(',', comma + 1);
            continue;
        }
        MOLDAU_TRY(setting, parse_key_value(text.substr(0, comma)));
        settings.push_back(std::move(setting));
        text = trimmed(rest);
        comma = text.find(',');
    }
    MOLDAU_TRY(last, parse_key_value(text));
    settings.push_back(std::move(last));
    return with_units_applied(std::move(settings));
}

Result<KeyValues> parse_setting_list(std::string_view text) {
    KeyValues settings;
    while (!text.empty()) {
        const std::size_t comma = find_comma_outside_brackets(text);
        const std::string_view part = trimmed(text.substr(0, comma));
        text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
        const std::size_t equals = part.find('=');
        if (equals == std::string_view::npos || equals == 0)
            return fail(Errc::invalid, fmt::format("'{}' is not key=value; a value with commas needs brackets, such as "
                                                   "cleanup.policy=[compact,delete]",
                                                   part));
        std::string_view value = trimmed(part.substr(equals + 1));
        if (std::ranges::count(value, '[') != std::ranges::count(value, ']'))
            return fail(Errc::invalid, fmt::format("'{}': a bracket is not closed; --add takes any value", part));
        if (value.starts_with('[') && value.ends_with(']')) value = value.substr(1, value.size() - 2);
        settings.emplace_back(trimmed(part.substr(0, equals)), value);
    }
    return with_units_applied(std::move(settings));
}

Result<std::vector<std::string>> parse_setting_names(std::string_view text) {
    std::vector<std::string> names;
    for (const std::string_view part : split_at(text, ','))
        if (const std::string_view name = trimmed(part); !name.empty()) names.emplace_back(name);
    if (names.empty()) return fail(Errc::invalid, "it must not be empty");
    return names;
}

}  // namespace moldau::cli
