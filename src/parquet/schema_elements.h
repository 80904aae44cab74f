#pragma once
// Describes fields in the footer of a Parquet file. Pure.

#include <string_view>
#include <vector>

#include "thrift.h"

namespace moldau::parquet {

/// Returns the name of the repeated group between a list or map and its children; empty for other kinds.
std::string_view repeated_group_of(Kind kind);

/// Returns the SchemaElements of the root and of all fields, depth first.
std::vector<Thrift> schema_elements(const std::vector<Field>& fields);

}  // namespace moldau::parquet
