#include <moldau/base/base64.h>

#include "formats.h"
#include "protobuf/evolution.h"
#include "protobuf/linker.h"
#include "protobuf/printer.h"
#include "records/protobuf_records.h"

namespace moldau::schema::protobuf {
namespace {

class ProtobufSchema final : public Schema {
 public:
    ProtobufSchema(LinkedFile linked, std::string text, std::vector<Reference> references)
        : Schema(Format::protobuf, std::move(references)), linked_(std::move(linked)) {
        set_text(std::move(text));
    }

    static const pb::FileDescriptor& file_of(const Schema& schema) {
        return *static_cast<const ProtobufSchema&>(schema).linked_.file;
    }

    std::string normalized_text() const override { return canonical_text(*linked_.file, Order::sorted); }

    std::string serialized_text() const override {
        pb::FileDescriptorProto file;
        linked_.file->CopyTo(&file);
        linked_.file->CopyJsonNameTo(&file);  // as protoc does; JavaScript's library relies on them
        return base64(bytes_of(file.SerializeAsString()));
    }

    std::string name() const override {
        return linked_.file->message_type_count() > 0 ? std::string(linked_.file->message_type(0)->full_name()) : "";
    }

    Result<std::string> decode(const Framed& record) const override { return decode_record(*linked_.file, record); }

    std::string message_of(const Framed& record) const override { return message_name(*linked_.file, record); }

    Result<std::string> encode(std::int32_t id, std::string_view json, std::string_view message) const override {
        const pb::Descriptor* type = find_message(*linked_.file, message.empty() ? name() : message);
        if (type == nullptr)
            return fail(Errc::not_found,
                        fmt::format("the schema has no message '{}'; a nested one is written Outer.Inner", message));
        MOLDAU_TRY(value, parse_json_tree(json));
        return encode_record(*type, value, id_prefix(id));
    }

 private:
    LinkedFile linked_;
};

Result<LinkedFile> link_source(std::string_view text, const Imports& imports) {
    MOLDAU_TRY(source, read_source(text));
    return link(std::move(source), imports);
}

}  // namespace

Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin /*origin*/) {
    const pb::LogSilencer silencer;  // libprotobuf writes warnings to standard error
    Imports imports;
    for (const Reference* reference : all_references(references))
        imports.emplace(reference->name, &ProtobufSchema::file_of(*reference->schema));
    MOLDAU_TRY(linked, link_source(text, imports));
    std::string canonical = canonical_text(*linked.file, Order::as_written);
    // A registry stores the canonical text, so every node must get the same descriptors from that.
    if (canonical != text && canonical.size() <= max_schema_bytes) {
        Result<LinkedFile> again = link_source(canonical, imports);
        if (!again) return std::unexpected(std::move(again).error().within("the schema has no valid canonical text"));
        linked = std::move(*again);
        canonical = canonical_text(*linked.file, Order::as_written);
    }
    return std::make_shared<ProtobufSchema>(std::move(linked), std::move(canonical), std::move(references));
}

bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison) {
    return reads_file(ProtobufSchema::file_of(reader), ProtobufSchema::file_of(writer), comparison);
}

Result<RowPlan> plan_rows(const Schema& schema, const Framed& record) {
    return plan_message(ProtobufSchema::file_of(schema), record);
}

}  // namespace moldau::schema::protobuf
