#include "json/validator.h"

namespace moldau::schema::json {
namespace {

long double quantity_of(const JsonNode& value) {
    if (value.is_number()) return number_of(value);
    if (value.is_string()) return std::ranges::count_if(value.text, [](char c) { return (c & 0xC0) != 0x80; });
    return value.children.size();
}

/// `maybe`: it depends on a skipped check.
enum class Fit { no, maybe, yes };

struct FitCount {
    std::size_t certain = 0;
    std::size_t possible = 0;  ///< includes the certain ones

    void add(Fit fit) {
        certain += fit == Fit::yes ? 1 : 0;
        possible += fit != Fit::no ? 1 : 0;
    }
};

class Validator {
 public:
    Result<> run(const Rule& rule, const JsonNode& document) { return findings_.result(check(&rule, document, {})); }

 private:
    /// Returns false if the value is certainly invalid. A null rule allows everything.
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

    Fit fit(const Rule* rule, const JsonNode& value) {
        const bool had_doubt = std::exchange(has_doubt_, false);
        const bool may_fit = findings_.trial([&] { return check(rule, value, {}); });
        const bool is_doubtful = std::exchange(has_doubt_, had_doubt);
        if (!may_fit) return Fit::no;
        return is_doubtful ? Fit::maybe : Fit::yes;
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
        has_doubt_ |= (rule.unchecked_types & type) != 0;
        if (!value.is_string() || rule.pattern == nullptr) return true;
        const std::optional<bool> is_match = rule.pattern->matches(value.text, findings_);
        has_doubt_ |= !is_match;
        return is_match.value_or(true) ||
               findings_.reject(path, "{} does not match the pattern {}", excerpt(value), rule.pattern->text());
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
            if (!check_member(rule, member, member_path)) return false;
        }
        return true;
    }

    bool check_member(const Rule& rule, const JsonNode& member, const Path& path) {
        Rules undecided;
        const Rules rules = rule.rules_for(member.key, findings_, &undecided);
        has_doubt_ |= !undecided.empty();
        // The property is no additional one if its name matches one of the undecided patterns.
        if (!undecided.empty() && rules == Rules{rule.other_properties} &&
            std::ranges::any_of(undecided, [&](const Rule* each) { return fit(each, member) != Fit::no; }))
            return true;
        return std::ranges::all_of(rules, [&](const Rule* each) { return check(each, member, path); });
    }

    bool check_array(const Rule& rule, const JsonNode& value, const Path& path) {
        std::set<std::string> seen;
        for (std::size_t i = 0; i < value.children.size(); ++i) {
            if (!check(rule.rule_for(i), value.children[i], path.item(i))) return false;
            if (rule.has_unique_items && !seen.insert(counted_identity(value.children[i])).second)
                return findings_.reject(path.item(i), "it repeats an earlier item");
        }
        return rule.contains == nullptr || check_contains(rule, value, path);
    }

    bool check_contains(const Rule& rule, const JsonNode& value, const Path& path) {
        const long double minimum = rule.min_contains != nullptr ? number_of(*rule.min_contains) : 1;
        const long double maximum =
            rule.max_contains != nullptr ? number_of(*rule.max_contains) : value.children.size();
        FitCount count;
        for (const JsonNode& item : value.children) {
            if (rule.max_contains == nullptr && count.certain >= minimum) break;
            count.add(fit(rule.contains, item));
        }
        if (count.possible < minimum)
            return findings_.reject(path, "{} \"contains\"",
                                    count.possible == 0 ? "no item fits" : "too few items fit");
        if (count.certain > maximum) return findings_.reject(path, "too many items fit \"contains\"");
        has_doubt_ |= count.certain < minimum || count.possible > maximum;
        return true;
    }

    bool check_combined(const Rule& rule, const JsonNode& value, const Path& path) {
        for (const Rule* each : rule.all_of)
            if (!check(each, value, path)) return false;
        if (!rule.any_of.empty() && !check_choice(rule.any_of, false, value, path)) return false;
        if (!rule.one_of.empty() && !check_choice(rule.one_of, true, value, path)) return false;
        const Fit excluded = rule.negation != nullptr ? fit(rule.negation, value) : Fit::no;
        if (excluded == Fit::yes) return findings_.reject(path, "it fits \"not\"");
        has_doubt_ |= excluded == Fit::maybe;
        if (rule.condition == nullptr) return true;
        const Fit condition = fit(rule.condition, value);
        has_doubt_ |= condition == Fit::maybe;
        if (condition == Fit::maybe && fit(rule.otherwise, value) != Fit::no) return true;
        return check(condition == Fit::no ? rule.otherwise : rule.then, value, path);
    }

    bool check_choice(const Rules& alternatives, bool is_exclusive, const JsonNode& value, const Path& path) {
        FitCount count;
        for (const Rule* each : alternatives) {
            count.add(fit(each, value));
            if (!is_exclusive && count.certain > 0) return true;
        }
        if (count.possible == 0) return fits_none(alternatives, value, path);
        if (count.certain > 1) return findings_.reject(path, "it fits {} alternatives of \"oneOf\"", count.certain);
        has_doubt_ |= count.possible > count.certain;
        return true;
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
    bool has_doubt_ = false;  // a skipped check could fail for the value of the innermost fit()
};

}  // namespace

Result<> validate(const Rule& rule, const JsonNode& document) {
    return Validator().run(rule, document);
}

}  // namespace moldau::schema::json
