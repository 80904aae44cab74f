#pragma once
// Asks the brokers about their mirrors, and changes the settings of mirrors and their topics. On the session's shard.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/admin/configs.h>
#include <moldau/client/topic_partition.h>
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
    Offset stable_end = no_offset;  ///< the last stable offset. This and the next two are unknown for an older leader
    std::int64_t size_bytes = -1;   ///< of its local segments
    bool has_caught_up = false;     ///< once under this leader; until then `lag_ms` is too low
    /// The highest log start of all replicas. A deletion may have reached only some, and any of them may lead next.
    Offset highest_start{0};

    /// Returns `nullopt` unless it is being copied, because the source may have any number of further records.
    std::optional<std::int64_t> lag_records() const {
        if (phase != protocol::MirrorPhase::copying) return std::nullopt;
        return std::max<std::int64_t>(source_end - high_watermark, 0);
    }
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
    /// Returns `nullopt` if that of a partition is unknown.
    std::optional<std::int64_t> lag_records() const;
    /// Returns the largest; `nullopt` if nothing is copied.
    std::optional<std::int64_t> lag_ms() const;
};

/// The kinds of RoundProblem, with their subjects.
namespace round_problems {
inline constexpr std::string_view round = "round";                 ///< none: the whole round has failed
inline constexpr std::string_view conflict = "conflict";           ///< a topic
inline constexpr std::string_view topic = "topic";                 ///< a topic
inline constexpr std::string_view source_ahead = "source-ahead";   ///< a promoted topic
inline constexpr std::string_view offsets = "offsets";             ///< a group, or none
inline constexpr std::string_view incomplete = "incomplete";       ///< a topic; passes by itself
inline constexpr std::string_view uncompared = "uncompared";       ///< a topic that may lack older records
inline constexpr std::string_view acls = "acls";                   ///< none
inline constexpr std::string_view acls_stopped = "acls-stopped";   ///< none; they are equal so far
inline constexpr std::string_view replicas = "replicas";           ///< none; only a warning
inline constexpr std::string_view paused = "paused";               ///< a paused topic that lacks records
inline constexpr std::string_view resetting = "resetting";         ///< an attached topic whose groups are not reset yet
inline constexpr std::string_view in_use = "in-use";               ///< the same, because a group has members here
inline constexpr std::string_view older = "older-records";         ///< a topic that lacks them
inline constexpr std::string_view expired = "expired";             ///< the same, by its own shorter retention
inline constexpr std::string_view deletions = "missed-deletions";  ///< a compacted topic
inline constexpr std::string_view unverified = "unverified";       ///< a compacted topic that may have missed some
inline constexpr std::string_view unwatched = "unwatched";  ///< the same, because tombstones live too briefly to tell
inline constexpr std::string_view undecided = "undecided";  ///< the same, and its records cannot tell either
inline constexpr std::string_view group =
    "group";  ///< a topic in which a group would skip or repeat; also `incomplete`
inline constexpr std::string_view records = "records";  ///< a topic with other records than the source's
inline constexpr std::string_view schemas = "schemas";  ///< a topic whose records might decode as something else
inline constexpr std::string_view schemas_pending = "schemas-pending";  ///< a topic, or none; passes by itself
inline constexpr std::string_view schemas_hidden = "schemas-hidden";    ///< none; only a warning
}  // namespace round_problems

struct RoundProblem {
    std::string kind;
    std::string subject;
    std::string message;

    bool needs_operator() const;
    bool is_warning() const { return kind == round_problems::replicas || kind == round_problems::schemas_hidden; }
    std::string to_text() const;
    friend auto operator<=>(const RoundProblem&, const RoundProblem&) = default;
};

struct MirrorInfo {
    std::map<std::string, std::string> settings{};  ///< by their short keys
    std::optional<std::int64_t> round_age_ms{};     ///< absent if the broker that runs the rounds has not responded
    std::vector<RoundProblem> problems{};           ///< of the last round
    std::vector<std::int32_t> taken_schema_ids{};   ///< from synchronize_schemas(), ascending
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
/// What an attachment and a restore would change in the topics that are writable here.
struct AttachmentPreview {
    struct Setting {
        std::string topic;
        std::string name;
        std::string before;
        std::string after;
        bool was_own = false;  ///< otherwise the topic has inherited `before`
    };
    struct GroupOffset {
        std::string group;
        TopicPartition partition;
        Offset before;  ///< no_offset if it has none; likewise `after`
        Offset after;
        bool is_share = false;
    };
    /// Of a log's start, or of an ACL.
    struct Other {
        std::string topic;
        std::string text;
        std::string before;
        std::string after;
    };

    std::vector<Setting> settings{};
    std::vector<GroupOffset> offsets{};
    /// The first and the end of the offsets that the source lacks; no_offset if one is unknown.
    std::map<TopicPartition, std::pair<Offset, Offset>> own_records{};
    std::vector<Other> others{};
};

/// Takes `changes` as check_mirror() does.
runtime::Task<Outcome<AttachmentPreview>> preview_attachment(Session& session, std::string mirror,
                                                             MirrorChanges changes);
/// Returns the present log ends of the source, for the mirror's copies.
runtime::Task<Outcome<SourceInfo>> fetch_source_ends(Session& session, std::string mirror);
/// Completes after a whole round, with its problems.
runtime::Task<Outcome<MirrorInfo>> synchronize_mirror(
    Session& session, std::string mirror, protocol::MirrorAction action = protocol::MirrorAction::synchronize);
/// Completes once the mirror has copied the schemas that the source now has for `topics`, with the problems of that.
runtime::Task<Outcome<MirrorInfo>> synchronize_schemas(Session& session, std::string mirror,
                                                       std::vector<std::string> topics);

struct RecordProgress {
    std::int64_t comparison = 0;  ///< 0 once it has ended
    std::int64_t compared_offsets = 0;
    std::vector<RoundProblem> differences{};  ///< at the end
};
/// Lets a broker compare the records of mirrored topics with the source's for about a second. `comparison`: of the last
/// response; 0 begins.
runtime::Task<Outcome<RecordProgress>> compare_mirrored_records(Session& session, std::string mirror,
                                                                std::vector<std::string> topics,
                                                                std::int64_t comparison);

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
