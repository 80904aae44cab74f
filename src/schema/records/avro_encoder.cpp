#include <moldau/base/base64.h>
#include <moldau/base/nearest.h>
#include <moldau/base/utf8.h>

#include "findings.h"
#include "records/avro_records.h"
#include "records/binary.h"
#include "records/decimal.h"

namespace moldau::schema::avro {
namespace {

std::optional<std::string> bytes_of_uuid(std::string_view text) {
    if (text.size() != 36) return std::nullopt;
    std::string bytes;
    for (std::size_t i = 0; i < text.size(); i += 2) {
        if ((i == 8 || i == 13 || i == 18 || i == 23) && text[i++] != '-') return std::nullopt;
        std::uint8_t byte = 0;
        const char* end = text.data() + i + 2;
        if (std::from_chars(end - 2, end, byte, 16).ptr != end) return std::nullopt;
        bytes += static_cast<char>(byte);
    }
    return bytes;
}

std::optional<std::string> bytes_of_decimal(const Type& type, std::string_view text) {
    std::optional<Decimal> number = Decimal::parse(text);
    if (number) number = number->with_scale(type.decimal->scale);
    if (!number || std::ssize(number->digits) > type.decimal->precision) return std::nullopt;
    std::string bytes = number->bytes();
    if (bytes.size() < type.size) bytes.insert(0, type.size - bytes.size(), number->is_negative ? '\xFF' : '\0');
    return bytes;
}

std::optional<std::int64_t> ticks_of(const TimeType& time, std::string_view text) {
    const std::optional<Instant> instant = parse_time(text, time.form);
    if (!instant) return std::nullopt;
    return time.form == TimeForm::date ? instant->seconds / seconds_per_day : instant->ticks(time.ticks_per_second);
}

std::string time_expectation(const TimeType& time) {
    std::string text = fmt::format("a number or a text such as \"{}\"", time_example(time.form));
    if (time.form == TimeForm::date) return text;
    return fmt::format("{}, with {} time zone and at most {} digits after the point", text,
                       time.form == TimeForm::universal ? "a" : "no", fmt::to_string(time.ticks_per_second).size() - 1);
}

/// Says which JSON the type takes.
std::string expectation(const Type& type) {
    if (type.time) return time_expectation(*type.time);
    if (type.decimal)
        return fmt::format("a decimal with at most {} digits before the point and {} after it",
                           type.decimal->precision - type.decimal->scale, type.decimal->scale);
    if (type.is_uuid) return "a UUID";
    std::string names;
    for (const auto& [name, index] : type.indexes)
        if (names.size() < 200) names += fmt::format("{}{}", names.empty() ? "" : ", ", name);
    switch (type.kind) {
        case Kind::null:
            return "null";
        case Kind::int32:
            return "an int (a whole number of 32 bits)";
        case Kind::int64:
            return "a long (a whole number of 64 bits)";
        case Kind::bytes:
            return "bytes in base64";
        case Kind::fixed:
            return fmt::format("{} bytes in base64", type.size);
        case Kind::array:
            return "an array";
        case Kind::record:
        case Kind::map:
            return "an object";
        case Kind::enumeration:
        case Kind::choice:
            return "one of " + names;
        default:
            return fmt::format("a {}", kind_name(type.kind));
    }
}

class Encoder {
 public:
    Encoder(const Type& root, std::string prefix) : root_(&root), out_(std::move(prefix)) {}

    Result<std::string> run(const JsonNode& value) {
        MOLDAU_CHECK(findings_.result(write(*root_, value, {})));
        return std::move(out_);
    }

 private:
    bool mismatch(const Type& type, const JsonNode& value, const Path& path) {
        if (findings_.is_trial()) return false;
        return findings_.reject(path, "expected {}, found {}{}", expectation(type), excerpt(value),
                                is_default_ ? " in the schema's default" : "");
    }

    bool write(const Type& type, const JsonNode& value, const Path& path) {
        if (!findings_.step(1 + value.text.size() / 64)) return false;
        if (path.depth() > max_json_depth) return findings_.pass_limit("levels", max_json_depth);
        if (type.kind == Kind::choice) return write_union(type, value, path);
        if (type.kind == Kind::record && value.is_object()) return write_record(type, value, path);
        if ((type.kind == Kind::array && value.is_array()) || (type.kind == Kind::map && value.is_object()))
            return write_block(type, value, path);
        if (!write_scalar(type, value)) return mismatch(type, value, path);
        return out_.size() <= max_record_bytes || findings_.pass_limit("bytes in a record", max_record_bytes);
    }

    bool write_scalar(const Type& type, const JsonNode& value) {
        switch (type.kind) {
            case Kind::null:
                return value.is_null();
            case Kind::boolean:
                out_ += static_cast<char>(value.is_true());
                return value.is_boolean();
            case Kind::int32:
            case Kind::int64:
                return write_integer(type, value);
            case Kind::float32:
                return write_number(real_of<float>(value));
            case Kind::float64:
                return write_number(real_of<double>(value));
            case Kind::string:
                write_sized(value.text);
                return value.is_string();
            case Kind::bytes:
            case Kind::fixed: {
                const std::optional<std::string> bytes = bytes_for(type, value);
                if (!bytes || (type.kind == Kind::fixed && bytes->size() != type.size)) return false;
                if (type.kind == Kind::bytes && &type != root_) append_zigzag(out_, std::ssize(*bytes));
                out_ += *bytes;
                return true;
            }
            case Kind::enumeration: {
                const auto symbol = type.indexes.find(value.text);
                if (!value.is_string() || symbol == type.indexes.end()) return false;
                append_zigzag(out_, static_cast<std::int64_t>(symbol->second));
                return true;
            }
            default:
                return false;
        }
    }

