#pragma once
// Decides whether one JSON Schema accepts every document of another. Pure.
//
// An exact decision is too expensive, so each keyword of the reader must follow from keywords of the writer, and doubt
// means no. Four cases are lenient, as in Confluent's registry:
//  - A writer without "type" has the types that its keywords apply to.
//  - A reader may require a property for which it has a default.
//  - The alternatives of "oneOf" are assumed not to overlap.
//  - Different patterns of "patternProperties" are assumed not to overlap.

#include "comparison.h"
#include "json/rules.h"

namespace moldau::schema::json {

bool includes(const Rule& reader, const Rule& writer, Comparison& comparison);

}  // namespace moldau::schema::json
