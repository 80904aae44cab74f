#pragma once
// Committed offsets: what is answered to commits, fetches and deletions, and which have expired. Functions over a
// group; offsets themselves change by replay alone.

#include <moldau/protocol/error_code.h>

#include "group_state.h"
#include "turn.h"

namespace moldau::coordinator::offsets {

// `Request` is OffsetCommitRequest or TxnOffsetCommitRequest: offsets of a transaction follow the same rules.

/// Everything refused with one error.
template <class Request>
Request::Response refuse_commit(const Request& request, protocol::ErrorCode error);
/// Of a partition that is named several times the last offset counts. Requires: who asks may commit.
template <class Request>
Request::Response commit(Turn& turn, const Group& group, const Request& request);

/// A tombstone was replayed.
void forget(Group& group, std::string_view topic, PartitionIndex partition);
/// Offsets that were committed after those of the transaction stay.
void end_transaction(Group& group, ProducerId producer, bool commit);

/// `group` null: nothing is committed. Topics absent: all that is committed.
OffsetsOfGroup fetch(const Group* group, const FetchOffsets& request);

/// Offsets of topics that members consume stay.
protocol::OffsetDeleteResponse remove(Turn& turn, const Group& group, const protocol::OffsetDeleteRequest& request);
/// All of them.
void remove_all(Turn& turn, const Group& group);
void remove_topics(Turn& turn, const Group& group, const std::vector<ForgetTopics::Topic>& topics);

/// Writes tombstones for offsets that have expired, and for the group if it has neither offsets nor members then.
void expire(Turn& turn, const Group& group);

}  // namespace moldau::coordinator::offsets
