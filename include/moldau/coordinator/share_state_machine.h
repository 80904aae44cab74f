#pragma once
// The machine of a partition of __share_group_state: the stored state of share partitions. Pure.
//
// A ShareSnapshot record replaces the state of its key, and its tombstone deletes the key. A ShareUpdate record is
// merged into the state. The topic is not compacted; its start is moved up to the oldest snapshot in use.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <variant>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/coordinator/machine.h>
#include <moldau/protocol/record.h>
#include <moldau/share/state.h>

namespace moldau::coordinator {

/// server.properties' `share.coordinator.…`.
struct ShareStateOptions {
    std::int32_t updates_per_snapshot = 500;
    std::int64_t cold_snapshot_interval_ms = 300'000;
};

/// Asks for the offset before which no record of the log is needed. As every response, it waits for the commit.
struct FindPruneOffset {};

using ShareStateAnswer = std::variant<share::StateResult, Offset>;
using ShareStateOutput = Output<ShareStateAnswer>;

/// A share partition as monitoring sees it.
struct ShareStatus {
    share::ShareKey key;
    Offset start;
    std::int32_t finished = share::unknown_count;
};

class ShareStateMachine {
 public:
    using Answer = ShareStateAnswer;

    explicit ShareStateMachine(const ShareStateOptions& options) : options_(options) {}

    void handle(Ticket ticket, const share::StateRequest& request, const Caller& caller, const Context& context,
                ShareStateOutput& out);
    void handle(Ticket ticket, const FindPruneOffset& request, const Caller& caller, const Context& context,
                ShareStateOutput& out);

    /// Records of unknown kinds are skipped. Errors: corrupt.
    Result<> replay(const LogEntry& entry, const protocol::RecordView& record);
    void end_transaction(ProducerId /*producer*/, bool /*commit*/) {}  ///< its records are part of no transaction
    void on_loaded(const Context& context, ShareStateOutput& out);
    std::int64_t next_deadline_ms() const { return next_upkeep_ms_; }
    /// Writes tombstones for the keys of deleted topics, and new snapshots for keys that hold up the pruning.
    void tick(const Context& context, ShareStateOutput& out);
    /// Does nothing, because only replay() changes the state.
    void on_append_failed(std::span<const Record> /*records*/, const Context& /*context*/, ShareStateOutput& /*out*/) {}

    /// Returns up to `most` share partitions, beginning after the key `after`.
    std::vector<ShareStatus> statuses(const std::optional<share::ShareKey>& after, std::size_t most) const;

    /// Asserts that each state has its snapshot in the log, and no range before its start. For the simulator.
    void check_invariants() const;

 private:
    struct Stored {
        std::int32_t snapshot_epoch = 0;
        std::int32_t state_epoch = 0;
        LeaderEpoch leader_epoch = no_leader_epoch;
        Offset start = no_offset;
        std::int32_t finished = share::unknown_count;
        Timestamp created_at{0};
        Timestamp written_at{0};  ///< of the snapshot
        share::StateRanges ranges{};
        Offset snapshot_offset{0};  ///< of the snapshot in the log
        std::int32_t updates = 0;   ///< since the snapshot
    };
    struct Update {
        LeaderEpoch leader_epoch;
        Offset start;
        std::int32_t finished;
        std::vector<share::StateRange> ranges;
    };

    static void apply(const Update& update, Stored& stored);
    static Record snapshot_record(const share::ShareKey& key, const Stored& stored);
    static Record tombstone_record(const share::ShareKey& key);
    /// Returns an update record, or a snapshot if one is due.
    Record update_record(const share::ShareKey& key, const Stored& stored, const Update& update, Timestamp now) const;

    /// `stored` is null for a key without state.
    static share::StateResult check(const share::StateRequest& request, const Stored* stored, const Context& context);
    share::StateResult decide(const share::StateRequest& request, const Stored* stored, Timestamp now,
                              std::vector<Record>& records) const;
    Offset prune_offset() const;

    const ShareStateOptions options_;
    std::map<share::ShareKey, Stored> states_;
    Offset log_end_{0};
    std::int64_t next_upkeep_ms_ = never_ms;
};

}  // namespace moldau::coordinator
