#include "avro/resolution.h"
#include "formats.h"
#include "records/avro_records.h"

namespace moldau::schema::avro {
namespace {

class AvroSchema final : public Schema {
 public:
    AvroSchema(JsonNode document, std::vector<Reference> references)
        : Schema(Format::avro, std::move(references)), document_(std::move(document)) {}

    static const Types& types_of(const Schema& schema) { return static_cast<const AvroSchema&>(schema).types_; }

    Result<> load(Origin origin) {
        std::vector<const Types*> referenced;
        for (const Reference* reference : all_references(references()))
            referenced.push_back(&types_of(*reference->schema));
        MOLDAU_CHECK(parse_types(document_, referenced, origin, types_));
        set_text(canonical_text(types_, Order::as_written));
        return {};
    }

    std::string normalized_text() const override { return canonical_text(types_, Order::sorted); }
    Result<std::string> resolved_text() const override { return inlined_text(types_, Order::as_written); }
    std::optional<std::string> identity() const override {
        Result<std::string> inlined = inlined_text(types_, Order::by_value);
        return inlined ? std::optional(std::move(*inlined)) : std::nullopt;
    }
    std::vector<std::string> invalid_defaults() const override { return find_invalid_defaults(types_); }
    std::string name() const override { return types_.root->full_name; }
    Result<std::string> decode(const Framed& record) const override { return decode_record(*types_.root, record.data); }

    Result<std::string> encode(std::int32_t id, std::string_view json, std::string_view /*message*/) const override {
        MOLDAU_TRY(value, parse_json_tree(json));
        return encode_record(*types_.root, value, id_prefix(id));
    }

 private:
    JsonNode document_;
    Types types_;
};

}  // namespace

Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin origin) {
    MOLDAU_TRY(document, parse_json_tree(text, Comments::allowed));
    auto schema = std::make_shared<AvroSchema>(std::move(document), std::move(references));
    MOLDAU_CHECK(schema->load(origin));
    return schema;
}

bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison) {
    return resolves(*AvroSchema::types_of(reader).root, *AvroSchema::types_of(writer).root, comparison);
}

Result<RowPlan> plan_rows(const Schema& schema, const Framed& /*record*/) {
    return plan_type(*AvroSchema::types_of(schema).root);
}

}  // namespace moldau::schema::avro
