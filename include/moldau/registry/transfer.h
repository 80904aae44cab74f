#pragma once
// Reads and extends a cluster's `_schemas` as a client, for restores and mirrors. On the session's shard.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/registry/merge.h>

namespace moldau::registry {

/// Names a state of `_schemas`.
struct Position {
    TopicId topic{};
    Offset end = no_offset;  ///< no_offset: the cluster has no such topic

    bool exists() const { return end != no_offset; }
    bool operator==(const Position&) const = default;
};

/// FailureKind::denied if the user may not describe the topic, which may not exist then.
runtime::Task<client::Outcome<Position>> find_position(client::Session& session);

/// Returns the last record of each key. `session` is closed afterwards. Requires: `position` exists.
runtime::Task<client::Outcome<std::vector<TopicRecord>>> read_records(client::Session& session, Position position);

/// Appends the records of a merge with the state at `position`, and creates the topic if necessary. The failure is
/// retriable if the topic has changed meanwhile. Some records may be appended then, so merge again.
runtime::Task<client::Outcome<>> append_records(client::Session& session, Position position,
                                                std::vector<TopicRecord> records);

/// Numbers and GUIDs of schemas, as text.
using IdTexts = std::set<std::string>;
/// Returns those of `ids` that the batches carry, each with the offset of its first record. Stops at a damaged batch.
/// It decompresses all records, so call it beside the shard.
std::map<std::string, Offset> find_carried_ids(ByteView batches, const IdTexts& ids);

}  // namespace moldau::registry
