#include "records/protobuf_records.h"

namespace moldau::schema::protobuf {
namespace {

/// Whether the message has exactly these single fields, numbered from 1.
bool has_fields(const pb::Descriptor& message, std::initializer_list<Field::Type> types) {
    if (message.field_count() != std::ssize(types)) return false;
    return std::ranges::equal(fields_of(message), types, [](const Field* field, Field::Type type) {
        return field->type() == type && field->number() == field->index() + 1 && !field->is_repeated();
    });
}

}  // namespace

WireType wire_type_of(const Field& field) {
    switch (field.type()) {
        case Field::TYPE_DOUBLE:
        case Field::TYPE_FIXED64:
        case Field::TYPE_SFIXED64:
            return WireType::fixed64;
        case Field::TYPE_FLOAT:
        case Field::TYPE_FIXED32:
        case Field::TYPE_SFIXED32:
            return WireType::fixed32;
        case Field::TYPE_STRING:
        case Field::TYPE_BYTES:
        case Field::TYPE_MESSAGE:
            return WireType::sized;
        case Field::TYPE_GROUP:
            return WireType::group;
        default:
            return WireType::varint;
    }
}

Special special_form(const pb::Descriptor& message) {
    const std::string_view full_name = message.full_name();
    if (full_name == "confluent.type.Decimal" &&
        has_fields(message, {Field::TYPE_BYTES, Field::TYPE_UINT32, Field::TYPE_INT32}))
        return Special::decimal;
    if (!full_name.starts_with("google.protobuf.") || message.containing_type() != nullptr) return Special::none;
    const std::string_view name = message.name();
    if ((name == "Timestamp" || name == "Duration") && has_fields(message, {Field::TYPE_INT64, Field::TYPE_INT32}))
        return name == "Timestamp" ? Special::timestamp : Special::duration;
    if (name == "Value" && has_fields(message, {Field::TYPE_ENUM, Field::TYPE_DOUBLE, Field::TYPE_STRING,
                                                Field::TYPE_BOOL, Field::TYPE_MESSAGE, Field::TYPE_MESSAGE}))
        return Special::value;
    return (name.ends_with("Value") || name == "Struct") && message.field_count() == 1 ? Special::wrapper
                                                                                       : Special::none;
}

bool is_date(const pb::Descriptor& message) {
    return message.full_name() == "google.type.Date" &&
           has_fields(message, {Field::TYPE_INT32, Field::TYPE_INT32, Field::TYPE_INT32});
}

}  // namespace moldau::schema::protobuf
