// The part of a round that compares the ends of the logs with the source's. It changes nothing.

#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/offsets.h>

#include "source_offsets.h"
#include "sync/round.h"

namespace moldau::mirror {

using metadata::MirrorState;
using protocol::ErrorCode;
using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

using OffsetQueries = std::map<TopicPartition, Timestamp>;

class LogRound {
 public:
    explicit LogRound(Round& round) : round_(round) {}

    Task<Outcome<>> run() {
        OffsetQueries queries;
        for (const auto& [name, retention] : round_.source_retentions) {
            const auto topic = round_.overview.topics.find(name);
            if (topic == round_.overview.topics.end()) continue;
            // This broker may learn of the end of a restore later than the command.
            if (topic->second.state == MirrorState::restoring)
                round_.report(round_problems::uncompared, name, "it is not compared while it is being restored");
            if (topic->second.state != MirrorState::mirroring) continue;
            for (std::int32_t index = 0; std::cmp_less(index, topic->second.partitions.size()); ++index) {
                const client::MirrorPartition* own = topic->second.find(index);
                if (own == nullptr)
                    note(round_problems::uncompared, {name, index},
                         "is not compared, because its leader has not responded");
                else if (own->replicated_end == no_offset)
                    note(round_problems::uncompared, {name, index},
                         "is not compared, because a follower has not reported yet");
                else if (own->highest_start > Offset(0) || own->open_transactions > 0)
                    queries[{name, index}] = client::earliest_offset;
            }
        }
        // After the offsets here were read, so that a deletion at the source cannot look like a loss.
        MOLDAU_CO_TRY(starts, co_await ask(std::move(queries)));
        MOLDAU_CO_CHECK(co_await compare_starts(starts));
        MOLDAU_CO_CHECK(co_await compare_transactions(starts));
        for (auto& [key, message] : findings_) round_.report(key.first, key.second, std::move(message));
        co_return Outcome<>();
    }

 private:
    const client::MirrorPartition& own(const TopicPartition& name) const {
        return *round_.overview.topics.at(name.topic).find(name.partition);
    }

    /// Keeps the first finding of each kind for a topic.
    void note(std::string_view kind, const TopicPartition& name, std::string_view text) {
        findings_.try_emplace({kind, name.topic}, fmt::format("partition {} {}", name.partition, text));
    }

    /// Leaves out the partitions whose leaders have not responded.
    Task<Outcome<client::PartitionOffsets>> ask(OffsetQueries queries, bool reads_committed = false) {
        MOLDAU_CO_TRY(responses, co_await ask_leaders_for_offsets(round_.source, std::move(queries), reads_committed));
        client::PartitionOffsets offsets;
        for (const auto& [name, response] : responses) {
            if (response.error == ErrorCode::none) {
                offsets[name] = response.offset;
            } else {
                note(round_problems::uncompared, name,
                     fmt::format("is not compared, because the source responds with {}", name_of(response.error)));
            }
        }
        co_return offsets;
    }

    /// Returns those of `partitions` that lack a record which the retention would keep. The segments of the clusters
    /// differ, so equal settings delete at different times.
    Task<Outcome<client::PartitionOffsets>> find_unexpired(client::PartitionOffsets partitions, bool is_by_source) {
        OffsetQueries queries;
        for (const auto& [name, offset] : partitions) {
            const auto value_of = [&](std::string_view key) { return round_.config.topic_value(name.topic, key); };
            const Retention retention =
                is_by_source ? round_.source_retentions.at(name.topic) : Retention::of(value_of);
            const bool is_tiered = value_of("remote.storage.enable") == "true";
            if (!retention.is_full(is_tiered ? -1 : own(name).size_bytes))
                queries[name] = retention.kept_from(round_.now());
        }
        MOLDAU_CO_TRY(first_kept, co_await ask(std::move(queries)));
        std::erase_if(first_kept, [this](const auto& each) {
            return each.second == no_offset || each.second >= own(each.first).highest_start;
        });
        co_return first_kept;
    }

