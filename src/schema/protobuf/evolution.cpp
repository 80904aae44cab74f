#include "protobuf/evolution.h"

namespace moldau::schema::protobuf {
namespace {

/// Returns the same type for all that can replace each other.
Field::Type family_of(Field::Type type) {
    switch (type) {
        case Field::TYPE_INT64:
        case Field::TYPE_UINT32:
        case Field::TYPE_UINT64:
        case Field::TYPE_BOOL:
        case Field::TYPE_ENUM:
            return Field::TYPE_INT32;
        case Field::TYPE_SINT64:
            return Field::TYPE_SINT32;
        case Field::TYPE_SFIXED32:
            return Field::TYPE_FIXED32;
        case Field::TYPE_SFIXED64:
            return Field::TYPE_FIXED64;
        case Field::TYPE_BYTES:
            return Field::TYPE_STRING;
        default:
            return type;
    }
}

std::string_view type_label(const Field& field) {
    if (field.is_map()) return "a map";
    if (field.message_type() != nullptr) return local_name(*field.message_type());
    return field.enum_type() != nullptr ? local_name(*field.enum_type()) : field.type_name();
}

class Evolution {
 public:
    explicit Evolution(Comparison& comparison) : comparison_(comparison) {}

    bool compare_files(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
        const bool verdict =
            reader.package() == writer.package() ||
            comparison_.reject({}, "the package is '{}' in {} and '{}' in {}; keep the package", writer.package(),
                               comparison_.writer(), reader.package(), comparison_.reader());
        return compare_declared(reader, messages_of(writer)) && verdict;
    }

 private:
    /// A record can be any message of its file.
    bool compare_declared(const pb::FileDescriptor& reader, const std::vector<const pb::Descriptor*>& messages) {
        bool verdict = true;
        for (const pb::Descriptor* message : messages) {
            if (message->map_key() != nullptr) continue;
            const std::string_view name = local_name(*message);
            const pb::Descriptor* namesake = find_message(reader, name);
            if (namesake == nullptr) {
                verdict = comparison_.reject({}, "{} lacks the message {}; {}", comparison_.reader(), name,
                                             comparison_.remedy("keep the message", "declare it in an imported file"));
                continue;
            }
            verdict &= compare_messages(*namesake, *message, Path().field(name));
            verdict &= compare_declared(reader, messages_of(*message));
        }
        return verdict;
    }

    bool compare_messages(const pb::Descriptor& reader, const pb::Descriptor& writer, const Path& path) {
        return comparison_.once({&reader, &writer}, [&] {
            if (!comparison_.step(reader.field_count() + writer.field_count())) return false;
            bool verdict = true;
            for (const Field* field : fields_of(writer))
                verdict &= compare_written(reader, *field, path.field(field->name()));
            for (const Field* field : fields_of(reader)) {
                const Field* written = writer.FindFieldByNumber(field->number());
                if (field->is_required() && (written == nullptr || !written->is_required()))
                    verdict = comparison_.reject(path.field(field->name()), "it is required only in {}; {}",
                                                 comparison_.reader(),
                                                 comparison_.remedy("make it optional", "keep it as required"));
            }
            for (int i = 0; i < reader.real_oneof_decl_count(); ++i)
                verdict &= compare_oneof(*reader.oneof_decl(i), writer, path);
            return verdict;
        });
    }

    bool compare_written(const pb::Descriptor& reader, const Field& written, const Path& path) {
        const Field* read = reader.FindFieldByNumber(written.number());
        if (const pb::OneofDescriptor* oneof = written.real_containing_oneof()) {
            const pb::OneofDescriptor* namesake = reader.FindOneofByName(oneof->name());
            if (namesake != nullptr && (read == nullptr || read->containing_oneof() != namesake))
                return comparison_.reject(path, "the oneof '{}' of {} lacks it; {}", oneof->name(),
                                          comparison_.reader(),
                                          comparison_.remedy("keep it there", "add it outside of the oneof"));
        }
        if (read != nullptr) return compare_fields(*read, written, path);
        return !written.is_required() ||
               comparison_.reject(path, "it is required, and {} lacks it; {}", comparison_.reader(),
                                  comparison_.remedy("keep it", "make it optional"));
    }

    bool compare_fields(const Field& read, const Field& written, const Path& path) {
        const bool is_same_message = written.message_type() == nullptr || (read.is_map() && written.is_map()) ||
                                     type_label(read) == type_label(written);
        if (family_of(read.type()) != family_of(written.type()) || !is_same_message)
            return comparison_.reject(path, "number {} is {} in {} and {} in {}; keep the type, or use a new number",
                                      read.number(), type_label(written), comparison_.writer(), type_label(read),
                                      comparison_.reader());
        if (read.message_type() != nullptr)
            return compare_messages(*read.message_type(), *written.message_type(), path);
        // Repeated numbers may be packed. Confluent's registry lets a field without a label become repeated.
        const bool is_harmless = read.is_repeated() && !written.has_presence();
        if (read.is_repeated() == written.is_repeated() || read.cpp_type() == Field::CPPTYPE_STRING || is_harmless)
            return true;
        return comparison_.reject(path, "it is repeated only in {}; keep the label, or use a new number",
                                  read.is_repeated() ? comparison_.reader() : comparison_.writer());
    }

    /// The reader would lose all but one of the fields that the writer can set together.
    bool compare_oneof(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer, const Path& path) {
        const Field* first = nullptr;
        for (const Field* field : fields_of(oneof)) {
            const Field* written = writer.FindFieldByNumber(field->number());
            if (written == nullptr) continue;
            if (first == nullptr) {
                first = written;
            } else if (written->containing_oneof() == nullptr ||
                       written->containing_oneof() != first->containing_oneof()) {
                return comparison_.reject(
                    path.field(field->name()),
                    "{} can set it together with '{}', but {} has both in the oneof '{}'; {}", comparison_.writer(),
                    first->name(), comparison_.reader(), oneof.name(),
                    comparison_.remedy("move at most one existing field into a new oneof", "keep the oneof"));
            }
        }
        return true;
    }

    Comparison& comparison_;
};

}  // namespace

bool reads_file(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer, Comparison& comparison) {
    return Evolution(comparison).compare_files(reader, writer);
}

}  // namespace moldau::schema::protobuf
