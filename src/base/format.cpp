#include <cstdint>
#include <string_view>

#include <moldau/base/format.h>

namespace moldau {

template <class T>
fmt::format_context::iterator FormatsAs<T>::write(T value, fmt::format_context& context) const {
    return fmt::formatter<T>::format(value, context);
}

template struct FormatsAs<std::int16_t>;
template struct FormatsAs<std::int32_t>;
template struct FormatsAs<std::int64_t>;
template struct FormatsAs<std::uint64_t>;
template struct FormatsAs<std::string_view>;

}  // namespace moldau
