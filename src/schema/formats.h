#pragma once
// The entries of the three formats, for schema.cpp. All references have the format of their schema.

#include <moldau/schema/schema.h>

#include "comparison.h"

namespace moldau::schema {

/// Returns the references with all that they reference in turn, the nearest first, each name of a schema once.
std::vector<const Reference*> all_references(const std::vector<Reference>& references);

namespace avro {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
}  // namespace avro

namespace protobuf {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
}  // namespace protobuf

namespace json {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
}  // namespace json

}  // namespace moldau::schema
