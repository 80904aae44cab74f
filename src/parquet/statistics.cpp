#include <cmath>
#include <string_view>

#include <moldau/parquet/statistics.h>

namespace moldau::parquet {
namespace {

template <class Stored>
void widen(Value& least, Value& greatest, const auto& value) {
    if (least.is_null() || value < std::get<Stored>(least.content)) least.content = Stored(value);
    if (greatest.is_null() || value > std::get<Stored>(greatest.content)) greatest.content = Stored(value);
}

/// The two zeros compare equal here, but not in all readers.
bool is_float_zero(const Value& value) {
    const auto* number = std::get_if<double>(&value.content);
    return number != nullptr && *number == 0;
}

}  // namespace

void Statistics::add(const Value& value) {
    ++values_;
    if (value.is_null()) {
        ++nulls_;
    } else if (const auto* integer = std::get_if<Int128>(&value.content)) {
        widen<Int128>(least_, greatest_, *integer);
    } else if (const auto* bytes = std::get_if<std::string>(&value.content)) {
        widen<std::string>(least_, greatest_, std::string_view(*bytes).substr(0, max_bound_bytes + 1));
    } else if (const double number = std::get<double>(value.content); std::isnan(number)) {
        ++nans_;
    } else {
        widen<double>(least_, greatest_, kind_ == Kind::float32 ? double{static_cast<float>(number)} : number);
    }
}

Value Statistics::lower_bound() const {
    if (is_float_zero(least_)) return {-0.0};
    const auto* bytes = std::get_if<std::string>(&least_.content);
    if (bytes == nullptr || bytes->size() <= max_bound_bytes) return least_;
    std::size_t size = max_bound_bytes;
    while (kind_ == Kind::string && size > 0 && ((*bytes)[size] & 0xc0) == 0x80) --size;
    return {bytes->substr(0, size)};
}

// A prefix is a bound once its last byte is raised. In a string only an ASCII byte can always be.
Value Statistics::upper_bound() const {
    if (is_float_zero(greatest_)) return {0.0};
    const auto* bytes = std::get_if<std::string>(&greatest_.content);
    if (bytes == nullptr || bytes->size() <= max_bound_bytes) return greatest_;
    const int limit = kind_ == Kind::string ? 0x7f : 0xff;
    std::string bound = bytes->substr(0, max_bound_bytes);
    while (!bound.empty() && static_cast<std::uint8_t>(bound.back()) >= limit) bound.pop_back();
    if (bound.empty()) return {};
    ++bound.back();
    return {std::move(bound)};
}

}  // namespace moldau::parquet
