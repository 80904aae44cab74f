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
/// Without a rhythm, a reader counts as stopped only after Java's max.poll.interval.ms: 6 minutes by default.
constexpr std::int64_t unknown_time_in_stalls = 8;

/// A longer gap is taken for a pause of the topic, and not of the commits: 15 minutes by default.
constexpr std::int64_t longest_gap_in_stalls = 20;
/// So many deleted offsets at the end of a log may have been markers and aborted records, which no reader commits.
constexpr std::int64_t max_unreadable_tail = 100;

/// A lower rank comes first.
int rank_of(std::string_view kind) {
    if (kind == "missed" || kind == "retention") return 0;
    return kind == "no-commit" || kind == "unknown" ? 2 : 1;
}

class CauseSearch {
 public:
    CauseSearch(const GroupStatus& group, Timestamp now, std::int64_t stall_ms)
        : group_(group), now_(now), stall_ms_(stall_ms) {}

    void add_partition(const GroupStatus::Committed& position, const PositionFinding& finding) {
        check_range(position, finding);
        if (finding.unread_offset == no_offset || finding.waiting_ms < stall_ms_) return;
        const coordinator::GroupClient* reader =
            position.reader < 0 ? nullptr : &group_.readers[static_cast<std::size_t>(position.reader)];
        const bool is_committed = position.offset != no_offset;
        const std::int64_t still_ms = std::min(finding.waiting_ms, since(position.moved_at));
        const bool stands = still_ms >= stall_ms_;
        const bool is_overdue =
            stands && (!is_read(position) || has_missed_commits(position, finding.waiting_ms, still_ms));
        const auto add = [&](std::string_view kind, std::int64_t duration_ms, const coordinator::GroupClient* client) {
            return add_cause(kind, position, finding, duration_ms, client);
        };
        if (reader == nullptr && group_.state == "Stable") {
            // Without any assignment, the members use a protocol whose assignments are unknown here.
            if (stands && has_assignments_) add("no-reader", still_ms, nullptr);
            return;
        }
        if (is_committed && finding.deleted_in_ms >= 0 && (is_overdue || is_too_slow(position, finding)))
            add("retention", finding.deleted_in_ms, nullptr);
        if (const coordinator::Departures* departures = find_repeated_departures(is_overdue)) {
            LagCause* cause = add("rebalances", since(departures->times.back()), &departures->last);
            cause->departures = static_cast<std::int32_t>(departures->times.size());
            cause->reason = Text(departures->reason);
        }
        const std::int64_t unchanged_ms = since(group_.changed_at);
        if (group_.members == 0) {
            if (is_overdue) add(judge_without_members(position, still_ms), still_ms, nullptr);
        } else if (group_.awaited) {
            if (unchanged_ms >= stall_ms_) add("rebalances", unchanged_ms, &*group_.awaited);
        } else if (reader != nullptr && finding.is_throttled) {
            add("quota", finding.waiting_ms, reader);
        } else if (reader != nullptr && finding.blocking_producer != no_producer_id) {
            if (stands) add("transaction", still_ms, nullptr)->producer_id = finding.blocking_producer;
        } else if (reader != nullptr && is_overdue && unchanged_ms >= stall_ms_) {
            if (is_committed) {
                // A new member begins its own rhythm, however long the offset has stood before.
                if (unchanged_ms >= std::min(overdue_after_ms(position), still_ms) || finding.silent_ms >= stall_ms_)
                    add(judge_member(position, finding, still_ms), still_ms, reader);
            } else if (finding.was_fetched) {
                add("no-commit", std::min(still_ms, unchanged_ms), reader);
            }
        }
    }

