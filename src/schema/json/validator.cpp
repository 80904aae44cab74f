#include "json/validator.h"

namespace moldau::schema::json {
namespace {

long double quantity_of(const JsonNode& value) {
    if (value.is_number()) return number_of(value);
    if (value.is_string()) return std::ranges::count_if(value.text, [](char c) { return (c & 0xC0) != 0x80; });
    return value.children.size();
}

class Validator {
 public:
    Result<> run(const Rule& rule, const JsonNode& document) { return findings_.result(check(&rule, document, {})); }

 private:
    /// A null rule allows everything.
    bool check(const Rule* rule, const JsonNode& value, const Path& path) {
        if (rule == nullptr) return true;
        if (!findings_.step(1 + value.text.size() / 64 + value.children.size())) return false;
        if (depth_ >= max_comparison_depth) return findings_.pass_limit("levels of schemas", max_comparison_depth);
        ++depth_;
        const bool verdict =
            check_value(*rule, value, path) && (!value.is_object() || check_object(*rule, value, path)) &&
            (!value.is_array() || check_array(*rule, value, path)) && check_combined(*rule, value, path);
        --depth_;
        return verdict;
    }

    bool fits(const Rule* rule, const JsonNode& value) {
        return findings_.trial([&] { return check(rule, value, {}); });
    }

    std::string counted_identity(const JsonNode& value) {
        std::string identity = identity_of(value);
        findings_.step(identity.size() / 4);
        return identity;
    }

    bool check_value(const Rule& rule, const JsonNode& value, const Path& path) {
        const TypeSet type = type_of(value);
        if (rule.values && !rule.values->contains(counted_identity(value)))
            return findings_.reject(path, "{} is not among the allowed values", excerpt(value));
        if (rule.types == 0) return findings_.reject(path, "the schema does not allow it");
        if ((rule.types & type) == 0)
            return findings_.reject(path, "expected {}, found {}", types_text(rule.types), excerpt(value));
        for (const Bound& bound : rule.bounds)
            if ((measures[bound.measure].types & type) != 0 && !bound.admits(quantity_of(value)))
                return findings_.reject(path, "{} violates {}", excerpt(value), bound.text());
        if (value.is_number() && rule.multiple_of != nullptr && !is_multiple(value, *rule.multiple_of))
            return findings_.reject(path, "{} is no multiple of {}", excerpt(value), rule.multiple_of->text);
        if (value.is_string() && rule.pattern != nullptr &&
            !rule.pattern->matches(value.text, findings_).value_or(true))
            return findings_.reject(path, "{} does not match the pattern {}", excerpt(value), rule.pattern->text());
        return true;
    }

    bool check_object(const Rule& rule, const JsonNode& value, const Path& path) {
        if (!findings_.step(rule.required.size() + rule.dependent_required.size() + rule.dependent_rules.size()))
            return false;
        for (const std::string_view name : rule.required)
            if (value.find(name) == nullptr) return findings_.reject(path.field(name), "it is missing, and required");
        for (const auto& [cause, name] : rule.dependent_required)
            if (value.find(cause) != nullptr && value.find(name) == nullptr)
                return findings_.reject(path.field(name), "it is missing, and required with '{}'", cause);
        for (const auto& [cause, dependent] : rule.dependent_rules)
            if (value.find(cause) != nullptr && !check(dependent, value, path)) return false;
        for (const JsonNode& member : value.children) {
            const Path member_path = path.field(member.key);
            if (rule.property_names != nullptr &&
                !check(rule.property_names, {.kind = JsonNode::Kind::string, .text = member.key}, member_path))
                return false;
            for (const Rule* each : rule.rules_for(member.key, findings_))
                if (!check(each, member, member_path)) return false;
        }
        return true;
    }

    bool check_array(const Rule& rule, const JsonNode& value, const Path& path) {
        std::set<std::string> seen;
        for (std::size_t i = 0; i < value.children.size(); ++i) {
            if (!check(rule.rule_for(i), value.children[i], path.item(i))) return false;
            if (rule.has_unique_items && !seen.insert(counted_identity(value.children[i])).second)
                return findings_.reject(path.item(i), "it repeats an earlier item");
        }
        return rule.contains == nullptr ||
               std::ranges::any_of(value.children, [&](const JsonNode& item) { return fits(rule.contains, item); }) ||
               findings_.reject(path, "no item fits \"contains\"");
    }

    bool check_combined(const Rule& rule, const JsonNode& value, const Path& path) {
        for (const Rule* each : rule.all_of)
            if (!check(each, value, path)) return false;
        const auto fits_value = [&](const Rule* each) { return fits(each, value); };
        if (!rule.any_of.empty() && std::ranges::none_of(rule.any_of, fits_value))
            return fits_none(rule.any_of, value, path);
        if (!rule.one_of.empty()) {
            const auto count = std::ranges::count_if(rule.one_of, fits_value);
            if (count == 0) return fits_none(rule.one_of, value, path);
            if (count > 1) return findings_.reject(path, "it fits {} alternatives of \"oneOf\"", count);
        }
        if (rule.negation != nullptr && fits(rule.negation, value)) return findings_.reject(path, "it fits \"not\"");
        return rule.condition == nullptr ||
               check(fits(rule.condition, value) ? rule.then : rule.otherwise, value, path);
    }

    /// If only one alternative has the type of the value, its message is the better one.
    bool fits_none(Rules alternatives, const JsonNode& value, const Path& path) {
        if (findings_.is_trial()) return false;
        std::erase_if(alternatives, [&](const Rule* each) { return (each->types & type_of(value)) == 0; });
        if (alternatives.size() == 1) return check(alternatives[0], value, path);
        return findings_.reject(path, "{} fits none of the alternatives", excerpt(value));
    }

    Findings findings_;
    std::size_t depth_ = 0;
};

}  // namespace

Result<> validate(const Rule& rule, const JsonNode& document) {
    return Validator().run(rule, document);
}

}  // namespace moldau::schema::json
