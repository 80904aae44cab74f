#pragma once
// The transaction coordinators of this node: one driver for each partition of __transaction_state that it leads.

#include <memory>

#include <moldau/base/ids.h>
#include <moldau/base/persistent_map.h>

namespace moldau::coordinator {
template <class Machine>
class Driver;
class TransactionMachine;
}  // namespace moldau::coordinator

namespace moldau::node {

using TransactionDriver = coordinator::Driver<coordinator::TransactionMachine>;
/// By the partition that has the transactional ids.
using TransactionTable = PersistentMap<PartitionIndex, std::shared_ptr<TransactionDriver>>;

}  // namespace moldau::node
