#pragma once
// The machine of a partition of __transaction_state: the transactional ids that belong to it, the producer and epoch of
// each, and its transaction. Pure. Decides when a transaction ends; TransactionMarkers writes that into the partitions
// (src/node), and says when it is done.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/coordinator/machine.h>
#include <moldau/protocol/error_code.h>
#include <moldau/protocol/messages/describe_transactions.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/protocol/record.h>

namespace moldau::coordinator {

/// server.properties' `transaction.…` and `transactional.id.…`.
struct TransactionOptions {
    std::int32_t max_timeout_ms = 900'000;              ///< transaction.max.timeout.ms
    std::int64_t timeout_check_interval_ms = 10'000;    ///< transaction.abort.timed.out.transaction.cleanup.interval.ms
    std::int64_t id_expiration_ms = 604'800'000;        ///< transactional.id.expiration.ms
    std::int64_t expiry_check_interval_ms = 3'600'000;  ///< transaction.remove.expired.transaction.cleanup.interval.ms
};

/// Partitions by topic.
using TransactionPartitions = std::map<std::string, std::set<PartitionIndex>, std::less<>>;

/// A client's request in the terms of transaction version 2 (KIP-890): the epoch rises with each transaction.
inline constexpr std::int16_t epoch_bumping_version = 2;

/// InitProducerId with a transactional id.
struct InitTransactions {
    std::string_view transactional_id;
    std::int32_t timeout_ms = 0;
    std::optional<Producer> known = std::nullopt;  ///< what the producer was told before (KIP-360)
    ProducerId new_id = no_producer_id;            ///< to be used if the transactional id needs one
};
struct AddPartitions {
    std::string_view transactional_id;
    Producer producer;
    std::span<const std::pair<std::string, PartitionIndex>> partitions;
    bool verify_only = false;
    std::int16_t client_version = 0;
    std::uint64_t connection = 0;  ///< of the producer; a newer one has a higher number. 0 if a broker asks
};
struct EndTransaction {
    std::string_view transactional_id;
    Producer producer;
    bool commit = false;
    std::int16_t client_version = 0;
    ProducerId new_id = no_producer_id;  ///< to be used if the epochs of the present one are used up
    std::uint64_t connection = 0;        ///< as in AddPartitions
    bool client_retries = true;          ///< it repeats the request after a retriable error
};
/// All partitions of an ended transaction have their markers.
struct FinishTransaction {
    std::string_view transactional_id;
    Producer producer;  ///< of the markers
};
struct DescribeTransaction {
    std::string_view transactional_id;
};
using ListTransactions = protocol::ListTransactionsRequest;

/// The producer as the client is to use it.
struct ProducerAnswer {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Producer producer = {};
    bool needs_new_id = false;  ///< nothing was done: ask again with `new_id`
};
/// One for each partition of the request.
using PartitionErrors = std::vector<protocol::ErrorCode>;
struct Finished {};
using DescribedTransaction = protocol::DescribeTransactionsResponse::TransactionState;
using ListedTransactions = std::vector<protocol::ListTransactionsResponse::TransactionState>;

using TransactionAnswer =
    std::variant<Finished, ProducerAnswer, PartitionErrors, DescribedTransaction, ListedTransactions>;
using TransactionOutput = Output<TransactionAnswer>;

/// A transaction whose end is decided and not known to its partitions yet.
struct EndedTransaction {
    std::string transactional_id;
    Producer producer;  ///< of the markers
    bool commit = false;
    std::int16_t version = 0;  ///< of the transaction, for the markers
    TransactionPartitions partitions;
    Offset decided_at;  ///< of its record
};

/// Whether that is a state as Kafka's tools name it.
bool is_transaction_state(std::string_view name);

class TransactionMachine {
 public:
    using Answer = TransactionAnswer;

    explicit TransactionMachine(const TransactionOptions& options);
    ~TransactionMachine();

    void handle(Ticket ticket, const InitTransactions& request, const Caller& caller, const Context& context,
                TransactionOutput& out);
    void handle(Ticket ticket, const AddPartitions& request, const Caller& caller, const Context& context,
                TransactionOutput& out);
    void handle(Ticket ticket, const EndTransaction& request, const Caller& caller, const Context& context,
                TransactionOutput& out);
    void handle(Ticket ticket, const FinishTransaction& request, const Caller& caller, const Context& context,
                TransactionOutput& out);
    void handle(Ticket ticket, const DescribeTransaction& request, const Caller& caller, const Context& context,
                TransactionOutput& out);
    void handle(Ticket ticket, const ListTransactions& request, const Caller& caller, const Context& context,
                TransactionOutput& out);

    /// Errors: corrupt.
    Result<> replay(const LogEntry& entry, const protocol::RecordView& record);
    void end_transaction(ProducerId, bool) {}  ///< its own records are part of no transaction
    void on_loaded(const Context& context, TransactionOutput& out);
    std::int64_t next_deadline_ms() const;
    void tick(const Context& context, TransactionOutput& out);
    void on_append_failed(std::span<const Record> records, const Context& context, TransactionOutput& out);

    /// Transactions that were ended by records from `from` on and before `committed_end`, in order.
    std::vector<EndedTransaction> ended(Offset from, Offset committed_end) const;

    /// Asserts that each transaction fits its state, and that none is left without markers. For tests.
    void check_invariants() const;

 private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace moldau::coordinator
