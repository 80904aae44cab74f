#pragma once
// Produce: appends begin in the order of arrival before serve() returns, unless records wait for the check of their
// schemas or for a costly validation; answers follow when they may. docs/internals/produce.md follows one request.

#include <chrono>

#include <moldau/protocol/messages/produce.h>
#include <moldau/replication/partition.h>

#include "checked_produces.h"
#include "handlers.h"
#include "transactional_appends.h"

namespace moldau::api {

/// One Produce on its way: lives on the connection's shard; other shards reach it only to append their parts while it
/// waits for them.
class ProduceOperation final : public std::enable_shared_from_this<ProduceOperation>, public CheckedRequest {
 public:
    ProduceOperation(Shell& shell, net::Request request, runtime::Handler<net::Response> done)
        : shell_(shell), raw_(std::move(request)), done_(std::move(done)) {}

    void start();

    bool may_read_subject(std::string_view subject) const override;
    void charge(runtime::Duration time) override;
    bool validate_quickly(const CheckedBatch& batch, std::size_t& cost) override;
    std::function<void()> validation_of(const CheckedBatch& batch) override;
    void append_decided() override;

 private:
    using AppendOutcome = replication::AppendOutcome;
    using ErrorCode = protocol::ErrorCode;
    using Partition = replication::Partition;
    using ProduceRequest = protocol::ProduceRequest;

    static constexpr std::int16_t first_produce_with_topic_ids = 13;
    static constexpr std::int16_t acks_of_all = -1;
    /// Another shard reports the appends of a request up to this size together with their commits, which saves a hop.
    /// If these take longer than this time it reports at once, because the request holds memory and its timeout has not
    /// begun.
    static constexpr std::size_t max_held_request_bytes = 16 << 10;
    static constexpr std::chrono::milliseconds max_report_delay{100};

    static constexpr std::size_t max_reserved_orders = 64;

    struct Part {
        std::size_t topic;
        PartitionIndex index;
        std::shared_ptr<Partition> where;  ///< until the parts are sent out
        MutableBytes records;
        Offset expected_log_end = no_offset;  ///< no_offset: the append has no condition
        AppendOutcome outcome;
        std::unique_ptr<protocol::ValidationResult> validated;  ///< ahead of the append
        bool waits = false;        ///< for its commit, the confirmation of its leader, or a successor
        bool is_replaced = false;  ///< a later part is for the same partition, and alone counts
        bool is_checked = false;   ///< until the append, `outcome` is the verdict on its schemas
        bool is_costly = false;    ///< its quick validation has failed
    };
    /// A part on its way. Partitions keep operations that wait there: one that kept partitions in turn, and was kept
    /// by another of them, would outlive a node that ends at once.
    struct Order {
        std::size_t part;
        std::shared_ptr<Partition> where;
    };
    /// The result of appends on another shard, until it is sent home.
    struct Report {
        std::vector<Order> orders;
        std::vector<std::pair<std::size_t, ErrorCode>> commits{};  ///< by part
        std::size_t awaited = 0;                                   ///< commits
        runtime::TimerQueue::Id timer{};                           ///< owns the report while it waits
    };
    struct Topic {
        protocol::Text name;  ///< owned: the frame goes before the answer
        TopicId id;
    };

    void add_parts(const ProduceRequest::TopicProduceData& topic);
    /// Of the whole request; no error if there is none.
    AppendOutcome refusal(const ProduceRequest& request);
    /// Looks for transactional batches among the parts.
    AppendOutcome check_transaction(const ProduceRequest& request);
    void drop_replaced();
    /// Begins the appends of the parts before `end` that have not begun.
    void send_out(std::size_t end);
    void append_here(const std::vector<Order>& orders, replication::VerificationGuard guard = replication::no_guard);
    void append_there(runtime::Shard& there, std::vector<Order> orders);
    void append_in_transaction(runtime::Shard& there, std::vector<Order> orders);
    void append_confirmed(const Order& order, const TransactionalAppends::Decision& decision);
    /// Goes on at home with orders that were appended or refused.
    void tell_appended(runtime::Shard& there, std::vector<Order> orders);
    void send_home(Report& report);
    void appended(const std::vector<Order>& orders);
    void wait_for_commit(const Order& order);
    static runtime::Task<void> confirm_gap(std::shared_ptr<ProduceOperation> operation, Order order);
    static runtime::Task<void> hold_refusal(std::shared_ptr<ProduceOperation> operation, Order order);
    void committed(std::size_t part, ErrorCode error);
    void set_timer(runtime::TimePoint deadline);
    void time_out();
    /// Returns the partition in the current metadata, or null.
    const metadata::Partition* find_metadata(const Part& part) const;
    void leave(std::size_t count);
    void answer();
    runtime::Shard& home() const { return shell_.shard; }

    Shell& shell_;
    net::Request raw_;
    runtime::Handler<net::Response> done_;
    storage::BufferOwner lent_frame_;  ///< with acks=all, until all parts are appended
    std::vector<Topic> topics_;
    std::vector<Part> parts_;
    std::vector<CheckedBatch> checked_;        ///< they point into `parts_`
    net::RequestBudget::Charge parts_charge_;  ///< until the answer
    std::optional<Producer> producer_;         ///< of transactional batches
    /// By shard, if the parts are sent out in several steps.
    std::vector<protocol::RequestAllowance> allowances_;
    protocol::RequestAllowance workers_allowance_;
    std::string transactional_id_;
    std::int16_t acks_ = 0;
    std::int32_t timeout_ms_ = 0;
    std::size_t sent_ = 0;                           ///< parts that send_out() has passed
    std::size_t unappended_ = 0;                     ///< parts whose append has not come back
    std::size_t open_ = 0;                           ///< parts whose outcome is not final
    std::optional<runtime::TimePoint> waits_since_;  ///< when the first part began to wait for its commit
    runtime::TimerQueue::Id timer_;
    bool answered_ = false;
    const bool names_software_ = !raw_.peer->client_software_name.empty();
    const bool is_small_ = raw_.frame.size() <= max_held_request_bytes;
};

}  // namespace moldau::api
