#pragma once
// Reads one .proto file, from text or from base64, and guards libprotobuf against input on which it would exhaust the
// stack, the memory or the time. Pure.

#include <google/protobuf/descriptor.pb.h>

#include <moldau/base/result.h>

#include "protobuf/descriptors.h"

namespace moldau::schema::protobuf {

bool is_base64_form(std::string_view text);

/// Accepts both forms. Names are not resolved yet.
Result<pb::FileDescriptorProto> read_source(std::string_view text);

/// The measures of the files of one pool that decide the cost of building it.
class Weight {
 public:
    /// Errc::invalid once the files are past a limit.
    Result<> add(const pb::FileDescriptorProto& file);

 private:
    void add_part(const pb::Message& part, std::size_t name_bytes, std::size_t depth);
    void add_option(const pb::UninterpretedOption& option);

    std::size_t messages_ = 0;
    std::size_t widest_message_ = 0;
    std::size_t option_messages_ = 0;  // at most
    std::size_t range_checks_ = 0;
    std::size_t longest_name_ = 0;
    std::size_t depth_ = 0;
};

/// Removes the options whose definitions are unknown.
void drop_unknown_options(pb::Message& part);

}  // namespace moldau::schema::protobuf
