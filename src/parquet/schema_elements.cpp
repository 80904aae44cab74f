// The numbers of Thrift's fields and enumerations are those of parquet.thrift.

#include "schema_elements.h"

#include <optional>

namespace moldau::parquet {
namespace {

constexpr int required_field = 0;
constexpr int optional_field = 1;
constexpr int repeated_field = 2;

struct Annotation {
    int converted_type;  ///< for older readers
    int logical_type;    ///< the member of that union
    Thrift parameters{};
};

std::optional<Annotation> annotation_of(const Field& field) {
    switch (field.kind) {
        case Kind::string:
            return Annotation{0, 1};
        case Kind::map:
            return Annotation{1, 2};
        case Kind::list:
            return Annotation{3, 3};
        case Kind::decimal:
            return Annotation{5, 5, Thrift().i32(1, field.scale).i32(2, field.precision)};
        case Kind::date:
            return Annotation{6, 6};
        case Kind::local_timestamp:
        case Kind::utc_timestamp: {
            const Thrift microseconds = Thrift().structure(2, {});
            return Annotation{10, 8, Thrift().boolean(1, field.kind == Kind::utc_timestamp).structure(2, microseconds)};
        }
        default:
            return std::nullopt;
    }
}

void add_elements(std::vector<Thrift>& elements, const Field& field, int repetition) {
    const std::string_view group = repeated_group_of(field.kind);
    const std::optional<Annotation> annotation = annotation_of(field);
    Thrift element;
    if (field.children.empty()) {
        const Storage storage = storage_of(field);
        element.i32(1, std::to_underlying(storage.type));
        if (storage.type == PhysicalType::fixed) element.i32(2, storage.size_bytes);
    }
    element.i32(3, repetition).text(4, field.name);
    if (!field.children.empty()) element.i32(5, group.empty() ? field.children.size() : 1);
    if (annotation) element.i32(6, annotation->converted_type);
    if (field.kind == Kind::decimal) element.i32(7, field.scale).i32(8, field.precision);
    element.i32(9, field.id);
    if (annotation) element.structure(10, Thrift().structure(annotation->logical_type, annotation->parameters));
    elements.push_back(std::move(element));

    if (!group.empty())
        elements.push_back(Thrift().i32(3, repeated_field).text(4, group).i32(5, field.children.size()));
    for (std::size_t i = 0; i < field.children.size(); ++i)
        add_elements(elements, field.children[i], field.kind == Kind::map && i == 0 ? required_field : optional_field);
}

}  // namespace

std::string_view repeated_group_of(Kind kind) {
    if (kind == Kind::list) return "list";
    return kind == Kind::map ? "key_value" : "";
}

std::vector<Thrift> schema_elements(const std::vector<Field>& fields) {
    std::vector<Thrift> elements{Thrift().text(4, "table").i32(5, fields.size())};
    for (const Field& field : fields) add_elements(elements, field, optional_field);
    return elements;
}

}  // namespace moldau::parquet
