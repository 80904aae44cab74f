#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/iceberg/row_mapping.h>

namespace moldau::iceberg {

using parquet::Field;
using parquet::Value;

namespace {

// As many as a record may have values.
constexpr std::size_t max_added_nulls = 1'000'000;

std::size_t count_columns(const Field& field) {
    std::size_t count = 1;
    for (const Field& child : field.children) count += count_columns(child);
    return count;
}

}  // namespace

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
    // A field that became a branch, or whose children became columns beside each other, can have more.
    target.other_columns = count_columns(*column) - std::min(count_columns(*column), count_columns(field));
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
    bool is_complete = true;
    std::size_t nulls = 0;
    for (std::size_t i = 0; i < values.size() && i < targets_.size(); ++i) {
        if (targets_[i].other_columns == 0 && !targets_[i].is_spread) continue;
        const std::size_t added = count_added_nulls(targets_[i], values[i]);
        if (nulls + added <= max_added_nulls) {
            nulls += added;
        } else {
            values[i] = {};
            is_complete = false;
        }
    }
    return place(targets_, values, row) && is_complete;
}

// Each item of a list has an entry in each column below the list.
std::size_t RowMapping::count_added_nulls(const Target& target, const Value& value) {
    if (target.children.empty() || value.is_null() || (target.other_columns == 0 && !target.is_spread)) return 0;
    const auto& parts = std::get<std::vector<Value>>(value.content);
    const bool has_items = !target.is_structure && !target.is_spread;
    std::size_t nulls = has_items ? parts.size() / target.children.size() * target.other_columns : 0;
    for (std::size_t i = 0; i < parts.size(); ++i)
        nulls += count_added_nulls(target.children[i % target.children.size()], parts[i]);
    return nulls;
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
