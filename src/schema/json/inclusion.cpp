// The algorithm is a recursive search for a proof that the writer implies the reader. inclusion.h lists its leniencies.
//
//  1. narrowed() flattens the writer into a conjunction (Written): it follows allOf and $ref, intersects the types, and
//     sets anyOf and oneOf aside. A writer without any possible type has no documents, so every reader includes it.
//  2. compare_keywords() proves each keyword of the reader from the parts of that conjunction, and skips keywords for
//     types that the writer excludes. Properties and items recurse with all of the writer's rules for that position.
//     Patterns are compared as text. "not" recurses with the roles exchanged.
//  3. The reader's allOf needs a proof for each member. Its anyOf or oneOf needs an accepting alternative: for each
//     alternative of one of the writer's choices, or for the whole writer, or for each of the writer's types.
//  4. Ignoring a choice only widens the writer, so a proof without it is valid. If none is found, compare_cases()
//  splits
//     the writer by one choice and repeats from step 1 for each alternative.
//
// Comparison::once() caches the verdict for each pair and assumes that a pair in progress is compatible, so recursive
// schemas terminate. Step 4 can take exponential time; Comparison::step() bounds the work. An attempt that has a
// fallback runs in quietly(), which reports no messages.

#include "json/inclusion.h"

namespace moldau::schema::json {
namespace {

/// The documents that satisfy all of some rules of the writer.
struct Written {
    Rules parts{};                          ///< with their allOf and $ref
    std::vector<const Rules*> undecided{};  ///< their anyOf and oneOf from which no alternative is among the parts
    TypeSet types = all_types;

    bool any(const std::function<bool(const Rule&)>& has) const {
        return std::ranges::any_of(parts, [&](const Rule* part) { return has(*part); });
    }

    /// Returns the rules that `get` finds in the parts.
    Rules collect(const std::function<const Rule*(const Rule&)>& get) const {
        Rules rules;
        for (const Rule* part : parts)
            if (const Rule* rule = get(*part)) rules.push_back(rule);
        return rules;
    }
};

const Rule* rule_for_pattern(const Rule& rule, const Pattern& pattern) {
    for (const auto& [own, property] : rule.pattern_properties)
        if (own->text() == pattern.text()) return property;
    return nullptr;
}

class Inclusion {
 public:
    explicit Inclusion(Comparison& comparison) : comparison_(comparison) {}

    /// A null reader accepts everything.
    bool accepts(const Rule* reader, const Rules& writer, const Path& path) {
        return reader == nullptr || compare(*reader, narrowed({}, writer), path);
    }

 private:
    Written narrowed(Written written, Rules added) {
        while (!added.empty() && comparison_.step(1 + written.parts.size() / 8)) {
            const Rule* rule = added.back();
            added.pop_back();
            if (std::ranges::find(written.parts, rule) != written.parts.end()) continue;
            written.parts.push_back(rule);
            written.types &= rule->types;
            added.insert(added.end(), rule->all_of.begin(), rule->all_of.end());
            for (const Rules* choice : {&rule->any_of, &rule->one_of})
                if (!choice->empty()) written.undecided.push_back(choice);
        }
        return written;
    }

    static TypeSet effective_types(const Written& written) {
        TypeSet implied = 0;
        for (const Rule* part : written.parts) implied |= part->implied_types;
        return written.types == all_types && implied != 0 && written.undecided.empty() ? implied : written.types;
    }

    bool quietly(const std::function<bool()>& attempt) { return comparison_.trial(attempt); }

    bool compare(const Rule& reader, Written written, const Path& path) {
        written.types = effective_types(written);
        if (written.types == 0) return true;
        static constexpr char type_sets[all_types + 1] = {};  // gives each set an address
        Comparison::Key key{&reader, &type_sets[written.types]};
        key.insert(key.end(), written.parts.begin(), written.parts.end());
        key.push_back(nullptr);
        key.insert(key.end(), written.undecided.begin(), written.undecided.end());
        return comparison_.once(std::move(key), [&] {
            if (written.undecided.empty()) return compare_keywords(reader, written, path);
            return quietly([&] { return compare_keywords(reader, written, path); }) ||
                   compare_cases(reader, written, path);
        });
    }

    /// Splits the writer by the alternatives of one choice.
    bool compare_cases(const Rule& reader, Written written, const Path& path) {
        const Rules& choice = *written.undecided.back();
        written.undecided.pop_back();
        return std::ranges::all_of(choice,
                                   [&](const Rule* each) { return compare(reader, narrowed(written, {each}), path); });
    }

