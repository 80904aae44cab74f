#pragma once
// Starts and stops coordinators as this node comes to lead partitions of their internal topic and leaves them. Lives on
// the first shard; the drivers live on the shards of their partitions.

#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/persistent_map.h>
#include <moldau/coordinator/driver.h>
#include <moldau/node/view.h>
#include <moldau/runtime/world.h>

namespace moldau::node {

template <class Machine>
class Coordinators {
 public:
    using Driver = coordinator::Driver<Machine>;
    using Table = PersistentMap<PartitionIndex, std::shared_ptr<Driver>>;
    using MakeDriver =
        std::function<std::shared_ptr<Driver>(std::shared_ptr<replication::Partition> partition, LeaderEpoch epoch)>;

    Coordinators(runtime::Shard& shard, NodeId self, std::string_view topic, MakeDriver make)
        : shard_(shard), self_(self), topic_(topic), make_(std::move(make)) {}

    /// Makes the coordinators match `after` and the open partitions.
    runtime::Task<void> apply(const metadata::Image& after, const PartitionTable& partitions) {
        std::map<PartitionIndex, Running> wanted = leaderships(after, partitions);
        std::vector<PartitionIndex> gone;
        for (const auto& [index, running] : running_) {
            const auto same = wanted.find(index);
            if (same != wanted.end() && same->second.partition == running.partition &&
                same->second.epoch == running.epoch) {
                wanted.erase(same);
            } else {
                gone.push_back(index);
            }
        }
        for (const PartitionIndex index : gone) co_await stop(index);
        for (auto& [index, running] : wanted)
            if (!stopped_) co_await start(index, std::move(running));
    }

    const Table& table() const { return table_; }

    /// Stops all of them for good. Their callers are told.
    runtime::Task<void> stop() {
        stopped_ = true;
        while (!running_.empty()) co_await stop(running_.begin()->first);
    }

 private:
    struct Running {
        std::shared_ptr<Driver> driver;
        std::shared_ptr<replication::Partition> partition;
        LeaderEpoch epoch;
    };

    std::map<PartitionIndex, Running> leaderships(const metadata::Image& image,
                                                  const PartitionTable& partitions) const {
        std::map<PartitionIndex, Running> result;
        const metadata::TopicPtr topic = stopped_ ? nullptr : image.find_topic(topic_);
        if (topic == nullptr) return result;
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader != self_) continue;
            // A partition that could not be opened comes later.
            if (const auto* open = partitions.find(std::pair(topic->id, index)))
                result.emplace(index, Running{nullptr, *open, partition.leader_epoch});
        }
        return result;
    }

    runtime::Task<void> start(PartitionIndex index, Running running) {
        running.driver = make_(running.partition, running.epoch);
        table_.set(index, running.driver);
        const auto driver = running.driver;
        running_.emplace(index, std::move(running));
        co_await runtime::call_on(shard_, driver->shard(), [driver] { driver->start(); });
    }

    runtime::Task<void> stop(PartitionIndex index) {
        const auto found = running_.find(index);
        if (found == running_.end()) co_return;  // everything was stopped meanwhile
        const auto driver = found->second.driver;
        running_.erase(found);
        table_.erase(index);
        co_await runtime::call_on(shard_, driver->shard(), [driver] { driver->stop(); });
    }

    runtime::Shard& shard_;
    const NodeId self_;
    const std::string_view topic_;
    const MakeDriver make_;
    std::map<PartitionIndex, Running> running_;
    bool stopped_ = false;
    Table table_;
};

}  // namespace moldau::node
