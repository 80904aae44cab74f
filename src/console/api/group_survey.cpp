#include "api/group_survey.h"

#include <ranges>

#include <moldau/client/admin/lag.h>
#include <moldau/client/offsets.h>
#include <moldau/protocol/messages/describe_share_group_offsets.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/protocol/messages/share_group_describe.h>

#include "api/log_figures.h"

namespace moldau::console {
namespace {

/// Limits the time for which a request occupies a coordinator, and the size of its response.
constexpr std::size_t groups_per_request = 250;

/// Groups of one type at one coordinator.
struct GroupBatch {
    NodeId coordinator;
    std::string type;
    std::vector<protocol::Text> ids{};
};

std::vector<GroupBatch> batches_of(const GroupSummaries& groups) {
    std::map<std::pair<NodeId, std::string>, std::size_t> open;
    std::vector<GroupBatch> batches;
    for (const auto& [id, group] : groups) {
        const auto [entry, is_new] = open.try_emplace({group.listed.coordinator, group.listed.type});
        if (is_new || batches[entry->second].ids.size() == groups_per_request) {
            entry->second = batches.size();
            batches.push_back({group.listed.coordinator, group.listed.type});
        }
        batches[entry->second].ids.push_back(protocol::Text::borrow(id));
    }
    return batches;
}

class GroupSurvey {
 public:
    GroupSurvey(client::Session& session, GroupSummaries& groups) : session_(session), groups_(groups) {}

    runtime::Task<client::Outcome<>> run() {
        for (const GroupBatch& batch : batches_of(groups_)) {
            MOLDAU_CO_CHECK(co_await count_members(batch));
            auto progress = batch.type == "share" ? add_share_lags(batch) : add_offsets(batch);
            MOLDAU_CO_CHECK(co_await std::move(progress));
        }
        client::TopicPartitionSet partitions;
        for (const Progress& each : progress_) partitions.insert(each.row.partition);
        if (partitions.empty()) co_return client::Outcome<>();
        // Asking for the topics by name would be audited as a denial for each that the user may not see.
        MOLDAU_CO_CHECK(co_await session_.refresh(std::nullopt));
        const client::PartitionOffsets ends = co_await read_offsets(session_, partitions, client::latest_offset);
        const client::PartitionOffsets starts = co_await read_offsets(session_, partitions, client::earliest_offset);
        for (auto& [row, group] : progress_) {
            row.log_end = value_at(ends, row.partition);
            row.log_start = value_at(starts, row.partition);
            const std::optional<std::int64_t> lag = row.lag();
            if (lag) add_lag(group->lags[row.partition.topic], *lag);
            group->has_invalid_offset |= row.missed() > 0 || lag.value_or(0) < 0;
            group->is_lag_partial |= !lag && session_.has_partition(row.partition);
        }
        co_return client::Outcome<>();
    }

 private:
    struct Progress {
        client::LagRow row;
        GroupSummary* group;
    };

    static void add_lag(std::optional<double>& sum, std::int64_t lag) {
        sum = sum.value_or(0) + static_cast<double>(std::max<std::int64_t>(lag, 0));
    }

    client::LagRow& add_row(GroupSummary* group, client::TopicPartition partition) {
        progress_.push_back({{std::move(partition), std::nullopt, std::nullopt}, group});
        return progress_.back().row;
    }

    /// Returns null for an entry with an error.
    template <class Entry>
    GroupSummary* summary_of(const Entry& entry) {
        const auto found = groups_.find(entry.group_id.str());
        return found == groups_.end() || entry.error_code != protocol::ErrorCode::none ? nullptr : &found->second;
    }

    template <class Request>
    runtime::Task<client::Outcome<>> describe(Request request, NodeId coordinator) {
        MOLDAU_CO_TRY(answer, co_await session_.call(request, {.node = coordinator}));
        for (const auto& entry : answer->groups)
            if (GroupSummary* summary = summary_of(entry)) summary->members = entry.members.size();
        co_return client::Outcome<>();
    }

    runtime::Task<client::Outcome<>> count_members(const GroupBatch& batch) {
        using namespace protocol;
        const NodeId node = batch.coordinator;
        if (batch.type == "consumer") return describe(ConsumerGroupDescribeRequest{.group_ids = batch.ids}, node);
        if (batch.type == "streams") return describe(StreamsGroupDescribeRequest{.group_ids = batch.ids}, node);
        if (batch.type == "share") return describe(ShareGroupDescribeRequest{.group_ids = batch.ids}, node);
        return describe(DescribeGroupsRequest{.groups = batch.ids}, node);
    }

