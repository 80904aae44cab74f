#include "avro/resolution.h"

namespace moldau::schema::avro {
namespace {

bool is_promotion(Kind reader, Kind writer) {
    const bool are_numbers = writer >= Kind::int32 && reader <= Kind::float64 && writer < reader;
    return are_numbers || (reader == Kind::string && writer == Kind::bytes) ||
           (reader == Kind::bytes && writer == Kind::string);
}

class Resolver {
 public:
    explicit Resolver(Comparison& comparison) : comparison_(comparison) {}

    bool compare(const Type& reader, const Type& writer, const Path& path) {
        if (!comparison_.step()) return false;
        if (writer.kind == Kind::choice) {
            bool verdict = true;
            for (const Type* branch : writer.branches) verdict &= compare(reader, *branch, path);
            return verdict;
        }
        if (reader.kind == Kind::choice) return compare_branches(reader, writer, path);
        if (reader.kind != writer.kind)
            return is_promotion(reader.kind, writer.kind) ||
                   comparison_.reject(path, "{} has {}, which {} cannot read as {}; keep the type, or add a new field",
                                      comparison_.writer(), writer.label(), comparison_.reader(), reader.label());
        if (!reader.is_named() && reader.element == nullptr) return true;
        return comparison_.once({&reader, &writer}, [&] { return compare_same_kind(reader, writer, path); });
    }

 private:
    bool names_match(const Type& reader, const Type& writer) {
        return simple_name_of(reader.full_name) == simple_name_of(writer.full_name) ||
               (comparison_.step(reader.aliases.size()) &&
                std::ranges::find(reader.aliases, writer.full_name) != reader.aliases.end());
    }

    bool compare_branches(const Type& reader, const Type& writer, const Path& path) {
        const Type* namesake = nullptr;
        if (!comparison_.step(reader.branches.size())) return false;
        for (const Type* branch : reader.branches) {
            if (is_promotion(branch->kind, writer.kind)) return true;
            if (branch->kind != writer.kind || !names_match(*branch, writer)) continue;
            if (comparison_.trial([&] { return compare(*branch, writer, path); })) return true;
            namesake = branch;
        }
        if (namesake == nullptr)
            return comparison_.reject(path, "{} allows {}, which the union of {} lacks; {}", comparison_.writer(),
                                      writer.label(), comparison_.reader(),
                                      comparison_.remedy("add it to the union", "do not add this type"));
        if (!comparison_.is_trial()) compare(*namesake, writer, path);  // for its messages
        return false;
    }

    bool compare_same_kind(const Type& reader, const Type& writer, const Path& path) {
        if (reader.element != nullptr) return compare(*reader.element, *writer.element, path.any_item());
        bool verdict =
            names_match(reader, writer) ||
            comparison_.reject(path, "the {} is named {} in {} and {} in {}; {}", kind_name(reader.kind),
                               writer.full_name, comparison_.writer(), reader.full_name, comparison_.reader(),
                               comparison_.remedy("add the old name to its \"aliases\"", "keep the name"));
        if (reader.size != writer.size)
            return comparison_.reject(path, "{} has {} bytes in {} and {} in {}; keep the size", reader.full_name,
                                      writer.size, comparison_.writer(), reader.size, comparison_.reader());
        if (!comparison_.step(writer.symbols.size() + reader.fields.size())) return false;
        for (const std::string_view symbol : writer.symbols)
            if (reader.default_symbol == nullptr && !reader.indexes.contains(symbol))
                verdict = comparison_.reject(
                    path, "the enum {} of {} lacks the symbol {}; {}", reader.full_name, comparison_.reader(), symbol,
                    comparison_.remedy("keep the symbol, or give the enum a \"default\"",
                                       "first register a version in which the enum has a \"default\""));
        for (const Field& field : reader.fields) verdict &= compare_field(field, writer, path.field(field.name));
        return verdict;
    }

    bool compare_field(const Field& field, const Type& writer, const Path& path) {
        if (!comparison_.step(field.aliases.size())) return false;
        auto match = writer.indexes.find(field.name);
        for (const std::string_view alias : field.aliases) {
            const auto other = writer.indexes.find(alias);
            if (other == writer.indexes.end() || other == match) continue;
            if (match != writer.indexes.end())
                return comparison_.reject(path, "it matches both '{}' and '{}' of {}; {}", match->first, alias,
                                          comparison_.writer(),
                                          comparison_.remedy("remove the alias", "keep only one of them"));
            match = other;
        }
        if (match != writer.indexes.end()) return compare(*field.type, *writer.fields[match->second].type, path);
        return field.default_value != nullptr ||
               comparison_.reject(path, "{} lacks it, and it has no default in {}; {}", comparison_.writer(),
                                  comparison_.reader(),
                                  comparison_.remedy("give it a \"default\"",
                                                     "keep it, or first register a version that gives it a default"));
    }

    Comparison& comparison_;
};

}  // namespace

bool resolves(const Type& reader, const Type& writer, Comparison& comparison) {
    return Resolver(comparison).compare(reader, writer, {});
}

}  // namespace moldau::schema::avro
