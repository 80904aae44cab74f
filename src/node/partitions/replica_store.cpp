#include "replica_store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>

namespace moldau::node {

using runtime::Task;

ReplicaStore::ReplicaStore(const runtime::World& world, NodeId self, NodeDirectories& directories,
                           const UpkeepTimes& times, const ReplicationSettings& replication, Ports ports)
    : world_(world),
      shard_(world.shard(0)),
      self_(self),
      unreadable_paths_(directories.unreadable),
      ports_(std::move(ports)),
      changed_(shard_),
      tasks_(shard_) {
    auto& open = directories.open;
    const auto shared = std::make_shared<SharedByDirectories>();
    for (NodeDirectory& directory : open) members_.push_back({directory});
    for (std::size_t i = 0; i < open.size(); ++i)
        members_[i].manager =
            std::make_unique<PartitionManager>(world, self, *open[i].storage, open[i].tools, ports_.topic_settings,
                                               ports_.cleaner_settings, times, listener_of(i), replication, shared);
    runtime::spawn(shard_, report_directories(tasks_.enter()));
    runtime::spawn(shard_, run_moves(tasks_.enter()));
}

ReplicaStore::~ReplicaStore() = default;

PartitionManager::Listener ReplicaStore::listener_of(std::size_t index) {
    PartitionManager::Listener listener;
    listener.on_offline = [this](const Error&) { on_offline(); };
    listener.on_retry_due = ports_.on_retry_due;
    if (members_[index].directory.has_metadata_log) listener.on_checkpoint = ports_.on_checkpoint;
    listener.is_placed_here = [this, index](const PartitionKey& key) { return home_of(key) == index; };
    listener.on_table_change = [this, index](const PartitionKey& key, const auto& open) {
        update_table(members_[index], key, open);
    };
    return listener;
}

void ReplicaStore::update_table(const Member& member, const PartitionKey& key,
                                const std::shared_ptr<replication::Partition>& open) {
    const bool has_all = std::ranges::all_of(
        members_, [&member](const Member& each) { return &each == &member || each.manager->table().empty(); });
    if (has_all) {
        table_ = member.manager->table();  // copies share their nodes, which saves building a second tree
    } else if (open) {
        table_.set(key, open);
    } else {
        table_.erase(key);
    }
}

Task<void> ReplicaStore::apply(const metadata::Delta& delta, const metadata::Image& after) {
    if (is_broken_) co_return;
    Keys to_open = co_await run_due_switch(after);
    co_await abandon_failed();
    metadata::Delta own = co_await track(delta, after);
    const Result<Keys> placed = co_await place(after);
    if (!placed) {
        is_broken_ = true;
        co_return ports_.on_failure(placed.error());
    }
    changed_keys_.insert(to_open.begin(), to_open.end());
    std::ranges::copy(*placed, std::back_inserter(to_open));
    // The managers open only replicas that the delta names.
    for (const auto& [id, index] : to_open) own.topics[id].partitions.insert(index);
    for (Member& member : members_)
        if (!member.is_abandoned) co_await member.manager->apply(own, after);
}

bool ReplicaStore::retry_due() const {
    if (is_broken_) return false;
    return is_switch_due_ || shard_.now() >= next_placement_ ||
           std::ranges::any_of(members_, [this](const Member& member) {
               return needs_abandoning(member) || member.manager->retry_due();
           });
}

void ReplicaStore::retire() {
    for (Member& member : members_) member.manager->retire();
    if (changed_keys_.empty()) return;
    if (unchecked_keys_.empty()) unchecked_keys_.swap(changed_keys_);
    unchecked_keys_.merge(std::exchange(changed_keys_, {}));
    changed_.notify_all();
}

void ReplicaStore::on_offline() {
    if (const auto error = failure()) return ports_.on_failure(*error);
    ports_.on_retry_due();
}

std::optional<Error> ReplicaStore::failure() const {
    const bool has_any = std::ranges::any_of(members_, [](const Member& member) {
        return member.directory.takes_replicas && !member.directory.storage->is_offline();
    });
    for (const Member& member : members_) {
        const storage::LogDirectory& storage = *member.directory.storage;
        if (storage.is_offline() && (member.directory.has_metadata_log || !has_any)) return storage.offline_reason();
    }
    return std::nullopt;
}

bool ReplicaStore::needs_abandoning(const Member& member) const {
    return !member.is_abandoned && member.directory.storage->is_offline() && !failure();
}

Task<void> ReplicaStore::abandon_failed() {
    for (std::size_t i = 0; i < members_.size(); ++i) {
        Member& member = members_[i];
        if (!needs_abandoning(member)) continue;
        log::error(
            "{} in {} went offline; this broker goes on with its other log directories. Replace the disk and restart "
            "the broker",
            counted(member.replicas, "replica"), member.directory.path());
        co_await member.manager->abandon();
        member.is_abandoned = true;
        for (const auto& [key, home] : homes_)
            if (home == i) changed_keys_.insert(key);
        ports_.on_directory_failed();
    }
}

std::vector<Uuid> ReplicaStore::failed_directories() const {
    std::vector<Uuid> ids;
    for (const Member& member : members_)
        if (member.is_abandoned) ids.push_back(member.directory.id());
    return ids;
}

std::optional<std::size_t> ReplicaStore::home_of(const PartitionKey& key) const {
    const auto found = homes_.find(key);
    return found == homes_.end() ? std::nullopt : std::optional(found->second);
}

void ReplicaStore::set_home(const PartitionKey& key, std::optional<std::size_t> home) {
    if (const auto former = homes_.extract(key)) --members_[former.mapped()].replicas;
    if (!home) return;
    homes_.emplace_hint(homes_.end(), key, *home);
    ++members_[*home].replicas;
}

const NodeDirectory* ReplicaStore::directory_of(const PartitionKey& key) const {
    const auto home = home_of(key);
    return home ? &members_[*home].directory : nullptr;
}

const metadata::Partition* ReplicaStore::find_replica(const metadata::Image& image, const PartitionKey& key) const {
    const metadata::Partition* partition = image.find_partition(key.first, key.second);
    return partition != nullptr && std::ranges::count(partition->replicas, self_) > 0 ? partition : nullptr;
}

std::vector<PartitionKey> ReplicaStore::unreadable() const {
    Keys keys;
    for (const Member& member : members_) std::ranges::copy(member.manager->unreadable(), std::back_inserter(keys));
    return keys;
}

bool ReplicaStore::is_taken(ProducerId id) const {
    return std::ranges::any_of(members_, [id](const Member& member) { return member.manager->is_taken(id); });
}

Task<Result<>> ReplicaStore::commit_log_starts(std::vector<std::shared_ptr<replication::Partition>> moved) {
    std::map<std::size_t, std::vector<std::shared_ptr<replication::Partition>>> by_home;
    for (auto& partition : moved) {
        const PartitionKey key{*partition->log().topic_id(), partition->log().name().partition};
        const auto* open = table_.find(key);
        const auto home = home_of(key);
        if (!home || open == nullptr || *open != partition)
            co_return fail(Errc::closed, "the replica has left its log directory");
        by_home[*home].push_back(std::move(partition));
    }
    for (auto& [home, partitions] : by_home)
        MOLDAU_CO_CHECK(co_await members_[home].manager->commit_log_starts(std::move(partitions)));
    co_return Result<>{};
}

Task<void> ReplicaStore::truncate_mirrors(std::vector<MirrorTruncation> truncations) {
    std::map<std::size_t, std::vector<Truncation>> by_home;
    for (auto& [partition, epoch, end, reason] : truncations) {
        const PartitionKey key{*partition->log().topic_id(), partition->log().name().partition};
        const auto* open = table_.find(key);
        if (const auto home = home_of(key); home && open != nullptr && *open == partition)
            by_home[*home].push_back({key, std::move(partition), epoch, end, std::move(reason)});
    }
    for (auto& [home, of_home] : by_home) co_await members_[home].manager->truncate_mirrors(std::move(of_home));
}

void ReplicaStore::on_isr_answer(const PartitionKey& key, const replication::IsrAnswer& answer) {
    if (const auto home = home_of(key)) members_[*home].manager->on_isr_answer(key, answer);
}

std::vector<DirectoryReport> ReplicaStore::describe() const {
    std::vector<DirectoryReport> reports;
    for (const Member& member : members_)
        reports.push_back({.path = member.directory.path(),
                           .takes_replicas = member.directory.takes_replicas,
                           .is_offline = member.directory.storage->is_offline(),
                           .id = member.directory.id(),
                           .partitions = member.manager->table()});
    add_arrivals(reports);
    for (const std::string& path : unreadable_paths_) reports.push_back({.path = path, .is_offline = true});
    return reports;
}

Task<std::vector<std::optional<storage::Checkpoints>>> ReplicaStore::close() {
    closing_ = true;
    changed_.notify_all();
    co_await tasks_.close();
    for (Member& member : members_) member.manager->stop();
    std::vector<std::optional<storage::Checkpoints>> checkpoints;
    for (Member& member : members_) checkpoints.push_back(co_await member.manager->close());
    co_return checkpoints;
}

}  // namespace moldau::node
