#pragma once
// A parsed schema in Avro, Protobuf or JSON Schema: its texts, its compatibility with another, and its records. Pure.
// A schema is immutable, so threads may share it. It keeps the schemas that it references alive.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/schema/limits.h>
#include <moldau/schema/wire.h>

namespace moldau::schema {

enum class Format { avro, protobuf, json };

/// Returns the registry's `schemaType`: "AVRO", "PROTOBUF" or "JSON".
std::string_view format_name(Format format);
/// Reads such a name in any case.
std::optional<Format> parse_format(std::string_view name);

class Schema;
using SchemaPtr = std::shared_ptr<const Schema>;

struct Reference {
    std::string name;  ///< Avro: a full type name; Protobuf: an import path; JSON Schema: the URL in `$ref`
    SchemaPtr schema;
};

enum class Origin {
    user,
    registry,  ///< Avro's names and decimals are not validated, because registries have stored invalid ones
};

/// Parses and validates `text`. Protobuf may also be a FileDescriptorProto in base64, and imports google/protobuf/*,
/// google/type/* and confluent/* without a reference. Errc::invalid says what is wrong and where.
Result<SchemaPtr> parse(Format format, std::string_view text, std::vector<Reference> references = {},
                        Origin origin = Origin::user);

/// How the messages of can_read() call the two schemas.
enum class Direction {
    backward,  ///< the reader is "the new schema", the writer "the old schema"
    forward,   ///< the reverse
};

/// Confluent's `compatibilityPolicy`. It matters only for JSON Schema.
enum class Policy {
    strict,
    lenient,  ///< objects may gain and lose optional properties, and may be closed
};

/// Returns the reasons why `reader` cannot read all data of `writer`; empty if it can. Each is a sentence that names
/// the field and the remedy. Different formats, and a comparison past its limit, are reasons too.
std::vector<std::string> can_read(const Schema& reader, const Schema& writer, Direction direction = Direction::backward,
                                  Policy policy = Policy::strict);

class Schema {
 public:
    virtual ~Schema() = default;

    Format format() const { return format_; }
    const std::vector<Reference>& references() const { return references_; }

    /// Returns the canonical text, which a registry stores, serves and compares. Spellings of one schema have the same
    /// text: white space, Avro's namespaces, and Protobuf's two forms make no difference. Parsing it gives it again.
    const std::string& text() const { return text_; }
    /// Returns the text for `normalize=true`, which also sorts the parts whose order has no meaning. It is the text()
    /// of the schema that is parsed from it.
    virtual std::string normalized_text() const = 0;
    /// Returns the text for `format=serialized`: Protobuf's FileDescriptorProto in base64, else text().
    virtual std::string serialized_text() const { return text_; }
    /// Returns the text for `format=resolved`: Avro with each referenced type defined at its first use, else text().
    /// Errc::invalid if one name has two definitions, or if the types nest too deeply.
    virtual Result<std::string> resolved_text() const { return text_; }
    /// Returns a text that Avro schemas share if they are equal once parsed: references, the order of attributes and
    /// the spelling of numbers make no difference. `nullopt` for other formats, and if resolved_text() fails.
    virtual std::optional<std::string> identity() const { return std::nullopt; }
    /// Returns a sentence for each default of an Avro field that does not fit its type, sorted. parse() accepts these,
    /// because registries have stored them.
    virtual std::vector<std::string> invalid_defaults() const { return {}; }
    /// Returns the full name of the Avro type or of the first Protobuf message, or the title of a JSON Schema. May be
    /// empty.
    virtual std::string name() const = 0;

    /// Returns the record as JSON on one line. Errc::invalid names the field; bytes after the record's end are an
    /// error.
    virtual Result<std::string> decode(const Framed& record) const = 0;
    /// Succeeds if the record fits the schema. Errors as of decode(), which takes any JSON for a JSON Schema.
    virtual Result<> check(const Framed& record) const;
    /// Returns the full name of the record's Protobuf message, as encode() takes it; else "".
    virtual std::string message_of(const Framed& /*record*/) const { return {}; }
    /// Returns the record for `json`, with the prefix for `id`. It accepts the output of decode(). `message` is the
    /// name of a Protobuf message; empty: the first. Errc::not_found if it is unknown; Errc::invalid names the field.
    virtual Result<std::string> encode(std::int32_t id, std::string_view json, std::string_view message) const = 0;

 protected:
    Schema(Format format, std::vector<Reference> references) : format_(format), references_(std::move(references)) {}
    void set_text(std::string text) { text_ = std::move(text); }

 private:
    Format format_;
    std::vector<Reference> references_;
    std::string text_;
};

/// Returns the size of its text and that of all schemas that it references. Its memory grows with that.
std::size_t total_text_bytes(const Schema& schema);

}  // namespace moldau::schema
