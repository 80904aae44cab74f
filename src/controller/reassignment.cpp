#include "reassignment.h"

#include <algorithm>

#include <moldau/base/assert.h>

#include "replicas.h"

namespace moldau::controller {
namespace {

using metadata::Partition;

std::vector<NodeId> sorted(std::vector<NodeId> nodes) {
    std::ranges::sort(nodes);
    return nodes;
}

}  // namespace

bool is_reassigning(const Partition& partition) {
    return !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
}

void begin_reassignment(const metadata::Image& image, Partition& partition,
                        const std::vector<NodeId>& target_replicas) {
    const std::vector<NodeId> original = without(partition.replicas, partition.adding_replicas);
    partition.adding_replicas = sorted(without(target_replicas, original));
    partition.removing_replicas = sorted(without(partition.replicas, target_replicas));
    std::vector<NodeId> replicas = target_replicas;
    std::ranges::copy(partition.removing_replicas, std::back_inserter(replicas));
    set_replicas(image, partition, std::move(replicas));
}

void keep_original_order(const metadata::Image& image, Partition& partition, const std::vector<NodeId>& original) {
    std::vector<NodeId> replicas = partition.replicas;
    std::erase_if(replicas,
                  [&](NodeId node) { return contains(original, node) && contains(partition.removing_replicas, node); });
    for (auto node = original.begin(); node != original.end(); ++node) {
        if (contains(replicas, *node)) continue;
        const auto last_earlier = std::find_first_of(replicas.rbegin(), replicas.rend(), original.begin(), node);
        replicas.insert(std::find_first_of(last_earlier.base(), replicas.end(), node, original.end()), *node);
    }
    MOLDAU_ASSERT(std::ranges::is_permutation(replicas, partition.replicas));
    set_replicas(image, partition, std::move(replicas));
}

void complete_reassignment(const metadata::Image& image, Partition& partition) {
    if (!is_reassigning(partition)) return;
    std::vector<NodeId> replicas = without(partition.replicas, partition.removing_replicas);
    std::vector<NodeId> isr = without(partition.isr, partition.removing_replicas);
    if (isr.empty() || !contains_all(isr, partition.adding_replicas)) return;
    // If the partition gets fewer replicas, those that leave may be the ones that are in sync.
    const bool shrinks = partition.adding_replicas.size() < partition.removing_replicas.size();
    if (shrinks && !contains_all(isr, replicas)) return;
    partition.isr = std::move(isr);
    set_replicas(image, partition, std::move(replicas));
    partition.adding_replicas.clear();
    partition.removing_replicas.clear();
}

bool revert_reassignment(const metadata::Image& image, Partition& partition) {
    std::vector<NodeId> original = without(partition.replicas, partition.adding_replicas);
    MOLDAU_ASSERT(!original.empty());
    partition.isr = without(partition.isr, partition.adding_replicas);
    const bool is_clean = !partition.isr.empty();
    if (!is_clean) partition.isr = {original.front()};
    set_replicas(image, partition, std::move(original));
    partition.adding_replicas.clear();
    partition.removing_replicas.clear();
    return is_clean;
}

}  // namespace moldau::controller
