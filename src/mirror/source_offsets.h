#pragma once
// Asks the leaders of a source where their logs and epochs begin and end.

#include <map>

#include <moldau/client/topic_partition.h>
#include <moldau/storage/leader_epoch_cache.h>

#include "source.h"

namespace moldau::mirror {

using client::TopicPartition;

struct EpochQuestion {
    LeaderEpoch current;  ///< of the leader
    LeaderEpoch asked;    ///< `current` gives the log's end, which may be after the high watermark
};
using EpochQuestions = std::map<TopicPartition, EpochQuestion>;

struct SourceOffset {
    protocol::ErrorCode error = protocol::ErrorCode::unknown_server_error;  ///< also if the response lacks it
    LeaderEpoch epoch = no_leader_epoch;
    Offset offset = no_offset;
};
using SourceOffsets = std::map<TopicPartition, SourceOffset>;

/// Both return an entry for each question. Without `leader`, the bootstrap broker is asked.
runtime::Task<Outcome<SourceOffsets>> ask_epoch_ends(client::Session& source, const EpochQuestions& questions,
                                                     std::optional<NodeId> leader = std::nullopt);
/// `query`: client::earliest_offset for the log starts, client::latest_offset for the high watermarks.
runtime::Task<Outcome<SourceOffsets>> ask_log_bounds(client::Session& source, const EpochQuestions& questions,
                                                     Timestamp query);

/// Asks the leaders for the first offset at or after a time, or for one of the bounds above. no_offset: no record is as
/// late. Returns an entry for each query. Requires: the session's metadata has the topics.
runtime::Task<Outcome<SourceOffsets>> ask_leaders_for_offsets(client::Session& source,
                                                              std::map<TopicPartition, Timestamp> queries,
                                                              bool reads_committed = false);

/// Returns the log ends of whole topics. Requires: the session's metadata has them.
runtime::Task<Outcome<std::map<std::string, std::vector<Offset>>>> ask_log_ends(client::Session& source,
                                                                                std::vector<std::string> topics);

}  // namespace moldau::mirror