    /// Returns them in the order of their urgency.
    std::vector<LagCause> finish() && {
        std::vector<LagCause> causes;
        for (auto& [key, entry] : causes_) causes.push_back(std::move(entry.cause));
        std::ranges::sort(causes, {}, [](const LagCause& each) {
            return std::tuple(rank_of(each.kind), -each.duration_ms, each.topic.view(), each.partition_index);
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

    /// Returns the time after which an offset has missed two of its usual moves; negative if its rhythm is unknown.
    std::int64_t overdue_after_ms(const GroupStatus::Committed& position) const {
        return std::min(position.rhythm.usual_gap_ms(), longest_gap_in_stalls * stall_ms_) * 5 / 2;
    }

    /// A client's background thread may commit once more after the application has hung. So the offset need not have
    /// stood for as long as its record has waited.
    bool has_missed_commits(const GroupStatus::Committed& position, std::int64_t waiting_ms,
                            std::int64_t still_ms) const {
        return waiting_ms >= overdue_after_ms(position) && still_ms >= overdue_after_ms(position) * 7 / 10;
    }

    /// A consumer that assigns its partitions itself is no member, and commits while the group is empty. Its first
    /// commit creates the group.
    bool is_self_assigned(const GroupStatus::Committed& position) const {
        return group_.members == 0 && since(position.committed_at) <= since(group_.changed_at) &&
               since(position.committed_at) < since_last_departure();
    }

    /// Returns whether somebody may be reading the partition, so that its next commit can be expected.
    bool is_read(const GroupStatus::Committed& position) const {
        return group_.members > 0 || is_self_assigned(position);
    }

    /// Requires for both: the offset is overdue by its rhythm, or has none.
    std::string_view judge_without_members(const GroupStatus::Committed& position, std::int64_t still_ms) const {
        if (!is_self_assigned(position)) return "no-member";
        if (position.rhythm.known_gaps() < 2 && still_ms < unknown_time_in_stalls * stall_ms_) return "unknown";
        return since(position.committed_at) < stall_ms_ ? "stuck" : "no-member";
    }

    /// One gap may be an accident, so it counts only for a member that has also stopped fetching. Fetches prove no
    /// progress, because librdkafka goes on fetching for an application that hangs.
    std::string_view judge_member(const GroupStatus::Committed& position, const PositionFinding& finding,
                                  std::int64_t still_ms) const {
        const int gaps = position.rhythm.known_gaps();
        const std::int64_t needed_silence_ms = gaps == 1 ? stall_ms_ : unknown_time_in_stalls * stall_ms_;
        const bool exceeds_each_rhythm = still_ms >= longest_gap_in_stalls * stall_ms_ * 5 / 2;
        return gaps >= 2 || finding.silent_ms >= needed_silence_ms || exceeds_each_rhythm ? "stuck" : "unknown";
    }

    /// Reports an offset that the log does not have.
    void check_range(const GroupStatus::Committed& position, const PositionFinding& finding) {
        if (finding.log_end != no_offset)
            add_cause("beyond-end", position, finding, since(position.committed_at), nullptr);
        // A single offset is usually the marker after the last transaction.
        const std::int64_t missed = finding.log_start == no_offset ? 0 : finding.log_start - position.offset;
        // A reader may have got the records, and commit them next.
        const bool may_commit = is_read(position) && since(position.moved_at) < (position.reader < 0 ? 0 : stall_ms_) +
                                                                                    overdue_after_ms(position);
        const bool may_be_at_end =
            position.reader >= 0 && finding.silent_ms < stall_ms_ && finding.waiting_ms < stall_ms_;
        if (missed > (may_be_at_end ? max_unreadable_tail : 1) && !may_commit)
            add_cause("missed", position, finding, since(position.moved_at), nullptr)->missed_offsets += missed;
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

    /// The partitions of one client, producer or topic share a cause.
    LagCause* add_cause(std::string_view kind, const GroupStatus::Committed& position, const PositionFinding& finding,
                        std::int64_t duration_ms, const coordinator::GroupClient* client) {
        const bool is_of_topic = kind == "no-reader" || kind == "missed" || kind == "beyond-end";
        Entry& entry = causes_[{kind, client, kind == "transaction" ? finding.blocking_producer : no_producer_id,
                                is_of_topic ? std::string_view(position.topic) : ""}];
        LagCause& cause = entry.cause;
        ++cause.partition_count;
        if (finding.waiting_ms <= entry.waiting_ms) return &cause;
        entry.waiting_ms = finding.waiting_ms;
        cause.kind = Text::borrow(kind);
        cause.topic = Text(position.topic);
        cause.partition_index = position.partition;
        cause.offset = kind == "missed" || kind == "beyond-end" ? position.offset : finding.unread_offset;
        cause.rhythm_ms = position.rhythm.usual_gap_ms();
        cause.log_end = finding.log_end;
        cause.is_silent = finding.silent_ms >= stall_ms_;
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
    const bool has_assignments_ =
        !group_.uncommitted.empty() ||
        std::ranges::any_of(group_.offsets, [](const GroupStatus::Committed& each) { return each.reader >= 0; });
    std::map<std::tuple<std::string_view, const coordinator::GroupClient*, ProducerId, std::string_view>, Entry>
        causes_;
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
