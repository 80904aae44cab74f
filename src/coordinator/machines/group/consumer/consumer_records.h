#pragma once
// The records of consumer groups in __consumer_offsets: how they are written. ConsumerGroup replays them.

#include <optional>
#include <string_view>

#include "../records.h"
#include "consumer_group.h"

namespace moldau::coordinator::consumer {

Record write_epoch(std::string_view group_id, std::int32_t epoch, std::uint64_t metadata_hash);
Record write_target_epoch(std::string_view group_id, std::int32_t epoch, Timestamp computed_at);
Record write_target(std::string_view group_id, std::string_view member_id, const Assignment& target);
Record write_subscription(std::string_view group_id, std::string_view member_id, const Subscription& subscription);
Record write_progress(std::string_view group_id, std::string_view member_id, const MemberProgress& progress);
Record write_regex(std::string_view group_id, std::string_view regex, const ResolvedRegex& resolved);

}  // namespace moldau::coordinator::consumer
