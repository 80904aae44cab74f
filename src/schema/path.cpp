#include "path.h"

namespace moldau::schema {

std::string Path::text() const {
    constexpr std::size_t max_levels = 12;
    if (parent_ == nullptr) return "the top level";
    std::string names;
    const Path* level = this;
    for (std::size_t i = 0; level->parent_ != nullptr && i < max_levels; level = level->parent_, ++i) {
        if (level->index_ == no_index) {
            names.insert(0, fmt::format(".{:.100}", level->name_));
        } else {
            names.insert(0, level->index_ == any_index ? "[]" : fmt::format("[{}]", level->index_));
        }
    }
    if (names.starts_with('.')) names.erase(0, 1);
    return fmt::format("field '{}{}'", level->parent_ != nullptr ? "..." : "", names);
}

}  // namespace moldau::schema
