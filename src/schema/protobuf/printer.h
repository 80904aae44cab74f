#pragma once
// The canonical text of a .proto file. It depends on the descriptors alone, so it has no comments. Pure.

#include "json_tree.h"
#include "protobuf/descriptors.h"

namespace moldau::schema::protobuf {

/// Order::sorted sorts imports, fields, enum values and reservations. Messages always keep their indexes, because
/// records name their message by index.
std::string canonical_text(const pb::FileDescriptor& file, Order order);

}  // namespace moldau::schema::protobuf
