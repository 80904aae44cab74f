#include <array>
#include <cmath>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/client/admin/setting_units.h>

namespace moldau::client {

Result<std::string> apply_unit(std::string_view key, std::string value) {
    using Units = std::array<std::pair<std::string_view, double>, 6>;
    static constexpr Units times{{{"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"min", 6e4}, {"h", 36e5}, {"d", 864e5}}};
    static constexpr Units sizes{
        {{"B", 1}, {"KiB", 0x1p10}, {"MiB", 0x1p20}, {"GiB", 0x1p30}, {"TiB", 0x1p40}, {"PiB", 0x1p50}}};
    const bool is_time = key.ends_with(".ms");
    if (!is_time && !key.ends_with(".bytes")) return value;
    const std::string_view text = trimmed(value);
    const std::size_t number_size = std::min(text.find_first_not_of("0123456789."), text.size());
    const std::optional<double> amount = parse_number<double>(text.substr(0, number_size));
    const std::string_view unit = trimmed(text.substr(number_size));
    const auto is_letter = [](char each) { return lower_letter(each) >= 'a' && lower_letter(each) <= 'z'; };
    if (!amount || unit.empty() || !std::ranges::all_of(unit, is_letter)) return value;
    for (const auto& [name, factor] : is_time ? times : sizes) {
        // "1M" may mean a month.
        if (is_time ? name != unit : !is_same_word(name, unit)) continue;
        if (*amount * factor >= 0x1p63) return fail(Errc::invalid, fmt::format("{}={} is too large", key, text));
        return fmt::to_string(std::llround(*amount * factor));
    }
    return fail(Errc::invalid, fmt::format("{}={}: the units are {}", key, text,
                                           is_time ? "ms, s, m (minutes), h and d" : "B, KiB, MiB, GiB, TiB and PiB"));
}

}  // namespace moldau::client
