// From the keywords of a JSON Schema to rules. Unknown keywords are annotations, and are ignored.

#include "json/locator.h"

namespace moldau::schema::json {
namespace {

TypeSet type_named(std::string_view name) {
    if (name == "number") return number_types;
    for (TypeSet type = 1; type < all_types; type <<= 1)
        if (types_text(type) == name) return type;
    return 0;
}

class Compiler {
 public:
    Compiler(const std::vector<Document>& documents, Graph& graph) : locator_(documents), graph_(graph) {}

    /// Works from a queue, because chains of $ref can be longer than the stack allows.
    Result<> run(const JsonNode& root) {
        rule_of(root);
        for (std::size_t i = 0; i < sources_.size() && error_.empty(); ++i) read_rule(*sources_[i], graph_.rules[i]);
        if (!error_.empty()) return fail(Errc::invalid, error_);
        return {};
    }

 private:
    /// Returns `is_valid`.
    bool check(bool is_valid, const JsonNode& value, std::string_view expected) {
        if (!is_valid && error_.empty()) {
            const std::string place = value.key.empty() ? "a value" : fmt::format("\"{:.100}\"", value.key);
            const std::string owner = owner_.empty() ? "" : fmt::format(" in \"{:.100}\"", owner_);
            error_ = fmt::format("{}{} must be {}, but is {}", place, owner, expected, excerpt(value));
        }
        return is_valid;
    }

    const Rule* rule_of(const JsonNode& node) {
        check(node.is_object() || node.is_boolean(), node, "a schema (an object, true or false)");
        const auto [entry, is_new] = rules_.try_emplace(&node);
        if (is_new) {
            entry->second = &graph_.rules.emplace_back();
            sources_.push_back(&node);
        }
        return entry->second;
    }

    Rules rules_of(const JsonNode& list) {
        Rules rules;
        if (check(list.is_array(), list, "an array of schemas"))
            for (const JsonNode& item : list.children) rules.push_back(rule_of(item));
        return rules;
    }

    std::span<const JsonNode> members_of(const JsonNode& node) {
        return check(node.is_object(), node, "an object") ? node.children : std::span<const JsonNode>();
    }

    std::span<const JsonNode> strings_of(const JsonNode& node) {
        const bool is_valid = node.is_array() && std::ranges::all_of(node.children, &JsonNode::is_string);
        return check(is_valid, node, "an array of strings") ? node.children : std::span<const JsonNode>();
    }

    void read_rule(const JsonNode& node, Rule& rule) {
        owner_ = node.key;
        rule.source = &node;
        if (node.is_boolean() && !node.is_true()) rule.types = 0;
        for (const JsonNode& keyword : node.children) {
            read_general(keyword, rule);
            read_bound(node, keyword, rule);
            if (read_for_objects(keyword, rule)) rule.implied_types |= object_type;
            if (read_for_arrays(keyword, rule)) rule.implied_types |= array_type;
        }
        read_unevaluated(node, rule);
    }

    /// Without subschemas that could evaluate them, unevaluated members are the additional ones.
    void read_unevaluated(const JsonNode& node, Rule& rule) {
        const bool is_combined =
            !rule.all_of.empty() || !rule.any_of.empty() || !rule.one_of.empty() || rule.condition != nullptr;
        const auto read = [&](std::string_view key, TypeSet type, bool has_subschemas, const Rule*& others) {
            const JsonNode* rest = node.find(key);
            if (rest == nullptr || others != nullptr) return;
            if (has_subschemas) {
                rule.unchecked_types |= type;
            } else {
                others = rule_of(*rest);
            }
        };
        read("unevaluatedProperties", object_type, is_combined || !rule.dependent_rules.empty(), rule.other_properties);
        read("unevaluatedItems", array_type, is_combined || rule.contains != nullptr, rule.other_items);
    }

    void read_general(const JsonNode& keyword, Rule& rule) {
        const std::string& key = keyword.key;
        if (key == "type") rule.types &= read_types(keyword);
        if (key == "const") restrict_values({&keyword, 1}, rule);
        if (key == "enum" && check(keyword.is_array(), keyword, "an array")) restrict_values(keyword.children, rule);
        if (key == "default") rule.has_default = true;
        if (key == "$ref" || key == "$dynamicRef" || key == "$recursiveRef") read_reference(keyword, rule);
        // Their targets depend on the path to the keyword, and only the static one is checked.
        if (key == "$dynamicRef" || key == "$recursiveRef") rule.unchecked_types = all_types;
        if (key == "format") rule.unchecked_types |= string_type | number_types;
        if (key == "contentEncoding" || key == "contentMediaType") rule.unchecked_types |= string_type;
        if (key == "minContains" && is_short_number(keyword)) rule.min_contains = &keyword;
        if (key == "maxContains" && is_short_number(keyword)) rule.max_contains = &keyword;
        if (key == "allOf") std::ranges::copy(rules_of(keyword), std::back_inserter(rule.all_of));
        if (key == "anyOf") rule.any_of = rules_of(keyword);
        if (key == "oneOf") rule.one_of = rules_of(keyword);
        if (key == "not") rule.negation = rule_of(keyword);
        if (key == "if") rule.condition = rule_of(keyword);
        if (key == "then") rule.then = rule_of(keyword);
        if (key == "else") rule.otherwise = rule_of(keyword);
        if (key == "pattern" && check(keyword.is_string(), keyword, "a string")) {
            rule.pattern = &graph_.patterns.emplace_back(keyword.text);
            rule.implied_types |= string_type;
        }
        if (key == "multipleOf" &&
            check(is_short_number(keyword) && number_of(keyword) > 0, keyword, "a positive number")) {
            rule.multiple_of = &keyword;
            rule.implied_types |= number_types;
        }
    }