    /// Reports a keyword of the reader that the writer does not guarantee.
    bool stricter(const Path& path, std::string_view keyword) {
        return comparison_.reject(path, "{} has {}, which {} does not guarantee; {}", comparison_.reader(), keyword,
                                  comparison_.writer(), comparison_.remedy("remove or loosen it", "keep it"));
    }

    bool compare_keywords(const Rule& reader, const Written& written, const Path& path) {
        if (reader.types == 0)
            return comparison_.reject(path, "{} allows it, and {} does not; {}", comparison_.writer(),
                                      comparison_.reader(), comparison_.remedy("keep allowing it", "do not add it"));
        if (reader.values && !compare_values(reader, written, path)) return false;
        if ((written.types & ~reader.types) != 0 && !reader.values)
            return comparison_.reject(path, "{} allows {}, and {} only {}; {}", comparison_.writer(),
                                      types_text(written.types), comparison_.reader(), types_text(reader.types),
                                      comparison_.remedy("keep or widen the type", "keep or narrow the type"));
        bool verdict = compare_scalars(reader, written, path);
        if ((written.types & object_type) != 0) {
            verdict &= compare_properties(reader, written, path);
            verdict &= compare_other_properties(reader, written, path);
            verdict &= compare_required(reader, written, path);
        }
        if ((written.types & array_type) != 0) verdict &= compare_items(reader, written, path);
        for (const Rule* each : reader.all_of) verdict &= compare(*each, written, path);
        for (const Rules* choice : {&reader.any_of, &reader.one_of})
            if (!choice->empty()) verdict &= compare_choice(*choice, written, path);
        return compare_conditions(reader, written, path) && verdict;
    }

    bool compare_values(const Rule& reader, const Written& written, const Path& path) {
        static const std::map<std::string, TypeSet> literals{
            {"null", null_type}, {"true", boolean_type}, {"false", boolean_type}};
        const auto* values = (written.types & ~(null_type | boolean_type)) == 0 ? &literals : nullptr;
        for (const Rule* part : written.parts)
            if (part->values) values = &*part->values;
        if (values == nullptr) return stricter(path, "a list of values");
        for (const auto& [value, type] : *values) {
            if (!comparison_.step(written.parts.size())) return false;
            const auto excludes = [&](const Rule& part) { return part.values && !part.values->contains(value); };
            if ((type & written.types) == 0 || written.any(excludes)) continue;
            if (excludes(reader) || (type & reader.types) == 0)
                return comparison_.reject(path, "{} allows the value {:.100}, and {} does not; {}",
                                          comparison_.writer(), value, comparison_.reader(),
                                          comparison_.remedy("keep it", "do not add it"));
        }
        return true;
    }

    bool compare_scalars(const Rule& reader, const Written& written, const Path& path) {
        bool verdict = true;
        for (const Bound& bound : reader.bounds) {
            const auto implies = [&](const Bound& other) {
                return other.measure == bound.measure && other.is_maximum == bound.is_maximum &&
                       bound.admits(number_of(*other.limit), other.is_exclusive);
            };
            if ((measures[bound.measure].types & written.types) != 0 &&
                !written.any([&](const Rule& part) { return std::ranges::any_of(part.bounds, implies); }))
                verdict = stricter(path, bound.text());
        }
        if (reader.multiple_of != nullptr && (written.types & number_types) != 0) {
            const bool divides_integers = is_multiple({.text = "1"}, *reader.multiple_of);
            if (!(divides_integers && (written.types & fraction_type) == 0) && !written.any([&](const Rule& part) {
                    return part.multiple_of != nullptr && is_multiple(*part.multiple_of, *reader.multiple_of);
                }))
                verdict = stricter(path, "multipleOf " + reader.multiple_of->text);
        }
        const auto has_pattern = [&](const Rule& part) {
            return part.pattern != nullptr && part.pattern->text() == reader.pattern->text();
        };
        if (reader.pattern != nullptr && (written.types & string_type) != 0 && !written.any(has_pattern))
            verdict = stricter(path, fmt::format("the pattern {:.100}", reader.pattern->text()));
        return verdict;
    }

    Rules written_property(const Written& written, std::string_view name) {
        Rules rules;
        for (const Rule* part : written.parts)
            std::ranges::copy(part->rules_for(name, comparison_), std::back_inserter(rules));
        return rules;
    }

    /// The lenient policy assumes that writers send no property of which their schema says nothing.
    bool is_excused_as_open(const Rules& writer) {
        const auto allows_all = [&](const Rule* rule) { return quietly([&] { return accepts(rule, {}, {}); }); };
        return comparison_.is_lenient() && std::ranges::all_of(writer, allows_all);
    }

    /// The lenient policy assumes that readers skip the properties that their closed objects lack.
    bool is_excused_as_closed(const Rule& reader) const {
        return comparison_.is_lenient() && reader.other_properties->types == 0;
    }

