#pragma once
// Asks the brokers about their mirrors, and changes the settings of mirrors and their topics. On the session's shard.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/admin/configs.h>
#include <moldau/metadata/mirror_state.h>
#include <moldau/protocol/mirror_codes.h>

namespace moldau::client {

/// A partition as its leader reports it.
struct MirrorPartition {
    NodeId leader = no_node;
    protocol::MirrorPhase phase = protocol::MirrorPhase::idle;
    Offset log_start;
    Offset log_end;
    Offset high_watermark;
    Offset replicated_end;  ///< up to there all in-sync replicas agree with the leader; no_offset: not known yet
    Offset own_start;       ///< of a promoted topic: where its own records begin
    Offset source_end;      ///< the source's high watermark when it last responded; no_offset: it has not yet
    Offset common_end;      ///< if it has diverged
    std::int32_t open_transactions = 0;
    std::int64_t lag_ms = -1;
    std::string problem{};

    std::int64_t lag_records() const { return std::max<std::int64_t>(source_end - high_watermark, 0); }
    bool needs_operator() const {
        return phase == protocol::MirrorPhase::diverged || phase == protocol::MirrorPhase::stopped;
    }
};

struct MirroredTopic {
    TopicId id;
    std::string mirror;
    metadata::MirrorState state = metadata::MirrorState::none;
    TopicId source_id;
    bool was_writable = false;
    std::int64_t epoch_sum = 0;  ///< of its partitions' leader epochs; it grows with each change of state
    std::vector<std::optional<MirrorPartition>> partitions{};  ///< absent if the present leader has not responded

    /// Null if the topic has no such partition, or it is absent.
    const MirrorPartition* find(std::int32_t index) const;
    std::int64_t lag_records() const;
    /// Returns the largest; `nullopt` if nothing is copied.
    std::optional<std::int64_t> lag_ms() const;
};

/// The kinds of RoundProblem, with their subjects.
namespace round_problems {
inline constexpr std::string_view round = "round";                ///< none: the whole round has failed
inline constexpr std::string_view conflict = "conflict";          ///< a topic
inline constexpr std::string_view topic = "topic";                ///< a topic
inline constexpr std::string_view source_ahead = "source-ahead";  ///< a promoted topic
inline constexpr std::string_view offsets = "offsets";            ///< a group, or none
inline constexpr std::string_view incomplete = "incomplete";      ///< a topic; passes by itself
inline constexpr std::string_view acls = "acls";                  ///< none
}  // namespace round_problems

struct RoundProblem {
    std::string kind;
    std::string subject;
    std::string message;

    bool needs_operator() const { return kind != round_problems::incomplete; }
    std::string to_text() const;
    friend auto operator<=>(const RoundProblem&, const RoundProblem&) = default;
};

struct MirrorInfo {
    std::map<std::string, std::string> settings{};  ///< by their short keys
    std::optional<std::int64_t> round_age_ms{};     ///< absent if the broker that runs the rounds has not responded
    std::vector<RoundProblem> problems{};           ///< of the last round
    std::vector<std::string> active_groups{};       ///< those that read its topics at the source
};

struct MirrorOverview {
    std::map<std::string, MirrorInfo> mirrors;
    std::map<std::string, MirroredTopic> topics;  ///< also promoted ones whose mirror was deleted
};

/// Asks all active brokers. Fails only if none responds.
runtime::Task<Outcome<MirrorOverview>> fetch_mirrors(Session& session);

struct SourceTopic {
    std::vector<Offset> log_ends;  ///< no_offset for a partition whose leader has not responded
    std::string note;
    bool is_attachable = false;  ///< this cluster has its source or a former copy of it
};

struct SourceInfo {
    std::string cluster_id;
    std::int32_t groups = 0;
    std::map<std::string, SourceTopic> topics{};
};

/// By short or full key; `nullopt` removes the setting.
using MirrorChanges = std::map<std::string, std::optional<std::string>>;

/// Lets every active broker try the source, with the mirror's settings as they would be after `changes`.
runtime::Task<Outcome<SourceInfo>> check_mirror(Session& session, std::string mirror, MirrorChanges changes);
/// Returns the present log ends of the source, for the mirror's copies.
runtime::Task<Outcome<SourceInfo>> fetch_source_ends(Session& session, std::string mirror);
/// Completes after a whole round, with its problems.
runtime::Task<Outcome<MirrorInfo>> synchronize_mirror(
    Session& session, std::string mirror, protocol::MirrorAction action = protocol::MirrorAction::synchronize);

/// Creates, changes or deletes a mirror's definition.
runtime::Task<Outcome<>> change_mirror(Session& session, std::string mirror, MirrorChanges changes, bool is_dry_run);

struct MirrorTopicChange {
    std::string topic;
    metadata::MirrorState expected_state;
    MirrorChanges settings;
    std::size_t partitions = 0;                     ///< each may get a record of metadata
    std::optional<std::int64_t> expected_epochs{};  ///< MirroredTopic::epoch_sum; shows a state that has come back
};

/// Each topic changes as a whole or not at all. Returns the failures by topic.
runtime::Task<Outcome<std::map<std::string, Failure>>> change_mirror_topics(Session& session,
                                                                            std::vector<MirrorTopicChange> changes);

}  // namespace moldau::client
