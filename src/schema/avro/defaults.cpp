// Checks the defaults of an Avro schema's fields as Avro's Java library does. In addition, the default of an enum must
// be one of its symbols, because otherwise readers fail when they need it.

#include <moldau/base/number.h>

#include "avro/types.h"
#include "findings.h"
#include "records/decimal.h"

namespace moldau::schema::avro {
namespace {

bool fits_as_default(const Type& type, const JsonNode& value, Findings& budget) {
    if (!budget.step(1 + type.fields.size())) return false;
    const auto fits_element = [&](const JsonNode& each) { return fits_as_default(*type.element, each, budget); };
    const auto fits_branch = [&](const Type* branch) { return fits_as_default(*branch, value, budget); };
    const auto has_field = [&](const Field& field) {
        const JsonNode* member = value.find(field.name);
        return member != nullptr ? fits_as_default(*field.type, *member, budget) : field.default_value != nullptr;
    };
    switch (type.kind) {
        case Kind::null:
            return value.is_null();
        case Kind::boolean:
            return value.is_boolean();
        case Kind::int32:
            return value.is_number() && parse_number<std::int32_t>(value.text);
        case Kind::int64:
            return value.is_number() && parse_number<std::int64_t>(value.text);
        case Kind::float32:
        case Kind::float64:
            return value.is_number() ||
                   (value.is_string() && (value.text == "NaN" || value.text == "Infinity" ||
                                          value.text == "-Infinity" || Decimal::parse(value.text)));
        case Kind::bytes:
        case Kind::string:
        case Kind::fixed:
            return value.is_string();
        case Kind::enumeration:
            return value.is_string() && type.indexes.contains(value.text);
        case Kind::array:
            return value.is_array() && std::ranges::all_of(value.children, fits_element);
        case Kind::map:
            return value.is_object() && std::ranges::all_of(value.children, fits_element);
        case Kind::record:
            return value.is_object() && std::ranges::all_of(type.fields, has_field);
        case Kind::choice:
            return std::ranges::any_of(type.branches, fits_branch);
    }
    return false;
}

}  // namespace

std::vector<std::string> find_invalid_defaults(const Types& types) {
    std::vector<std::string> mistakes;
    Findings budget;
    for (const auto& [name, type] : types.names)
        for (const Field& field : type->fields)
            if (field.default_value != nullptr && !fits_as_default(*field.type, *field.default_value, budget))
                mistakes.push_back(fmt::format(
                    "field '{:.200}' of '{:.200}': the default, {}, does not fit the type {:.200}; {}", field.name,
                    name, excerpt(*field.default_value), field.type->label(),
                    field.default_value->is_null() ? R"(use a union with "null", or another default)" : "correct it"));
    if (!budget.step(0)) return budget.messages(false);
    std::ranges::sort(mistakes);
    return mistakes;
}

}  // namespace moldau::schema::avro
