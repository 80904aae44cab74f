#pragma once
// The place of a field in a schema or record, for messages. Each level lives on the stack of the function that visits
// it, so a path costs nothing until it is printed. Pure.

#include <cstddef>
#include <string>
#include <string_view>

namespace moldau::schema {

class Path {
 public:
    /// The top level.
    Path() = default;

    /// These borrow this path and `name`.
    Path field(std::string_view name) const { return {this, name, no_index}; }
    Path item(std::size_t index) const { return {this, {}, index}; }
    Path any_item() const { return {this, {}, any_index}; }

    std::size_t depth() const { return depth_; }
    /// Returns "field 'a.b[2]'", or "the top level".
    std::string text() const;

 private:
    static constexpr std::size_t no_index = -1;
    static constexpr std::size_t any_index = -2;

    Path(const Path* parent, std::string_view name, std::size_t index)
        : parent_(parent), name_(name), index_(index), depth_(parent->depth_ + 1) {}

    const Path* parent_ = nullptr;
    std::string_view name_;
    std::size_t index_ = no_index;
    std::size_t depth_ = 0;
};

}  // namespace moldau::schema
