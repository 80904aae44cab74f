#include "partition_manager.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/runtime/by_shard.h>

#include "at_once.h"

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Batches of logs that are closed at once, each of which waits for the disk.
constexpr std::size_t closed_at_stop = 8;
/// Logs that are closed in one turn of a thread: most have nothing to write.
constexpr std::size_t most_closed_in_a_batch = 32;

/// On the shard of them all.
Task<void> stop_serving(const Partitions& partitions) {
    for (const auto& partition : partitions) co_await partition->close(protocol::ErrorCode::not_leader_or_follower);
}

}  // namespace

PartitionManager::PartitionManager(const runtime::World& world, NodeId self, storage::LogDirectory& directory,
                                   std::span<const std::unique_ptr<replication::PartitionTools>> tools,
                                   TopicSettingsOf settings, CleanerSettingsOf cleaner_settings,
                                   const UpkeepTimes& times, Listener listener, ReplicationSettings replication,
                                   std::shared_ptr<SharedByDirectories> shared)
    : world_(world),
      shard_(world.shard(0)),
      self_(self),
      directory_(directory),
      kept_journal_(world.disk, directory.path()),
      tools_(tools),
      replication_(std::move(replication)),
      shared_(std::move(shared)),
      directory_ports_{std::bind_front(&PartitionManager::truncate, this),
                       std::bind_front(&PartitionManager::save_log_starts, this)},
      settings_(std::move(settings)),
      cleaner_settings_(std::move(cleaner_settings)),
      load_(world.partition_shards().size()),
      times_(times),
      listener_(std::move(listener)),
      changed_(shard_),
      tasks_(shard_),
      checkpoints_(world, directory, table_, listener_.on_checkpoint),
      truncator_(world, directory, checkpoints_),
      retention_(world, directory, checkpoints_, tasks_),
      cleaner_(world, shard_, directory, shared_->cleaners, cleaner_ports()) {
    for (std::size_t i = fetchers_.size(); i < tools_.size(); ++i)
        fetchers_.push_back(
            std::make_unique<ReplicaFetchers>(world.transport, tools_[i]->shard, self, replication_.fetcher));
    runtime::spawn(shard_, maintain(tasks_.enter()));
    runtime::spawn(shard_, cleaner_.run(tasks_.enter()));
}

PartitionManager::~PartitionManager() = default;

bool PartitionManager::holds(const PartitionKey& key, const metadata::Partition& partition) const {
    return std::ranges::count(partition.replicas, self_) > 0 && listener_.is_placed_here(key);
}

void PartitionManager::add_to_table(const PartitionKey& key, std::shared_ptr<Partition> partition) {
    table_.set(key, partition);
    if (listener_.on_table_change) listener_.on_table_change(key, partition);
}

void PartitionManager::remove_from_table(const PartitionKey& key) {
    ShardLoad& load = load_[(*table_.find(key))->shard().index()];
    --load.replicas;
    load.preferred_leaders -= static_cast<unsigned>(preferred_.erase(key));
    table_.erase(key);
    if (listener_.on_table_change) listener_.on_table_change(key, nullptr);
}

PartitionManager::Wanted PartitionManager::wanted_of(const metadata::Topic& topic, PartitionIndex index,
                                                     const metadata::Partition& partition) {
    return {.topic_id = topic.id,
            .topic = topic.name,
            .index = index,
            .assignment = {.leader_epoch = partition.leader_epoch,
                           .partition_epoch = partition.partition_epoch,
                           .leader = partition.leader,
                           .replicas = partition.replicas,
                           .isr = partition.isr,
                           .awaited_replicas = partition.elr.empty() && partition.last_known_elr.empty()
                                                   ? partition.adding_replicas.size()
                                                   : 0}};
}

