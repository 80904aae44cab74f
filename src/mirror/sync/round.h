#pragma once
// One round of a mirror: as a client of both clusters it brings topics, settings, group offsets and ACLs up to date.
// Every step may be repeated. An error is never taken for an empty list. On the first shard.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/group_client.h>

#include "core/round_plan.h"
#include "source.h"

namespace moldau::mirror {

/// The offsets that a group had committed at the source in the last round.
struct GroupMemory {
    client::PartitionOffsets offsets;
    bool is_settled = false;               ///< these offsets need no more work
    client::PartitionOffsets copied{};     ///< the offsets here that came from the source
    client::TopicPartitionSet vanished{};  ///< those of them that the source lacked in the last round
};

struct OffsetMemory {
    std::map<std::string, GroupMemory> groups;
    std::set<std::string> attached_topics;  ///< their offsets here date from the time when they were writable

    void on_attachment(const std::string& topic);
};

/// The results of comparisons of records, by the id of the topic here.
struct RecordVerdicts {
    std::map<TopicId, Timestamp> equal_at;
    std::map<TopicId, client::RoundProblem> differences;
};

struct RoundKind {
    bool is_full = false;        ///< it also compares settings and ACLs
    bool is_awaited = false;     ///< a command waits for it, and may promote next
    bool is_defining = false;    ///< 'mirror create' or 'mirror alter' waits for it
    bool compares_logs = false;  ///< implies `is_full`
};

struct Round {
    std::string mirror;
    metadata::MirrorSettings settings;
    Selection selection;
    std::shared_ptr<const metadata::Image> image;
    metadata::ConfigView config;
    const RecordVerdicts& verdicts;
    client::Session& source;  ///< with the metadata of all topics
    client::Session& local;
    RoundKind kind;

    std::vector<std::string> attached_topics{};
    std::set<std::string> promoted_topics{};               ///< whose source is no copy
    std::map<std::string, Retention> source_retentions{};  ///< of the topics that are being copied, in a full round
    client::MirrorOverview overview{};                     ///< of this cluster
    std::vector<client::RoundProblem> problems{};
    std::vector<std::string> active_groups{};  ///< at the source, with offsets in the mirror's topics

    bool has_topic_in(bool (*is_state)(metadata::MirrorState)) const {
        return std::ranges::any_of(overview.topics, [&](const auto& each) {
            return each.second.mirror == mirror && is_state(each.second.state);
        });
    }
    /// Returns whether this cluster has taken over some topics, or was their source.
    bool has_own_topic() const {
        return has_topic_in([](metadata::MirrorState state) { return !is_copy(state); });
    }
    /// A source that returns after a failover must not bring back topics that were deleted here.
    bool has_taken_over() const { return !kind.is_defining && has_own_topic() && !has_topic_in(metadata::is_copy); }
    bool has_running_topic() const {
        return has_topic_in([](metadata::MirrorState state) { return state != metadata::MirrorState::paused; });
    }
    Timestamp now() const { return local.shard().clock().wall_time(); }
    void report(std::string_view problem, std::string subject, std::string message) {
        problems.push_back({std::string(problem), std::move(subject), std::move(message)});
    }
};

/// The clients of this cluster's groups, which remember the coordinators from round to round.
struct LocalGroups {
    explicit LocalGroups(client::Session& session)
        : groups(session, [](const std::string&) {}),
          coordinators(session, client::CoordinatorKind::group, [](const std::string&) {}) {}
    client::GroupClient groups;
    client::Coordinators coordinators;
};

/// Returns the settings of the source's topics, or why one has none.
runtime::Task<Outcome<std::map<std::string, Outcome<SourceSettings>>>> ask_settings(client::Session& source,
                                                                                    std::vector<std::string> topics);

runtime::Task<Outcome<>> synchronize_topics(Round& round);
runtime::Task<void> synchronize_offsets(Round& round, LocalGroups& local, OffsetMemory& memory);
/// Reports mirrored topics that lack older records or markers.
runtime::Task<Outcome<>> compare_logs(Round& round);
/// Reports paused and promoted topics whose source has further records.
runtime::Task<Outcome<>> watch_idle_topics(Round& round);
/// Returns the ACLs of a cluster that the mirror manages.
runtime::Task<Outcome<std::set<metadata::Acl>>> selected_acls(client::Session& session, const Selection& selection);
runtime::Task<Outcome<>> synchronize_acls(Round& round);

}  // namespace moldau::mirror
