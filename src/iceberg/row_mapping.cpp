#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/iceberg/row_mapping.h>

namespace moldau::iceberg {

using parquet::Field;
using parquet::Value;

RowMapping::RowMapping(std::span<const Field> fields, std::span<const Field> columns)
    : targets_(targets_of(fields, columns)) {}

std::vector<RowMapping::Target> RowMapping::targets_of(std::span<const Field> fields, std::span<const Field> columns) {
    std::vector<Target> targets;
    for (const Field& field : fields) {
        Target& target = targets.emplace_back();
        const auto column = std::ranges::find(columns, field.id, &Field::id);
        if (field.id == 0 || column == columns.end()) continue;
        target.position = static_cast<std::size_t>(column - columns.begin());
        target.is_structure = field.kind == parquet::Kind::structure;
        target.width = column->children.size();
        target.children = targets_of(field.children, column->children);
        for (std::size_t i = 0; i < target.children.size(); ++i)
            if (target.children[i].position != i || !target.children[i].keeps_shape) target.keeps_shape = false;
    }
    return targets;
}

bool RowMapping::place(std::span<Value> values, std::span<Value> row) const {
    return place(targets_, values, row);
}

bool RowMapping::place(std::span<const Target> targets, std::span<Value> values, std::span<Value> row) {
    MOLDAU_ASSERT(values.size() <= targets.size());
    bool is_complete = true;
    for (std::size_t i = 0; i < values.size(); ++i) {
        if (values[i].is_null()) continue;
        if (targets[i].position == no_column) {
            is_complete = false;
            continue;
        }
        if (!reshape(targets[i], values[i])) is_complete = false;
        row[targets[i].position] = std::move(values[i]);
    }
    return is_complete;
}

bool RowMapping::reshape(const Target& target, Value& value) {
    if (target.keeps_shape || value.is_null()) return true;
    auto& parts = std::get<std::vector<Value>>(value.content);
    bool is_complete = true;
    if (target.is_structure) {
        std::vector<Value> placed(target.width);
        is_complete = place(target.children, parts, placed);
        parts = std::move(placed);
    } else {
        for (std::size_t i = 0; i < parts.size(); ++i)
            if (!reshape(target.children[i % target.width], parts[i])) is_complete = false;
    }
    return is_complete;
}

}  // namespace moldau::iceberg
