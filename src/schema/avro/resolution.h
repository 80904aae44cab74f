#pragma once
// Schema resolution by Avro's specification, with the verdicts of SchemaCompatibility in Avro's Java library. Pure.

#include "avro/types.h"
#include "comparison.h"

namespace moldau::schema::avro {

bool resolves(const Type& reader, const Type& writer, Comparison& comparison);

}  // namespace moldau::schema::avro
