#pragma once
// A group that Apache Kafka left in __consumer_offsets, of a type that Moldau does not serve. It reserves its id,
// because Apache Kafka could not load the partition if a group of another type had the same id.

#include "group_kind.h"

namespace moldau::coordinator {

class UnservedGroup final : public ManagedGroup {
 public:
    explicit UnservedGroup(GroupType type) : type_(type) {}

    GroupType type() const override { return type_; }
    bool is_served() const override { return false; }
    std::string_view state_name() const override { return "Dead"; }
    std::size_t member_count() const override { return 0; }
    bool is_empty() const override { return true; }
    bool is_subscribed_to(std::string_view /*topic*/) const override { return false; }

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

    void on_loaded(Turn& /*turn*/, Group& /*group*/) override {}
    void on_timer(Turn& /*turn*/, Group& /*group*/, const TimerKey& /*key*/) override {}
    void remove(Turn& /*turn*/, const Group& /*group*/) const override {}
    void check_invariants(const Group& /*group*/, const Timers& /*timers*/) const override {}

    Result<> replay(const GroupRecordKey& /*key*/, ByteView /*value*/, Timestamp /*written_at*/) override { return {}; }
    void replay_tombstone(const GroupRecordKey& /*key*/) override {}
    void on_write_failed(Turn& /*turn*/, const Group& /*group*/, const GroupRecordKey& /*key*/) override {}
    bool gives_way_to_classic() const override { return false; }

 private:
    GroupType type_;
};

}  // namespace moldau::coordinator
