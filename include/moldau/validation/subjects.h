#pragma once
// How a record names its schema, and the subject in which that schema must be. Pure.

#include <optional>
#include <string>

#include <moldau/metadata/record_checks.h>
#include <moldau/protocol/record.h>
#include <moldau/schema/schema.h>

namespace moldau::validation {

/// Returns the header with the schema id of the key or the value. Deserializers take the last one of that name.
inline std::optional<ByteView> find_id_header(const protocol::RecordView& record, bool is_key) {
    std::optional<ByteView> value;
    protocol::HeaderIterator headers = record.headers();
    for (protocol::HeaderView header; headers.next(header);)
        if (header.key == (is_key ? schema::key_schema_header : schema::value_schema_header)) value = header.value;
    return value;
}

/// Requires: `parsed` is the record's schema. It may be null with SubjectStrategy::topic.
inline std::string subject_of(metadata::SubjectStrategy strategy, const std::string& topic, bool is_key,
                              const schema::Schema* parsed, const schema::Framed& record) {
    if (strategy == metadata::SubjectStrategy::topic) return topic + (is_key ? "-key" : "-value");
    // The records of one Protobuf schema may have different messages.
    const std::string name = parsed->format() == schema::Format::protobuf ? parsed->message_of(record) : parsed->name();
    return strategy == metadata::SubjectStrategy::record ? name : topic + "-" + name;
}

}  // namespace moldau::validation
