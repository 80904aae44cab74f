#include <moldau/schema/rows.h>

#include "formats.h"
#include "records/row_builder.h"

namespace moldau::schema {
namespace {

class PlannedReader final : public RowReader {
 public:
    PlannedReader(SchemaPtr schema, RowPlan plan) : schema_(std::move(schema)), plan_(std::move(plan)) {
        plan_.root.name = "value";
        columns_ = table_fields(plan_.has_fields ? std::span(plan_.root.children) : std::span(&plan_.root, 1));
    }

    const std::vector<parquet::Field>& columns() const override { return columns_; }

    std::optional<parquet::Source> root() const override {
        if (!plan_.has_fields) return std::nullopt;
        return parquet::Source{.type = std::string(plan_.root.type), .is_named = plan_.root.is_named};
    }

    Result<Row> read(const Framed& record) override {
        Findings findings;
        RowBuilder builder(plan_.root, record.data.size(), findings);
        const bool verdict = plan_.decode(record, builder, findings);
        parquet::Value root = verdict ? builder.finish() : parquet::Value();
        MOLDAU_CHECK(findings.result(verdict));
        Row row{.values = {}, .is_exact = builder.is_exact()};
        if (!plan_.has_fields) {
            row.values.push_back(std::move(root));
        } else if (root.is_null()) {
            row.values.resize(columns_.size());
        } else {
            row.values = std::move(std::get<std::vector<parquet::Value>>(root.content));
        }
        return row;
    }

 private:
    SchemaPtr schema_;
    RowPlan plan_;
    std::vector<parquet::Field> columns_;
};

}  // namespace

Result<std::unique_ptr<RowReader>> make_row_reader(SchemaPtr schema, const Framed& record) {
    MOLDAU_TRY(plan, plan_rows(*schema, record));
    return std::make_unique<PlannedReader>(std::move(schema), std::move(plan));
}

}  // namespace moldau::schema
