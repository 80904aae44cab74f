#include "formats.h"
#include "json/inclusion.h"
#include "json/validator.h"
#include "records/json_records.h"

namespace moldau::schema::json {
namespace {

class JsonSchema final : public Schema {
 public:
    JsonSchema(JsonNode document, std::vector<Reference> references)
        : Schema(Format::json, std::move(references)), document_(std::move(document)) {
        set_text(json_text(document_));
    }

    static const JsonSchema& of(const Schema& schema) { return static_cast<const JsonSchema&>(schema); }
    const Rule& root() const { return graph_.rules.front(); }

    Result<> load() {
        std::vector<Document> documents{{"", &document_}};
        for (const Reference* reference : all_references(references()))
            documents.push_back({reference->name, &of(*reference->schema).document_});
        return compile(documents, graph_);
    }

    std::string normalized_text() const override { return json_text(document_, Order::sorted); }

    std::string name() const override {
        const std::string* title = document_.find_string("title");
        return title != nullptr ? *title : "";
    }

    Result<std::string> decode(const Framed& record) const override { return checked_text(text_of(record.data)); }

    Result<> check(const Framed& record) const override {
        MOLDAU_TRY(value, parse_json_tree(text_of(record.data)));
        return validate(root(), value);
    }

    Result<std::string> encode(std::int32_t id, std::string_view json, std::string_view /*message*/) const override {
        MOLDAU_TRY(value, parse_json_tree(json));
        MOLDAU_CHECK(validate(root(), value));
        MOLDAU_TRY(compact, checked_text(json_text(value)));
        return id_prefix(id) + compact;
    }

 private:
    static Result<std::string> checked_text(std::string_view json) {
        if (json.size() <= max_record_bytes) return compact_json(json);
        return fail(Errc::invalid, fmt::format("the record is larger than the limit of {} bytes", max_record_bytes));
    }

    JsonNode document_;
    Graph graph_;
};

}  // namespace

Result<SchemaPtr> parse(std::string_view text, std::vector<Reference> references, Origin /*origin*/) {
    MOLDAU_TRY(document, parse_json_tree(text));
    auto schema = std::make_shared<JsonSchema>(std::move(document), std::move(references));
    MOLDAU_CHECK(schema->load());
    return schema;
}

bool can_read(const Schema& reader, const Schema& writer, Comparison& comparison) {
    return includes(JsonSchema::of(reader).root(), JsonSchema::of(writer).root(), comparison);
}

Result<RowPlan> plan_rows(const Schema& schema, const Framed& /*record*/) {
    return plan_rule(JsonSchema::of(schema).root());
}

}  // namespace moldau::schema::json
