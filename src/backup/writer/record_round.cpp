#include "writer/record_round.h"

#include <algorithm>
#include <ranges>

#include <moldau/base/log.h>
#include <moldau/client/offsets.h>
#include <moldau/declared/state.h>
#include <moldau/runtime/all.h>

namespace moldau::backup {

using client::Outcome;
using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr runtime::Duration pack_timeout = std::chrono::minutes(2);

}  // namespace

void RecordRound::add_topics(const client::ClusterInfo& cluster, const Backup& last) {
    for (auto& [name, topic] : backup_.topics) {
        const TopicRule rule = options_.rule_of(name);
        const auto before = last.topics.find(name);
        const bool is_known = before != last.topics.end() && before->second.id == topic.id;
        if (is_known && before->second.holds_records && !rule.holds_records)
            log::warn(
                "the records of topic {} are no longer backed up: on this broker moldau.remote.backup.records is false "
                "for it",
                name);
        if (declared::is_cluster_topic(name) || (!rule.holds_records && !rule.may_have_segments)) continue;
        if (is_known) topic.partitions = before->second.partitions;
        topic.holds_records = rule.holds_records;
        add_partitions(name, cluster.topics.at(name), rule, topic.partitions);
    }
}

void RecordRound::add_catalogue(const client::ClusterInfo& cluster, const Backup& last) {
    backup_.catalogue = last.catalogue.value_or(Backup::Partitions());
    const auto is_tiered = [this](const auto& each) { return options_.rule_of(each.first).may_have_segments; };
    if (backup_.catalogue->empty() && std::ranges::none_of(backup_.topics, is_tiered)) return;
    const auto topic = cluster.topics.find(std::string(metadata::remote_metadata_topic));
    if (topic == cluster.topics.end() || topic->second.partitions.empty()) {
        backup_.defects.emplace_back("it lacks the list of remote segments");
        lacks_catalogue_ = true;
        return;
    }
    add_partitions(topic->first, topic->second, {.holds_records = true}, *backup_.catalogue);
}

void RecordRound::add_partitions(const std::string& name, const client::TopicInfo& topic, const TopicRule& rule,
                                 Backup::Partitions& partitions) {
    for (const auto& [index, info] : topic.partitions) {
        PartitionBackup& partition = partitions[index];
        partition.is_lagging = rule.holds_records;
        if (!rule.holds_records) partition.extents.clear();
        if (rule.holds_records) partition.seen_end.reset();
        by_leader_[info.leader].push_back({{name, index}, topic.id, rule, &partition});
    }
}

bool RecordRound::holds_records() const {
    return std::ranges::any_of(backup_.topics, [](const auto& each) { return each.second.holds_records; });
}

bool RecordRound::is_lagging() const {
    return lacks_catalogue_ || std::ranges::any_of(by_leader_ | std::views::values | std::views::join,
                                                   [](const Item& item) { return item.partition->is_lagging; });
}

void RecordRound::keep_extents(const Backup& last) {
    for (Item& item : by_leader_ | std::views::values | std::views::join) {
        const auto topic = last.topics.find(item.name.topic);
        if (!item.rule.holds_records || topic == last.topics.end() || topic->second.id != item.id) continue;
        const auto before = topic->second.partitions.find(item.name.partition);
        if (before == topic->second.partitions.end() || !counts_on_new_segments(*item.partition, before->second))
            continue;
        *item.partition = before->second;
        item.partition->is_lagging = true;
        item.log.reset();
    }
}

void RecordRound::give_up(Item& item, const std::string& reason) {
    item.log.reset();
    if (item.partition->is_lagging && problem_.empty())
        problem_ = fmt::format("{}-{}: {}", item.name.topic, item.name.partition, reason);
}

