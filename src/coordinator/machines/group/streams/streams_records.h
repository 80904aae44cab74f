#pragma once
// Writes the records of streams groups in __consumer_offsets, in Apache Kafka's format.

#include <string_view>

#include "../records.h"
#include "streams_group.h"

namespace moldau::coordinator::streams {

Record write_epoch(std::string_view group_id, const GroupEpoch& epoch);
Record write_topology(std::string_view group_id, const Topology& topology);
Record write_target_epoch(std::string_view group_id, std::int32_t epoch, Timestamp computed_at);
Record write_target(std::string_view group_id, std::string_view member_id, const Tasks& target);
Record write_metadata(std::string_view group_id, std::string_view member_id, const MemberMetadata& metadata);
Record write_progress(std::string_view group_id, std::string_view member_id, const Progress& progress);

}  // namespace moldau::coordinator::streams
