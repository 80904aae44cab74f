#pragma once
// Builds the descriptors of a .proto file together with its imports. Pure.

#include <map>
#include <memory>

#include "protobuf/source.h"

namespace moldau::schema::protobuf {

struct LinkedFile {
    std::unique_ptr<pb::DescriptorPool> pool;
    const pb::FileDescriptor* file = nullptr;  ///< in `pool`
};

/// The referenced files by their import paths. They take precedence over built-in ones.
using Imports = std::map<std::string_view, const pb::FileDescriptor*>;

/// Options without a definition are kept as they are written, because Confluent's registry accepts them.
Result<LinkedFile> link(pb::FileDescriptorProto file, const Imports& imports);

}  // namespace moldau::schema::protobuf