    bool write_integer(const Type& type, const JsonNode& value) {
        std::optional<std::int64_t> number;
        if (value.is_number()) number = parse_whole<std::int64_t>(value.text);
        if (value.is_string() && type.time) number = ticks_of(*type.time, value.text);
        if (!number || (type.kind == Kind::int32 && !std::in_range<std::int32_t>(*number))) return false;
        append_zigzag(out_, *number);
        return true;
    }

    template <class T>
    bool write_number(std::optional<T> number) {
        if (number) append_fixed(out_, *number);
        return number.has_value();
    }

    void write_sized(std::string_view bytes) {
        append_zigzag(out_, std::ssize(bytes));
        out_ += bytes;
    }

    std::optional<std::string> bytes_for(const Type& type, const JsonNode& value) const {
        if (type.decimal && (value.is_number() || !is_default_)) return bytes_of_decimal(type, value.text);
        if (!value.is_string()) return std::nullopt;
        if (is_default_) return to_latin_1(value.text);
        return type.is_uuid ? bytes_of_uuid(value.text) : decode_base64(value.text);
    }

    bool write_record(const Type& type, const JsonNode& value, const Path& path) {
        if (!findings_.step(value.children.size())) return false;
        for (const JsonNode& member : value.children)
            if (!is_default_ && !type.indexes.contains(member.key)) return unknown_field(type, member.key, path);
        return std::ranges::all_of(type.fields, [&](const Field& field) {
            const JsonNode* member = value.find(field.name);
            const Path field_path = path.field(field.name);
            return member != nullptr ? write(*field.type, *member, field_path) : write_missing(field, field_path);
        });
    }

    bool unknown_field(const Type& type, std::string_view name, const Path& path) {
        if (findings_.is_trial()) return false;
        std::vector<std::string_view> names;
        for (const Field& field : type.fields) names.push_back(field.name);
        const auto nearest = name.size() <= max_name_bytes ? nearest_name(names, name) : std::nullopt;
        return findings_.reject(path.field(name), "{} has no such field{}", type.full_name,
                                nearest ? fmt::format("; did you mean '{}'?", *nearest) : "");
    }

    bool write_missing(const Field& field, const Path& path) {
        if (field.default_value == nullptr) return findings_.reject(path, "it is missing, and has no default");
        const bool was_default = std::exchange(is_default_, true);
        const bool verdict = write(*field.type, *field.default_value, path);
        is_default_ = was_default;
        return verdict;
    }

    bool write_block(const Type& type, const JsonNode& value, const Path& path) {
        if (!value.children.empty()) append_zigzag(out_, std::ssize(value.children));
        for (std::size_t i = 0; i < value.children.size(); ++i) {
            const JsonNode& child = value.children[i];
            if (type.kind == Kind::map) write_sized(child.key);
            if (!findings_.step(child.key.size() / 64)) return false;
            if (!write(*type.element, child, type.kind == Kind::map ? path.field(child.key) : path.item(i)))
                return false;
        }
        append_zigzag(out_, 0);
        return true;
    }

    /// Takes {"label": value}, or a bare value for the first branch that it fits.
    bool write_union(const Type& type, const JsonNode& value, const Path& path) {
        const bool may_be_labeled = value.is_object() && value.children.size() == 1 && !is_default_;
        const auto labeled = may_be_labeled ? type.indexes.find(value.children[0].key) : type.indexes.end();
        const bool is_labeled = labeled != type.indexes.end();
        // The form that decode_record() writes comes first.
        if (is_labeled && type.has_labeled_values() && try_branch(type, labeled->second, value.children[0], path))
            return true;
        for (std::size_t i = 0; i < type.branches.size(); ++i)
            if (try_branch(type, i, value, path)) return true;
        if (is_labeled) return write_branch(type, labeled->second, value.children[0], path);
        if (findings_.is_trial()) return false;

        // If only one branch can be meant, its message is the better one.
        std::vector<std::size_t> candidates;
        for (std::size_t i = 0; i < type.branches.size(); ++i) {
            const Kind kind = type.branches[i]->kind;
            const bool takes_object = kind == Kind::record || kind == Kind::map;
            if (kind != Kind::null && (!type.has_labeled_values() || (value.is_object() && takes_object)))
                candidates.push_back(i);
        }
        return candidates.size() == 1 ? write_branch(type, candidates[0], value, path) : mismatch(type, value, path);
    }

    bool write_branch(const Type& type, std::size_t index, const JsonNode& value, const Path& path) {
        append_zigzag(out_, static_cast<std::int64_t>(index));
        return write(*type.branches[index], value, path);
    }

    bool try_branch(const Type& type, std::size_t index, const JsonNode& value, const Path& path) {
        const std::size_t size = out_.size();
        if (findings_.trial([&] { return write_branch(type, index, value, path); })) return true;
        out_.resize(size);
        return false;
    }

    const Type* root_;
    std::string out_;
    Findings findings_;
    bool is_default_ = false;  // the value comes from the schema, which spells bytes in another way
};

}  // namespace

Result<std::string> encode_record(const Type& type, const JsonNode& value, std::string prefix) {
    return Encoder(type, std::move(prefix)).run(value);
}

}  // namespace moldau::schema::avro