    Task<Outcome<>> compare_starts(client::PartitionOffsets starts) {
        std::erase_if(starts, [this](const auto& each) { return each.second >= own(each.first).highest_start; });
        MOLDAU_CO_TRY(kept_there, co_await find_unexpired(std::move(starts), true));
        MOLDAU_CO_TRY(kept_here, co_await find_unexpired(kept_there, false));
        for (const auto& [name, first] : kept_there) {
            const std::string lack =
                fmt::format("lacks the source's offsets {} to {}", first, own(name).highest_start - 1);
            if (kept_here.contains(name)) {
                note(round_problems::older, name, lack + "; 'moldau mirror restore' copies the topic again");
            } else {
                note(round_problems::expired, name, lack + ", because its retention here is shorter");
            }
        }
        co_return Outcome<>();
    }

    /// Every transaction that began before the source's stable end has its marker before the high watermark that the
    /// source names afterwards.
    Task<Outcome<>> compare_transactions(const client::PartitionOffsets& starts) {
        OffsetQueries queries;
        for (const auto& [name, start] : starts)
            if (const auto& partition = own(name); partition.open_transactions > 0 && partition.stable_end >= start &&
                                                   partition.phase == protocol::MirrorPhase::copying)
                queries[name] = client::latest_offset;
        MOLDAU_CO_TRY(stable_ends, co_await ask(queries, true));
        MOLDAU_CO_TRY(ends, co_await ask(queries));
        for (const auto& [name, end] : ends)
            if (const auto stable = stable_ends.find(name);
                stable != stable_ends.end() && own(name).high_watermark >= end && own(name).stable_end < stable->second)
                note(round_problems::deletions, name,
                     fmt::format("has an open transaction at offset {} whose marker the source has removed; 'moldau "
                                 "mirror restore' copies the topic again",
                                 own(name).stable_end));
        co_return Outcome<>();
    }

    Round& round_;
    std::map<std::pair<std::string_view, std::string>, std::string> findings_;  ///< by kind and topic
};

/// Returns whether the source has the topic that this one was copied from, and still takes records for it.
bool has_writable_source(const Round& round, const std::string& name, MirrorState state) {
    if (state == MirrorState::promoted) return round.promoted_topics.contains(name);
    const client::TopicInfo* source = round.source.topic(name);
    return source != nullptr && obstacle_at_source(source, metadata::mirror_topic_of(*round.image, name)).empty();
}

}  // namespace

Task<Outcome<>> compare_logs(Round& round) {
    LogRound logs(round);
    co_return co_await logs.run();
}

Task<Outcome<>> watch_idle_topics(Round& round) {
    std::vector<std::string> names;
    for (const auto& [name, topic] : round.overview.topics) {
        const bool is_idle = topic.state == MirrorState::paused || topic.state == MirrorState::promoted;
        if (topic.mirror == round.mirror && is_idle && has_writable_source(round, name, topic.state))
            names.push_back(name);
    }
    MOLDAU_CO_TRY(ends, co_await ask_log_ends(round.source, std::move(names)));
    for (const auto& [name, source_ends] : ends) {
        const client::MirroredTopic& topic = round.overview.topics.at(name);
        const bool is_paused = topic.state == MirrorState::paused;
        std::int64_t missing = 0;
        for (std::int32_t index = 0; std::cmp_less(index, source_ends.size()); ++index) {
            const client::MirrorPartition* own = topic.find(index);
            Offset copied_end = std::cmp_less(index, topic.partitions.size()) ? no_offset : Offset(0);
            if (own != nullptr) copied_end = is_paused ? own->high_watermark : own->own_start;
            if (copied_end != no_offset)
                missing += std::max<std::int64_t>(source_ends[static_cast<std::size_t>(index)] - copied_end, 0);
        }
        if (missing > 0 && is_paused)
            round.report(round_problems::paused, name,
                         fmt::format("it is paused, and {} behind the source", counted(missing, "record")));
        if (missing > 0 && !is_paused)
            round.report(round_problems::source_ahead, name,
                         fmt::format("the source has {} not copied before the promotion",
                                     counted(missing, "record that was", "records that were")));
    }
    co_return Outcome<>();
}

}  // namespace moldau::mirror
