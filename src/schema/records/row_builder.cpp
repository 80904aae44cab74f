#include "records/row_builder.h"

#include <moldau/base/assert.h>

namespace moldau::schema {
namespace {

using parquet::Value;

constexpr std::int64_t micros_per_second = 1'000'000;
constexpr std::size_t max_message_fields = 3;  // of the messages that become one value

constexpr auto powers_of_ten = [] {
    std::array<Int128, max_column_precision + 1> powers{1};
    for (std::size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
    return powers;
}();

/// Reads a big-endian two's complement; `nullopt` if it needs more than 128 bits.
std::optional<Int128> integer_from_bytes(ByteView bytes) {
    Int128 number = !bytes.empty() && bytes[0] >= 0x80 ? -1 : 0;
    for (const std::uint8_t byte : bytes) {
        if (number >> 119 != 0 && number >> 119 != -1) return std::nullopt;
        number = number << 8 | byte;
    }
    return number;
}

/// Returns the unscaled number with the column's scale; `nullopt` if that loses digits, or has too many.
std::optional<Int128> fit_decimal(Int128 number, std::int64_t scale, const Column& column) {
    if (number == 0) return 0;
    const std::int64_t added_zeros = column.scale - scale;
    if (added_zeros < -max_column_precision || added_zeros > column.precision) return std::nullopt;
    if (added_zeros < 0) {
        if (number % powers_of_ten[-added_zeros] != 0) return std::nullopt;
        return fit_decimal(number / powers_of_ten[-added_zeros], column.scale, column);
    }
    const Int128 bound = powers_of_ten[column.precision - added_zeros];
    if (number <= -bound || number >= bound) return std::nullopt;
    return number * powers_of_ten[added_zeros];
}

/// Returns 0 for a field that the message omits.
std::int64_t integer_or_zero(const Value& value) {
    return value.is_null() ? 0 : static_cast<std::int64_t>(std::get<Int128>(value.content));
}

/// Returns the days since 1970; `nullopt` unless the date is complete and valid.
std::optional<std::int64_t> days_of(std::int64_t year, std::int64_t month, std::int64_t day) {
    if (year < 1 || year > 9999 || month < 1 || month > 12 || day < 1 || day > 31) return std::nullopt;
    const auto date = std::chrono::year(static_cast<int>(year)) / static_cast<int>(month) / static_cast<int>(day);
    return date.ok() ? std::optional(std::chrono::sys_days(date).time_since_epoch().count()) : std::nullopt;
}

bool is_key_less(const Value& left, const Value& right) {
    if (const auto* number = std::get_if<Int128>(&left.content)) return *number < std::get<Int128>(right.content);
    return std::get<std::string>(left.content) < std::get<std::string>(right.content);
}

/// Keeps only the last entry of each key, because readers reject other maps. Returns whether it removed any.
bool remove_repeated_keys(std::vector<Value>& map) {
    if (map.size() <= 2) return false;
    std::vector<std::size_t> keys(map.size() / 2);
    for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = 2 * i;
    std::ranges::sort(keys, [&](std::size_t left, std::size_t right) {
        return left < right ? !is_key_less(map[right], map[left]) : is_key_less(map[left], map[right]);
    });
    bool has_repeated_key = false;
    for (std::size_t i = 1; i < keys.size(); ++i) {
        if (is_key_less(map[keys[i - 1]], map[keys[i]])) continue;
        map[keys[i - 1]] = {};
        has_repeated_key = true;
    }
    if (!has_repeated_key) return false;
    std::vector<Value> unique;
    for (std::size_t i = 0; i < map.size(); i += 2) {
        if (map[i].is_null()) continue;
        unique.push_back(std::move(map[i]));
        unique.push_back(std::move(map[i + 1]));
    }
    map = std::move(unique);
    return true;
}

}  // namespace

// An item that takes a byte of the record has at most max_columns leaves, so the first bound stops items without bytes.
RowBuilder::RowBuilder(const Column& root, std::size_t record_bytes, Findings& findings)
    : findings_(findings),
      printer_(findings),
      column_(&root),
      levels_{},
      max_values_(std::min((record_bytes + 1) * max_columns, max_json_values)) {}

Value RowBuilder::finish() {
    MOLDAU_ASSERT(depth_ == 0);
    store_json();
    return std::move(root_);
}

ValueSink& RowBuilder::enter(const Column& column, Value& slot) {
    column_ = &column;
    slot_ = &slot;
    is_printing_ = column.conversion == Conversion::json;
    if (is_printing_) return printer_;
    return *this;
}

void RowBuilder::store_json() {
    if (!std::exchange(is_printing_, false)) return;
    std::string json = printer_.take();
    count_bytes(json.size());
    if (json != "null") slot_->content = std::move(json);
}

void RowBuilder::count_bytes(std::size_t size) {
    bytes_ += size;
    if (bytes_ > max_record_bytes) findings_.pass_limit("bytes in a row", max_record_bytes);
}

void RowBuilder::open(std::size_t size) {
    MOLDAU_ASSERT(depth_ < levels_.size());
    levels_[depth_++] = {column_, slot_, &slot_->content.emplace<Values>(size)};
}

RowBuilder::Values& RowBuilder::close() {
    store_json();
    const Level& level = levels_[--depth_];
    column_ = level.column;
    slot_ = level.slot;
    return *level.values;
}

const RowBuilder::Level& RowBuilder::grow() {
    store_json();
    const Level& level = levels_[depth_ - 1];
    // Even a null item counts in full, because a Parquet file has an entry for it in each column below the list.
    values_ += level.column->size - 1;
    if (values_ > max_values_) findings_.pass_limit("values in a row of this size", max_values_);
    return level;
}

void RowBuilder::integer(std::int64_t value) {
    // A number of a Protobuf enum may have no name.
    if (column_->kind == parquet::Kind::string) return text(std::to_string(value));
    slot_->content = Int128{value};
}

void RowBuilder::text(std::string_view value) {
    count_bytes(value.size());
    slot_->content.emplace<std::string>(value);
}

bool RowBuilder::decimal(ByteView unscaled, int scale, const Path& path) {
    std::optional<Int128> number = integer_from_bytes(unscaled);
    if (number) number = fit_decimal(*number, scale, *column_);
    if (!number)
        return findings_.reject(path, "the number does not fit decimal({},{})", column_->precision, column_->scale);
    slot_->content = *number;
    return true;
}

bool RowBuilder::time(std::int64_t ticks, TimeType type, const Path& /*path*/) {
    Int128 count = ticks;
    if (column_->kind == parquet::Kind::utc_timestamp || column_->kind == parquet::Kind::local_timestamp)
        count *= micros_per_second / type.ticks_per_second;
    // Debezium sends PostgreSQL's "infinity" as such a number.
    count == static_cast<std::int64_t>(count) ? wide_integer(count) : mark_inexact();
    return true;
}

void RowBuilder::timestamp(Instant instant) {
    constexpr std::int64_t nanos_per_micro = nanos_per_second / micros_per_second;
    if (instant.nanos % nanos_per_micro != 0) mark_inexact();
    slot_->content = Int128{instant.seconds * micros_per_second + instant.nanos / nanos_per_micro};
}

void RowBuilder::begin_structure() {
    open(column_->conversion == Conversion::none ? column_->children.size() : max_message_fields);
}

ValueSink& RowBuilder::field(std::size_t index, std::string_view /*name*/) {
    static const Column message_field{.kind = parquet::Kind::int64};
    store_json();
    const Level& level = levels_[depth_ - 1];
    MOLDAU_ASSERT(index < level.values->size());
    const bool is_converted = level.column->conversion != Conversion::none;
    return enter(is_converted ? message_field : level.column->children[index], (*level.values)[index]);
}

bool RowBuilder::end_structure(const Path& path) {
    Values& fields = close();
    return column_->conversion == Conversion::none || convert_message(std::exchange(fields, {}), path);
}

bool RowBuilder::convert_message(const Values& fields, const Path& path) {
    slot_->content = std::monostate();
    if (column_->conversion == Conversion::decimal_message) {
        const ByteView unscaled = fields[0].is_null() ? ByteView() : bytes_of(std::get<std::string>(fields[0].content));
        return decimal(unscaled, static_cast<int>(integer_or_zero(fields[2])), path);
    }
    if (column_->conversion == Conversion::date_message) {
        // Google's type also stands for a birthday without a year, or a month without a day.
        const auto days = days_of(integer_or_zero(fields[0]), integer_or_zero(fields[1]), integer_or_zero(fields[2]));
        days ? integer(*days) : mark_inexact();
        return true;
    }
    const Instant instant{integer_or_zero(fields[0]), integer_or_zero(fields[1])};
    instant.is_valid() ? timestamp(instant) : mark_inexact();
    return true;
}

ValueSink& RowBuilder::item() {
    const Level& level = grow();
    return enter(level.column->children[0], level.values->emplace_back());
}

ValueSink& RowBuilder::entry(std::string_view key, Int128 number) {
    const Level& level = grow();
    enter(level.column->children[0], level.values->emplace_back());
    column_->kind == parquet::Kind::string ? text(key) : wide_integer(number);
    return enter(level.column->children[1], level.values->emplace_back());
}

void RowBuilder::end_map() {
    if (remove_repeated_keys(close())) mark_inexact();
}

}  // namespace moldau::schema
