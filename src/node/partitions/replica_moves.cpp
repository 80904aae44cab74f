// How the replica store moves replicas between log directories, one at a time: it copies the files while the partition
// serves, and closes the partition only for the last bytes.

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/config/directory_path.h>
#include <moldau/metadata/directories.h>
#include <moldau/storage/replica_copy.h>

#include "replica_store.h"

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::uint64_t smallest_move_step_bytes = 16 << 10;
constexpr std::uint64_t largest_move_step_bytes = 8 << 20;
constexpr runtime::Duration switch_backoff = std::chrono::milliseconds(200);

struct MovedLogState {
    storage::CopyBounds bounds;
    std::uint64_t truncations;
    Offset log_end;
};

MovedLogState moved_log_state(const storage::Log& log) {
    return {{log.files().active_segment_base(), log.files().active_segment_bytes(), log.recovery_point()},
            log.truncations(),
            log.log_end()};
}

}  // namespace

struct ReplicaStore::Move {
    PartitionKey key;
    std::shared_ptr<replication::Partition> partition;
    storage::TopicPartition name;
    std::size_t source;
    std::size_t target;
    std::string copy_path;
    std::optional<storage::ReplicaCopy> copy{};
    std::uint64_t truncations = 0;  ///< of the log when the copy was begun
    std::uint64_t copied_bytes = 0;
    std::int64_t offset_lag = 0;
    std::optional<Result<>> switched{};
};

ErrorCode ReplicaStore::request_move(const storage::TopicPartition& name, std::string_view path) {
    const auto is_named = [path](const std::string& each) { return metadata::is_same_directory(each, path); };
    if (std::ranges::any_of(unreadable_paths_, is_named)) return ErrorCode::kafka_storage_error;
    const auto member = std::ranges::find_if(
        members_, [&](const Member& each) { return each.directory.takes_replicas && is_named(each.directory.path()); });
    if (member == members_.end()) return ErrorCode::log_dir_not_found;
    if (member->directory.storage->is_offline()) return ErrorCode::kafka_storage_error;
    const auto target = static_cast<std::size_t>(member - members_.begin());
    const std::shared_ptr<const metadata::Image> image = ports_.published();
    const metadata::TopicPtr topic = image->find_topic(name.topic);
    if (!topic || topic->partitions.find(name.partition) == nullptr) return ErrorCode::unknown_topic_or_partition;
    const PartitionKey key{topic->id, name.partition};
    const bool is_replica = find_replica(*image, key) != nullptr;
    if (is_replica && home_of(key) == target) {
        queued_moves_.erase(key);
        changed_.notify_all();
        return ErrorCode::none;
    }
    if (std::ranges::count(ports_.cordoned_directories(*image), member->directory.id()) > 0)
        return ErrorCode::invalid_replica_assignment;
    if (!is_replica) {
        // kafka-reassign-partitions asks before the replica arrives, and again until it is there.
        preferred_[key] = target;
        return ErrorCode::replica_not_available;
    }
    if (table().find(key) == nullptr) return ErrorCode::kafka_storage_error;
    queued_moves_[key] = target;
    changed_.notify_all();
    return ErrorCode::none;
}

Task<void> ReplicaStore::run_moves(runtime::Gate::Hold hold) {
    while (!closing_) {
        if (queued_moves_.empty()) {
            co_await changed_.wait();
            continue;
        }
        const auto [key, target] = *queued_moves_.begin();
        const auto* open = table_.find(key);
        const auto source = home_of(key);
        if (open != nullptr && source && source != target) {
            const storage::TopicPartition name = (*open)->log().name();
            const std::string& from = members_[*source].directory.path();
            const std::string& to = members_[target].directory.path();
            const std::string copy_name = storage::partition_directory_name(
                name, storage::PartitionDirectoryKind::future, shard_.random().uuid());
            Move move{key, *open, name, *source, target, runtime::join_path(to, copy_name)};
            running_move_ = &move;
            log::info("moving replica {}-{} from {} to {}", name.topic, name.partition, from, to);
            co_await members_[*source].manager->pause_compaction(key, *move.partition);
            const Result<> moved = co_await carry_out(move);
            members_[*source].manager->resume_compaction();
            running_move_ = nullptr;
            if (moved) {
                log::info("replica {}-{} is in {} now", name.topic, name.partition, to);
            } else {
                log::warn("replica {}-{} does not move to {}: {}", name.topic, name.partition, to,
                          moved.error().message);
                co_await remove_copy(move);
            }
        }
        if (const auto queued = queued_moves_.find(key); queued != queued_moves_.end() && queued->second == target)
            queued_moves_.erase(queued);
    }
    (void)hold;
}

Result<> ReplicaStore::check_move(const Move& move) const {
    if (closing_) return fail(Errc::closed, "the broker stops");
    for (const std::size_t index : {move.source, move.target})
        if (const storage::LogDirectory& storage = *members_[index].directory.storage; storage.is_offline())
            return fail(Errc::io, fmt::format("{} is offline", storage.path()));
    const auto* open = table_.find(move.key);
    if (open == nullptr || *open != move.partition) return fail(Errc::closed, "it has left this broker");
    const auto queued = queued_moves_.find(move.key);
    if (queued == queued_moves_.end() || queued->second != move.target)
        return fail(Errc::closed, "another directory was requested");
    return {};
}

