#pragma once
// The promises of a share group, and whether they hold. Pure: clients report what they saw, and each function returns
// the promise that this breaks, or an empty text.
//
// A deposed leader may deliver duplicates until it learns of the change, and a late acknowledgement below the start
// offset succeeds without effect. Both are allowed.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>

#include "model.h"

namespace moldau::sim {

class QueueModel {
 public:
    using Broken = std::string;

    struct Rules {
        std::int16_t count_limit = 5;
        bool has_dead_letters = false;
        bool starts_at_latest = false;
        bool has_moving_replicas = false;  ///< a move between disks ends the locks, as a new leader epoch does
    };
    /// The offset alone is no name, because a record that was sent with acks=1 may lose it to another.
    struct Record {
        std::int32_t partition = 0;
        Offset offset{};
        RecordId id{};
        friend auto operator<=>(const Record&, const Record&) = default;
    };
    /// One request to a leader, with the bounds of the leader epoch in which it was served.
    struct Exchange {
        Model::Life life = 0;
        LeaderEpoch lowest_epoch = no_leader_epoch;
        LeaderEpoch highest_epoch{INT32_MAX};
        runtime::TimePoint sent_at{};
        runtime::TimePoint received_at{};
    };
    struct Delivery {
        Exchange fetch{};
        std::int16_t count = 0;
    };
    struct Letter {
        std::int32_t partition = 0;
        Offset offset{};
        std::int16_t count = 0;
        std::optional<RecordId> copy{};
    };

    explicit QueueModel(const Rules& rules) : rules_(rules) {}

    Broken delivered(const Record& record, const Delivery& delivery);
    /// The member's session and its lock have lasted from `delivery` to `until`.
    Broken was_held(const Record& record, const Delivery& delivery, runtime::TimePoint until) const;
    /// An acknowledgement is sent. It may take effect whether or not it is confirmed.
    void accepting(const Record& record) { histories_[record].may_be_accepted = true; }
    void rejecting(const Record& record);
    /// An accept or a reject has succeeded.
    void confirmed(const Record& record, const Exchange& exchange);
    /// The group was reset to offset 0.
    void reset();

    /// Checks the end of a run, in which the lag is 0. `records`: all that the group was to read.
    Broken check_whole(const std::vector<Record>& records, const std::vector<Letter>& letters) const;

 private:
    struct History {
        std::vector<Delivery> deliveries;
        std::optional<Exchange> confirmation;
        bool may_be_accepted = false;
        bool may_be_rejected = false;
        bool was_ever_rejected = false;  ///< also before a reset
    };

    /// Whether locks and counts may begin again within a leader epoch. A leader learns of a reset late.
    bool may_reload() const { return was_reset_ || rules_.has_moving_replicas; }
    const History& history_of(const Record& record) const;
    Broken check_letter(const Record& record, const Letter& letter) const;

    Rules rules_;
    std::map<Record, History> histories_;
    std::map<std::int32_t, Offset> first_delivered_;
    bool was_reset_ = false;
};

}  // namespace moldau::sim
