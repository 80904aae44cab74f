// Snapshots of the metadata log: those that this node makes, and those that a leader sends in place of old records.

#include <utility>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/node/raft_driver.h>

#include "log_batches.h"
#include "quorum_links.h"
#include "snapshot_files.h"

namespace moldau::node {

void RaftDriver::snapshot_if_due() {
    const Timestamp wall = options_.shard.clock().wall_time();
    const bool by_bytes = bytes_since_snapshot_ >= options_.snapshot_after_bytes;
    const bool by_time = options_.snapshot_interval_ms > 0 && wall - last_snapshot_at_ >= options_.snapshot_interval_ms;
    // The listener is ahead of applied_ while batches are counted that it has rehearsed.
    if (snapshotting_ || applied_ == last_snapshot_ || applied_.end_offset < rehearsed_end_ || !(by_bytes || by_time))
        return;
    auto records = listener_.snapshot_records();
    if (!records) return;
    snapshotting_ = true;
    bytes_since_snapshot_ = 0;
    last_snapshot_at_ = wall;

    const raft::SnapshotHeader header{.last_contained_log_timestamp = applied_timestamp_,
                                      .kraft_version = core_.control().kraft_version_before(applied_.end_offset),
                                      .voters = core_.control().voters_before(applied_.end_offset)};
    auto content = [id = applied_, header, wall, records = std::move(*records)] {
        raft::SnapshotWriter writer(id.epoch, header, wall);
        for (const Bytes& record : records()) writer.append(record, wall);
        writer.finish(wall);
        return writer.take();
    };
    runtime::spawn(options_.shard, make_snapshot(applied_, std::move(content)));
}

runtime::Task<void> RaftDriver::make_snapshot(raft::SnapshotId id, std::function<Bytes()> content) {
    const auto hold = gate_.enter();
    if (!hold) co_return;
    auto write = [&disk = options_.disk, directory = options_.directory, id,
                  content = std::move(content)]() mutable -> Result<std::optional<raft::SnapshotId>> {
        // The state is freed here too, because that takes long once the metadata has moved on.
        const Bytes bytes = std::exchange(content, nullptr)();
        MOLDAU_CHECK(write_snapshot(disk, directory, id, bytes));
        return remove_old_snapshots(disk, directory);
    };
    const auto oldest = co_await runtime::run_blocking(options_.disk, options_.shard, std::move(write));
    snapshotting_ = false;
    if (!oldest && oldest.error().code == Errc::io) co_return fail_with(oldest.error());
    if (!oldest) {  // the log still holds everything: the next one may fare better
        log::error("no snapshot of the metadata log at {} was written: {}. The log still has all records",
                   id.end_offset, oldest.error().message);
        co_return;
    }
    last_snapshot_ = std::max(last_snapshot_, id);
    if (failed_ || !*oldest) co_return;
    // First the core, which would go on to answer from records that are gone.
    co_await tell_of_snapshots((*oldest)->end_offset);
    co_await drop_before((*oldest)->end_offset);
}

runtime::Task<void> RaftDriver::drop_before(Offset oldest_snapshot) {
    // A new segment now lets the old ones go with the next snapshot.
    const Timestamp wall = options_.shard.clock().wall_time();
    if (auto rolled = log_->roll(wall); !rolled) {
        // Without room the old segments go with a later snapshot.
        if (!is_shortage(rolled.error())) fail_with(std::move(rolled).error());
        co_return;
    }
    if (!log_->advance_log_start(oldest_snapshot)) co_return;
    const auto deleted = log_->retention.delete_expired();
    if (!deleted && is_shortage(deleted.error())) co_return;
    if (!deleted) co_return fail_with(deleted.error());
    auto remove = [&disk = options_.disk, paths = *deleted]() -> Result<> {
        for (const auto& path : paths) MOLDAU_CHECK(disk.remove(path));
        return {};
    };
    const Result<> removed = co_await runtime::run_blocking(options_.disk, options_.shard, std::move(remove));
    if (!removed) log::warn("old segments of the metadata log cannot be deleted: {}", removed.error().message);
}

/// The core sends those that lack old records a snapshot.
runtime::Task<void> RaftDriver::tell_of_snapshots(Offset start) {
    auto stored = co_await runtime::run_blocking(options_.disk, options_.shard,
                                                 [&disk = options_.disk, directory = options_.directory, start] {
                                                     return stored_snapshots(disk, directory, start);
                                                 });
    if (stored) {
        core_.on_snapshots(std::move(*stored));
    } else {
        log::warn("metadata log {}: {}", options_.directory, stored.error().message);
    }
}

void RaftDriver::fill(raft::Response& response, const raft::SnapshotRead& read) const {
    auto& partition = std::get<protocol::FetchSnapshotResponse>(response).topics.front().partitions.front();
    auto file = options_.disk.open(runtime::join_path(options_.directory, raft::snapshot_file_name(read.id)),
                                   runtime::OpenMode::read);
    Bytes bytes(static_cast<std::size_t>(read.max_bytes));
    const Result<std::size_t> size = file ? (*file)->read_at(bytes, static_cast<std::uint64_t>(read.position))
                                          : Result<std::size_t>(std::unexpected(file.error()));
    if (size) {
        bytes.resize(*size);
        partition.unaligned_records = protocol::Records::own(bytes);
    } else {
        partition.error_code = protocol::ErrorCode::snapshot_not_found;  // a newer one took its place
    }
}

void RaftDriver::take_piece(raft::SnapshotPiece piece) {
    if (piece.position == 0) incoming_snapshot_.clear();
    MOLDAU_ASSERT(static_cast<std::int64_t>(incoming_snapshot_.size()) == piece.position);
    incoming_snapshot_.insert(incoming_snapshot_.end(), piece.bytes.begin(), piece.bytes.end());
    if (piece.last)
        runtime::spawn(options_.shard,
                       install(piece.id, std::make_shared<const Bytes>(std::exchange(incoming_snapshot_, {}))));
}

runtime::Task<void> RaftDriver::install(raft::SnapshotId id, std::shared_ptr<const Bytes> content) {
    const auto hold = gate_.enter();
    if (!hold) co_return;
    auto write = [&disk = options_.disk, directory = options_.directory, id,
                  content]() -> Result<raft::SnapshotHeader> {
        MOLDAU_TRY(header, walk_snapshot(*content, [](const protocol::BatchView&) -> Result<> { return {}; }));
        MOLDAU_CHECK(begin_replacement(disk, directory, id));
        MOLDAU_CHECK(write_snapshot(disk, directory, id, *content));
        return header;
    };
    auto header = co_await runtime::run_blocking(options_.disk, options_.shard, std::move(write));
    if (failed_) co_return;
    if (!header && header.error().code != Errc::corrupt && !is_shortage(header.error()))
        co_return fail_with(std::move(header).error());
    if (!header) {
        log::error("metadata log {}: the leader's snapshot {} cannot be used: {}", options_.directory,
                   raft::snapshot_file_name(id), header.error().message);
        core_.on_snapshot_rejected(now());
        co_return pump();
    }
    const LoadedSnapshot snapshot{.id = id, .header = *header, .content = {}};
    // A million records take seconds, during which this thread must respond.
    const Result<> given = co_await runtime::run_blocking(options_.disk, options_.shard, [&] {
        return give_snapshot({.id = id, .header = *header, .content = *content}, listener_);
    });
    while (is_delivering_) co_await delivered_.wait();
    if (failed_) co_return;
    if (!given) co_return fail_with(given.error());
    if (auto begun = begin_behind(snapshot); !begun) co_return fail_with(std::move(begun).error());
    core_.on_snapshot_installed(id, static_cast<std::int64_t>(content->size()), snapshot.header, now());
    pump();
}

Result<> RaftDriver::begin_behind(const LoadedSnapshot& snapshot) {
    const Timestamp wall = options_.shard.clock().wall_time();
    unwritten_.clear();
    MOLDAU_CHECK(log_->truncate_fully_and_start_at(snapshot.id.end_offset, wall));
    MOLDAU_CHECK(end_replacement(options_.disk, options_.directory));
    listener_.on_snapshot_end(snapshot.id);
    log_->on_high_watermark(snapshot.id.end_offset);
    recovered_end_ = Offset(0);
    committed_end_ = snapshot.id.end_offset;
    applied_ = last_snapshot_ = snapshot.id;
    applied_timestamp_ = snapshot.header.last_contained_log_timestamp;
    bytes_since_snapshot_ = 0;
    last_snapshot_at_ = wall;
    return {};
}

}  // namespace moldau::node
