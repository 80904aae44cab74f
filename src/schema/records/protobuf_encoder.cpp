#include <moldau/base/base64.h>
#include <moldau/base/nearest.h>

#include "findings.h"
#include "records/binary.h"
#include "records/calendar.h"
#include "records/decimal.h"
#include "records/protobuf_records.h"

namespace moldau::schema::protobuf {
namespace {

void append_tag(std::string& out, int number, WireType wire_type) {
    append_varint(out, static_cast<std::uint64_t>(number) << 3 | std::to_underlying(wire_type));
}

void append_sized(std::string& out, int number, std::string_view bytes) {
    append_tag(out, number, WireType::sized);
    append_varint(out, bytes.size());
    out += bytes;
}

void append_unless_zero(std::string& out, int number, std::int64_t value) {
    if (value == 0) return;
    append_tag(out, number, WireType::varint);
    append_varint(out, static_cast<std::uint64_t>(value));
}

void append_bits(std::string& out, WireType wire_type, std::uint64_t bits) {
    if (wire_type == WireType::varint) return append_varint(out, bits);
    wire_type == WireType::fixed32 ? append_fixed(out, static_cast<std::uint32_t>(bits)) : append_fixed(out, bits);
}

void append_path(std::string& out, const pb::Descriptor& message) {
    std::vector<int> indexes;
    for (const pb::Descriptor* level = &message; level != nullptr; level = level->containing_type())
        indexes.insert(indexes.begin(), level->index());
    if (indexes == std::vector{0}) indexes.clear();
    append_zigzag(out, std::ssize(indexes));
    for (const int index : indexes) append_zigzag(out, index);
}

template <class T>
std::optional<std::uint64_t> integer_bits(const Field& field, std::string_view text) {
    const std::optional<T> number = parse_whole<T>(text);
    if (!number) return std::nullopt;
    const bool is_zigzag = field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64;
    return is_zigzag ? zigzag(static_cast<std::int64_t>(*number)) : static_cast<std::uint64_t>(*number);
}

/// Returns a number, a bool or an enum value as the wire holds it.
std::optional<std::uint64_t> bits_of(const Field& field, const JsonNode& value) {
    switch (field.cpp_type()) {
        case Field::CPPTYPE_BOOL:
            return value.is_boolean() ? std::optional<std::uint64_t>(value.is_true()) : std::nullopt;
        case Field::CPPTYPE_FLOAT: {
            const std::optional<float> number = real_of<float>(value);
            return number ? std::optional<std::uint64_t>(std::bit_cast<std::uint32_t>(*number)) : std::nullopt;
        }
        case Field::CPPTYPE_DOUBLE: {
            const std::optional<double> number = real_of<double>(value);
            return number ? std::optional(std::bit_cast<std::uint64_t>(*number)) : std::nullopt;
        }
        case Field::CPPTYPE_UINT32:
            return integer_bits<std::uint32_t>(field, value.text);
        case Field::CPPTYPE_UINT64:
            return integer_bits<std::uint64_t>(field, value.text);
        case Field::CPPTYPE_INT64:
            return integer_bits<std::int64_t>(field, value.text);
        case Field::CPPTYPE_ENUM:
            if (const auto* symbol = field.enum_type()->FindValueByName(value.text))
                return static_cast<std::uint64_t>(symbol->number());
            [[fallthrough]];
        default:
            return integer_bits<std::int32_t>(field, value.text);
    }
}

/// Returns the seconds and nanoseconds of a text such as "-1.5s". Both have its sign.
std::optional<Instant> parse_duration(std::string_view text) {
    if (!text.ends_with('s')) return std::nullopt;
    std::optional<Decimal> number = Decimal::parse(text.substr(0, text.size() - 1));
    if (number) number = number->with_scale(9);
    if (!number) return std::nullopt;
    const std::string digits = number->text();
    const auto seconds = parse_number<std::int64_t>(digits.substr(0, digits.size() - 10));
    const std::int64_t nanos = *parse_number<std::int64_t>(digits.substr(digits.size() - 9));
    return seconds ? std::optional(Instant{*seconds, number->is_negative ? -nanos : nanos}) : std::nullopt;
}

std::string expectation(const Field& field) {
    if (field.type() == Field::TYPE_BYTES) return "bytes in base64";
    if (field.enum_type() == nullptr) return fmt::format("a value of type {}", field.type_name());
    std::string names;
    for (int i = 0; i < field.enum_type()->value_count() && names.size() < 200; ++i)
        names += fmt::format("{}{}", i == 0 ? "" : ", ", field.enum_type()->value(i)->name());
    return "one of " + names;
}

class Encoder {
 public:
    Result<std::string> run(const pb::Descriptor& message, const JsonNode& value, std::string out) {
        append_path(out, message);
        MOLDAU_CHECK(findings_.result(write_message(message, value, {}, out)));
        return out;
    }

