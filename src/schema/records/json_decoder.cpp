#include "records/json_records.h"
#include "records/row_builder.h"

namespace moldau::schema::json {
namespace {

/// Returns the digits from the first to the last that is not zero.
std::string significant_digits(std::string_view number) {
    std::string digits;
    for (const char c : number.substr(0, number.find_first_of("eE")))
        if (c >= (digits.empty() ? '1' : '0')) digits += c;
    digits.erase(digits.find_last_not_of('0') + 1);  // npos + 1 is 0
    return digits;
}

/// Whether `number`, printed in its shortest form, is the number in `text` again.
bool keeps_digits(double number, std::string_view text) {
    if (std::isnormal(number) && text.size() <= std::numeric_limits<double>::digits10) return true;
    return significant_digits(text) == significant_digits(fmt::to_string(number));
}

/// JSON has no types of its own, so this decoder follows the builder's columns.
class Decoder {
 public:
    Decoder(RowBuilder& row, Findings& findings) : row_(row), findings_(findings) {}

    /// `out`: the sink that the builder has returned for this value.
    bool write(const JsonNode& value, ValueSink& out, const Path& path) {
        if (!findings_.step(0)) return false;
        if (Json* text = out.json()) {
            write_json(value, Order::as_written, *text);
            return true;
        }
        if (value.is_null()) return true;
        const Column& column = row_.column();
        switch (column.kind) {
            case parquet::Kind::structure:
                return value.is_object() ? write_structure(column, value, path) : mismatch("an object", value, path);
            case parquet::Kind::map:
                return value.is_object() ? write_map(value, path) : mismatch("an object", value, path);
            case parquet::Kind::list:
                return value.is_array() ? write_list(value, path) : mismatch("an array", value, path);
            case parquet::Kind::boolean:
                row_.boolean(value.is_true());
                return value.is_boolean() || mismatch("true or false", value, path);
            case parquet::Kind::int64:
                return write_integer(value, path);
            case parquet::Kind::float64:
                return write_number(value, path);
            default:
                if (!value.is_string()) return mismatch("a string", value, path);
                column.kind == parquet::Kind::string ? row_.text(value.text) : write_time(column, value.text);
                return true;
        }
    }

 private:
    bool mismatch(std::string_view expected, const JsonNode& value, const Path& path) {
        return findings_.reject(path, "expected {}, found {}", expected, excerpt(value));
    }

    bool write_integer(const JsonNode& value, const Path& path) {
        const auto number = value.is_number() ? parse_whole<std::int64_t>(value.text) : std::nullopt;
        if (!number) return mismatch("an integer of 64 bits", value, path);
        row_.integer(*number);
        return true;
    }

    bool write_number(const JsonNode& value, const Path& path) {
        const auto number = value.is_number() ? parse_number<double>(value.text) : std::nullopt;
        if (!number) return mismatch("a number in the range of a double", value, path);
        if (!keeps_digits(*number, value.text)) row_.mark_inexact();
        row_.real(*number);
        return true;
    }

    /// A text in another form is null rather than an error, because validators do not check "format" either.
    void write_time(const Column& column, std::string_view text) {
        const bool is_date = column.kind == parquet::Kind::date;
        std::optional<Instant> instant = parse_time(text, is_date ? TimeForm::date : TimeForm::universal);
        if (!instant) row_.mark_inexact();
        // pydantic writes times without a zone.
        if (!instant && !is_date) instant = parse_time(text, TimeForm::local);
        if (!instant) return;
        is_date ? row_.integer(instant->seconds / seconds_per_day) : row_.timestamp(*instant);
    }

    bool write_structure(const Column& column, const JsonNode& object, const Path& path) {
        row_.begin_structure();
        std::size_t declared = 0;
        for (std::size_t i = 0; i < column.children.size(); ++i) {
            const std::string_view name = column.children[i].name;
            const JsonNode* member = object.find(name);
            if (member == nullptr) continue;
            ++declared;
            if (!write(*member, row_.field(i, name), path.field(name))) return false;
        }
        if (declared < object.children.size()) row_.mark_inexact();
        return row_.end_structure(path);
    }

    bool write_map(const JsonNode& object, const Path& path) {
        row_.begin_map();
        for (const JsonNode& member : object.children)
            if (!write(member, row_.entry(member.key, 0), path.field(member.key))) return false;
        row_.end_map();
        return true;
    }

    bool write_list(const JsonNode& array, const Path& path) {
        row_.begin_list();
        for (std::size_t i = 0; i < array.children.size(); ++i)
            if (!write(array.children[i], row_.item(), path.item(i))) return false;
        row_.end_list();
        return true;
    }

    RowBuilder& row_;
    Findings& findings_;
};

}  // namespace

bool decode_row(const Framed& record, RowBuilder& builder, Findings& findings) {
    if (record.data.size() > max_record_bytes) return findings.pass_limit("bytes in a record", max_record_bytes);
    const Result<JsonNode> value = parse_json_tree(text_of(record.data));
    if (!value) return findings.reject({}, "{}", value.error().message);
    return Decoder(builder, findings).write(*value, builder.start(), {});
}

}  // namespace moldau::schema::json