    static bool is_short_number(const JsonNode& value) {
        return value.is_number() && std::ssize(value.text) <= max_decimal_digits;
    }

    TypeSet read_types(const JsonNode& keyword) {
        TypeSet types = 0;
        for (const JsonNode& name : keyword.is_array() ? keyword.children : std::span(&keyword, 1)) {
            const TypeSet named = name.is_string() ? type_named(name.text) : 0;
            check(named != 0, name, "one of the types null, boolean, integer, number, string, array and object");
            types |= named;
        }
        return types;
    }

    static void restrict_values(std::span<const JsonNode> values, Rule& rule) {
        std::map<std::string, TypeSet> allowed;
        TypeSet types = 0;
        for (const JsonNode& value : values) {
            std::string identity = identity_of(value);
            if (rule.values && !rule.values->contains(identity)) continue;
            types |= type_of(value);
            allowed.emplace(std::move(identity), type_of(value));
        }
        rule.values = std::move(allowed);
        rule.types &= types;
    }

    void read_reference(const JsonNode& keyword, Rule& rule) {
        if (!check(keyword.is_string(), keyword, "a string")) return;
        if (const JsonNode* target = locator_.find(keyword)) {
            rule.all_of.push_back(rule_of(*target));
            rule.has_default |= target->find("default") != nullptr;
        } else if (keyword.text.contains("://json-schema.org/")) {
            rule.unchecked_types = all_types;
        } else if (error_.empty()) {
            error_ = fmt::format(
                "the $ref \"{:.500}\" names nothing in the schema or its references; correct it, or "
                "add a reference with this name",
                keyword.text);
        }
    }

    void read_bound(const JsonNode& node, const JsonNode& keyword, Rule& rule) {
        const std::string& key = keyword.key;
        std::optional<Bound> bound;
        for (std::size_t i = 0; i < measures.size(); ++i)
            if (key == measures[i].minimum || key == measures[i].maximum)
                bound = Bound{i, key == measures[i].maximum, false, &keyword};
        if (bound && bound->measure == 0) {
            // In draft 4 a flag makes the bound exclusive.
            const JsonNode* flag = node.find(bound->is_maximum ? "exclusiveMaximum" : "exclusiveMinimum");
            bound->is_exclusive = flag != nullptr && flag->is_true();
        }
        if ((key == "exclusiveMinimum" || key == "exclusiveMaximum") && !keyword.is_boolean())
            bound = Bound{0, key == "exclusiveMaximum", true, &keyword};
        if (!bound || !check(is_short_number(keyword), keyword, "a number")) return;
        rule.implied_types |= measures[bound->measure].types;
        if (bound->measure == 0 || bound->is_maximum || number_of(keyword) > 0) rule.bounds.push_back(*bound);
    }

    /// Returns whether the keyword is one for objects.
    bool read_for_objects(const JsonNode& keyword, Rule& rule) {
        const std::string& key = keyword.key;
        if (key == "properties") {
            for (const JsonNode& member : members_of(keyword)) rule.properties.emplace(member.key, rule_of(member));
        } else if (key == "patternProperties") {
            for (const JsonNode& member : members_of(keyword))
                rule.pattern_properties.emplace_back(&graph_.patterns.emplace_back(member.key), rule_of(member));
        } else if (key == "additionalProperties") {
            rule.other_properties = rule_of(keyword);
        } else if (key == "propertyNames") {
            rule.property_names = rule_of(keyword);
        } else if (key == "required") {
            for (const JsonNode& name : strings_of(keyword)) rule.required.insert(name.text);
        } else if (key == "dependencies" || key == "dependentRequired" || key == "dependentSchemas") {
            for (const JsonNode& member : members_of(keyword)) {
                if (!member.is_array()) {
                    rule.dependent_rules.emplace(member.key, rule_of(member));
                    continue;
                }
                for (const JsonNode& name : strings_of(member)) rule.dependent_required.emplace(member.key, name.text);
            }
        } else {
            return false;
        }
        return true;
    }

    /// Returns whether the keyword is one for arrays.
    bool read_for_arrays(const JsonNode& keyword, Rule& rule) {
        const std::string& key = keyword.key;
        if (key == "prefixItems" || (key == "items" && keyword.is_array())) {
            rule.first_items = rules_of(keyword);
        } else if (key == "items" || key == "additionalItems") {
            if (key == "items" || rule.other_items == nullptr) rule.other_items = rule_of(keyword);
        } else if (key == "contains") {
            rule.contains = rule_of(keyword);
        } else if (key == "uniqueItems") {
            rule.has_unique_items = check(keyword.is_boolean(), keyword, "true or false") && keyword.is_true();
        } else {
            return false;
        }
        return true;
    }

    Locator locator_;
    Graph& graph_;
    std::map<const JsonNode*, const Rule*> rules_;
    std::vector<const JsonNode*> sources_;  // of graph_.rules
    std::string_view owner_;                // the key of the schema that is being read
    std::string error_;
};

}  // namespace

Result<> compile(const std::vector<Document>& documents, Graph& graph) {
    return Compiler(documents, graph).run(*documents.front().root);
}

}  // namespace moldau::schema::json
