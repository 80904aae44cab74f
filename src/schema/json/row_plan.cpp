// The columns of a JSON Schema. A value must satisfy several rules at once, through $ref and allOf, so each column
// follows from a list of rules.

#include "records/json_records.h"

namespace moldau::schema::json {
namespace {

class ColumnPlanner {
 public:
    Result<Column> run(const Rule& root) {
        Column column = column_of({&root});
        MOLDAU_CHECK(factory_.check(column));
        if (const Result<> work = findings_.result(true); !work)
            return fail(Errc::unsupported, "the schema is too complex for columns: " + work.error().message);
        return column;
    }

 private:
    /// Returns the types that the rule may allow.
    TypeSet types_of(const Rule& rule, std::size_t depth = 0) {
        if (depth > max_comparison_depth) findings_.pass_limit("levels of schemas", max_comparison_depth);
        if (!findings_.step()) return all_types;
        // A rule that contains itself finds this entry.
        const auto [entry, is_new] = types_.try_emplace(&rule, rule.types);
        if (!is_new) return entry->second;
        TypeSet types = rule.types;
        for (const Rule* part : rule.all_of) types &= types_of(*part, depth + 1);
        for (const Rules* choice : {&rule.any_of, &rule.one_of}) {
            TypeSet possible = choice->empty() ? all_types : 0;
            for (const Rule* alternative : *choice) possible |= types_of(*alternative, depth + 1);
            types &= possible;
        }
        entry->second = types;
        return types;
    }

    /// Returns the rules with all others that a value besides null must then satisfy. Parts precede their rule, so
    /// that inherited properties come first.
    Rules with_parts(const Rules& rules) {
        Rules all;
        std::set<const Rule*> seen;
        for (const Rule* rule : rules) add_with_parts(*rule, 0, seen, all);
        return all;
    }

    void add_with_parts(const Rule& rule, std::size_t depth, std::set<const Rule*>& seen, Rules& all) {
        if (depth > max_comparison_depth) findings_.pass_limit("levels of schemas", max_comparison_depth);
        if (!findings_.step() || !seen.insert(&rule).second) return;
        for (const Rule* part : rule.all_of) add_with_parts(*part, depth + 1, seen, all);
        for (Rules choice : {rule.any_of, rule.one_of}) {
            std::erase_if(choice, [&](const Rule* each) { return (types_of(*each) & ~null_type) == 0; });
            if (choice.size() == 1) add_with_parts(*choice[0], depth + 1, seen, all);
        }
        all.push_back(&rule);
    }

    Column column_of(const Rules& declared) {
        TypeSet types = all_types & ~null_type;
        for (const Rule* rule : declared) types &= types_of(*rule);
        const Rules rules = with_parts(declared);
        if (types == boolean_type) return factory_.leaf(parquet::Kind::boolean);
        if (types == integer_type) return factory_.leaf(parquet::Kind::int64);
        if (types == fraction_type || types == number_types) return factory_.leaf(parquet::Kind::float64);
        if (types == string_type) return factory_.leaf(kind_of_string(rules));
        // Many schemas list properties and omit "type": "object".
        const bool has_properties = std::ranges::any_of(rules, [](const Rule* r) { return !r->properties.empty(); });
        if (has_properties && (types | null_type) == all_types) types = object_type;
        return types == array_type || types == object_type ? container_column(types, rules) : factory_.json();
    }

    static parquet::Kind kind_of_string(const Rules& rules) {
        for (const Rule* rule : rules) {
            const std::string* format = rule->source->find_string("format");
            if (format != nullptr && *format == "date-time") return parquet::Kind::utc_timestamp;
            if (format != nullptr && *format == "date") return parquet::Kind::date;
        }
        return parquet::Kind::string;
    }

    Column container_column(TypeSet type, const Rules& rules) {
        // The rules that describe children identify the type, whichever $ref has led to it.
        std::set<const Rule*> identity;
        for (const Rule* rule : rules)
            if (!rule->properties.empty() || rule->other_properties != nullptr || rule->other_items != nullptr)
                identity.insert(rule);
        if (!enclosing_.insert(identity).second) return factory_.json();
        Column column = type == array_type ? array_column(rules) : object_column(rules);
        enclosing_.erase(identity);
        return column;
    }

    Column array_column(const Rules& rules) {
        Rules items;
        for (const Rule* rule : rules) {
            if (!rule->first_items.empty()) return factory_.json();
            if (rule->other_items != nullptr) items.push_back(rule->other_items);
        }
        return factory_.list([&] { return column_of(items); });
    }

    Column object_column(const Rules& rules) {
        std::vector<std::string_view> names;
        std::map<std::string_view, Rules> properties;
        for (const Rule* rule : rules) {
            if (rule->properties.empty() || !findings_.step(rule->properties.size())) continue;
            for (const JsonNode& member : rule->source->find("properties")->children) {
                Rules& declared = properties[member.key];
                if (declared.empty()) names.emplace_back(member.key);
                declared.push_back(rule->properties.at(member.key));
            }
        }
        if (names.empty()) return map_column(rules);
        return factory_.structure(
            names.size(), [&](std::size_t index) { return named(names[index], column_of(properties[names[index]])); });
    }

    Column map_column(const Rules& rules) {
        Rules values;
        for (const Rule* rule : rules) {
            if (!rule->pattern_properties.empty()) return factory_.json();
            // true, false and {} describe no values.
            if (rule->other_properties != nullptr && !rule->other_properties->source->children.empty())
                values.push_back(rule->other_properties);
        }
        if (values.empty()) return factory_.json();
        return factory_.map({.kind = parquet::Kind::string}, [&] { return column_of(values); });
    }

    ColumnFactory factory_;
    Findings findings_;
    std::map<const Rule*, TypeSet> types_;
    std::set<std::set<const Rule*>> enclosing_;
};

}  // namespace

Result<RowPlan> plan_rule(const Rule& rule) {
    MOLDAU_TRY(root, ColumnPlanner().run(rule));
    const bool has_fields = root.kind == parquet::Kind::structure;
    return RowPlan{std::move(root), has_fields, decode_row};
}

}  // namespace moldau::schema::json
