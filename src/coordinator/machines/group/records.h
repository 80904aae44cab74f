#pragma once
// The records of __consumer_offsets: which kind a key is of, and how groups and offsets are written. A key is the
// kind's number (i16) and the message, a value its version (i16) and the message, as Apache Kafka's.

#include <cstdint>
#include <span>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/coordinator/machine.h>
#include <moldau/protocol/record.h>
#include <moldau/protocol/records/offset_commit_key.h>

#include "group_state.h"

namespace moldau::coordinator {

/// What a key says. Borrows from the record.
struct GroupRecordKey {
    enum class Kind : std::uint8_t {
        offset_commit,
        group_metadata,  ///< of a classic group
        consumer_epoch,  ///< of a consumer group, as all that follow
        consumer_partition_metadata,
        consumer_subscription,
        consumer_target_epoch,
        consumer_target,
        consumer_progress,
        consumer_regex,
        share_epoch,  ///< of a share group, as all that follow
        share_subscription,
        share_target_epoch,
        share_target,
        share_progress,
        share_state_partitions,
        streams_epoch,  ///< of a streams group, as all that follow
        streams_metadata,
        streams_target_epoch,
        streams_target,
        streams_progress,
        streams_topology,
        other,
    };
    Kind kind = Kind::other;
    /// The tombstone of a managed group's epoch ends the group.
    bool is_group_epoch() const {
        return kind == Kind::consumer_epoch || kind == Kind::share_epoch || kind == Kind::streams_epoch;
    }
    std::optional<GroupType> type{};  ///< of the group that the record describes; nullopt for offsets and other records
    protocol::Text group;
    protocol::Text topic;         ///< of offset_commit
    PartitionIndex partition{0};  ///< of offset_commit
    protocol::Text member;        ///< of a managed group's member; of consumer_regex the expression
};

/// Errors: corrupt.
Result<GroupRecordKey> read_key(ByteView key);
Result<StoredMetadata> read_group_metadata(ByteView value);
Result<CommittedOffset> read_offset_commit(ByteView value);

/// `member` names the member or the regular expression, where the kind has one. Requires: a kind that describes a
/// group.
Bytes write_key(GroupRecordKey::Kind kind, std::string_view group_id, std::string_view member = {});
Record tombstone(GroupRecordKey::Kind kind, std::string_view group_id, std::string_view member = {});
Record write_group_metadata(std::string_view group_id, const StoredMetadata& metadata);
Record group_tombstone(std::string_view group_id);
Record write_offset_commit(std::string_view group_id, std::string_view topic, PartitionIndex partition,
                           const CommittedOffset& offset);
Record offset_tombstone(std::string_view group_id, std::string_view topic, PartitionIndex partition);

}  // namespace moldau::coordinator