    runtime::Task<client::Outcome<>> add_offsets(const GroupBatch& batch) {
        protocol::OffsetFetchRequest request;
        for (const protocol::Text& id : batch.ids) request.groups.push_back({.group_id = id, .topics = std::nullopt});
        const client::CallOptions batched_with_names{.node = batch.coordinator, .max_version = 9, .min_version = 8};
        MOLDAU_CO_TRY(answer, co_await session_.call(request, batched_with_names));
        for (const auto& entry : answer->groups) {
            GroupSummary* summary = summary_of(entry);
            if (summary == nullptr) continue;
            for (const auto& topic : entry.topics) {
                summary->lags.try_emplace(topic.name.str());
                for (const auto& each : topic.partitions)
                    if (each.committed_offset >= Offset(0))
                        add_row(summary, {topic.name.str(), each.partition_index.value()}).committed =
                            each.committed_offset;
            }
        }
        co_return client::Outcome<>();
    }

    runtime::Task<client::Outcome<>> add_share_lags(const GroupBatch& batch) {
        protocol::DescribeShareGroupOffsetsRequest request;
        for (const protocol::Text& id : batch.ids) request.groups.push_back({.group_id = id, .topics = std::nullopt});
        MOLDAU_CO_TRY(answer, co_await session_.call(request, {.node = batch.coordinator}));
        for (const auto& entry : answer->groups) {
            GroupSummary* summary = summary_of(entry);
            if (summary == nullptr) continue;
            for (const auto& topic : entry.topics) {
                summary->lags.try_emplace(topic.topic_name.str());
                for (const auto& each : topic.partitions)
                    if (each.lag >= 0)
                        add_row(summary, {topic.topic_name.str(), each.partition_index.value()}).share_lag = each.lag;
            }
        }
        co_return client::Outcome<>();
    }

    client::Session& session_;
    GroupSummaries& groups_;
    std::vector<Progress> progress_;
};

}  // namespace

runtime::Task<client::Outcome<GroupSummaries>> survey_groups(client::Session& session) {
    client::GroupClient client(session, {});
    MOLDAU_CO_TRY(listed, co_await client.list({}, {}));
    GroupSummaries groups;
    for (const client::ListedGroup& group : listed) groups[group.id].listed = group;
    GroupSurvey survey(session, groups);
    MOLDAU_CO_CHECK(co_await survey.run());
    co_return groups;
}

runtime::Task<void> add_lag_reports(client::Session& session, GroupSummaries& groups) {
    constexpr std::size_t max_groups = 2000;
    std::vector<std::pair<double, const GroupSummary*>> ranked;
    for (const auto& [id, group] : groups) {
        double total = 0;
        for (const auto& [topic, lag] : group.lags) total += lag.value_or(0);
        if (group.listed.type != "share" && group.members &&
            (total > 0 || *group.members > 0 || group.has_invalid_offset))
            ranked.emplace_back(-total, &group);
    }
    std::ranges::sort(ranked, {}, [](const auto& each) { return std::tie(each.first, each.second->listed.id); });
    ranked.resize(std::min(ranked.size(), max_groups));
    GroupSummaries chosen;
    for (const auto& [rank, group] : ranked) chosen[group->listed.id].listed = group->listed;
    for (const GroupBatch& batch : batches_of(chosen)) {
        auto ids = batch.ids | std::views::transform(&protocol::Text::str) | std::ranges::to<std::vector>();
        const auto reports = co_await client::fetch_lag_reports(session, batch.coordinator, std::move(ids));
        for (const auto& [id, report] : reports) {
            GroupSummary& group = groups[id];
            if (!report.causes.empty()) group.cause = report.causes.front().kind;
            for (const auto& [partition, ms] : report.lag_ms) group.lag_ms = std::max(group.lag_ms.value_or(0), ms);
            for (const auto& [partition, records] : report.uncommitted) {
                std::optional<double>& lag = group.lags[partition.topic];
                lag = lag.value_or(0) + static_cast<double>(records);
            }
        }
    }
}

}  // namespace moldau::console
