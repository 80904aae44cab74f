#pragma once
// The settings of rules for topics, which have no rows in the tables: moldau.rule.<name>.<part>. Pure.

#include <string_view>

namespace moldau::metadata {

inline constexpr std::string_view rule_key_prefix = "moldau.rule.";

inline bool is_rule_key(std::string_view key) {
    return key.starts_with(rule_key_prefix);
}

}  // namespace moldau::metadata
