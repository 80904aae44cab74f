// ConsumerGroup as a ManagedGroup.

#include "../group_invariants.h"
#include "../records.h"
#include "consumer_protocol.h"

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

/// Members of consumer groups commit from these versions on: STALE_MEMBER_EPOCH is not known before.
constexpr std::int16_t first_commit_version_with_epochs = 9;
constexpr std::int16_t first_txn_commit_version_with_epochs = 6;

using PartitionSet = std::set<std::pair<TopicId, PartitionIndex>>;

/// Adds the partitions to `taken`, which must not have them.
void assert_exclusive(const Assignment& assignment, PartitionSet& taken) {
    for (const auto& [topic, partitions] : assignment) {
        for (const PartitionIndex index : partitions) {
            const bool has_one_owner = taken.emplace(topic, index).second;
            MOLDAU_ASSERT(has_one_owner);
        }
    }
}

}  // namespace

ErrorCode ConsumerGroup::check_commit(const Group& /*group*/, const protocol::OffsetCommitRequest& request,
                                      std::int16_t version, const metadata::Image& image) const {
    const consumer::Committer committer{.member_id = request.member_id,
                                        .epoch = request.generation_id_or_member_epoch,
                                        .knows_epochs = version >= first_commit_version_with_epochs};
    return consumer::CommitCheck(*this, committer).error_for(request, image);
}

ErrorCode ConsumerGroup::check_commit(const Group& /*group*/, const protocol::TxnOffsetCommitRequest& request,
                                      std::int16_t version, const metadata::Image& image) const {
    const std::int32_t epoch = request.generation_id_or_member_epoch;
    // The producer need not name a member.
    if (epoch < 0 && request.member_id.empty() && !request.group_instance_id) return ErrorCode::none;
    const consumer::Committer committer{.member_id = request.member_id, .epoch = epoch};
    const ErrorCode error = consumer::CommitCheck(*this, committer).error_for(request, image);
    const bool is_known = error != ErrorCode::stale_member_epoch || version >= first_txn_commit_version_with_epochs;
    return is_known ? error : ErrorCode::illegal_generation;
}

std::optional<Timestamp> ConsumerGroup::retained_from(const CommittedOffset& offset) const {
    return std::max(offset.committed_at, empty_since());
}

void ConsumerGroup::on_loaded(Turn& turn, Group& group) {
    consumer::on_loaded(turn, group);
}

void ConsumerGroup::on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) {
    consumer::on_write_failed(turn, group, key.member);
}

void ConsumerGroup::check_invariants(const Group& group, const Timers& timers) const {
    MOLDAU_ASSERT(target_epoch() <= epoch());
    PartitionSet held;
    PartitionSet targeted;
    // While the target is behind, the log may have taken only the first batches of the next one.
    const bool is_target_whole = target_epoch() == epoch();
    for (const auto& [member_id, member] : members()) {
        MOLDAU_ASSERT(member.progress.epoch <= target_epoch());
        assert_instance_held(*this, member.subscription.instance_id, member_id);
        // A member that falls silent loses its partitions.
        MOLDAU_ASSERT(timers.is_set({TimerKey::Kind::session, group.id, member_id}));
        assert_exclusive(held_partitions(member.progress), held);
        const SharedAssignment target = target_of(member_id);
        if (target && is_target_whole) assert_exclusive(*target, targeted);
    }
    for (const auto& [topic, index] : held) MOLDAU_ASSERT(is_held(topic, index));
}

}  // namespace moldau::coordinator