Task<void> PartitionManager::apply(const metadata::Delta& delta, const metadata::Image& after) {
    if (!delta.brokers.empty() || !was_applied_) co_await tell_members(after);
    std::vector<Wanted> missing;
    std::vector<Change> changes;
    for (const auto& [id, change] : delta.topics) {
        const metadata::TopicPtr topic = after.find_topic(id);
        if (!topic) {
            // A start replays much at once: topics that came and went again were never opened.
            if (change.before) co_await leave_all(id, *change.before);
            if (!tidied_up_) deleted_at_start_.insert(id);
            continue;
        }
        for (const PartitionIndex index : change.partitions) {
            if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
            const metadata::Partition* partition = topic->partitions.find(index);
            if (partition == nullptr || !holds({id, index}, *partition)) {
                leave(id, {topic->name, index});
                continue;
            }
            Wanted wanted = wanted_of(*topic, index, *partition);
            if (const auto* open = table_.find(std::pair(id, index))) {
                changes.push_back({{id, index}, *open, std::move(wanted.assignment)});
            } else {
                missing.push_back(std::move(wanted));
            }
        }
    }
    // The state of a mirror's topic decides what a leadership means, and both may change at once.
    co_await reconfigure(delta, after);
    co_await assign(std::move(changes));
    // Replicas of a broker that has returned may join the in-sync replicas now, and those of one that is gone leave
    // them. Idle partitions have no other occasion.
    if (!delta.brokers.empty()) co_await check_followers();
    std::vector<Wanted> again = due_again(after);
    std::erase_if(again, [&delta](const Wanted& each) {
        const auto change = delta.topics.find(each.topic_id);
        return change != delta.topics.end() && change->second.partitions.contains(each.index);
    });
    std::ranges::move(again, std::back_inserter(missing));
    retire_namesakes(missing);
    if (!std::exchange(tidied_up_, true)) co_await tidy_up(after);
    co_await open_all(std::move(missing), after);
    deleted_at_start_.clear();
    was_applied_ = true;
}

Result<> PartitionManager::check_tiering(const metadata::Image& image, const std::string& topic) const {
    return metadata::check_tiering_of(image, topic, replication_.fetcher.has_remote_storage);
}

std::vector<PartitionManager::Wanted> PartitionManager::due_again(const metadata::Image& image) const {
    std::vector<Wanted> due;
    for (const auto& [name, offline] : offline_) {
        const bool is_tiered_no_more =
            offline.why == Errc::unsupported && check_tiering(image, name.topic);
        if (!retry_due(offline) && !is_tiered_no_more) continue;
        const metadata::Partition* partition = image.find_partition(offline.topic_id, name.partition);
        MOLDAU_ASSERT(partition != nullptr);  // it would have left
        due.push_back(wanted_of(*image.find_topic(offline.topic_id), name.partition, *partition));
    }
    return due;
}

Task<void> PartitionManager::reconfigure(const metadata::Delta& delta, const metadata::Image& after) {
    using metadata::ResourceType;
    if (delta.configs.empty()) co_return;
    for (const metadata::ConfigResource& resource : delta.configs) {
        if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
        for (const std::string& what : metadata::unusable_configs(after, resource))
            log::warn("a setting in the metadata{} is not used: {}",
                      resource.type == ResourceType::topic ? fmt::format(" of topic {}", resource.name) : "", what);
    }
    const bool brokers = std::ranges::any_of(
        delta.configs, [](const metadata::ConfigResource& resource) { return resource.type == ResourceType::broker; });
    struct Change {
        std::shared_ptr<Partition> partition;
        std::shared_ptr<const TopicSettings> settings;
    };
    std::vector<Change> changes;
    const auto first_of = [this](const TopicId& id) { return table_.lower_bound(std::pair(id, PartitionIndex(0))); };
    std::set<TopicId> topics;
    if (brokers) {
        for (const auto& [key, partition] : table_) topics.insert(topics.end(), key.first);
    } else {
        for (const metadata::ConfigResource& resource : delta.configs) {
            const metadata::TopicPtr topic =
                resource.type == ResourceType::topic ? after.find_topic(resource.name) : nullptr;
            if (topic && first_of(topic->id) != table_.end() && first_of(topic->id)->first.first == topic->id)
                topics.insert(topic->id);
        }
    }
    for (const TopicId& id : topics) {
        if (shard_.charge(resolving_settings)) co_await runtime::next_slice(shard_);
        const auto settings = std::make_shared<const TopicSettings>(settings_(after, after.find_topic(id)->name));
        for (auto each = first_of(id); each != table_.end() && each->first.first == id; ++each)
            changes.push_back({each->second, settings});
    }
    co_await runtime::by_shard(
        shard_, following_metadata, std::move(changes),
        [](const Change& each) -> runtime::Shard& { return each.partition->shard(); },
        [](const std::vector<Change>& of_shard) {
            for (const Change& each : of_shard)
                each.partition->set_config(each.settings->partition, each.settings->log);
        });
}

