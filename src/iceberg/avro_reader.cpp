#include "avro_reader.h"

#include <algorithm>
#include <deque>
#include <map>

#include <fmt/format.h>

#include <moldau/base/varint.h>

#include "avro_codecs.h"
#include "json_members.h"

namespace moldau::iceberg {
namespace {

constexpr std::size_t max_datum_depth = 32;
// Values such as null take no bytes, so the size of the input alone does not bound their number.
constexpr std::size_t max_datums_per_byte = 16;
constexpr std::size_t max_datums_per_record = 1 << 18;

struct AvroType {
    enum class Form : std::uint8_t { null, boolean, number, bytes, fixed, record, array, map, choice };
    struct Part {
        const AvroType* type;
        std::int32_t field_id = -1;
    };

    Form form;
    std::int64_t size_bytes = 0;  ///< of a fixed
    std::vector<Part> parts{};
};

class AvroTypes {
 public:
    using enum AvroType::Form;

    /// Returns null if the schema is malformed or recursive. The result lives as long as this object.
    const AvroType* parse(const JsonValue& json) {
        if (json.is_string()) return find(json.get_string());
        const std::string_view kind = string_member(json, "type").value_or("");
        AvroType type{choice};
        if (json.is_array()) {
            for (const JsonValue& branch : json.get_array()) type.parts.push_back({parse(branch)});
        } else if (kind == "record") {
            type.form = record;
            for (const JsonValue& field : elements_of(json, "fields"))
                type.parts.push_back({parse(member(field, "type")), id_member(field, "field-id").value_or(-1)});
        } else if (kind == "array") {
            type = {array, 0, {{parse(member(json, "items"))}}};
        } else if (kind == "map") {
            type = {map, 0, {{find("string")}, {parse(member(json, "values"))}}};
        } else if (kind == "fixed") {
            type = {fixed, integer_member(json, "size").value_or(-1)};
        } else if (kind == "enum") {
            type.form = number;
        } else {
            return find(kind);
        }
        for (const AvroType::Part& part : type.parts)
            if (part.type == nullptr) return nullptr;
        const AvroType* added = &types_.emplace_back(std::move(type));
        if (const auto name = string_member(json, "name")) named_[without_namespace(*name)] = added;
        return added;
    }

 private:
    static std::string without_namespace(std::string_view name) {
        return std::string(name.substr(name.rfind('.') + 1));
    }

    const AvroType* find(std::string_view name) {
        if (name == "null") return &types_.emplace_back(null);
        if (name == "boolean") return &types_.emplace_back(boolean);
        if (name == "int" || name == "long") return &types_.emplace_back(number);
        if (name == "string" || name == "bytes") return &types_.emplace_back(bytes);
        if (name == "float" || name == "double") return &types_.emplace_back(fixed, name == "float" ? 4 : 8);
        return named_[without_namespace(name)];
    }

    std::deque<AvroType> types_;
    std::map<std::string, const AvroType*> named_;
};

/// After the first failure all reads return zero or nothing.
class AvroDecoder {
 public:
    explicit AvroDecoder(ByteView input) : rest_(input), datums_left_(max_datums_per_byte * (input.size() + 1)) {}

    bool has_failed() const { return has_failed_; }
    bool is_at_end() const { return rest_.empty(); }

    std::int64_t read_number() {
        std::uint64_t value = 0;
        const std::size_t size = read_uvarlong(rest_, value);
        if (!require(size > 0)) return 0;
        rest_ = rest_.subspan(size);
        return unzigzag(value);
    }

    std::string_view read_bytes(std::int64_t size) {
        if (!require(size >= 0 && size <= std::ssize(rest_))) return {};
        const ByteView bytes = rest_.first(static_cast<std::size_t>(size));
        rest_ = rest_.subspan(bytes.size());
        return text_of(bytes);
    }

    Datum read_record(const AvroType& type) {
        record_datums_ = 0;
        return read(type, 0);
    }

 private:
    bool require(bool condition) {
        if (!condition) {
            has_failed_ = true;
            rest_ = {};
        }
        return !has_failed_;
    }

