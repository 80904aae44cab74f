#pragma once
// What is known of a group: what the log says (hard state, made by replay alone), and its round of the classic
// protocol.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>

#include "classic/classic_group.h"
#include "group_kind.h"

namespace moldau::coordinator {

/// A member as the last GroupMetadata record has it.
struct StoredMember {
    std::optional<std::string> instance_id{};
    std::string client_id{};
    std::string client_host{};
    std::int32_t rebalance_timeout_ms = 0;
    std::int32_t session_timeout_ms = 0;
    Bytes subscription{};  ///< for the group's protocol
    Bytes assignment{};
};

/// The last GroupMetadata record.
struct StoredMetadata {
    std::string protocol_type{};  ///< empty: none
    std::int32_t generation = 0;
    std::optional<std::string> protocol{};
    std::optional<std::string> leader{};
    Timestamp state_since = no_timestamp;
    std::map<std::string, StoredMember, std::less<>> members{};
    /// The record follows the tombstones of a consumer group, so that its members have not joined since. Not stored.
    bool replaces_consumers = false;
};

/// The last OffsetCommit record of a partition.
struct CommittedOffset {
    Offset offset{0};
    LeaderEpoch leader_epoch = no_leader_epoch;
    std::string metadata{};
    Timestamp committed_at = no_timestamp;
    Timestamp expires_at = no_timestamp;  ///< asked for by old clients; none: the broker's retention counts
    TopicId topic_id{};                   ///< zero: not known
    Offset recorded_at = no_offset;       ///< of the record in __consumer_offsets
    Timestamp moved_at = no_timestamp;    ///< not stored; as in GroupStatus
    float offsets_per_second = 0;         ///< likewise
    CommitRhythm rhythm{};                ///< likewise
};

/// Notes whether and how fast the offset has moved. `present` may be a default one.
void replace_offset(CommittedOffset& present, CommittedOffset next);

using OffsetsOfTopic = std::map<PartitionIndex, CommittedOffset>;
using OffsetsByTopic = std::map<std::string, OffsetsOfTopic, std::less<>>;
/// Offsets that count once their transaction is committed.
using PendingOffsets = std::map<ProducerId, OffsetsByTopic>;

struct Group {
    std::string id{};
    std::optional<StoredMetadata> stored{};
    OffsetsByTopic offsets{};
    PendingOffsets pending{};
    ClassicGroup classic{};
    /// Null for a classic group, or offsets alone. If it is set, `classic` has no members.
    std::unique_ptr<ManagedGroup> managed{};

    GroupKind& kind() { return managed ? static_cast<GroupKind&>(*managed) : classic; }
    const GroupKind& kind() const { return managed ? static_cast<const GroupKind&>(*managed) : classic; }
    bool is(GroupType type) const { return kind().type() == type; }
    /// Returns null if the group is of another kind.
    template <class Kind>
    Kind* as() {
        return is(Kind::group_type) ? static_cast<Kind*>(managed.get()) : nullptr;
    }
    template <class Kind>
    const Kind* as() const {
        return is(Kind::group_type) ? static_cast<const Kind*>(managed.get()) : nullptr;
    }

    bool has_offsets() const { return !offsets.empty() || !pending.empty(); }
    bool is_pending(std::string_view topic, PartitionIndex partition) const {
        return std::ranges::any_of(pending, [&](const auto& transaction) {
            const auto found = transaction.second.find(topic);
            return found != transaction.second.end() && found->second.contains(partition);
        });
    }

    const StoredMember* stored_member(std::string_view member_id) const {
        if (!stored) return nullptr;
        return find_value(stored->members, member_id);
    }
};

using Groups = std::map<std::string, Group, std::less<>>;

}  // namespace moldau::coordinator
