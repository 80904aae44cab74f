#include "checkpoint_writer.h"

#include <algorithm>
#include <chrono>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Only topics with moldau.durability=page-cache wait for a flush here.
constexpr runtime::Duration flush_poll_interval = std::chrono::milliseconds(2);

constexpr runtime::Chore collecting_checkpoints{"collecting checkpoints", std::chrono::microseconds(3)};

struct LogStartState {
    std::shared_ptr<Partition> partition;
    Offset log_start;
    Offset durable_end;
};

std::vector<LogStartState> read_log_starts(const std::vector<std::shared_ptr<Partition>>& partitions) {
    std::vector<LogStartState> states;
    for (const auto& partition : partitions)
        states.push_back({partition, partition->log().log_start(), partition->log().durable_end()});
    return states;
}

}  // namespace

storage::Checkpoints checkpoints_of(const Partitions& partitions, bool everything) {
    storage::Checkpoints checkpoints;
    for (const auto& partition : partitions) {
        const auto noted = partition->upkeep.take_noted_offsets(everything);
        if (!noted) continue;
        const storage::TopicPartition& name = partition->log().name();
        checkpoints.recovery_points[name] = noted->recovery_point;
        checkpoints.log_starts[name] = noted->log_start;
        if (noted->first_dirty != no_offset) checkpoints.first_dirty[name] = noted->first_dirty;
        checkpoints.high_watermarks[name] = noted->high_watermark;
    }
    return checkpoints;
}

Task<Result<>> CheckpointWriter::write() {
    const std::uint64_t collected_before = collected_checkpoints_;
    co_await take_turn();
    // Callers that wait together share one write.
    if (checkpoints_written_ && collected_checkpoints_ > collected_before) {
        end_turn();
        co_return Result<>{};
    }
    ++collected_checkpoints_;
    const auto checkpoints = co_await collect(!checkpoints_written_);
    const Result<> written = co_await runtime::run_blocking(
        disk_, shard_, [&directory = directory_, checkpoints] { return directory.write_checkpoints(*checkpoints); });
    if (!written) log::error("cannot write the checkpoints: {}", written.error().message);
    checkpoints_written_ = written.has_value();
    if (written)
        for (const auto& [name, start] : checkpoints->log_starts) durable_log_starts_[name] = start;
    end_turn();
    co_return written;
}

Task<bool> CheckpointWriter::give_up_spare_file() {
    co_return co_await runtime::run_blocking(disk_, shard_,
                                             [&directory = directory_] { return directory.give_up_spare_file(); });
}

Task<std::shared_ptr<storage::Checkpoints>> CheckpointWriter::collect(bool everything) {
    const auto all = std::make_shared<storage::Checkpoints>();
    auto of_shards = co_await runtime::by_shard(
        shard_, collecting_checkpoints, partitions_in(table_),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [everything](const Partitions& some) { return checkpoints_of(some, everything); });
    for (storage::Checkpoints& some : of_shards) {
        if (shard_.charge(collecting_checkpoints, some.log_starts.size())) co_await runtime::next_slice(shard_);
        all->recovery_points.merge(some.recovery_points);
        all->log_starts.merge(some.log_starts);
        all->high_watermarks.merge(some.high_watermarks);
        all->first_dirty.merge(some.first_dirty);
    }
    if (add_other_logs_) add_other_logs_(*all);
    co_return all;
}

Task<void> CheckpointWriter::take_turn() {
    while (turn_taken_) co_await changed_.wait();
    turn_taken_ = true;
}

void CheckpointWriter::end_turn() {
    MOLDAU_ASSERT(turn_taken_);
    turn_taken_ = false;
    changed_.notify_all();
}

Offset CheckpointWriter::durable_log_start(Partition& partition) const {
    const auto found = durable_log_starts_.find(partition.log().name());
    return found != durable_log_starts_.end() && is_in_table(partition) ? found->second : Offset(0);
}

bool CheckpointWriter::is_in_table(Partition& partition) const {
    const auto* open = table_.find(std::pair{*partition.log().topic_id(), partition.log().name().partition});
    return open != nullptr && open->get() == &partition;
}

Task<Result<>> CheckpointWriter::write_log_starts(Partitions partitions) {
    const auto by_shard = co_await runtime::by_shard(
        shard_, collecting_checkpoints, std::move(partitions),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [](const Partitions& some) { return read_log_starts(some); });
    bool is_due = false;
    for (const std::vector<LogStartState>& states : by_shard) {
        for (const LogStartState& state : states) {
            if (state.log_start <= durable_log_start(*state.partition)) continue;
            is_due = true;
            if (state.durable_end < state.log_start) co_await flush_up_to(*state.partition, state.log_start);
        }
    }
    if (closing_) co_return fail(Errc::closed, "the broker stops");
    if (!is_due) co_return Result<>{};
    Result<> written = co_await write();
    if (!written && written.error().code == Errc::no_space)
        if (co_await give_up_spare_file()) written = co_await write();
    co_return written;
}

// A checkpoint names no log start above the durable end, because recovery would not believe it.
Task<void> CheckpointWriter::flush_up_to(Partition& partition, Offset end) {
    while (!closing_ && !directory_.is_offline() && is_in_table(partition)) {
        if (co_await on_shard(shard_, partition, [end](Partition& open) { return open.upkeep.flush_up_to(end); }))
            co_return;
        co_await changed_.wait(runtime::after(shard_.now(), flush_poll_interval));
    }
}

Task<Result<>> CheckpointWriter::lower(const storage::Checkpoints& limits) {
    MOLDAU_ASSERT(turn_taken_);
    const Result<> lowered =
        co_await runtime::run_blocking(disk_, shard_, [this, &limits] { return directory_.lower_checkpoints(limits); });
    checkpoints_written_ = false;  // the next checkpoint restores the entries of logs that are not truncated after all
    for (const auto& [name, limit] : limits.log_starts)
        if (const auto start = durable_log_starts_.find(name); start != durable_log_starts_.end())
            start->second = std::min(start->second, limit);
    co_return lowered;
}

void CheckpointWriter::forget(const storage::TopicPartition& name) {
    MOLDAU_ASSERT(turn_taken_);
    directory_.forget_start(name);
    durable_log_starts_.erase(name);
}

void CheckpointWriter::stop() {
    closing_ = true;
    changed_.notify_all();
}

}  // namespace moldau::node
