#pragma once
// The state of one Fetch. fetch.cpp has its session and its wait.

#include <algorithm>
#include <unordered_map>

#include <moldau/api/security.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/replication/partition.h>

#include "handlers.h"

namespace moldau::api {

struct FetchAnswer {
    protocol::FetchResponse message;
    std::vector<net::FileSlice> slices;
    runtime::Duration busy{};  ///< spent on reading
};

/// Whether it is still worth waiting for records: not when the client sends no more, and so may be gone. Touched on the
/// shard of the session.
struct Patience {
    bool is_over = false;
    bool is_throttled = false;  ///< the session takes the request's changes, but nothing is read
    std::weak_ptr<FetchSession> waits_in;

    void end() {
        is_over = true;
        if (const auto session = waits_in.lock()) session->changed.notify_all();
    }
};

/// Returns the broker that fetches, or a negative number for a consumer.
inline NodeId fetching_replica(const protocol::FetchRequest& request, std::int16_t version) {
    constexpr std::int16_t first_version_with_replica_state = 15;
    return version >= first_version_with_replica_state ? request.replica_state.replica_id : request.replica_id;
}

/// One fetch being served, on the shard of its session.
class FetchOperation {
    using ErrorCode = protocol::ErrorCode;
    using FetchRequest = protocol::FetchRequest;
    using FetchResponse = protocol::FetchResponse;
    using ReadOutcome = replication::ReadOutcome;
    using ReadRequest = replication::ReadRequest;

 public:
    FetchOperation(Shell& shell, const Call& call, FetchRequest& request, Patience& patience)
        : shell_(shell),
          call_(call),
          request_(request),
          version_(call.version()),
          patience_(patience),
          nearby_(is_follower() ? std::vector<NodeId>() : brokers_near(request.rack_id)) {}

    runtime::Task<FetchAnswer> run();

 private:
    struct Order {
        FetchEntry* entry;
        node::FoundPartition located;
        std::size_t replaced_bytes = 0;
        bool is_first_read = true;
    };

    /// Reads partitions of the calling shard, up to `left` bytes. Requires: their entries have waiters.
    std::vector<ReadOutcome> read_here(std::span<Order> orders, bool at_least_one, std::int64_t left);
    /// The same on their shard, as far as the response has room now.
    runtime::Task<std::vector<ReadOutcome>> read_on_shard(std::span<Order> orders, bool at_least_one);
    /// Returns how many of the first shards can be read together, because the response has room for all that they may
    /// return. At least one.
    std::size_t count_fitting(std::span<const std::vector<Order>> by_shard) const;
    /// Reads these shards at the same time. Returns true if some records were read that cannot be sent.
    runtime::Task<bool> read_together(std::span<std::vector<Order>> by_shard);
    /// Whether some that found no room are to be read again, since what took it cannot be sent.
    runtime::Task<bool> read_dirty();
    /// On the I/O pool, from where records that are not cached come.
    auto check(ReadOutcome outcome) const {
        return runtime::run_blocking(shell_.node.disk(), shell_.shard, [outcome = std::move(outcome)]() mutable {
            outcome.check();
            return std::move(outcome);
        });
    }
    void take(FetchEntry& entry, ReadOutcome outcome);
    void mark_if_settled(FetchEntry& entry, const ReadOutcome& outcome);
    node::FoundPartition locate(const FetchKey& key) const;
    NodeId replica() const { return fetching_replica(request_, version_); }
    bool is_follower() const { return replica().value() >= 0; }
    /// Where the records end that this reader may get: followers read what is not committed yet.
    Offset readable_end(const ReadOutcome& outcome) const {
        return is_follower() ? outcome.log_end : outcome.high_watermark;
    }
    /// The partition has records for this reader, but the read has returned none.
    bool lacks_records(const FetchEntry& entry, const ReadOutcome& outcome) const {
        return outcome.error == ErrorCode::none && !outcome.records && readable_end(outcome) > entry.fetch_offset;
    }
    bool may_read(std::string_view topic) const {
        if (is_follower())
            return shell_.authorizer.allows(call_.peer(), Operation::cluster_action, ResourceType::cluster,
                                            cluster_resource);
        return shell_.authorizer.allows(call_.peer(), Operation::read, ResourceType::topic, topic);
    }
    /// Returns the brokers in a consumer's rack, and none if this one is there, too.
    std::vector<NodeId> brokers_near(std::string_view rack) const;
    FetchResponse::LeaderIdAndEpoch current_leader(const FetchKey& key) const;
    ReadRequest read_request(const FetchEntry& entry) const;
    FetchAnswer answer(const FetchSessions::Begun& begun);
    /// Writes a line for each partition. Requires: the answer has no records.
    void log_reasons() const;
    /// To be read now: not read by this request yet, or changed since.
    bool is_pending(FetchEntry& entry) const { return entry.unread || !results_by_entry_.contains(&entry); }
    /// There was no partition to ask. As in Kafka the others are waited for all the same.
    static bool was_not_asked(const ReadOutcome& outcome) {
        return outcome.error == ErrorCode::unknown_topic_id || outcome.error == ErrorCode::unknown_topic_or_partition ||
               outcome.error == ErrorCode::topic_authorization_failed;
    }
    /// Kafka's are null where a partition was asked for no list, and empty where there was no partition to ask.
    static bool lists_aborted(const ReadOutcome& outcome) { return outcome.aborted || was_not_asked(outcome); }
    /// Whether fetch.min.bytes is reached. As in Apache Kafka, records count that the answer has no room for.
    bool enough() const {
        return must_answer_ || not_asked_ == session_->partitions.size() ||
               std::max(bytes_, readable_bytes_) >= std::clamp<std::int64_t>(request_.min_bytes, 0, budget_);
    }
    /// Another broker has begun to lead a partition while a consumer waited here.
    bool has_moved_away() const {
        return !is_follower() && std::ranges::any_of(results_by_entry_, [](const auto& each) {
            return each.second.error == ErrorCode::not_leader_or_follower ||
                   each.second.error == ErrorCode::fenced_leader_epoch;
        });
    }
    static std::int64_t readable_bytes(const FetchEntry& entry, const ReadOutcome& outcome) {
        return std::min(static_cast<std::int64_t>(outcome.readable_bytes), std::int64_t{std::max(entry.max_bytes, 0)});
    }

    Shell& shell_;
    const Call& call_;
    FetchRequest& request_;
    std::int16_t version_;
    Patience& patience_;
    const std::vector<NodeId> nearby_;
    std::shared_ptr<FetchSession> session_;
    std::unordered_map<FetchEntry*, ReadOutcome> results_by_entry_;
    std::vector<FetchEntry*> order_;   ///< in which the client named them: that of the answer
    std::size_t not_asked_ = 0;        ///< of the results
    std::int64_t bytes_ = 0;           ///< of the records in the answer
    std::int64_t readable_bytes_ = 0;  ///< of those that each partition could give alone
    std::int64_t budget_ = 0;
    bool must_answer_ = false;
};

}  // namespace moldau::api
