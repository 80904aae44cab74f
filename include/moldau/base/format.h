#pragma once
// The base of fmt's formatters for our own types.

#include <fmt/format.h>

namespace moldau {

/// Formats like `T`. It is compiled once, because fmt's own formatters add much code to each unit that uses them.
template <class T>
struct FormatsAs : fmt::formatter<T> {
    fmt::format_context::iterator write(T value, fmt::format_context& context) const;

    /// For fmt::to_string(), which has a context of its own.
    template <class Context>
    auto write(T value, Context& context) const {
        return fmt::formatter<T>::format(value, context);
    }
};

}  // namespace moldau