 private:
    bool mismatch(std::string_view expected, const JsonNode& value, const Path& path) {
        return findings_.reject(path, "expected {}, found {}", expected, excerpt(value));
    }

    bool write_message(const pb::Descriptor& message, const JsonNode& value, const Path& path, std::string& out) {
        if (depth_ >= max_protobuf_depth) return findings_.pass_limit("levels", max_protobuf_depth);
        ++depth_;
        const bool verdict = findings_.step(1 + message.field_count() / 8) && write_content(message, value, path, out);
        --depth_;
        return verdict &&
               (out.size() <= max_record_bytes || findings_.pass_limit("bytes in a record", max_record_bytes));
    }

    bool write_content(const pb::Descriptor& message, const JsonNode& value, const Path& path, std::string& out) {
        const Special special = special_form(message);
        if (special == Special::wrapper) return write_field(*message.field(0), value, path, out);
        if (special == Special::value) {
            constexpr int number_by_kind[] = {1, 4, 2, 3, 6, 5};  // in the order of JsonNode::Kind
            const JsonNode zero{.kind = JsonNode::Kind::number, .text = "0"};
            return write_field(*message.FindFieldByNumber(number_by_kind[std::to_underlying(value.kind)]),
                               value.is_null() ? zero : value, path, out);
        }
        if (value.is_object()) return write_members(message, value, path, out);
        if (special == Special::none) return mismatch("an object", value, path);
        if (special == Special::decimal) return write_decimal(value, path, out);

        const bool is_timestamp = special == Special::timestamp;
        const auto time = is_timestamp ? parse_time(value.text, TimeForm::universal) : parse_duration(value.text);
        if (!time)
            return mismatch(
                fmt::format("a text such as \"{}\"", is_timestamp ? time_example(TimeForm::universal) : "1.5s"), value,
                path);
        append_unless_zero(out, 1, time->seconds);
        append_unless_zero(out, 2, time->nanos);
        return true;
    }

    bool write_decimal(const JsonNode& value, const Path& path, std::string& out) {
        const std::optional<Decimal> number = Decimal::parse(value.text);
        if (!number) return mismatch("a decimal number", value, path);
        append_sized(out, 1, number->bytes());
        append_unless_zero(out, 2, std::max<std::int64_t>(std::ssize(number->digits), 1));
        append_unless_zero(out, 3, number->scale);
        return true;
    }

    bool write_members(const pb::Descriptor& message, const JsonNode& value, const Path& path, std::string& out) {
        std::vector<const Field*> fields = fields_of(message);
        std::ranges::sort(fields, {}, &Field::number);
        std::vector<bool> is_used(value.children.size());
        std::vector<const Field*> chosen(message.oneof_decl_count());
        for (const Field* field : fields) {
            const JsonNode* member = value.find(field->name());
            if (member == nullptr) member = value.find(field->json_name());
            if (member != nullptr) is_used[member - value.children.data()] = true;
            const Path field_path = path.field(field->name());
            if (member == nullptr || (member->is_null() && !takes_null(*field))) {
                if (field->is_required()) return findings_.reject(field_path, "it is missing, and required");
                continue;
            }
            if (const pb::OneofDescriptor* oneof = field->containing_oneof())
                if (const Field* other = std::exchange(chosen[oneof->index()], field))
                    return findings_.reject(field_path, "it is in the oneof '{}' with '{}'; set only one of them",
                                            oneof->name(), other->name());
            if (!write_field(*field, *member, field_path, out)) return false;
        }
        const auto unused = std::find(is_used.begin(), is_used.end(), false);
        return unused == is_used.end() || unknown_field(message, value.children[unused - is_used.begin()].key, path);
    }

