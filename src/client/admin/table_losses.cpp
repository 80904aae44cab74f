#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/table_losses.h>
#include <moldau/client/admin/tables.h>
#include <moldau/client/offsets.h>

namespace moldau::client {

using runtime::Task;

namespace {

constexpr std::string_view policy_key = "cleanup.policy";
constexpr std::string_view retention_key = "retention.ms";
constexpr std::string_view compaction_lag_key = "min.compaction.lag.ms";

bool has_table(const metadata::ConfigMap& settings) {
    return metadata::table_of({}, {}, settings).has_value();
}

/// Returns the age from which retention or compaction may remove a record. A missing setting counts as the worst case.
std::optional<std::int64_t> removal_age_ms(const metadata::ConfigMap& settings) {
    const auto number = [&settings](std::string_view key) {
        return parse_number<std::int64_t>(metadata::trimmed_setting(settings, key)).value_or(0);
    };
    const auto has_policy = [&settings](std::string_view name) {
        return settings.find(policy_key) == nullptr || metadata::trimmed_setting(settings, policy_key).contains(name);
    };
    std::optional<std::int64_t> age_ms;
    if (has_policy("delete") && number(retention_key) >= 0) age_ms = number(retention_key);
    if (has_policy("compact")) age_ms = std::min(age_ms.value_or(INT64_MAX), number(compaction_lag_key));
    return age_ms;
}

/// Counts the offsets before `limits` that the table lacks and the log has.
std::int64_t count_lacking(const TableStatus& status, const PartitionOffsets& limits) {
    std::int64_t count = 0;
    for (const auto& [index, lacking] : status.lacking) {
        const auto limit = limits.find({status.table.topic, index});
        if (limit == limits.end()) continue;
        const Offset end = limit->second == no_offset ? lacking.end : std::min(limit->second, lacking.end);
        count += std::max<std::int64_t>(end - lacking.begin, 0);
    }
    return count;
}

/// Counts the offsets that the topic's table lacks and that are at least `age_ms` old.
Task<Outcome<std::int64_t>> count_old_lacking(Session& session, std::string topic, std::int64_t age_ms) {
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic}));
    CLI_CO_TRY(tables, co_await fetch_tables(session, topic));
    if (tables.empty()) co_return failed(FailureKind::denied, "this user may not describe the topic");
    const TableStatus& status = tables.front();
    if (status.report.state == table_state::unknown) co_return failed(FailureKind::other, status.report.reason);
    if (!status.lag()) co_return failed(FailureKind::other, "a partition does not respond");
    // Compaction without a lag also takes records whose timestamps are in the future.
    if (age_ms == 0) co_return status.lag().value_or(0);
    TopicPartitionSet partitions;
    for (const auto& [index, lacking] : status.lacking) partitions.insert({topic, index});
    const Timestamp time(std::max<std::int64_t>(session.shard().clock().wall_time().value() - age_ms, 0));
    Outage outage(session.shard());
    CLI_CO_TRY(first_younger, co_await list_offsets(session, partitions, time, false, outage));
    co_return count_lacking(status, first_younger);
}

}  // namespace

Task<Outcome<>> check_table_release(Session& session, ConfigEntity entity, KeyValues add,
                                    std::vector<std::string> remove) {
    const bool changes_mode = std::ranges::count(remove, metadata::table_mode_key) > 0 ||
                              std::ranges::count(add, metadata::table_mode_key, &KeyValues::value_type::first) > 0;
    if (entity.kind != ConfigEntity::Kind::topic || !changes_mode) co_return Outcome<>();
    std::vector<std::string> keys;
    for (const std::string_view key : {metadata::table_mode_key, policy_key, retention_key, compaction_lag_key})
        keys.emplace_back(key);
    CLI_CO_TRY(entries, co_await fetch_configs(session, entity, std::move(keys)));
    metadata::ConfigMap before;
    metadata::ConfigMap after;
    for (const ConfigEntry& entry : entries) {
        before.set(entry.name, entry.value.value_or(""));
        if (entry.is_default || std::ranges::count(remove, entry.name) == 0)
            after.set(entry.name, entry.value.value_or(""));
    }
    for (const auto& [key, value] : add) after.set(key, value);
    const std::optional<std::int64_t> age_ms = removal_age_ms(after);
    if (!has_table(before) || has_table(after) || !age_ms) co_return Outcome<>();

    const Outcome<std::int64_t> count = co_await count_old_lacking(session, entity.name, *age_ms);
    if (count && *count == 0) co_return Outcome<>();
    const std::string finding =
        count
            ? fmt::format("lacks up to {} that retention or compaction may remove as soon as moldau.table.mode is off",
                          counted(*count, "record"))
            : fmt::format(
                  "may lack records that retention or compaction would remove with moldau.table.mode=off, and "
                  "cannot be checked: {}",
                  count.error().message);
    co_return failed(FailureKind::other,
                     fmt::format("the table of topic '{0}' {1}. Let it catch up (see 'moldau table describe {0}'), or "
                                 "run 'moldau topic alter {0} --add {2}=off --accept-loss'",
                                 entity.name, finding, metadata::table_mode_key));
}

Task<std::map<std::string, std::int64_t>> count_trimmed_rows(Session& session, PartitionOffsets new_starts) {
    std::map<std::string, std::int64_t> counts;
    if (new_starts.empty()) co_return counts;
    std::optional<std::string> only_topic;
    if (new_starts.begin()->first.topic == new_starts.rbegin()->first.topic)
        only_topic = new_starts.begin()->first.topic;
    const auto tables = co_await fetch_tables(session, std::move(only_topic));
    if (!tables) co_return counts;
    for (const TableStatus& status : *tables)
        if (const std::int64_t count = count_lacking(status, new_starts); count > 0) counts[status.table.topic] = count;
    co_return counts;
}

}  // namespace moldau::client