Task<Result<>> ReplicaStore::carry_out(Move& move) {
    storage::LogDirectory& target = *members_[move.target].directory.storage;
    for (runtime::TimePoint next_step = shard_.now();;) {
        while (check_move(move) && shard_.now() < next_step) co_await changed_.wait(next_step);
        if (auto valid = check_move(move); !valid) co_return valid;
        const MovedLogState state = co_await runtime::call_on(
            shard_, move.partition->shard(), [&move] { return moved_log_state(move.partition->log()); });
        if (move.copy && state.truncations != move.truncations) co_await remove_copy(move);
        if (!move.copy) move.copy.emplace(world_.disk, move.partition->log().directory(), move.copy_path);
        move.truncations = state.truncations;

        const std::uint64_t rate = std::max<std::uint64_t>(ports_.move_rate(), 1);
        const std::uint64_t step_bytes = std::clamp(rate / 4, smallest_move_step_bytes, largest_move_step_bytes);
        if (!target.has_room(false, step_bytes)) co_return fail(Errc::no_space, "its disk is full");
        const runtime::TimePoint began = shard_.now();
        const Result<std::uint64_t> copied = co_await runtime::run_blocking(
            world_.disk, shard_, [&] { return move.copy->advance(state.bounds, step_bytes); });
        // A truncation during the step may have caused the error.
        const std::uint64_t truncations = co_await runtime::call_on(
            shard_, move.partition->shard(), [&move] { return move.partition->log().truncations(); });
        if (!copied && copied.error().code != Errc::io && truncations != move.truncations) continue;
        if (!copied) co_return std::unexpected(copied.error());
        target.note_appended(*copied);
        move.copied_bytes += *copied;
        move.offset_lag = std::max<std::int64_t>(state.log_end.value() - move.copy->reached().value(), 0);
        next_step = runtime::after(began, std::chrono::microseconds(*copied * 1'000'000 / rate));
        if (*copied >= step_bytes) continue;

        is_switch_due_ = true;
        ports_.on_retry_due();
        while (!move.switched && !closing_) co_await changed_.wait();
        is_switch_due_ = false;
        if (!move.switched) continue;
        const Result<> switched = *std::exchange(move.switched, std::nullopt);
        if (switched || switched.error().code != Errc::would_block) co_return switched;
        next_step = runtime::after(shard_.now(), switch_backoff);
    }
}

Task<void> ReplicaStore::remove_copy(Move& move) {
    move.copy.reset();
    move.copied_bytes = 0;
    if (closing_) co_return;  // the next start removes it
    const Result<> removed = co_await runtime::run_blocking(
        world_.disk, shard_, [&] { return runtime::remove_all(world_.disk, move.copy_path); });
    if (removed || removed.error().code == Errc::not_found) co_return;
    // Files that stay would be taken for copied ones.
    members_[move.target].directory.storage->set_offline(removed.error());
}

Task<ReplicaStore::Keys> ReplicaStore::run_due_switch(const metadata::Image& image) {
    if (!std::exchange(is_switch_due_, false)) co_return Keys();
    Move& move = *running_move_;
    move.switched = co_await switch_directory(move, image);
    changed_.notify_all();
    const bool is_closed = table_.find(move.key) == nullptr && find_replica(image, move.key) != nullptr;
    co_return is_closed ? Keys{move.key} : Keys();
}

// A crash leaves the replica in the source, in the target or in both. Two copies are equal, and the start takes the one
// that the metadata names.
Task<Result<>> ReplicaStore::switch_directory(Move& move, const metadata::Image& image) {
    if (auto valid = check_move(move); !valid) co_return valid;
    const metadata::Partition* partition = find_replica(image, move.key);
    if (partition == nullptr) co_return fail(Errc::closed, "it has left this broker");
    Member& source = members_[move.source];
    if (metadata::directory_of(*partition, self_) != source.directory.id())
        co_return fail(Errc::would_block, "the controller has yet to learn its present directory");
    auto offsets = co_await source.manager->release(move.key, partition->partition_epoch, move.truncations);
    if (!offsets) co_return fail(Errc::would_block, "its log or its in-sync replicas are changing");

    Result<> moved = co_await runtime::run_blocking(world_.disk, shard_, [&move] { return move.copy->finish(); });
    // The pages of a failed directory may have been dropped unwritten.
    if (moved && source.directory.storage->is_offline())
        moved = std::unexpected(source.directory.storage->offline_reason());
    if (moved) moved = co_await members_[move.target].manager->take_in(move.name, move.copy_path, *offsets);
    if (!moved) {
        source.directory.storage->expect(move.name, *std::move(offsets));
        co_return moved;
    }
    set_home(move.key, move.target);
    if (const Result<std::string> path = co_await source.manager->set_aside(move.name)) {
        leftovers_.emplace(move.key, Leftover{move.source, *path});
    } else {
        log::error("the old files of {}-{} stay in {}: {}", move.name.topic, move.name.partition,
                   source.directory.path(), path.error().message);
    }
    co_return moved;
}

void ReplicaStore::add_arrivals(std::vector<DirectoryReport>& reports) const {
    const std::shared_ptr<const metadata::Image> image = ports_.published();
    for (const auto& [key, target] : queued_moves_) {
        const metadata::TopicPtr topic = image->find_topic(key.first);
        if (!topic || home_of(key) == target) continue;
        ArrivingReplica arriving{.name = {topic->name, key.second}};
        if (running_move_ != nullptr && running_move_->key == key && running_move_->target == target) {
            arriving.copied_bytes = running_move_->copied_bytes;
            arriving.offset_lag = running_move_->offset_lag;
        }
        reports[target].arriving.push_back(std::move(arriving));
    }
}

}  // namespace moldau::node
