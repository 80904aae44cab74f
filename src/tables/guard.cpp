#include "guard.h"

#include <algorithm>

#include <moldau/client/admin/table_requests.h>
#include <moldau/client/offsets.h>

namespace moldau::tables {

using runtime::Task;

namespace {

constexpr runtime::Duration guard_request_timeout = std::chrono::seconds(5);
constexpr runtime::Duration metadata_poll_interval = std::chrono::milliseconds(20);

/// Limits the offsets that the table lacks to those that the removal concerns.
Task<void> limit_to_removal(client::Session& session, const api::Removal& removal, client::TableStatus& status) {
    std::map<std::int32_t, Offset> ends = removal.ends;
    // Compaction without a lag also takes records whose timestamps are in the future.
    if (const std::int64_t age_ms = removal.min_age_ms.value_or(0); age_ms > 0) {
        std::vector<std::int32_t> indexes;
        for (const auto& [index, lacking] : status.lacking) indexes.push_back(index);
        const Timestamp time(std::max<std::int64_t>(session.shard().clock().wall_time().value() - age_ms, 0));
        client::Outage outage(session.shard());
        const auto first_younger =
            co_await client::list_offsets(session, removal.table.topic, indexes, time, false, outage);
        // After a failure all records count as old.
        if (first_younger) ends = *first_younger;
    }
    if (ends.empty()) co_return;
    for (auto& [index, lacking] : status.lacking) {
        const Offset end = ends.try_emplace(index, 0).first->second;
        if (end != no_offset) lacking.end = std::clamp(end, lacking.begin, lacking.end);
    }
}

/// Returns whether the session asks for the topic's log ends in leader epochs that have the removal's closure.
bool knows_closure(const client::Session& session, const metadata::Image& image, const api::Removal& removal) {
    if (removal.closure.empty()) return true;
    const client::TopicInfo* known = session.topic(removal.table.topic);
    if (known == nullptr || metadata::closure_of(image, removal.table.topic) != removal.closure) return false;
    for (const auto& [index, partition] : image.find_topic(std::string_view(removal.table.topic))->partitions) {
        const auto found = known->partitions.find(index.value());
        if (found == known->partitions.end() || found->second.leader_epoch < partition.leader_epoch) return false;
    }
    return true;
}

Task<api::TableRefusals> save_removed_records(client::Session& session, const node::Node& node,
                                              const std::vector<api::Removal>& removals,
                                              std::optional<runtime::Duration> timeout) {
    std::vector<std::string> topics;
    std::vector<metadata::Table> tables;
    for (const api::Removal& each : removals) {
        topics.push_back(each.table.topic);
        tables.push_back(each.table);
    }
    api::TableRefusals refusals;
    for (const runtime::TimePoint deadline = session.deadline();;) {
        // Without the metadata the lags are unknown, which refuses the removals.
        const bool is_refreshed = (co_await session.refresh(topics)).has_value();
        refusals.clear();
        for (const api::Removal& each : removals)
            if (!knows_closure(session, *node.view(session.shard()).image, each))
                refusals[each.table.topic] =
                    fmt::format("the table of topic '{}' may lack records: writes have not stopped", each.table.topic);
        if (refusals.empty() || !is_refreshed || session.shard().now() >= deadline) break;
        co_await runtime::sleep_until(session.shard(), session.shard().now() + metadata_poll_interval);
    }
    std::vector<client::TableStatus> statuses = co_await client::fetch_table_statuses(session, std::move(tables));
    std::vector<client::TableStatus> behind;
    for (std::size_t i = 0; i < removals.size(); ++i) {
        co_await limit_to_removal(session, removals[i], statuses[i]);
        const bool removes_all = removals[i].ends.empty() && !removals[i].min_age_ms;
        if (removes_all || statuses[i].lag() != 0) behind.push_back(std::move(statuses[i]));
    }
    const auto failures = co_await client::flush_each_table(session, std::move(behind), timeout);
    for (const auto& [topic, failure] : failures) refusals[topic] = failure.message;
    co_return refusals;
}

}  // namespace

Task<api::TableRefusals> Guard::save(runtime::Shard& home, std::vector<api::Removal> removals,
                                     std::optional<runtime::Duration> timeout) {
    co_return co_await runtime::run_on(home, shard_, [&] { return save_here(removals, timeout); });
}

Task<api::TableRefusals> Guard::save_here(const std::vector<api::Removal>& removals,
                                          std::optional<runtime::Duration> timeout) {
    api::TableRefusals refusals;
    const runtime::Gate::Hold hold = checks_.enter();
    if (!hold || local_ == nullptr) {
        for (const api::Removal& each : removals)
            refusals[each.table.topic] =
                fmt::format("the table of topic '{}' may lack records: the broker starts or stops", each.table.topic);
        co_return refusals;
    }
    background::OwnClient own(shard_, node_.options(), *local_, "moldau-table", guard_request_timeout);
    sessions_.insert(&own.session);
    refusals = co_await save_removed_records(own.session, node_, removals, timeout);
    sessions_.erase(&own.session);
    own.session.close();
    co_return refusals;
}

Task<void> Guard::stop() {
    local_ = nullptr;
    for (client::Session* session : std::set(sessions_)) session->close();
    co_await checks_.close();
}

}  // namespace moldau::tables
