#pragma once
// The operations that change the states of a mirror's topics (docs/operating/mirroring.md). Each reads the present
// state, takes the next step and waits, until it is done or its time is over. So each may be repeated. On the session's
// shard.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

struct MirrorOperation {
    Session& session;
    std::string mirror;
    std::vector<std::string> topics;
    runtime::TimePoint deadline;  ///< then it fails with FailureKind::timed_out, and names what it waited for
    std::function<void(const std::string& reason)> on_waiting = [](const std::string&) {};
    bool is_for_all = false;    ///< a selected topic of the source that is not copied is a difference too
    bool accepts_loss = false;  ///< it goes on despite differences that it does not remove
    /// The topics whose records it has found equal. All copies of the operation share the set.
    std::shared_ptr<std::set<TopicId>> verified = std::make_shared<std::set<TopicId>>();
};

runtime::Task<Outcome<>> pause_copies(MirrorOperation operation);
runtime::Task<Outcome<>> resume_copies(MirrorOperation operation);

/// Makes the copies writable once they have all records and group offsets of the source. Returns the groups that still
/// have members there.
runtime::Task<Outcome<std::vector<std::string>>> promote_copies(MirrorOperation operation);
/// Makes the copies writable at once, without the source.
runtime::Task<Outcome<>> fail_over(MirrorOperation operation);

/// Makes writable topics copies of the source's, and deletes nothing.
runtime::Task<Outcome<>> attach_topics(MirrorOperation operation);

struct DivergedTail {
    Offset first;
    Offset end;
};
using DivergedTails = std::map<TopicPartition, DivergedTail>;
/// Waits until each partition has been compared with the source's.
runtime::Task<Outcome<DivergedTails>> find_diverged_tails(MirrorOperation operation);

struct OffsetInTail {
    std::string group;
    bool is_share_group = false;
    bool has_members = false;
    PartitionOffsets present{};  ///< in these partitions
    PartitionOffsets lowered{};  ///< empty if it has members, and its offsets are before the tails so far
};
/// Returns the groups that would skip records if the tails were replaced by the source's records.
runtime::Task<Outcome<std::vector<OffsetInTail>>> find_groups_in_tails(Session& session, DivergedTails tails);
using SavedOffsetsHandler = std::function<void(const std::vector<OffsetInTail>&)>;
/// Lowers the offsets of these groups, lets the brokers save and remove the tails, and goes on copying. Then waits
/// for the reset of the groups, and copies topics again that lack older records or deletions. Before it replaces these,
/// `on_saved` gets the offsets that exist only in this process until it has returned them.
runtime::Task<Outcome<>> restore_copies(MirrorOperation operation, SavedOffsetsHandler on_saved = {});

/// Attaches the topics, and restores them unless `check_tails` fails for the records that this would remove.
runtime::Task<Outcome<>> rejoin_topics(MirrorOperation operation,
                                       std::function<runtime::Task<Outcome<>>(const DivergedTails&)> check_tails,
                                       SavedOffsetsHandler on_saved = {});

/// Exchanges the roles of two Moldau clusters without losing a record. `back`: the same topics in the source's mirror
/// of this cluster.
runtime::Task<Outcome<>> switch_roles(MirrorOperation operation, MirrorOperation back);
/// Returns whether a switch has left some of the source's topics frozen.
runtime::Task<Outcome<bool>> has_frozen_topics(MirrorOperation back);
/// Makes the source writable again, for the topics that a switch has not promoted yet.
runtime::Task<Outcome<>> cancel_switch(MirrorOperation operation, MirrorOperation back);

}  // namespace moldau::client