Task<Outcome<client::Answer<protocol::BackUpRecordsResponse>>> RecordRound::ask(NodeId leader, const Items& items,
                                                                                std::optional<PackName> pack) {
    if (leader == no_node) co_return std::unexpected(client::Failure{.message = "it has no leader", .retriable = true});
    protocol::BackUpRecordsRequest request;
    request.owner = owner_;
    client::CallOptions options{.node = leader};
    if (pack) {
        request.pack_time = pack->time;
        request.pack_nonce = pack->nonce;
        options.timeout = pack_timeout;
    }
    for (const Item* item : items) {
        const std::vector<Extent>& extents = item->partition->extents;
        request.partitions.push_back({item->id, PartitionIndex(item->name.partition), item->partition->end(),
                                      extents.empty() ? item->partition->copied_epoch : extents.back().last_epoch,
                                      item->rewrite.value_or(no_offset)});
        const std::optional<LastBatch> last = item->partition->final_batch();
        if (compares_batches_ && !pack && last && !extents.empty()) request.partitions.back().last_crc = last->crc;
    }
    MOLDAU_CO_TRY(answer, co_await session_.call(request, options));
    if (answer->error_code != ErrorCode::none)
        co_return std::unexpected(
            client::failure_of(answer->error_code, fmt::format("broker {}", leader), answer->error_message));
    if (answer->partitions.size() != items.size())
        co_return client::failed(client::FailureKind::other, "the leader responds for other partitions");
    co_return answer;
}

Task<bool> RecordRound::survey(bool compares_batches) {
    compares_batches_ = compares_batches;
    std::vector<Task<bool>> calls;
    for (auto& [leader, of_leader] : by_leader_) {
        Items items;
        for (Item& item : of_leader) items.push_back(&item);
        calls.push_back(survey_at(leader, std::move(items)));
    }
    co_await runtime::all(session_.shard(), std::move(calls));
    co_return std::ranges::all_of(by_leader_, [](const auto& each) {
        return std::ranges::all_of(each.second, [](const Item& item) { return item.log.has_value(); });
    });
}

Task<bool> RecordRound::survey_at(NodeId leader, Items items) {
    const auto answer = co_await ask(leader, items, std::nullopt);
    for (std::size_t i = 0; i < items.size(); ++i) {
        Item& item = *items[i];
        if (!answer) {
            give_up(item, answer.error().message);
            continue;
        }
        const State& state = answer->message.partitions[i];
        if (state.error_code != ErrorCode::none || state.log_start > state.copied_end) {
            give_up(item, client::reason_of(state.error_code, state.error_message));
            continue;
        }
        item.log = {state.log_start,
                    state.copied_end,
                    state.copied_epoch,
                    state.high_watermark,
                    static_cast<std::uint64_t>(state.local_bytes),
                    state.is_diverged};
        for (const auto& each : state.later_epochs) item.log->later_epochs.push_back({each.epoch, each.start_offset});
        if (state.is_diverged && !item.partition->extents.empty())
            log::warn(
                "{}-{} has lost records that the last backup holds, so it is backed up again; earlier backups "
                "keep them for moldau.remote.delete.delay.ms",
                item.name.topic, item.name.partition);
        follow_log(*item.partition, *item.log);
        if (!item.rule.holds_records) item.partition->seen_end = state.high_watermark;
    }
    if (!answer && !answer.error().retriable) co_await list_starts(items);
    co_return true;
}

Task<void> RecordRound::list_starts(const Items& items) {
    client::TopicPartitionSet names;
    for (const Item* item : items) names.insert(item->name);
    client::Outage outage(session_.shard());
    const auto starts = co_await client::list_offsets(session_, names, client::earliest_offset, false, outage);
    if (!starts) co_return;
    for (Item* item : items) {
        PartitionBackup& partition = *item->partition;
        partition.seen_end.reset();
        const Offset start = std::max(starts->at(item->name), Offset(0));
        const bool is_covered = partition.copied_end > start && item->rule.may_have_segments;
        follow_log(partition, {start, is_covered ? partition.copied_end : start,
                               is_covered ? partition.copied_epoch : no_leader_epoch, partition.end()});
    }
}

