#pragma once
// The names by which this module uses libprotobuf's descriptors.

#include <google/protobuf/descriptor.h>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::schema::protobuf {

namespace pb = google::protobuf;
using Field = pb::FieldDescriptor;

/// Returns `(owner.*at)(0)` to `(owner.*at)(count - 1)`, as libprotobuf has no ranges.
template <class Owner, class Item>
std::vector<const Item*> items_of(const Owner& owner, const Item* (Owner::*at)(int) const, int count) {
    std::vector<const Item*> items;
    for (int i = 0; i < count; ++i) items.push_back((owner.*at)(i));
    return items;
}

inline std::vector<const Field*> fields_of(const pb::Descriptor& message) {
    return items_of(message, &pb::Descriptor::field, message.field_count());
}

inline std::vector<const Field*> fields_of(const pb::OneofDescriptor& oneof) {
    return items_of(oneof, &pb::OneofDescriptor::field, oneof.field_count());
}

inline std::vector<const pb::Descriptor*> messages_of(const pb::Descriptor& message) {
    return items_of(message, &pb::Descriptor::nested_type, message.nested_type_count());
}

inline std::vector<const pb::Descriptor*> messages_of(const pb::FileDescriptor& file) {
    return items_of(file, &pb::FileDescriptor::message_type, file.message_type_count());
}

/// Returns the full name of a type without its package.
template <class Type>
std::string_view local_name(const Type& type) {
    const std::size_t package_size = type.file()->package().size();
    return std::string_view(type.full_name()).substr(package_size == 0 ? 0 : package_size + 1);
}

/// Returns null if the file has no message of that name, with or without its package.
inline const pb::Descriptor* find_message(const pb::FileDescriptor& file, std::string_view name) {
    for (const std::string& full_name : {file.package() + "." + std::string(name), std::string(name)}) {
        const pb::Descriptor* message = file.pool()->FindMessageTypeByName(full_name);
        if (message != nullptr && message->file() == &file) return message;
    }
    return nullptr;
}

}  // namespace moldau::schema::protobuf
