#pragma once
// The tables of settings, and the words in which their rows are written.

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include <moldau/config/config_def.h>

namespace moldau::metadata {

/// A key of a topic or group, and the broker's key that gives its default.
struct BrokerKey {
    std::string_view name;
    std::string_view broker_key;
};

/// Does not compile unless the rows are in the order of their names, by which they are searched.
template <class Row, std::size_t Count>
consteval std::span<const Row> sorted_table(const std::array<Row, Count>& rows) {
    if (!std::ranges::is_sorted(rows, {}, &Row::name)) throw "sort the rows by their names";
    return rows;
}

extern const std::span<const ConfigDef> coordinator_config_table;
extern const std::span<const ConfigDef> lake_config_table;
extern const std::span<const ConfigDef> log_config_table;
extern const std::span<const ConfigDef> security_config_table;
extern const std::span<const ConfigDef> server_config_table;
extern const std::span<const ConfigDef> topic_config_table;
extern const std::span<const ConfigDef> group_config_table;
extern const std::span<const ConfigDef> client_metrics_config_table;
extern const std::span<const BrokerKey> topic_broker_keys;
extern const std::span<const BrokerKey> group_broker_keys;

namespace config_columns {

using enum ConfigType;
using enum Importance;
using enum Dynamic;
using enum Standing;
using Rule = ValidValues::Rule;

inline constexpr bool internal = true;

inline constexpr ValidValues any{};
inline constexpr ValidValues not_zero{.rule = Rule::not_zero};
inline constexpr ValidValues gzip_level{.rule = Rule::gzip_level};
inline constexpr ValidValues non_empty{.rule = Rule::non_empty};
inline constexpr ValidValues throttled_replicas{.rule = Rule::throttled_replicas};
inline constexpr ValidValues offset_reset{.rule = Rule::offset_reset};

constexpr ValidValues at_least(double min) {
    return {.rule = Rule::range, .min = min};
}
constexpr ValidValues between(double min, double max) {
    return {.rule = Rule::range, .min = min, .max = max};
}
constexpr ValidValues one_of(std::string_view choices) {
    return {.rule = Rule::one_of, .choices = choices};
}
constexpr ValidValues one_of_any_case(std::string_view choices) {
    return {.rule = Rule::one_of_any_case, .choices = choices};
}
constexpr ValidValues elements(std::string_view choices = {}) {
    return {.rule = Rule::elements, .choices = choices};
}
constexpr ValidValues non_empty_elements(std::string_view choices = {}) {
    return {.rule = Rule::non_empty_elements, .choices = choices};
}

}  // namespace config_columns

}  // namespace moldau::metadata