Task<void> RecordRound::write_packs(runtime::TimePoint deadline, Timestamp busy_since) {
    if (!backup_.packs.empty()) last_pack_time_ = backup_.packs.rbegin()->first.time;
    const std::map<PackName, double> overheads = find_overheads(backup_);
    const Timestamp now = options_.read_clock().earliest;
    std::vector<Task<bool>> calls;
    for (auto& [leader, of_leader] : by_leader_) {
        Items items;
        for (Item& item : of_leader) {
            if (!item.log || !item.rule.holds_records) continue;
            item.rewrite = choose_rewrite(*item.partition, *item.log, overheads, now);
            items.push_back(&item);
        }
        // A large backlog must not delay the small ones.
        std::ranges::sort(items, {}, [](const Item* each) {
            return std::pair(each->log->high_watermark - each->partition->end(), each);
        });
        calls.push_back(write_at(leader, std::move(items), deadline, busy_since));
    }
    co_await runtime::all(session_.shard(), std::move(calls));
}

Task<bool> RecordRound::write_at(NodeId leader, Items items, runtime::TimePoint deadline, Timestamp busy_since) {
    runtime::Shard& shard = session_.shard();
    while (!items.empty()) {
        last_pack_time_ = std::max(options_.read_clock().earliest, last_pack_time_ + 1);
        const PackName pack{last_pack_time_, static_cast<std::int32_t>(shard.random().below(INT32_MAX))};
        const auto answer = co_await ask(leader, items, pack);
        if (!answer) {
            for (Item* item : items) give_up(*item, answer.error().message);
            break;
        }
        backup_.packs[pack] = static_cast<std::uint64_t>(answer->message.pack_bytes);
        bool has_advanced = false;
        for (std::size_t i = 0; i < items.size(); ++i)
            has_advanced = take_runs(*items[i], answer->message.partitions[i], pack, busy_since) || has_advanced;
        std::erase_if(items,
                      [](const Item* each) { return !each->log || (!each->partition->is_lagging && !each->rewrite); });
        if (items.empty() || !has_advanced) break;
        if (shard.now() < deadline) continue;
        has_more_ = true;
        break;
    }
    co_return true;
}

bool RecordRound::take_runs(Item& item, const State& state, PackName pack, Timestamp busy_since) {
    PartitionBackup& partition = *item.partition;
    const std::optional<Offset> rewrite_before = item.rewrite;
    const Offset end_before = partition.end();
    const bool was_lagging = partition.is_lagging;
    // The margin is for the clocks of other brokers.
    const Timestamp safe_since =
        std::min(busy_since, pack.time - std::min(item.rule.delete_retention_ms / 10 * 9, pack.time.value()));
    bool is_whole = true;
    for (const auto& run : state.runs) {
        const Extent extent{run.start,
                            run.end,
                            run.last_epoch,
                            run.max_timestamp,
                            pack,
                            static_cast<std::uint64_t>(run.position),
                            static_cast<std::uint64_t>(run.size_bytes),
                            run.crc};
        const bool is_rewrite = item.rewrite == run.start;
        is_whole = is_whole && may_follow(partition, extent, run.has_holes, safe_since);
        if (is_whole) splice(partition, extent);
        if (is_whole && extent.end == partition.end()) {
            partition.last_batch.reset();
            if (run.last_crc >= 0) partition.last_batch = {extent.end, static_cast<std::uint32_t>(run.last_crc)};
        }
        if (is_rewrite) item.rewrite = is_whole ? unfinished_rewrite(partition) : std::nullopt;
    }
    // Only a rewrite of all earlier records removes the values whose tombstones may be gone.
    if (!is_whole && !item.rewrite) item.rewrite = partition.copied_end;
    // A rewritten extent lacks the records that later ones supersede, so it needs the end of the log again.
    if (state.is_current || !state.runs.empty()) partition.is_lagging = !state.is_current || !is_whole;
    if (state.error_code != ErrorCode::none) give_up(item, client::reason_of(state.error_code, state.error_message));
    if (state.is_diverged) give_up(item, "its log has changed");
    // New records of a partition that keeps up are no reason for another pack.
    return item.rewrite != rewrite_before || ((was_lagging || partition.is_lagging) && partition.end() > end_before);
}

}  // namespace moldau::backup
