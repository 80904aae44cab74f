#pragma once
// Avro's binary encoding to and from JSON, and to rows. docs/concepts/schemas.md describes the JSON. Pure.
//
// If the whole schema is "bytes", the record is these bytes without a length, as Confluent's serializers write it.

#include "avro/types.h"
#include "records/row_plan.h"
#include "records/value_sink.h"

namespace moldau::schema::avro {

Result<std::string> decode_record(const Type& type, ByteView data);
/// Returns false after it has reported the reason.
bool decode_record(const Type& type, ByteView data, ValueSink& out, Findings& findings);

Result<RowPlan> plan_type(const Type& type);

/// Returns `prefix` and the record.
Result<std::string> encode_record(const Type& type, const JsonNode& value, std::string prefix);

}  // namespace moldau::schema::avro
