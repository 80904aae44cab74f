#pragma once
// The interface between GroupMachine and the kinds of groups. It covers all that the kinds have in common: listing,
// offsets, timers, loading and deletion. The requests of a single kind are handled in that kind's folder.

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/coordinator/group_machine.h>

#include "departure_log.h"

namespace moldau::coordinator {

struct CommittedOffset;
struct Group;
struct GroupRecordKey;
struct TimerKey;
struct Turn;
class Timers;

/// The members of one group. A `group` parameter is the Group that owns this object.
class GroupKind {
 public:
    virtual ~GroupKind() = default;

    virtual GroupType type() const = 0;
    /// Returns the protocol type that ListGroups reports.
    virtual std::string_view listed_protocol_type() const { return name_of(type()); }
    /// Returns the state as Kafka's tools name it. The text is static.
    virtual std::string_view state_name() const = 0;
    virtual std::size_t member_count() const = 0;
    /// Returns whether the group may be deleted.
    virtual bool is_empty() const = 0;
    /// The offsets of a subscribed topic neither expire nor can be deleted.
    virtual bool is_subscribed_to(std::string_view topic) const = 0;

    // Offsets. Each check returns the error for the whole request, or none.

    virtual protocol::ErrorCode check_commit(const Group& group, const protocol::OffsetCommitRequest& request,
                                             std::int16_t version, const metadata::Image& image) const = 0;
    virtual protocol::ErrorCode check_commit(const Group& group, const protocol::TxnOffsetCommitRequest& request,
                                             std::int16_t version, const metadata::Image& image) const = 0;
    virtual protocol::ErrorCode check_fetch(const std::optional<protocol::Text>& /*member_id*/,
                                            std::int32_t /*epoch*/) const {
        return protocol::ErrorCode::none;
    }
    virtual protocol::ErrorCode check_offset_delete() const { return protocol::ErrorCode::none; }
    /// Returns when the retention of the offset began, or nullopt if it does not expire in the group's state.
    virtual std::optional<Timestamp> retained_from(const CommittedOffset& offset) const = 0;
    /// Returns whether the group is deleted once it has neither members nor offsets.
    virtual bool expires() const { return true; }

    /// Starts the timers of the members, after the log was replayed.
    virtual void on_loaded(Turn& turn, Group& group) = 0;
    virtual void on_timer(Turn& turn, Group& group, const TimerKey& key) = 0;
    /// Writes tombstones for all records of the group except its offsets, and cancels its timers.
    virtual void remove(Turn& turn, const Group& group) const = 0;
    /// Asserts that members, assignments and timers agree.
    virtual void check_invariants(const Group& group, const Timers& timers) const = 0;

    DepartureLog departures;

 protected:
    GroupKind() = default;
    GroupKind(const GroupKind&) = default;
    GroupKind& operator=(const GroupKind&) = default;
};

/// A group whose assignment the coordinator computes: every kind but the classic one. The first of its records that is
/// replayed creates it, and the tombstone of its epoch destroys it. Only replay changes its hard state.
class ManagedGroup : public GroupKind {
 public:
    /// Requires: the key is of this group's type. Errors: corrupt.
    virtual Result<> replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) = 0;
    /// Requires: the key is of this group's type and does not end the group.
    virtual void replay_tombstone(const GroupRecordKey& key) = 0;
    /// The record with this key could not be written: restores the timers that its decision has changed.
    virtual void on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) = 0;
    /// Returns whether a JoinGroup may replace this group with a classic one.
    virtual bool gives_way_to_classic() const = 0;

    Timestamp epoch_raised_at = no_timestamp;
};

/// Returns a group without members. Requires: `type` is not classic.
std::unique_ptr<ManagedGroup> make_managed_group(GroupType type);

/// Returns the error for a commit to a group that does not exist. Older versions do not know GROUP_ID_NOT_FOUND.
protocol::ErrorCode unknown_group_error(const protocol::OffsetCommitRequest& request, std::int16_t version);
protocol::ErrorCode unknown_group_error(const protocol::TxnOffsetCommitRequest& request, std::int16_t version);

}  // namespace moldau::coordinator
