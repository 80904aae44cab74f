// The columns of a Protobuf message.

#include <google/protobuf/descriptor.pb.h>

#include "records/protobuf_records.h"
#include "records/row_builder.h"

namespace moldau::schema::protobuf {
namespace {

/// Returns the content of each length-delimited field of that number.
std::vector<std::string> sized_fields(const pb::UnknownFieldSet& fields, int number) {
    std::vector<std::string> contents;
    for (int i = 0; i < fields.field_count(); ++i) {
        const pb::UnknownField& field = fields.field(i);
        if (field.number() == number && field.type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
            contents.emplace_back(field.length_delimited());
    }
    return contents;
}

std::vector<std::string> sized_fields(const std::string& message, int number) {
    pb::UnknownFieldSet fields;
    return fields.ParseFromString(message) ? sized_fields(fields, number) : std::vector<std::string>();
}

/// Returns a number from the map `params` of the option `confluent.field_meta`.
std::optional<int> meta_parameter(const Field& field, const std::string& name) {
    constexpr int field_meta_number = 1088;
    constexpr int params_number = 2;
    std::optional<int> number;
    for (const std::string& meta : sized_fields(field.options().unknown_fields(), field_meta_number))
        for (const std::string& entry : sized_fields(meta, params_number))
            if (sized_fields(entry, 1) == std::vector{name})
                for (const std::string& value : sized_fields(entry, 2)) number = parse_number<int>(value);
    return number;
}

/// Each value has its own scale, so only the field's option can give the column one.
Column declared_decimal(const Field& field) {
    const int scale = meta_parameter(field, "scale").value_or(-1);
    const int precision = meta_parameter(field, "precision").value_or(max_column_precision);
    if (precision < 1 || precision > max_column_precision || scale < 0 || scale > precision)
        return {.conversion = Conversion::json};
    return {parquet::Kind::decimal, Conversion::decimal_message, precision, scale};
}

/// Requires: the field is no message.
Column scalar_column(const Field& field) {
    constexpr int uint64_digits = 20;
    switch (field.cpp_type()) {
        case Field::CPPTYPE_BOOL:
            return {.kind = parquet::Kind::boolean};
        case Field::CPPTYPE_INT32:
            return {.kind = parquet::Kind::int32};
        case Field::CPPTYPE_UINT32:
        case Field::CPPTYPE_INT64:
            return {.kind = parquet::Kind::int64};
        case Field::CPPTYPE_UINT64:
            return {.kind = parquet::Kind::decimal, .precision = uint64_digits};
        case Field::CPPTYPE_FLOAT:
            return {.kind = parquet::Kind::float32};
        case Field::CPPTYPE_DOUBLE:
            return {.kind = parquet::Kind::float64};
        default:
            return {.kind = field.type() == Field::TYPE_BYTES ? parquet::Kind::binary : parquet::Kind::string};
    }
}

class ColumnPlanner {
 public:
    Result<Column> run(const pb::Descriptor& root) {
        Column column = message_column(root, nullptr);
        MOLDAU_CHECK(factory_.check(column));
        return column;
    }

 private:
    Column field_column(const Field& field) {
        if (field.is_map()) {
            const pb::Descriptor& entry = *field.message_type();
            return factory_.map(scalar_column(*entry.field(0)), [&] { return single_column(*entry.field(1)); });
        }
        return field.is_repeated() ? factory_.list([&] { return single_column(field); }) : single_column(field);
    }

    Column single_column(const Field& field) {
        if (field.message_type() == nullptr) return factory_.leaf(scalar_column(field));
        return message_column(*field.message_type(), &field);
    }

    /// `field`: null at the top level.
    Column message_column(const pb::Descriptor& message, const Field* field) {
        const Special special = special_form(message);
        if (special == Special::timestamp)
            return factory_.leaf({.kind = parquet::Kind::utc_timestamp, .conversion = Conversion::timestamp_message});
        if (is_date(message))
            return factory_.leaf({.kind = parquet::Kind::date, .conversion = Conversion::date_message});
        if (special == Special::decimal) return decimal_column(field);
        if (special == Special::wrapper) {
            const Field& content = *message.field(0);
            return content.is_repeated() || content.message_type() != nullptr ? factory_.json()
                                                                              : single_column(content);
        }
        if (special == Special::value || !enclosing_.insert(&message).second) return factory_.json();
        Column column = factory_.structure(message.field_count(), [&](std::size_t index) {
            const Field& member = *message.field(static_cast<int>(index));
            return named(member.name(), field_column(member));
        });
        enclosing_.erase(&message);
        return column;
    }

    Column decimal_column(const Field* field) {
        if (field == nullptr) return factory_.json();
        if (!decimals_.contains(field)) decimals_.emplace(field, declared_decimal(*field));
        return factory_.leaf(decimals_.at(field));
    }

    ColumnFactory factory_;
    std::set<const pb::Descriptor*> enclosing_;
    std::map<const Field*, Column> decimals_;  // because options can be long, and a field can have many columns
};

}  // namespace

Result<RowPlan> plan_message(const pb::FileDescriptor& file, const Framed& sample) {
    MOLDAU_TRY(first, find_payload(file, sample));
    MOLDAU_TRY(root, ColumnPlanner().run(*first.message));
    const bool has_fields = root.kind == parquet::Kind::structure;
    return RowPlan{std::move(root), has_fields,
                   [message = first.message](const Framed& record, RowBuilder& builder, Findings& findings) {
                       const Result<Payload> payload = find_payload(*message->file(), record);
                       if (!payload || payload->message != message)
                           return findings.reject({}, "the prefix does not name the message {}", message->full_name());
                       const Decoded decoded = decode_payload(*payload, builder.start(), findings);
                       if (decoded.has_unknown_fields) builder.mark_inexact();
                       return decoded.is_valid;
                   }};
}

}  // namespace moldau::schema::protobuf