    bool compare_properties(const Rule& reader, const Written& written, const Path& path) {
        std::set<std::string_view> names;
        for (const auto& [name, rule] : reader.properties) names.insert(name);
        if (reader.other_properties != nullptr || !reader.pattern_properties.empty())
            for (const Rule* part : written.parts)
                for (const auto& [name, rule] : part->properties) names.insert(name);
        if (!comparison_.step(names.size() * (1 + written.parts.size()))) return false;

        bool verdict = true;
        for (const std::string_view name : names) {
            const Rules writer = written_property(written, name);
            const bool is_new = !written.any([name](const Rule& part) { return part.properties.contains(name); });
            for (const Rule* rule : reader.rules_for(name, comparison_)) {
                if (is_new && is_excused_as_open(writer)) continue;
                if (rule == reader.other_properties && is_excused_as_closed(reader)) continue;
                const auto check = [&] { return accepts(rule, writer, path.field(name)); };
                if (!writer.empty()) {
                    verdict &= check();
                } else if (!quietly(check)) {
                    verdict = comparison_.reject(
                        path.field(name), "only {} declares it, and the open object of {} allows any value there; {}",
                        comparison_.reader(), comparison_.writer(),
                        comparison_.remedy(
                            "properties can be added only to objects with \"additionalProperties\": false, or with "
                            "the compatibilityPolicy LENIENT",
                            "keep the property"));
                }
            }
        }
        return verdict;
    }

    /// Returns the writer's rules for the undeclared properties whose names match `pattern`.
    Rules written_pattern(const Written& written, const Pattern& pattern) {
        return written.collect([&](const Rule& part) {
            const Rule* same =
                comparison_.step(1 + part.pattern_properties.size()) ? rule_for_pattern(part, pattern) : nullptr;
            return same != nullptr ? same : part.other_properties;
        });
    }

    bool compare_other_properties(const Rule& reader, const Written& written, const Path& path) {
        bool verdict = true;
        for (const auto& [pattern, rule] : reader.pattern_properties)
            verdict &= accepts(rule, written_pattern(written, *pattern), path.field(pattern->text()));
        if (reader.other_properties != nullptr && !is_excused_as_closed(reader)) {
            for (const Rule* part : written.parts)
                for (const auto& [pattern, rule] : part->pattern_properties)
                    if (comparison_.step(1 + reader.pattern_properties.size()) &&
                        rule_for_pattern(reader, *pattern) == nullptr)
                        verdict &= accepts(reader.other_properties, written_pattern(written, *pattern),
                                           path.field(pattern->text()));
            if (const Rules writer = written.collect(&Rule::other_properties); !is_excused_as_open(writer))
                verdict &= writer.empty()
                               ? accepts_or_report(reader.other_properties, writer, path, "additionalProperties")
                               : accepts(reader.other_properties, writer, path.field("*"));
        }
        if (reader.property_names == nullptr) return verdict;
        Written names = narrowed({}, written.collect(&Rule::property_names));
        names.types &= string_type;
        return (quietly([&] { return compare(*reader.property_names, names, path); }) ||
                stricter(path, "\"propertyNames\"")) &&
               verdict;
    }

    bool accepts_or_report(const Rule* reader, const Rules& writer, const Path& path, std::string_view keyword) {
        return quietly([&] { return accepts(reader, writer, path); }) || stricter(path, fmt::format("\"{}\"", keyword));
    }

    bool compare_required(const Rule& reader, const Written& written, const Path& path) {
        const std::size_t count =
            reader.required.size() + reader.dependent_required.size() + reader.dependent_rules.size();
        if (!comparison_.step(count * (1 + written.parts.size()))) return false;
        const auto is_required = [&](std::string_view name) {
            return written.any([name](const Rule& part) { return part.required.contains(name); });
        };
        const auto is_forbidden = [&](std::string_view name) {
            return narrowed({}, written_property(written, name)).types == 0;
        };
        bool verdict = true;
        for (const std::string_view name : reader.required) {
            const auto declared = reader.properties.find(name);
            if (!is_required(name) && (declared == reader.properties.end() || !declared->second->has_default))
                verdict = comparison_.reject(
                    path.field(name), "only {} requires it; {}", comparison_.reader(),
                    comparison_.remedy("make it optional, or give it a \"default\"", "keep it required"));
        }
        for (const auto& pair : reader.dependent_required)
            if (!is_required(pair.second) && !is_forbidden(pair.first) &&
                !written.any([&](const Rule& part) { return part.dependent_required.contains(pair); }))
                verdict = stricter(path.field(pair.first), fmt::format("a dependency on '{:.100}'", pair.second));
        for (const auto& [name, rule] : reader.dependent_rules) {
            const Rules writer = written.collect([&](const Rule& part) {
                const auto found = part.dependent_rules.find(name);
                return found != part.dependent_rules.end() ? found->second : nullptr;
            });
            if (!is_forbidden(name)) verdict &= accepts_or_report(rule, writer, path.field(name), "dependentSchemas");
        }
        return verdict;
    }

