#pragma once
// Transactions as their coordinators know them. Owned by one command; on its shard.

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/coordinators.h>
#include <moldau/client/topic_partition.h>
#include <moldau/protocol/messages/list_transactions.h>

namespace moldau::client {

struct TransactionList {
    std::vector<std::string> states;            ///< none: all, as brokers name them
    std::vector<std::int64_t> producer_ids;     ///< none: all
    std::optional<runtime::Duration> open_for;  ///< only transactions that are open for longer
    std::optional<std::string> pattern;         ///< of the id; the brokers match it
};

struct ListedTransaction {
    std::string id;
    std::string state;
    ProducerId producer_id;
    NodeId coordinator;
};

struct TransactionInfo {
    std::string id;
    std::string state;
    ProducerId producer_id;
    ProducerEpoch producer_epoch;
    NodeId coordinator;
    std::int32_t timeout_ms = 0;
    std::optional<Timestamp> started_at;  ///< none: no transaction is open
    TopicPartitionSet partitions;         ///< whose transaction is open or still lacks its marker
};

class TransactionClient {
 public:
    TransactionClient(Session& session, Outage::Notify notice)
        : session_(session), coordinators_(session, CoordinatorKind::transaction, std::move(notice)) {}

    /// Lists transactions of all brokers, sorted by id.
    runtime::Task<Outcome<std::vector<ListedTransaction>>> list(TransactionList filters);
    /// FailureKind::not_found if the coordinator does not know the id.
    runtime::Task<Outcome<TransactionInfo>> describe(std::string id);
    /// Returns the transactions of these producers, as far as a coordinator knows them.
    runtime::Task<Outcome<std::map<ProducerId, TransactionInfo>>> find(std::vector<ProducerId> producers);
    /// Aborts the open transaction of `id`, if there is one, and fences its producer.
    runtime::Task<Outcome<>> fence(std::string id);

    Outage& outage() { return coordinators_.outage(); }

 private:
    runtime::Task<Outcome<std::vector<ListedTransaction>>> list_once(const protocol::ListTransactionsRequest& request,
                                                                     std::int16_t min_version);

    Session& session_;
    Coordinators coordinators_;
};

}  // namespace moldau::client
