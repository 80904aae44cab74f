#pragma once
// Protobuf's binary encoding to and from JSON, and to rows. docs/concepts/schemas.md describes the JSON. Pure.
//
// libprotobuf's DynamicMessage is not used, because two bytes of a record can make it allocate a whole message.

#include <moldau/schema/wire.h>

#include "json_tree.h"
#include "protobuf/descriptors.h"
#include "records/row_plan.h"
#include "records/value_sink.h"

namespace moldau::schema::protobuf {

/// Returns the full name of the message that the record's path names; "" if the path is invalid.
std::string message_name(const pb::FileDescriptor& file, const Framed& record);

Result<std::string> decode_record(const pb::FileDescriptor& file, const Framed& record);

/// A record after its path.
struct Payload {
    const pb::Descriptor* message;
    ByteView data;
};

/// Errc::invalid if the path names no message.
Result<Payload> find_payload(const pb::FileDescriptor& file, const Framed& record);

struct Decoded {
    bool is_valid;  ///< otherwise the reason has been reported
    bool has_unknown_fields;
};

Decoded decode_payload(const Payload& payload, ValueSink& out, Findings& findings);

/// Plans the rows of the message that `sample` names.
Result<RowPlan> plan_message(const pb::FileDescriptor& file, const Framed& sample);

/// Returns `prefix`, the path of the message, and the record.
Result<std::string> encode_record(const pb::Descriptor& message, const JsonNode& value, std::string prefix);

enum class WireType : std::uint8_t { varint = 0, fixed64 = 1, sized = 2, group = 3, group_end = 4, fixed32 = 5 };

WireType wire_type_of(const Field& field);

/// The messages that have a JSON form of their own.
enum class Special {
    none,
    timestamp,
    duration,
    decimal,  ///< confluent.type.Decimal
    wrapper,  ///< appears as its only field: the wrappers of scalars, Struct and ListValue
    value,    ///< google.protobuf.Value
};

/// Checks the fields too, because a schema can declare other messages by these names.
Special special_form(const pb::Descriptor& message);
/// Whether it is google.type.Date, which is an ordinary message in JSON.
bool is_date(const pb::Descriptor& message);

}  // namespace moldau::schema::protobuf
