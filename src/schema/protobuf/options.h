#pragma once
// The options of a declaration as they are written in a .proto file. Pure.

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include "protobuf/descriptors.h"

namespace moldau::schema::protobuf {

/// Returns a string literal. Valid UTF-8 stays readable.
std::string string_literal(std::string_view bytes);

class OptionPrinter {
 public:
    /// `pool` defines the custom options.
    explicit OptionPrinter(const pb::DescriptorPool& pool) : pool_(pool) {}

    /// Returns "name = value" for each option: the known ones by number, then those without a definition.
    std::vector<std::string> assignments(const pb::Message& options);

 private:
    const pb::DescriptorPool& pool_;
    pb::DynamicMessageFactory factory_;
};

}  // namespace moldau::schema::protobuf
