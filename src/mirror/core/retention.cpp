#include "retention.h"

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>

namespace moldau::mirror {
namespace {

constexpr std::int64_t min_watched_tombstone_ms = 600'000;
constexpr std::int64_t recordings_per_tombstone_life = 4;

}  // namespace

Retention Retention::of(const std::function<std::optional<std::string>(std::string_view key)>& value_of) {
    const auto number = [&](std::string_view key, std::int64_t otherwise) {
        return parse_number<std::int64_t>(value_of(key).value_or("")).value_or(otherwise);
    };
    const std::vector<std::string> policy = metadata::parse_list(value_of("cleanup.policy").value_or("delete"));
    return {.deletes = std::ranges::count(policy, "delete") > 0,
            .compacts = std::ranges::count(policy, "compact") > 0,
            .ms = number("retention.ms", -1),
            .bytes = number("retention.bytes", -1),
            .tombstone_ms = number("delete.retention.ms", 0)};
}

Timestamp Retention::kept_from(Timestamp now) const {
    return Timestamp(deletes && ms >= 0 ? std::max<std::int64_t>(now.value() - ms, 0) : 0);
}

bool Retention::is_full(std::int64_t size_bytes) const {
    return deletes && bytes >= 0 && (size_bytes < 0 || size_bytes >= bytes);
}

bool Retention::removes_more_than(const Retention& other) const {
    const auto is_lower = [&](std::int64_t limit, std::int64_t others) {
        return deletes && limit >= 0 && (!other.deletes || others < 0 || limit < others);
    };
    return (compacts && !other.compacts) || is_lower(ms, other.ms) || is_lower(bytes, other.bytes);
}

Currency judge_currency(std::optional<Timestamp> recorded, Timestamp now, std::int64_t tombstone_ms,
                        std::optional<std::int64_t> lag_ms) {
    if (tombstone_ms < min_watched_tombstone_ms) return {Currency::Kind::unwatched};
    if (!recorded) return {.new_time = now};
    if (now - *recorded >= tombstone_ms) return {Currency::Kind::unverified};
    if (!lag_ms || now - *recorded - *lag_ms < tombstone_ms / recordings_per_tombstone_life) return {};
    return {.new_time = Timestamp(now.value() - *lag_ms)};
}

}  // namespace moldau::mirror
