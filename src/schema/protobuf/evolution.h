#pragma once
// The changes of a .proto file that keep its records readable. Messages are matched by name, fields by number. Pure.

#include "comparison.h"
#include "protobuf/descriptors.h"

namespace moldau::schema::protobuf {

bool reads_file(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer, Comparison& comparison);

}  // namespace moldau::schema::protobuf
