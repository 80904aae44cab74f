// Checks commits and fetches of the offsets of a streams group, and decides when these expire.

#include <algorithm>

#include "../group_state.h"
#include "streams_group.h"

namespace moldau::coordinator::streams {
namespace {

using protocol::ErrorCode;

/// STALE_MEMBER_EPOCH is not known before these versions.
constexpr std::int16_t first_commit_version_with_epochs = 9;
constexpr std::int16_t first_txn_commit_version_with_epochs = 6;

/// Returns whether the member has had the partition's task as an active one since `epoch`.
bool has_owned_since(const StreamsGroup& group, const Progress& progress, std::string_view topic,
                     PartitionIndex partition, std::int32_t epoch) {
    const Subtopology* reader = group.topology() == nullptr ? nullptr : group.topology()->reader_of(topic);
    if (reader == nullptr) return false;
    const std::int32_t* since = find_task(progress.assigned[Role::active], reader->subtopology_id, partition);
    if (since == nullptr) since = find_task(progress.revoking[Role::active], reader->subtopology_id, partition);
    return since != nullptr && epoch >= *since;
}

/// A member's epoch may rise while its commit is on the way, so an earlier epoch is valid for the tasks that it kept.
template <class Request>
ErrorCode check_committer_epoch(const StreamsGroup& group, const Progress& progress, const Request& request) {
    const std::int32_t epoch = request.generation_id_or_member_epoch;
    if (epoch == progress.epoch) return ErrorCode::none;
    if (epoch > progress.epoch) return ErrorCode::stale_member_epoch;
    for (const auto& topic : request.topics)
        for (const auto& partition : topic.partitions)
            if (!has_owned_since(group, progress, topic.name, partition.partition_index, epoch))
                return ErrorCode::stale_member_epoch;
    return ErrorCode::none;
}

}  // namespace

ErrorCode StreamsGroup::check_commit(const Group& /*group*/, const protocol::OffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& /*image*/) const {
    // An administrator resets the offsets.
    if (request.generation_id_or_member_epoch < 0 && is_empty()) return ErrorCode::none;
    const StreamsMember* member = find(request.member_id);
    if (member == nullptr) return ErrorCode::unknown_member_id;
    if (version < first_commit_version_with_epochs) return ErrorCode::unsupported_version;
    return check_committer_epoch(*this, member->progress, request);
}

ErrorCode StreamsGroup::check_commit(const Group& /*group*/, const protocol::TxnOffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& /*image*/) const {
    const bool names_member = !request.member_id.empty() || request.group_instance_id;
    if (request.generation_id_or_member_epoch < 0 && (is_empty() || !names_member)) return ErrorCode::none;
    const StreamsMember* member = find(request.member_id);
    if (member == nullptr) return ErrorCode::unknown_member_id;
    const ErrorCode error = check_committer_epoch(*this, member->progress, request);
    const bool is_known = error == ErrorCode::none || version >= first_txn_commit_version_with_epochs;
    return is_known ? error : ErrorCode::illegal_generation;
}

ErrorCode StreamsGroup::check_fetch(const std::optional<protocol::Text>& member_id, std::int32_t member_epoch) const {
    if (!member_id && member_epoch < 0) return ErrorCode::none;
    const StreamsMember* member = find(member_id ? member_id->view() : std::string_view());
    if (member == nullptr) return ErrorCode::unknown_member_id;
    return member_epoch == member->progress.epoch ? ErrorCode::none : ErrorCode::stale_member_epoch;
}

std::optional<Timestamp> StreamsGroup::retained_from(const CommittedOffset& offset) const {
    // The last member raised the epoch when it left.
    return is_empty() ? std::max(offset.committed_at, epoch_raised_at_) : offset.committed_at;
}

}  // namespace moldau::coordinator::streams
