#include "output/flat_list.h"

#include <moldau/base/assert.h>

namespace moldau::cli {
namespace {

Table empty_table_for(const std::vector<FlatList::Field>& fields) {
    std::vector<Column> columns;
    for (const FlatList::Field& field : fields) columns.push_back({field.title, field.align});
    return Table(std::move(columns));
}

}  // namespace

FlatList::FlatList(std::vector<Field> fields) : fields_(std::move(fields)), table_(empty_table_for(fields_)) {}

void FlatList::add(const std::vector<Cell>& cells) {
    MOLDAU_ASSERT(cells.size() == fields_.size());
    std::vector<std::string> row;
    objects_.begin_object();
    for (std::size_t i = 0; i < cells.size(); ++i) {
        row.push_back(cells[i].text);
        objects_.key(fields_[i].key).json(cells[i].json);
    }
    objects_.end_object();
    table_.add(std::move(row));
}

}  // namespace moldau::cli
