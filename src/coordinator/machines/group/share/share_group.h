#pragma once
// A share group (KIP-932) as its coordinator knows it: members, their partitions, and the partitions that have state at
// the share coordinators. Several members may have the same partition, so nothing is revoked: a member gets its target
// with its next heartbeat. Only replay changes the fields.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "../group_kind.h"
#include "../timers.h"
#include "simple_assignor.h"

namespace moldau::coordinator {

struct ShareSubscription {
    std::optional<std::string> rack_id{};
    std::string client_id{};
    std::string client_host{};
    std::vector<std::string> topics{};  ///< sorted
    friend bool operator==(const ShareSubscription&, const ShareSubscription&) = default;
};

struct ShareProgress {
    std::int32_t epoch = 0;
    std::int32_t previous_epoch = -1;
    SharedPartitions assigned{};
};

struct ShareMember {
    ShareSubscription subscription{};
    ShareProgress progress{};
};

/// Only initialized partitions are assigned.
struct StatePartitions {
    ShareTopics initializing{};
    ShareTopics initialized{};
    ShareTopics deleting{};  ///< without partitions
    friend bool operator==(const StatePartitions&, const StatePartitions&) = default;
};

class ShareGroup final : public ManagedGroup {
 public:
    static constexpr GroupType group_type = GroupType::share;

    std::int32_t epoch() const { return epoch_; }
    std::uint64_t metadata_hash() const { return metadata_hash_; }
    std::int32_t target_epoch() const { return target_epoch_; }
    Timestamp assigned_at() const { return assigned_at_; }
    const std::map<std::string, ShareMember, std::less<>>& members() const { return members_; }
    const ShareAssignments& targets() const { return targets_; }
    const StatePartitions& state_partitions() const { return state_partitions_; }

    /// Removes deleted topics from the state partitions. The share coordinators delete their state by themselves.
    void forget_topics(Turn& turn, const Group& group, const std::vector<ForgetTopics::Topic>& topics) const;

    GroupType type() const override { return group_type; }
    std::string_view state_name() const override { return members_.empty() ? "Empty" : "Stable"; }
    std::size_t member_count() const override { return members_.size(); }
    bool is_empty() const override { return members_.empty(); }
    bool is_subscribed_to(std::string_view /*topic*/) const override { return false; }  // it has no committed offsets

    protocol::ErrorCode check_commit(const Group& /*group*/, const protocol::OffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& /*image*/) const override {
        return unknown_group_error(request, version);
    }
    protocol::ErrorCode check_commit(const Group& /*group*/, const protocol::TxnOffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& /*image*/) const override {
        return unknown_group_error(request, version);
    }
    protocol::ErrorCode check_offset_delete() const override { return protocol::ErrorCode::group_id_not_found; }
    std::optional<Timestamp> retained_from(const CommittedOffset& /*offset*/) const override { return std::nullopt; }
    bool expires() const override { return false; }
    bool gives_way_to_classic() const override { return false; }

    void on_loaded(Turn& turn, Group& group) override;
    void on_timer(Turn& turn, Group& group, const TimerKey& key) override;
    void on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) override;
    void remove(Turn& turn, const Group& group) const override;
    void check_invariants(const Group& group, const Timers& timers) const override;

    Result<> replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) override;
    void replay_tombstone(const GroupRecordKey& key) override;

 private:
    std::int32_t epoch_ = 1;
    std::uint64_t metadata_hash_ = 0;
    std::int32_t target_epoch_ = 1;
    Timestamp assigned_at_{0};
    std::map<std::string, ShareMember, std::less<>> members_;
    ShareAssignments targets_;
    StatePartitions state_partitions_;
};

}  // namespace moldau::coordinator
