// How the replica store gives replicas their log directories, and reports those to the controller.

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/metadata/directories.h>
#include <moldau/storage/new_partitions.h>
#include <moldau/storage/partition_metadata.h>

#include "replica_store.h"

namespace moldau::node {
namespace {

using runtime::Task;
using storage::has_records;
using storage::PartitionDirectoryKind;

constexpr runtime::Duration report_backoff = std::chrono::milliseconds(200);

bool has_successor(const metadata::Partition& partition, NodeId self) {
    const auto is_other = [self](NodeId id) { return id != self; };
    return std::ranges::any_of(partition.elr, is_other) || std::ranges::any_of(partition.last_known_elr, is_other);
}

struct StoredReplica {
    PartitionKey key;
    storage::PartitionDirectory directory;
};

/// Returns the directories of partitions that `image` knows, and the copies of unfinished moves. Waits for the disk.
Result<std::vector<StoredReplica>> list_replicas(runtime::Disk& disk, const storage::LogDirectory& directory,
                                                 const metadata::Image& image) {
    MOLDAU_TRY(entries, directory.partitions());
    std::vector<StoredReplica> replicas;
    for (storage::PartitionDirectory& entry : entries) {
        const auto& [name, kind] = entry.name;
        if (kind != PartitionDirectoryKind::current && kind != PartitionDirectoryKind::future) continue;
        const auto stored_id = storage::read_partition_metadata(disk, entry.path).value_or(std::nullopt);
        const metadata::TopicPtr topic = image.find_topic(name.topic);
        const bool is_known = topic && stored_id.value_or(topic->id) == topic->id;
        // The name of a copy may be cut short.
        const TopicId id = is_known ? topic->id : stored_id.value_or(TopicId());
        if (is_known || kind == PartitionDirectoryKind::future) replicas.push_back({{id, name.partition}, entry});
    }
    return replicas;
}

}  // namespace

Task<Result<>> ReplicaStore::survey(const metadata::Image& image) {
    has_several_ = co_await detect_several_directories(image);
    if (!has_several_) co_return Result<>{};
    if (image.metadata_version() < metadata::metadata_version_with_directories)
        co_return fail(Errc::unsupported,
                       "several directories in log.dirs need metadata.version 3.7-IV2 or later: raise it with 'moldau "
                       "cluster features upgrade' on a running node, or name one directory");
    std::vector<std::pair<std::size_t, StoredReplica>> copies;
    std::multimap<PartitionKey, std::size_t> empty_elsewhere;
    for (std::size_t i = 0; i < members_.size(); ++i) {
        const NodeDirectory& directory = members_[i].directory;
        if (!directory.takes_replicas) continue;
        auto replicas = co_await runtime::run_blocking(
            world_.disk, shard_, [&] { return list_replicas(world_.disk, *directory.storage, image); });
        if (!replicas) {
            directory.storage->set_offline(replicas.error());
            continue;
        }
        for (StoredReplica& replica : *replicas) {
            if (replica.directory.name.kind == PartitionDirectoryKind::future) {
                copies.emplace_back(i, std::move(replica));
            } else if (const metadata::Partition* partition = find_replica(image, replica.key)) {
                // An empty replica may have been created in place of one whose directory was missing.
                const Uuid recorded = metadata::directory_of(*partition, self_);
                const auto is_filled = [&] { return has_records(world_.disk, replica.directory.path); };
                bool counts = metadata::may_be_recorded_in(recorded, directory.id());
                if (!counts) counts = co_await runtime::run_blocking(world_.disk, shard_, is_filled);
                if (counts) {
                    found_[replica.key].push_back(i);
                } else {
                    empty_elsewhere.emplace(replica.key, i);
                }
            }
        }
    }
    for (const auto& [index, copy] : copies) {
        const NodeDirectory& directory = members_[index].directory;
        const metadata::Partition* partition = find_replica(image, copy.key);
        if (partition != nullptr && metadata::directory_of(*partition, self_) == directory.id()) {
            leftovers_.emplace(copy.key, Leftover{index, copy.directory.path});
            // The replica has moved away unreported. If it had no records then, an empty one is complete.
            const auto moved = empty_elsewhere.find(copy.key);
            const auto is_empty = [&] { return !has_records(world_.disk, copy.directory.path); };
            if (moved != empty_elsewhere.end() && !found_.contains(copy.key))
                if (co_await runtime::run_blocking(world_.disk, shard_, is_empty))
                    found_[copy.key].push_back(moved->second);
            continue;
        }
        const std::string name = storage::partition_directory_name(
            copy.directory.name.partition, PartitionDirectoryKind::removed, shard_.random().uuid());
        const std::string to = runtime::join_path(directory.path(), name);
        const Result<> renamed = co_await runtime::run_blocking(world_.disk, shard_, [&]() -> Result<> {
            MOLDAU_CHECK(world_.disk.rename(copy.directory.path, to));
            return world_.disk.sync_directory(directory.path());
        });
        if (!renamed) directory.storage->set_offline(renamed.error());
        log::warn("{} is an unfinished move and is deleted; start the move again", copy.directory.path);
    }
    co_return Result<>{};
}

std::size_t ReplicaStore::first_home() const {
    const auto first = std::ranges::find_if(members_, [](const Member& each) { return each.directory.takes_replicas; });
    MOLDAU_ASSERT(first != members_.end());
    return static_cast<std::size_t>(first - members_.begin());
}

Task<bool> ReplicaStore::detect_several_directories(const metadata::Image& image) {
    const auto count =
        std::ranges::count_if(members_, [](const Member& each) { return each.directory.takes_replicas; });
    if (count != 1 || !unreadable_paths_.empty()) co_return true;
    const NodeDirectory& only = members_[first_home()].directory;
    const auto is_recorded_elsewhere = [&](const PartitionKey& key) {
        return !metadata::may_be_recorded_in(metadata::directory_of(*find_replica(image, key), self_), only.id());
    };
    // After the loss of a volume, the metadata names the directory that this one replaces.
    if (!only.has_stale_replicas && std::ranges::any_of(unplaced_, is_recorded_elsewhere)) co_return true;
    if (image.metadata_version() < metadata::metadata_version_with_directories) co_return false;
    const auto entries =
        co_await runtime::run_blocking(world_.disk, shard_, [&only] { return only.storage->partitions(); });
    // The survey reports a directory that cannot be listed.
    co_return !entries || std::ranges::any_of(*entries, [](const storage::PartitionDirectory& entry) {
        return entry.name.kind == PartitionDirectoryKind::future;
    });
}

Task<metadata::Delta> ReplicaStore::track(const metadata::Delta& delta, const metadata::Image& after) {
    const auto forget = [this](const PartitionKey& key) {
        set_home(key, std::nullopt);
        unplaced_.erase(key);
        queued_moves_.erase(key);
    };
    metadata::Delta own{.topics = {}, .configs = delta.configs, .brokers = delta.brokers, .controllers = {}};
    for (const auto& [id, change] : delta.topics) {
        if (after.find_topic(id) == nullptr) {
            own.topics[id].before = change.before;
            if (!change.before) continue;
            for (const auto& [index, partition] : change.before->partitions) {
                if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
                forget({id, index});
                preferred_.erase({id, index});
            }
            continue;
        }
        for (const PartitionIndex index : change.partitions) {
            if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
            const PartitionKey key{id, index};
            const bool is_replica = find_replica(after, key) != nullptr;
            const bool has_home = homes_.contains(key);
            if (is_replica || has_home) own.topics[id].partitions.insert(index);
            if (!is_replica) {
                forget(key);
                continue;
            }
            // The keys ascend, so that the hints save the searches.
            changed_keys_.insert(changed_keys_.end(), key);
            if (!has_home) unplaced_.insert(unplaced_.end(), key);
        }
    }
    co_return own;
}

metadata::DirectoryState ReplicaStore::state_of(const Member& member) const {
    const storage::LogDirectory& storage = *member.directory.storage;
    return {.id = member.directory.id(),
            .takes_replicas = member.directory.takes_replicas,
            .is_online = !storage.is_offline(),
            .is_avoided = !storage.has_room(false, 0),
            .replicas = member.replicas};
}

Task<Result<ReplicaStore::Keys>> ReplicaStore::place(const metadata::Image& image) {
    using Action = metadata::ReplicaPlacement::Action;
    if (!std::exchange(has_surveyed_, true))
        if (auto surveyed = co_await survey(image); !surveyed) co_return std::unexpected(std::move(surveyed).error());
    next_placement_ = runtime::never;
    Keys placed;
    if (unplaced_.empty()) co_return placed;
    const std::vector<Uuid> cordoned = ports_.cordoned_directories(image);
    std::vector<metadata::DirectoryState> states;
    for (const Member& member : members_) {
        states.push_back(state_of(member));
        states.back().is_avoided |= std::ranges::count(cordoned, member.directory.id()) > 0;
    }
    // Replicas with files come first, so that the others go to the directories with the fewest.
    Keys keys;
    for (const bool is_found : {true, false})
        for (const PartitionKey& key : unplaced_)
            if (found_.contains(key) == is_found) keys.push_back(key);
    unplaced_.clear();
    std::map<std::size_t, Keys> to_assign;
    Keys to_give_up;
    for (const PartitionKey& key : keys) {
        if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
        const metadata::Partition& partition = *find_replica(image, key);
        metadata::UnplacedReplica replica{.recorded = metadata::directory_of(partition, self_),
                                          .has_leader = partition.leader != no_node,
                                          .is_leader = partition.leader == self_,
                                          .has_successor = has_successor(partition, self_)};
        replica.has_moved_away = leftovers_.contains(key);
        if (auto found = found_.extract(key)) replica.found_in = std::move(found.mapped());
        if (const auto preferred = preferred_.find(key); preferred != preferred_.end())
            replica.preferred = preferred->second;
        // Without a choice of directories the controller need not be asked first (ADR 0014).
        const auto [action, directory] = has_several_ ? place_replica(replica, states, !unreadable_paths_.empty())
                                                      : metadata::ReplicaPlacement{Action::open, first_home()};
        const auto name = [&] {
            return storage::partition_directory_name({image.find_topic(key.first)->name, key.second});
        };
        if (action == Action::conflict) {
            std::vector<std::string> paths;
            for (const std::size_t index : replica.found_in) paths.push_back(members_[index].directory.path());
            co_return fail(Errc::invalid, fmt::format("{} is in {}: move the copies that are out of date elsewhere",
                                                      name(), fmt::join(paths, " and in ")));
        }
        if (action == Action::wait && unreadable_paths_.empty() && !replica.has_successor)
            log::warn(
                "{} has no leader, and was in a directory that is missing from log.dirs. If its records are lost "
                "for good, 'moldau partition elect --unclean' goes on without them",
                name());
        if (action == Action::give_up) to_give_up.push_back(key);
        if (action != Action::open && action != Action::assign) continue;
        ++states[directory].replicas;
        if (action == Action::open) {
            set_home(key, directory);
            placed.push_back(key);
            continue;
        }
        if (!metadata::is_unnamed(replica.recorded))
            log::warn("{} was in a log directory that is gone, and this broker is elected: it begins empty", name());
        to_assign[directory].push_back(key);
    }
    // These are placed again when the metadata shows them as given up.
    if (!to_give_up.empty())
        if (co_await assign_unplaced(to_give_up, metadata::replaced_directory))
            log::warn("{} in a log directory that is gone, and will be copied from the leaders",
                      counted(to_give_up.size(), "replica was", "replicas were"));
    for (const auto& [directory, assigned] : to_assign) {
        if (!co_await assign_unplaced(assigned, members_[directory].directory.id())) continue;
        for (const PartitionKey& key : assigned) {
            set_home(key, directory);
            changed_keys_.erase(key);  // `image` is older than the assignment
            placed.push_back(key);
        }
    }
    for (const PartitionKey& key : placed) preferred_.erase(key);
    co_return placed;
}

Task<bool> ReplicaStore::assign_unplaced(const Keys& keys, Uuid directory) {
    // After one timeout the others do not hold up the metadata any longer.
    if (next_placement_ == runtime::never)
        if (co_await ports_.assign(keys, directory)) co_return true;
    unplaced_.insert(keys.begin(), keys.end());
    next_placement_ = runtime::after(shard_.now(), report_backoff);
    changed_.notify_all();
    co_return false;
}

void ReplicaStore::begin_reporting() {
    may_report_ = true;
    changed_.notify_all();
}

Task<void> ReplicaStore::remove_leftovers() {
    for (auto each = leftovers_.begin(); each != leftovers_.end() && !closing_;) {
        const auto& [key, leftover] = *each;
        const std::shared_ptr<const metadata::Image> image = ports_.published();
        const metadata::Partition* partition = find_replica(*image, key);
        if (partition != nullptr && home_of(key) != leftover.directory &&
            metadata::directory_of(*partition, self_) == members_[leftover.directory].directory.id()) {
            ++each;
            continue;
        }
        const Result<> removed = co_await runtime::run_blocking(
            world_.disk, shard_, [this, path = leftover.path] { return runtime::remove_all(world_.disk, path); });
        if (!removed)
            log::warn("{} cannot be deleted, and stays until the next start: {}", leftover.path,
                      removed.error().message);
        each = leftovers_.erase(each);
    }
}

Task<void> ReplicaStore::report_directories(runtime::Gate::Hold hold) {
    while (!closing_) {
        if (shard_.now() >= next_placement_) ports_.on_retry_due();
        if (!may_report_ || unchecked_keys_.empty()) {
            const runtime::TimePoint deadline = shard_.now() < next_placement_ ? next_placement_ : runtime::never;
            co_await changed_.wait(deadline);
            continue;
        }
        const std::shared_ptr<const metadata::Image> image = ports_.published();
        std::map<std::size_t, Keys> misplaced;
        for (const PartitionKey& key : std::exchange(unchecked_keys_, {})) {
            if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
            const metadata::Partition* partition = find_replica(*image, key);
            const auto home = home_of(key);
            if (partition != nullptr && home &&
                should_report_directory(*partition, self_, state_of(members_[*home]), table().find(key) != nullptr,
                                        has_several_))
                misplaced[*home].push_back(key);
        }
        for (const auto& [home, keys] : misplaced) {
            if (!closing_)
                if (co_await ports_.assign(keys, members_[home].directory.id())) continue;
            unchecked_keys_.insert(keys.begin(), keys.end());
            if (!closing_) co_await changed_.wait(runtime::after(shard_.now(), report_backoff));
        }
        co_await remove_leftovers();
    }
    (void)hold;
}

}  // namespace moldau::node
