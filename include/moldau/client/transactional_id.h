#pragma once
// A transactional producer and its coordinator: begins as the only producer of its id, and commits or aborts. Speaks
// transaction version 2 if the cluster has finalised it, else version 1, in which partitions must be added before
// records are sent to them. Owned by the produce command; on its shard.

#include <string>
#include <vector>

#include <moldau/client/accumulator.h>
#include <moldau/client/coordinators.h>

namespace moldau::client {

class TransactionalId {
 public:
    TransactionalId(Session& session, std::string id, runtime::Duration timeout, Outage::Notify notice)
        : session_(session),
          id_(std::move(id)),
          timeout_(timeout),
          coordinators_(session, CoordinatorKind::transaction, std::move(notice)) {}

    /// Fences former producers of the id, whose open transaction is aborted.
    runtime::Task<Outcome<>> begin();
    /// Adds partitions to the open transaction. Requires: adds_partitions().
    runtime::Task<Outcome<>> add_partitions(std::string topic, std::vector<std::int32_t> partitions);
    /// Commits or aborts the open transaction. FailureKind::timed_out: nobody knows which it became.
    runtime::Task<Outcome<>> end(bool commit);

    const std::string& id() const { return id_; }
    /// For the batches of the next transaction. Changes with each end() in transaction version 2.
    ProducerIdentity producer() const { return producer_; }
    /// Whether partitions are added by hand: in transaction version 1.
    bool adds_partitions() const { return version_ < 2; }
    /// Later versions of Produce add partitions by themselves.
    std::int16_t max_produce_version() const { return adds_partitions() ? 11 : 12; }

 private:
    Failure explained(protocol::ErrorCode error, const char* what) const;

    Session& session_;
    std::string id_;
    runtime::Duration timeout_;
    Coordinators coordinators_;
    std::int16_t version_ = 1;
    ProducerIdentity producer_;
};

}  // namespace moldau::client
