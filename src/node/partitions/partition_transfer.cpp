// How a partition leaves for another log directory of the node, and arrives from one.

#include <utility>

#include <moldau/base/assert.h>

#include "partition_manager.h"

namespace moldau::node {

using replication::Partition;
using runtime::Task;

Task<std::optional<storage::Checkpoints>> PartitionManager::release(PartitionKey key, std::int32_t partition_epoch,
                                                                    std::uint64_t truncations) {
    MOLDAU_ASSERT(table_.find(key) != nullptr);
    const std::shared_ptr<Partition> partition = *table_.find(key);
    const bool has_stopped =
        co_await on_shard(shard_, *partition, [this, key, partition_epoch, truncations](Partition& open) {
            if (open.log().truncations() != truncations || open.log().has_unsynced_truncation() ||
                !open.stop_for_reopening(partition_epoch))
                return false;
            fetchers_[open.shard().index()]->drop(key, open);
            return true;
        });
    if (!has_stopped) co_return std::nullopt;
    remove_from_table(key);
    co_await close_one(*partition, protocol::ErrorCode::not_leader_or_follower);
    co_return co_await on_shard(shard_, *partition,
                                [&partition](Partition&) { return checkpoints_of({partition}, true); });
}

Task<Result<>> PartitionManager::take_in(storage::TopicPartition name, std::string from, storage::Checkpoints offsets) {
    while (leaving_.contains(name)) co_await changed_.wait();
    const std::string to = runtime::join_path(directory_.path(), storage::partition_directory_name(name));
    co_await checkpoints_.take_turn();
    const Result<> taken =
        co_await runtime::run_blocking(world_.disk, shard_, [&] { return directory_.take_in(from, to, offsets); });
    checkpoints_.end_turn();
    if (taken) {
        directory_.expect(name, std::move(offsets));
    } else {
        static_cast<void>(co_await take_away({{.partition = name, .from = {}, .to = {}}}));
    }
    co_return taken;
}

Task<Result<std::string>> PartitionManager::set_aside(storage::TopicPartition name) {
    const storage::Departure renaming = departure(name, storage::PartitionDirectoryKind::future);
    if (auto renamed = co_await take_away({renaming}); !renamed) co_return std::unexpected(std::move(renamed).error());
    co_return renaming.to;
}

}  // namespace moldau::node