    bool compare_items(const Rule& reader, const Written& written, const Path& path) {
        std::size_t count = reader.first_items.size();
        for (const Rule* part : written.parts) count = std::max(count, part->first_items.size());
        if (!comparison_.step(count * (1 + written.parts.size()))) return false;
        bool verdict = true;
        for (std::size_t i = 0; i <= count; ++i)
            verdict &= accepts(reader.rule_for(i), written.collect([i](const Rule& part) { return part.rule_for(i); }),
                               i < count ? path.item(i) : path.any_item());
        if (reader.has_unique_items && !written.any(&Rule::has_unique_items))
            verdict = stricter(path, "\"uniqueItems\"");
        if (reader.contains == nullptr) return verdict;
        // Each "contains" of the writer may be satisfied by another item, so one of them must suffice alone.
        const auto suffices = [&](const Rule& part) {
            return part.contains != nullptr && accepts(reader.contains, {part.contains}, path);
        };
        return (quietly([&] { return written.any(suffices); }) || stricter(path, "\"contains\"")) && verdict;
    }

    /// Tries the alternatives from `first` on, because they mostly keep their order between versions.
    bool some_accepts(const Rules& choice, std::size_t first, const Written& written, const Path& path) {
        return quietly([&] {
            for (std::size_t i = 0; i < choice.size() && comparison_.step(); ++i)
                if (compare(*choice[(first + i) % choice.size()], written, path)) return true;
            return false;
        });
    }

    bool compare_choice(const Rules& choice, const Written& written, const Path& path) {
        // Matching two choices by themselves avoids trying all combinations of the writer's choices.
        for (const Rules* other : written.undecided) {
            std::size_t index = 0;
            const Written only_types{.types = written.types};
            if (std::ranges::all_of(*other, [&](const Rule* each) {
                    return some_accepts(choice, index++, narrowed(only_types, {each}), path);
                }))
                return true;
        }
        if (some_accepts(choice, 0, written, path)) return true;
        for (TypeSet type = 1; type < all_types; type <<= 1) {
            Written case_of_type = written;
            case_of_type.types &= type;
            if (case_of_type.types != 0 && !some_accepts(choice, 0, case_of_type, path))
                return explain_choice(choice, case_of_type, path);
        }
        return true;
    }

    /// If only one alternative has the type, its messages are the better ones. Returns false.
    bool explain_choice(Rules choice, const Written& written, const Path& path) {
        if (comparison_.is_trial()) return false;
        std::erase_if(choice, [&](const Rule* each) { return (narrowed({}, {each}).types & written.types) == 0; });
        if (choice.size() == 1 && !compare(*choice[0], written, path)) return false;
        return comparison_.reject(path, "no alternative of {} accepts the {} that {} allows; {}", comparison_.reader(),
                                  types_text(written.types), comparison_.writer(),
                                  comparison_.remedy("keep all alternatives", "add no alternative"));
    }

    bool compare_conditions(const Rule& reader, const Written& written, const Path& path) {
        const auto follows = [&](const Rule* rule, const Rule* premise) {
            return accepts(rule, premise != nullptr ? Rules{premise} : Rules{}, path);
        };
        const auto holds = [&](const Rule* rule) { return rule == nullptr || compare(*rule, written, path); };
        const auto excludes_more = [&](const Rule& part) {
            return part.negation != nullptr && follows(part.negation, reader.negation);
        };
        const auto has_condition = [&](const Rule& part) {
            return part.condition != nullptr && follows(part.condition, reader.condition) &&
                   follows(reader.condition, part.condition) && follows(reader.then, part.then) &&
                   follows(reader.otherwise, part.otherwise);
        };
        if (reader.negation != nullptr && (reader.negation->types & written.types) != 0 &&
            !quietly([&] { return written.any(excludes_more); }))
            return stricter(path, "\"not\"");
        if (reader.condition != nullptr &&
            !quietly([&] { return written.any(has_condition) || (holds(reader.then) && holds(reader.otherwise)); }))
            return stricter(path, "\"if\"");
        return true;
    }

    Comparison& comparison_;
};

}  // namespace

bool includes(const Rule& reader, const Rule& writer, Comparison& comparison) {
    return Inclusion(comparison).accepts(&reader, {&writer}, {});
}

}  // namespace moldau::schema::json
