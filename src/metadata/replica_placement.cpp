#include <algorithm>
#include <utility>

#include <moldau/metadata/directories.h>
#include <moldau/metadata/replica_placement.h>

namespace moldau::metadata {
namespace {

using Action = ReplicaPlacement::Action;

std::optional<std::size_t> choose_directory(std::optional<std::size_t> preferred,
                                            std::span<const DirectoryState> directories) {
    const auto is_usable = [&](std::size_t i) { return directories[i].takes_replicas && directories[i].is_online; };
    if (preferred && is_usable(*preferred)) return preferred;
    const auto load = [&](std::size_t i) { return std::pair(directories[i].is_avoided, directories[i].replicas); };
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < directories.size(); ++i)
        if (is_usable(i) && (!best || load(i) < load(*best))) best = i;
    return best;
}

}  // namespace

bool may_be_recorded_in(const Uuid& recorded, const Uuid& directory) {
    return recorded == directory || is_given_up(recorded) || is_unnamed(recorded);
}

ReplicaPlacement place_replica(const UnplacedReplica& replica, std::span<const DirectoryState> directories,
                               bool has_unreadable) {
    const auto named = std::ranges::find_if(
        directories, [&](const DirectoryState& each) { return each.takes_replicas && each.id == replica.recorded; });
    const auto named_index = static_cast<std::size_t>(named - directories.begin());
    const bool is_given_up = metadata::is_given_up(replica.recorded);
    if (std::ranges::count(replica.found_in, named_index) > 0) return {Action::open, named_index};
    if (replica.found_in.size() > 1 && !is_given_up) return {Action::conflict};

    // The controller takes the recorded directory for a good one, and could elect this replica.
    if (replica.has_moved_away && replica.found_in.empty() && !is_given_up) return {Action::give_up};

    const bool is_new = replica.recorded == unassigned_directory;
    const bool may_be_unreadable = has_unreadable && named == directories.end() && !is_new && !is_given_up;
    if (may_be_unreadable && (replica.found_in.empty() || !is_unnamed(replica.recorded))) return {Action::wait};
    if (!replica.found_in.empty()) return {Action::open, replica.found_in.front()};
    if (named != directories.end()) return {Action::open, named_index};

    const auto chosen = choose_directory(replica.preferred, directories);
    if (!chosen) return {Action::wait};
    if (replica.is_leader || is_unnamed(replica.recorded)) return {Action::assign, *chosen};
    if (!is_given_up && (replica.has_leader || replica.has_successor)) return {Action::give_up};
    // The directory may only be missing from log.dirs, and hold the last copy.
    if (!replica.has_leader) return {Action::wait};
    return {Action::open, *chosen};
}

bool should_report_directory(const Partition& partition, NodeId self, const DirectoryState& actual, bool is_open,
                             bool has_several) {
    const Uuid recorded = directory_of(partition, self);
    const bool is_in_sync = std::ranges::count(partition.isr, self) > 0;
    if (!actual.is_online) {
        // The report also takes it out of the in-sync replicas, which it may have joined by its last fetch.
        if (is_in_sync && partition.isr.size() > 1) return true;
        return recorded != actual.id && !is_given_up(recorded);
    }
    if (recorded == actual.id) return false;
    if (is_unnamed(recorded)) return has_several;
    if (!is_open) return false;
    // Without a leader the controller may still count on records that this replica has lost, and would elect it.
    const bool has_leader = partition.leader != no_node;
    // A broker with one directory creates missing replicas without giving them up first.
    if (!has_several) return has_leader && is_in_sync;
    return has_leader || !is_given_up(recorded);
}

}  // namespace moldau::metadata
