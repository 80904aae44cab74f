#pragma once
// The entries of the three formats, for schema.cpp. All references have the format of their schema.

#include <moldau/schema/schema.h>

#include "comparison.h"
#include "records/row_plan.h"

namespace moldau::schema {

/// Returns the references with all that they reference in turn, the nearest first, each name of a schema once.
std::vector<const Reference*> all_references(const std::vector<Reference>& references);

/// Errors as of make_row_reader().
Result<RowPlan> plan_rows(const Schema& schema, const Framed& record);

namespace avro {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
Result<RowPlan> plan_rows(const Schema& schema, const Framed& record);
}  // namespace avro

namespace protobuf {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
Result<RowPlan> plan_rows(const Schema& schema, const Framed& record);
}  // namespace protobuf

namespace json {
Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin);
bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison);
Result<RowPlan> plan_rows(const Schema& schema, const Framed& record);
}  // namespace json

}  // namespace moldau::schema
