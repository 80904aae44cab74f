#include "schemas/record_encoder.h"

#include <moldau/base/utf8.h>

#include "schemas/connection.h"

namespace moldau::cli {

Outcome<> RecordEncoder::Part::load(RegistryClient& registry, const SchemaChoice& choice,
                                    const std::string& default_subject) {
    const std::string& subject = choice.subject.empty() ? default_subject : choice.subject;
    const Outcome<SchemaVersion> found = registry.get(subject, choice.version);
    if (!found && found.error().code == FailureKind::not_found)
        return failed(FailureKind::not_found, fmt::format("{} 'moldau schema register {} FILE' adds a schema.",
                                                          found.error().message, subject));
    if (!found) return std::unexpected(found.error());
    const Outcome<schema::SchemaPtr> parsed = registry.parse(found->schema);
    if (!parsed)
        return failed(FailureKind::other, fmt::format("the schema of '{}': {}", subject, parsed.error().message));
    schema = *parsed;
    id = found->id;
    message = choice.message;
    if (!message.empty() && schema->format() != schema::Format::protobuf)
        return failed(
            FailureKind::invalid,
            fmt::format("the schema of '{}' is not Protobuf, so it has no message types to choose from", subject));
    if (const auto trial = schema->encode(id, "{}", message); !trial && trial.error().code == Errc::not_found)
        return failed(FailureKind::not_found, trial.error().message);
    return {};
}

Result<> RecordEncoder::Part::encode(std::optional<ByteView>& data) {
    if (!schema || !data) return {};
    if (!is_utf8(moldau::text_of(*data)))
        return fail(Errc::invalid, "it is not UTF-8; convert it, such as with iconv -f WINDOWS-1252 -t UTF-8");
    MOLDAU_TRY(encoded, schema->encode(id, moldau::text_of(*data), message));
    bytes = std::move(encoded);
    data = bytes_of(bytes);
    return {};
}

Outcome<RecordEncoder> RecordEncoder::load(const Produce& asked, const ConnectOptions& connect,
                                           const ClientSecurity* security) {
    RecordEncoder encoder;
    MOLDAU_TRY(registry, connect_to_registry(connect, security));
    if (asked.key_schema) MOLDAU_CHECK(encoder.key_.load(registry, *asked.key_schema, asked.topic + "-key"));
    if (asked.value_schema) MOLDAU_CHECK(encoder.value_.load(registry, *asked.value_schema, asked.topic + "-value"));
    return encoder;
}

Result<> RecordEncoder::encode(LineRecord& record) {
    if (Result<> key = key_.encode(record.key); !key) return std::unexpected(std::move(key).error().within("the key"));
    return value_.encode(record.value);
}

}  // namespace moldau::cli
