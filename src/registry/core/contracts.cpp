#include "contracts.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/json_reader.h>

namespace moldau::registry {
namespace {

boost::json::value from_canonical(const std::string& text) {
    return parse_json(text).value_or(boost::json::object());
}

/// Returns a rule's name, or else the element itself.
std::string identity_of(const boost::json::value& element) {
    return canonical_json(string_member(element, "name") ? element.get_object().at("name") : element);
}

void merge_into(boost::json::value& base, const boost::json::value& upper) {
    if (base.is_object() && upper.is_object()) {
        for (const auto& member : upper.get_object()) merge_into(base.get_object()[member.key()], member.value());
    } else if (base.is_array() && upper.is_array()) {
        std::set<std::string> replaced;
        for (const boost::json::value& element : upper.get_array()) replaced.insert(identity_of(element));
        boost::json::array merged;
        for (const boost::json::value& element : base.get_array())
            if (!replaced.contains(identity_of(element))) merged.push_back(element);
        for (const boost::json::value& element : upper.get_array()) merged.push_back(element);
        base = std::move(merged);
    } else if (!upper.is_null()) {
        base = upper;
    }
}

Outcome<> check_rules(const boost::json::value& rules, std::string_view list,
                      std::initializer_list<std::string_view> allowed_modes) {
    const auto invalid = [&](std::string_view reason) {
        return problem(Code::invalid_rule_set, fmt::format("Invalid ruleSet: in {}, {}.", list, reason));
    };
    if (!rules.is_array()) return invalid("an array of rules is expected");
    std::set<std::string_view> names;
    for (const boost::json::value& rule : rules.get_array()) {
        const std::string_view name = string_member(rule, "name").value_or("");
        if (name.empty()) return invalid("a rule has no name");
        if (!names.insert(name).second) return invalid(fmt::format("the rule name '{}' is a duplicate", name));
        if (const auto kind = string_member(rule, "kind"); kind && kind != "CONDITION" && kind != "TRANSFORM")
            return invalid(fmt::format("the kind of rule '{}' must be CONDITION or TRANSFORM", name));
        if (const auto mode = string_member(rule, "mode"); mode && std::ranges::count(allowed_modes, *mode) == 0)
            return invalid(
                fmt::format("the mode of rule '{}' must be one of {}", name, fmt::join(allowed_modes, ", ")));
    }
    return {};
}

}  // namespace

std::string merge_with_config(const boost::json::object& config, std::string_view kind, const std::string& own) {
    const boost::json::value* defaults = member_of(config, fmt::format("default{}", kind));
    const boost::json::value* overrides = member_of(config, fmt::format("override{}", kind));
    if (defaults == nullptr && overrides == nullptr) return own;
    boost::json::value merged;
    if (defaults != nullptr) merged = *defaults;
    merge_into(merged, from_canonical(own));
    if (overrides != nullptr) merge_into(merged, *overrides);
    return canonical_json(merged);
}

std::optional<std::string> property_of(const std::string& metadata, std::string_view name) {
    const boost::json::value json = from_canonical(metadata);
    const boost::json::value* properties = json.is_object() ? member_of(json.get_object(), "properties") : nullptr;
    const auto property = properties != nullptr ? string_member(*properties, name) : std::nullopt;
    return property ? std::optional<std::string>(*property) : std::nullopt;
}

std::string with_version_property(const std::string& metadata, std::optional<std::int64_t> number) {
    if (!metadata.contains(version_property) || !property_of(metadata, version_property)) return metadata;
    boost::json::value json = from_canonical(metadata);
    json.get_object().at("properties").get_object()[version_property] =
        number ? boost::json::value(std::to_string(*number)) : boost::json::value();
    return canonical_json(json);
}

bool has_rule_of_type(const std::string& rule_set, std::string_view type) {
    const boost::json::value json = from_canonical(rule_set);
    const auto has_type = [type](const boost::json::value& rule) { return string_member(rule, "type") == type; };
    return std::ranges::any_of(json.get_object(), [&](const auto& list) {
        return list.value().is_array() && std::ranges::any_of(list.value().get_array(), has_type);
    });
}

Outcome<> check_rule_set(const std::string& rule_set) {
    if (rule_set.empty()) return {};
    const boost::json::value json = from_canonical(rule_set);
    for (const auto& list : json.get_object()) {
        const std::string_view name = list.key();
        if (name == "migrationRules") MOLDAU_CHECK(check_rules(list.value(), name, {"UPGRADE", "DOWNGRADE", "UPDOWN"}));
        if (name == "domainRules" || name == "encodingRules")
            MOLDAU_CHECK(check_rules(list.value(), name, {"WRITE", "READ", "WRITEREAD"}));
    }
    return {};
}

}  // namespace moldau::registry
