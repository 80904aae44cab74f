#pragma once
// This node's copy of the registry's state: replays the topic, and writes to it without a lock or an election
// (docs/internals/adr/0016-schemas-are-appended-conditionally.md). Owned by the registry; on its shard.

#include <atomic>
#include <functional>

#include <moldau/runtime/async.h>

#include "core/change.h"
#include "core/schemas.h"
#include "topic.h"

namespace moldau::registry {

struct ReplicaCounts {
    std::uint64_t writes = 0;
    std::uint64_t conflicts = 0;
    std::uint64_t skipped_records = 0;
};

class Replica {
 public:
    Replica(runtime::Shard& shard, Topic& topic) : shard_(shard), topic_(topic) {}

    /// Begins to follow the topic.
    void start();
    /// Fails the calls in progress and all later ones.
    runtime::Task<void> stop();

    /// Waits until the store has all records that the leader had committed at the call.
    runtime::Task<Outcome<>> catch_up();
    /// The same, but also makes sure that no other broker has replaced that leader.
    runtime::Task<Outcome<>> catch_up_with_proof();

    /// Catches up, calls `decide` and appends its records. Repeats this if another writer was faster. Returns the
    /// decision that took effect.
    runtime::Task<Outcome<Change>> write(std::function<Outcome<Change>()> decide);

    Identity identity() const { return topic_.identity(); }
    const Store& store() const { return store_; }
    Schemas& schemas() { return schemas_; }
    /// Returns whether the store has reached the end of the topic at some time.
    bool is_loaded() const { return is_loaded_; }
    /// Returns whether the last attempt to read the topic succeeded.
    bool is_connected() const { return is_loaded_ && !failing_since_; }
    /// Changes whenever the store does. On any thread.
    std::uint64_t revision() const { return revision_; }
    const ReplicaCounts& counts() const { return counts_; }

 private:
    /// A batch whose outcome is unknown. It can only be committed at the offset that it expects.
    struct Attempt {
        Offset offset;
        Change change;
        std::size_t replayed = 0;  ///< of its records
    };

    runtime::Task<void> follow(runtime::Gate::Hold hold);
    runtime::Task<Outcome<>> read_to_end();
    void apply(const Page& page);
    void report(const Outcome<>& round);
    runtime::Task<Outcome<>> catch_up(runtime::TimePoint deadline);
    runtime::TimePoint read_deadline();
    runtime::Task<Outcome<Change>> write_in_turn(const std::function<Outcome<Change>()>& decide,
                                                 runtime::TimePoint deadline);

    runtime::Shard& shard_;
    Topic& topic_;
    Store store_;
    Schemas schemas_{store_};
    Offset position_{0};
    std::atomic<std::uint64_t> revision_ = 0;
    bool is_loaded_ = false;
    bool is_stopping_ = false;

    // A round reads to the end of the topic. All callers that wait for the next one share it.
    std::uint64_t begun_round_ = 0;
    std::uint64_t wanted_round_ = 0;
    std::uint64_t completed_round_ = 0;
    std::optional<runtime::TimePoint> failing_since_;
    bool has_warned_ = false;
    std::string last_failure_;
    runtime::Signal round_wanted_{shard_};
    runtime::Signal round_completed_{shard_};

    bool is_writing_ = false;
    std::optional<Attempt> attempt_;
    runtime::Signal turn_ended_{shard_};

    runtime::Gate gate_{shard_};
    ReplicaCounts counts_;
};

}  // namespace moldau::registry