    static bool takes_null(const Field& field) {
        return !field.is_repeated() && field.message_type() != nullptr &&
               special_form(*field.message_type()) == Special::value;
    }

    bool unknown_field(const pb::Descriptor& message, const std::string& name, const Path& path) {
        std::vector<std::string_view> names;
        for (const Field* field : fields_of(message)) {
            if (field->json_name() == name) return findings_.reject(path.field(name), "it repeats '{}'", field->name());
            names.push_back(field->name());
        }
        const auto nearest = name.size() <= max_name_bytes ? nearest_name(names, name) : std::nullopt;
        return findings_.reject(path.field(name), "{} has no such field{}", message.full_name(),
                                nearest ? fmt::format("; did you mean '{}'?", *nearest) : "");
    }

    bool write_field(const Field& field, const JsonNode& value, const Path& path, std::string& out) {
        if (field.is_map()) return write_map(field, value, path, out);
        if (!field.is_repeated()) return write_one(field, value, path, out);
        if (!value.is_array()) return mismatch("an array", value, path);
        std::string packed;
        for (std::size_t i = 0; i < value.children.size(); ++i) {
            if (!field.is_packed()) {
                if (!write_one(field, value.children[i], path.item(i), out)) return false;
            } else if (const std::optional<std::uint64_t> bits = bits_of(field, value.children[i])) {
                append_bits(packed, wire_type_of(field), *bits);
            } else {
                return mismatch(expectation(field), value.children[i], path.item(i));
            }
        }
        if (!packed.empty()) append_sized(out, field.number(), packed);
        return true;
    }

    bool write_map(const Field& field, const JsonNode& value, const Path& path, std::string& out) {
        if (!value.is_object()) return mismatch("an object", value, path);
        const Field& key_field = *field.message_type()->field(0);
        for (const JsonNode& member : value.children) {
            const bool is_boolean =
                key_field.type() == Field::TYPE_BOOL && (member.key == "true" || member.key == "false");
            const JsonNode key{.kind = is_boolean ? JsonNode::Kind::boolean : JsonNode::Kind::string,
                               .text = member.key};
            std::string entry;
            if (!write_one(key_field, key, path.field(member.key), entry) ||
                !write_one(*field.message_type()->field(1), member, path.field(member.key), entry))
                return false;
            append_sized(out, field.number(), entry);
        }
        return true;
    }

    bool write_one(const Field& field, const JsonNode& value, const Path& path, std::string& out) {
        // Other libraries omit the same zeros, so equal keys have equal bytes and go to the same partition.
        const bool omits_zero =
            !field.is_repeated() && !field.has_presence() && field.containing_type()->map_key() == nullptr;
        if (field.type() == Field::TYPE_GROUP) {
            append_tag(out, field.number(), WireType::group);
            if (!write_message(*field.message_type(), value, path, out)) return false;
            append_tag(out, field.number(), WireType::group_end);
        } else if (field.type() == Field::TYPE_MESSAGE) {
            std::string content;
            if (!write_message(*field.message_type(), value, path, content)) return false;
            append_sized(out, field.number(), content);
        } else if (field.cpp_type() == Field::CPPTYPE_STRING) {
            const auto bytes = field.type() == Field::TYPE_BYTES ? decode_base64(value.text) : value.text;
            if (!value.is_string() || !bytes) return mismatch(expectation(field), value, path);
            if (!bytes->empty() || !omits_zero) append_sized(out, field.number(), *bytes);
        } else {
            const std::optional<std::uint64_t> bits = bits_of(field, value);
            if (!bits) return mismatch(expectation(field), value, path);
            if (*bits == 0 && omits_zero) return true;
            append_tag(out, field.number(), wire_type_of(field));
            append_bits(out, wire_type_of(field), *bits);
        }
        return true;
    }

    Findings findings_;
    std::size_t depth_ = 0;
};

}  // namespace

Result<std::string> encode_record(const pb::Descriptor& message, const JsonNode& value, std::string prefix) {
    return Encoder().run(message, value, std::move(prefix));
}

}  // namespace moldau::schema::protobuf
