#include <algorithm>
#include <map>
#include <tuple>

#include <moldau/base/assert.h>
#include <moldau/metadata/tables.h>
#include <moldau/node/lag_causes.h>

namespace moldau::node {
namespace {

using coordinator::GroupStatus;
using protocol::Text;
using LagCause = protocol::DescribeLagResponse::LagCause;

/// A member that exceeds Java's max.poll.interval.ms leaves every five minutes. With the default stall time, three
/// departures count within 15 minutes, if the last one was within 6.
constexpr std::int64_t departure_span_in_stalls = 20;
constexpr std::int64_t departure_age_in_stalls = 8;
constexpr std::size_t max_causes = 20;

class CauseSearch {
 public:
    CauseSearch(const GroupStatus& group, Timestamp now, std::int64_t stall_ms)
        : group_(group), now_(now), stall_ms_(stall_ms) {}

    void add_partition(const GroupStatus::Committed& position, const PositionFinding& finding) {
        const coordinator::GroupClient* reader =
            position.reader < 0 ? nullptr : &group_.readers[static_cast<std::size_t>(position.reader)];
        // The members of a stable group no longer subscribe to such a partition.
        const bool is_given_up = reader == nullptr && group_.state == "Stable";
        if (finding.unread_offset == no_offset || finding.waiting_ms < stall_ms_ || is_given_up) return;
        const bool is_committed = position.offset != no_offset;
        const std::int64_t still_ms = std::min(finding.waiting_ms, since(position.moved_at));
        const bool stands = still_ms >= stall_ms_;
        const auto add = [&](std::string_view kind, std::int64_t duration_ms, const coordinator::GroupClient* client) {
            return add_cause(kind, position, finding, duration_ms, client);
        };
        if (is_committed && finding.deleted_in_ms >= 0 && (stands || is_too_slow(position, finding)))
            add("retention", finding.deleted_in_ms, nullptr);
        if (const coordinator::Departures* departures = find_repeated_departures(stands)) {
            LagCause* cause = add("rebalances", since(departures->times.back()), &departures->last);
            cause->departures = static_cast<std::int32_t>(departures->times.size());
            cause->reason = Text(departures->reason);
        }
        const std::int64_t unchanged_ms = since(group_.changed_at);
        if (group_.members == 0) {
            // A consumer that assigns its partitions itself commits without being a member.
            if (stands && since_last_departure() >= stall_ms_)
                add(since(position.committed_at) < stall_ms_ ? "stuck" : "no-member", still_ms, nullptr);
        } else if (group_.awaited) {
            if (unchanged_ms >= stall_ms_) add("rebalances", unchanged_ms, &*group_.awaited);
        } else if (reader != nullptr && finding.is_throttled) {
            add("quota", finding.waiting_ms, reader);
        } else if (reader != nullptr && finding.blocking_producer != no_producer_id) {
            if (stands) add("transaction", still_ms, nullptr)->producer_id = finding.blocking_producer;
        } else if (reader != nullptr && stands && unchanged_ms >= stall_ms_ && (is_committed || finding.was_fetched)) {
            add(is_committed ? "stuck" : "no-commit", is_committed ? still_ms : std::min(still_ms, unchanged_ms),
                reader);
        }
    }

    /// Returns them in the order of their urgency.
    std::vector<LagCause> finish() && {
        std::vector<LagCause> causes;
        for (auto& [key, entry] : causes_) causes.push_back(std::move(entry.cause));
        std::ranges::sort(causes, {}, [](const LagCause& each) {
            return std::tuple(each.kind != "retention", each.kind == "no-commit", -each.duration_ms, each.topic.view(),
                              each.partition_index);
        });
        causes.resize(std::min(causes.size(), max_causes));
        return causes;
    }

 private:
    struct Entry {
        LagCause cause;
        std::int64_t waiting_ms = -1;
    };

    std::int64_t since(Timestamp time) const { return now_ - std::max(time, Timestamp(0)); }

    std::int64_t since_last_departure() const {
        return since(group_.departures.empty() ? no_timestamp : group_.departures.back().times.front());
    }

    static bool is_too_slow(const GroupStatus::Committed& position, const PositionFinding& finding) {
        const double reached = position.offsets_per_second * static_cast<double>(finding.deleted_in_ms) / 1000;
        return position.offsets_per_second > 0 &&
               reached < static_cast<double>(finding.segment_end - finding.unread_offset);
    }

    /// For a group that makes progress they must still go on, or else each rollout would count for minutes.
    const coordinator::Departures* find_repeated_departures(bool stands) const {
        const std::int64_t max_age_ms = stands ? departure_age_in_stalls * stall_ms_ : stall_ms_;
        const auto found =
            std::ranges::find_if(group_.departures, [this, max_age_ms](const coordinator::Departures& each) {
                return each.times.back() != no_timestamp &&
                       since(each.times.back()) <= departure_span_in_stalls * stall_ms_ &&
                       since(each.times.front()) <= max_age_ms;
            });
        // A group that was stopped afterwards has another cause.
        const bool has_stopped = group_.members == 0 && since_last_departure() >= stall_ms_;
        return found == group_.departures.end() || has_stopped ? nullptr : &*found;
    }

    /// The partitions of one client or producer share a cause.
    LagCause* add_cause(std::string_view kind, const GroupStatus::Committed& position, const PositionFinding& finding,
                        std::int64_t duration_ms, const coordinator::GroupClient* client) {
        Entry& entry = causes_[{kind, client, kind == "transaction" ? finding.blocking_producer : no_producer_id}];
        LagCause& cause = entry.cause;
        ++cause.partition_count;
        if (finding.waiting_ms <= entry.waiting_ms) return &cause;
        entry.waiting_ms = finding.waiting_ms;
        cause.kind = Text::borrow(kind);
        cause.topic = Text(position.topic);
        cause.partition_index = position.partition;
        cause.offset = finding.unread_offset;
        cause.duration_ms = duration_ms;
        if (client != nullptr) {
            cause.client_id = Text(client->id);
            cause.host = Text(client->host);
        }
        return &cause;
    }

    const GroupStatus& group_;
    const Timestamp now_;
    const std::int64_t stall_ms_;
    std::map<std::tuple<std::string_view, const coordinator::GroupClient*, ProducerId>, Entry> causes_;
};

}  // namespace

GroupLag explain_lag(const GroupStatus& group, std::span<const PositionFinding> findings, Timestamp now,
                     std::int64_t stall_ms) {
    MOLDAU_ASSERT(findings.size() == group.offsets.size() + group.uncommitted.size());
    GroupLag lag;
    lag.group_id = Text(group.id);
    CauseSearch search(group, now, stall_ms);
    auto finding = findings.begin();
    for (const auto* positions : {&group.offsets, &group.uncommitted}) {
        for (const GroupStatus::Committed& position : *positions) {
            const PositionFinding& found = *finding++;
            if (!found.is_known) continue;
            lag.partitions.push_back(
                {Text(position.topic), position.partition, position.offset != no_offset, found.records, found.lag_ms});
            search.add_partition(position, found);
        }
    }
    // A table has no members, and reports its own state.
    if (!group.id.starts_with(metadata::table_group_prefix)) lag.causes = std::move(search).finish();
    return lag;
}

}  // namespace moldau::node
