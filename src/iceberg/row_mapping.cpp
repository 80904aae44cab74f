#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/iceberg/row_mapping.h>

namespace moldau::iceberg {

using parquet::Field;
using parquet::Value;

RowMapping::RowMapping(std::span<const Field> fields, std::span<const Field> columns)
    : targets_(targets_of(fields, columns)) {}

RowMapping::Target RowMapping::target_of(const Field& field, std::span<const Field> columns) {
    Target target;
    target.is_spread = field.id == 0 && field.source.is_union;
    if (target.is_spread) target.children = targets_of(field.children, columns);
    if (field.id == 0) return target;
    const Field* column = nullptr;
    for (std::size_t i = 0; i < columns.size() && column == nullptr; ++i) {
        const std::vector<Field>& branches = columns[i].children;
        const auto branch = std::ranges::find(branches, field.id, &Field::id);
        if (branch == branches.end() && columns[i].id != field.id) continue;
        target.position = i;
        if (branch != branches.end()) target.branch = static_cast<std::size_t>(branch - branches.begin());
        column = branch != branches.end() ? &*branch : &columns[i];
    }
    if (column == nullptr) return target;
    target.is_structure = field.kind == parquet::Kind::structure;
    target.width = column->children.size();
    target.children = targets_of(field.children, column->children);
    for (std::size_t i = 0; i < target.children.size(); ++i) {
        const Target& child = target.children[i];
        if (child.position != i || child.branch != no_column || !child.keeps_shape) target.keeps_shape = false;
    }
    return target;
}

std::vector<RowMapping::Target> RowMapping::targets_of(std::span<const Field> fields, std::span<const Field> columns) {
    std::vector<Target> targets;
    for (const Field& field : fields) targets.push_back(target_of(field, columns));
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
        const Target& target = targets[i];
        if (target.position == no_column) {
            if (!target.is_spread || !place(target.children, std::get<std::vector<Value>>(values[i].content), row))
                is_complete = false;
            continue;
        }
        if (!reshape(target, values[i])) is_complete = false;
        Value* slot = &row[target.position];
        if (target.branch != no_column) slot = &slot->content.emplace<std::vector<Value>>(target.branch + 1).back();
        *slot = std::move(values[i]);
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