    Datum read(const AvroType& type, std::size_t depth) {
        using enum AvroType::Form;
        Datum datum;
        if (!require(depth < max_datum_depth && datums_left_ > 0 && record_datums_ < max_datums_per_record))
            return datum;
        --datums_left_;
        ++record_datums_;
        datum.is_null = type.form == null;
        if (type.form == boolean) datum.number = read_bytes(1) == "\x01" ? 1 : 0;
        if (type.form == number) datum.number = read_number();
        if (type.form == bytes) datum.bytes = read_bytes(read_number());
        if (type.form == fixed) datum.bytes = read_bytes(type.size_bytes);
        if (type.form == record) read_parts(type, depth, datum);
        if (type.form == array || type.form == map) read_blocks(type, depth, datum);
        if (type.form != choice) return datum;
        const auto branch = static_cast<std::uint64_t>(read_number());
        return require(branch < type.parts.size()) ? read(*type.parts[branch].type, depth + 1) : Datum();
    }

    void read_parts(const AvroType& type, std::size_t depth, Datum& datum) {
        for (const AvroType::Part& part : type.parts)
            datum.parts.emplace_back(read(*part.type, depth + 1)).field_id = part.field_id;
    }

    void read_blocks(const AvroType& type, std::size_t depth, Datum& datum) {
        for (std::int64_t count = read_number(); count != 0; count = read_number()) {
            if (count < 0) read_number();  // the size of the block
            for (; count != 0 && !has_failed_; count += count < 0 ? 1 : -1) read_parts(type, depth, datum);
        }
    }

    ByteView rest_;
    std::size_t datums_left_;
    std::size_t record_datums_ = 0;
    bool has_failed_ = false;
};

Result<> read_block(ByteView block, std::int64_t count, const AvroType& type,
                    FunctionRef<Result<>(const Datum&)> visit) {
    AvroDecoder decoder(block);
    for (; count > 0; --count) {
        const Datum record = decoder.read_record(type);
        if (decoder.has_failed()) return fail(Errc::corrupt, "an Avro record is malformed");
        MOLDAU_CHECK(visit(record));
    }
    if (!decoder.is_at_end()) return fail(Errc::corrupt, "an Avro block is longer than its records");
    return {};
}

}  // namespace

const Datum& Datum::field(std::int32_t id) const {
    static const Datum missing;
    const auto found = std::ranges::find(parts, id, &Datum::field_id);
    return found == parts.end() ? missing : *found;
}

Result<> read_avro(ByteView file, FunctionRef<Result<>(const Datum&)> visit) {
    AvroDecoder decoder(file);
    if (decoder.read_bytes(std::ssize(avro_magic)) != avro_magic) return fail(Errc::corrupt, "it is no Avro file");
    const AvroType text{AvroType::Form::bytes};
    const Datum header = decoder.read_record({AvroType::Form::map, 0, {{&text}, {&text}}});
    const std::string_view marker = decoder.read_bytes(sync_marker_bytes);
    if (decoder.has_failed()) return fail(Errc::corrupt, "its Avro header is malformed");
    std::map<std::string, std::string> metadata{{"avro.codec", "null"}};
    for (std::size_t i = 0; i < header.parts.size(); i += 2)
        metadata[*header.parts[i].bytes] = *header.parts[i + 1].bytes;

    AvroTypes types;
    const Result<JsonValue> schema = parse_json(metadata["avro.schema"]);
    const AvroType* type = schema ? types.parse(*schema) : nullptr;
    if (type == nullptr) return fail(Errc::corrupt, "its Avro schema is malformed");
    while (!decoder.is_at_end()) {
        const std::int64_t count = decoder.read_number();
        const std::string_view compressed = decoder.read_bytes(decoder.read_number());
        if (decoder.read_bytes(sync_marker_bytes) != marker || count < 0)
            return fail(Errc::corrupt, "an Avro block is malformed or cut short");
        MOLDAU_TRY(block, decompress_block(metadata["avro.codec"], bytes_of(compressed)));
        MOLDAU_CHECK(read_block(block, count, *type, visit));
    }
    return {};
}

}  // namespace moldau::iceberg