bool PartitionManager::retry_due(const Offline& offline) const {
    if (shard_.now() < offline.next_try) return false;
    return offline.why == Errc::io || offline.why == Errc::no_descriptors ||
           (offline.why == Errc::no_space && directory_.has_room(false, 0));
}

bool PartitionManager::retry_due() const {
    return std::ranges::any_of(offline_, [this](const auto& each) { return retry_due(each.second); });
}

std::vector<PartitionKey> PartitionManager::unreadable() const {
    std::vector<PartitionKey> keys;
    for (const auto& [name, offline] : offline_)
        if (offline.why != Errc::no_space && offline.why != Errc::no_descriptors)
            keys.emplace_back(offline.topic_id, name.partition);
    return keys;
}

void PartitionManager::stop() {
    closing_ = true;
    truncator_.stop();
    retention_.stop();
    checkpoints_.stop();
    changed_.notify_all();
    cleaner_.stop();
}

Task<std::optional<storage::Checkpoints>> PartitionManager::close() {
    stop();
    // A clean start trusts every log: not one that could not be opened, or was not looked at.
    for (std::size_t i = 0; i < fetchers_.size(); ++i)
        co_await runtime::run_on(shard_, world_.shard(i), [this, i] { return fetchers_[i]->close(); });
    const bool have_tasks_ended = co_await tasks_.close();
    const bool clean = have_tasks_ended && was_applied_ && offline_.empty();
    std::vector<Partitions> batches;
    const std::size_t batch_size = std::clamp<std::size_t>(table_.size() / closed_at_stop, 1, most_closed_in_a_batch);
    for (const Partitions& of_shard : group_by_shard(world_, partitions_in(table_)))
        for (std::size_t i = 0; i < of_shard.size(); ++i) {
            if (i % batch_size == 0) batches.emplace_back();
            batches.back().push_back(of_shard[i]);
        }
    co_await at_once(shard_, closed_at_stop, std::move(batches),
                     [this](Partitions next) { return close_for_good(std::move(next)); });
    if (!clean || !all_closed_) co_return std::nullopt;
    co_return *co_await checkpoints_.collect(true);
}

Task<void> PartitionManager::close_for_good(std::vector<std::shared_ptr<Partition>> partitions) {
    co_await runtime::run_on(shard_, partitions.front()->shard(), [&partitions] { return stop_serving(partitions); });
    const bool closed = co_await runtime::run_blocking(world_.disk, shard_, [partitions] {
        bool all_closed = true;
        for (const auto& partition : partitions) {
            const Result<> outcome = partition->upkeep.close_log();
            if (outcome) continue;
            all_closed = false;
            const storage::TopicPartition& name = partition->log().name();
            log::error("{}-{} did not close cleanly: {}", name.topic, name.partition, outcome.error().message);
        }
        return all_closed;
    });
    all_closed_ = all_closed_ && closed;
}

}  // namespace moldau::node
