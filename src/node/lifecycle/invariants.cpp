// Checks the invariants of all state machines of a node.

#include <moldau/node/node.h>

#include "life.h"

namespace moldau::node {

void ControllerDriver::check_invariants() const {
    if (controller_ && !is_inside_batch_) controller_->check_invariants();
}

void Control::check_invariants() const {
    if (failure_ || closing_) return;
    if (raft_) raft_->core().check_invariants();
    if (controller_) controller_->check_invariants();
}

void Node::check_invariants() const {
    life_->check_invariants();
}

void Node::Life::check_invariants() const {
    control_.check_invariants();
    if (shares_) shares_->check_invariants();
    const View& first = views_.front();  // each view has the partitions of all shards
    for (const auto& [key, partition] : first.partitions) partition->check_invariants();
    for (const auto& [index, driver] : first.groups)
        if (const auto* machine = driver->active_machine()) machine->check_invariants();
    for (const auto& [index, driver] : first.transactions)
        if (const auto* machine = driver->active_machine()) machine->check_invariants();
}

}  // namespace moldau::node
