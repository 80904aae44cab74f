// How the metadata log is recovered at a start.

#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/node/raft_driver.h>

#include "election_files.h"
#include "log_batches.h"
#include "quorum_links.h"
#include "raft_recovery.h"
#include "snapshot_files.h"

namespace moldau::node {
namespace {

Result<std::unique_ptr<storage::Log>> open_log(const RaftDriverOptions& options, Offset snapshot_end) {
    auto config = options.log_config;
    config.cleanup_delete = true;  // of what lies before the log start, which follows snapshots
    config.cleanup_compact = false;
    config.retention_ms = -1;
    config.retention_bytes = -1;
    MOLDAU_TRY(log, storage::Log::open({.disk = options.disk,
                                        .directory = options.directory,
                                        .name = {std::string(raft::metadata_topic_name), PartitionIndex(0)},
                                        .topic_id = raft::metadata_topic_id,
                                        .config = config,
                                        .now = options.shard.clock().wall_time(),
                                        .recovery_point = snapshot_end,
                                        .log_start = snapshot_end,
                                        .high_watermark = options.high_watermark,
                                        .clean_shutdown = options.clean_shutdown,
                                        .written_by_kafka = options.written_by_kafka}));
    if (log->log_start() > snapshot_end || log->log_end() < snapshot_end) {
        return fail(
            Errc::corrupt,
            fmt::format("{} holds offsets {} to {}, but its newest whole snapshot ends at {}: restore a copy of "
                        "the directory, or that snapshot",
                        options.directory, log->log_start(), log->log_end(), snapshot_end));
    }
    if (log->needs_flush()) {  // what the last life wrote and may not have synced is built upon from now on
        MOLDAU_TRY(job, log->begin_flush());
        const auto outcome = job.run(options.disk);
        log->finish_flush(std::move(job), outcome);
        MOLDAU_CHECK(outcome);
        if (!outcome->complete)
            return fail(Errc::no_descriptors, options.directory + ": too few descriptors to sync it");
    }
    return log;
}

/// Adds the remedy for a node of a cluster if `error` tells of damage.
Error with_remedy(Error error) {
    if (error.code == Errc::corrupt)
        error.message += "; in a cluster, move __cluster_metadata-0 away, and the node copies it from the others";
    return error;
}

/// Returns the files to write if they do not hold the resumed state. A new directory needs none: no file means the
/// same.
std::optional<raft::StateToSave> find_unsaved(const raft::StoredElection& stored, const raft::Recovered& recovered,
                                              const raft::ReplicaKey& self, std::string_view saved_vote) {
    const bool is_new = !stored.quorum_state && !stored.vote && stored.log_end == Offset(0) && !stored.skips_recovery;
    raft::StateToSave state = raft::state_to_save(recovered.election, self, recovered.control);
    const bool is_saved = stored.quorum_state && (state.vote.empty() || state.vote == saved_vote);
    return is_new || is_saved ? std::nullopt : std::optional(std::move(state));
}

/// A voter that has another address than the log says may have moved together with the others. Then only
/// controller.quorum.bootstrap.servers has their addresses, until a leader has recorded them.
std::span<const raft::Endpoint> other_addresses(const raft::Core& core, const raft::Options& options) {
    const raft::Voter* self = core.voters().find(options.self.id);
    const bool has_moved = self != nullptr && !options.endpoints.empty() && self->endpoints != options.endpoints;
    return has_moved ? options.bootstrap_servers : std::span<const raft::Endpoint>();
}

}  // namespace

Result<std::unique_ptr<RaftDriver>> RaftDriver::open(const RaftDriverOptions& options, MetadataListener& listener) {
    MOLDAU_CHECK(options.disk.create_directories(options.directory));
    MOLDAU_CHECK(check_no_conflict(options.disk, options.directory));
    MOLDAU_TRY(newest, load_newest_snapshot(options.disk, options.directory));
    const std::optional<LoadedSnapshot>& snapshot = newest.whole;
    const raft::SnapshotId base = snapshot ? snapshot->id : raft::SnapshotId{};
    MOLDAU_CHECK(finish_replacement(options.disk, options.directory, base));
    auto opened = open_log(options, base.end_offset);
    if (!opened) return std::unexpected(with_remedy(std::move(opened).error()));
    std::unique_ptr<storage::Log> log = std::move(*opened);

    raft::Recovered recovered;
    recovered.control = raft::ControlHistory(options.static_voters);
    if (snapshot && snapshot->header.kraft_version > 0) {
        recovered.control.set_base(snapshot->header.kraft_version, snapshot->header.voters);
    }
    recovered.epochs = raft::EpochHistory(base);
    if (snapshot) {
        MOLDAU_CHECK(give_snapshot(*snapshot, listener));
        listener.on_snapshot_end(base);
    }
    Offset next = base.end_offset;  // nothing is ever compacted away here
    auto walked =
        for_each_batch(*log, base.end_offset, log->log_end(), [&](const protocol::BatchView& batch) -> Result<> {
            if (batch.base_offset() != std::exchange(next, batch.next_offset()))
                return fail(
                    Errc::corrupt,
                    fmt::format(
                        "{}: the metadata log is damaged: a batch of offset {} does not follow the previous batch",
                        options.directory, batch.base_offset()));
            recovered.epochs.add(batch.partition_leader_epoch(), batch.base_offset());
            if (batch.is_control()) MOLDAU_CHECK(recovered.control.add(batch));
            if (batch.next_offset() <= options.high_watermark)
                recovered.last_committed = {batch.base_offset(), batch.crc()};
            return listener.on_recovered(batch);
        });
    if (!walked && walked.error().code == Errc::corrupt)
        return std::unexpected(
            with_remedy({Errc::corrupt, fmt::format("{}. The log is left as it is: restore {} from a copy",
                                                    walked.error().message, options.directory)}));
    MOLDAU_CHECK(walked);
    recovered.applied_end = base.end_offset;
    recovered.log_end = log->log_end();
    recovered.durable_end = log->durable_end();
    recovered.committed_end = options.high_watermark;
    MOLDAU_TRY(stored, read_election(options.disk, options.directory));
    stored.log_end = recovered.log_end;
    stored.log_epoch = recovered.epochs.last();
    stored.written_by_kafka = options.written_by_kafka;
    stored.is_restored = options.is_restored;
    stored.skips_recovery = options.skips_recovery;
    recovered.election = raft::resume_election(stored);
    std::string saved_vote = stored.vote ? raft::encode_vote(*stored.vote, options.core.self) : "";
    auto unsaved = find_unsaved(stored, recovered, options.core.self, saved_vote);
    MOLDAU_CHECK(put_aside(options.disk, newest.damaged));
    MOLDAU_TRY(snapshots, stored_snapshots(options.disk, options.directory, log->log_start()));
    recovered.snapshots = std::move(snapshots);
    return std::unique_ptr<RaftDriver>(new RaftDriver(
        options, listener,
        Recovery{std::move(log), std::move(recovered), base, std::move(unsaved), std::move(saved_vote)}));
}

RaftDriver::RaftDriver(const RaftDriverOptions& options, MetadataListener& listener, Recovery recovery)
    : options_(options),
      listener_(listener),
      log_(std::move(recovery.log)),
      core_(options.core, std::move(recovery.core)),
      links_(std::make_unique<QuorumLinks>(
          options.transport, options.shard, options.nodes,
          runtime::duration_of_ms(options.core.timing.request_timeout_ms),
          QuorumLinks::Listener{.on_answer =
                                    [this](const raft::Message& answer) {
                                        core_.step(answer, now());
                                        pump();
                                    },
                                .on_failure =
                                    [this](NodeId peer, std::uint64_t correlation, bool is_refused) {
                                        if (is_refused) listener_.on_member_gone(peer);
                                        core_.on_request_failed(peer, correlation, now(), is_refused);
                                        pump();
                                    },
                                .other_addresses = [this] { return other_addresses(core_, options_.core); }})),
      gate_(options.shard),
      state_to_save_(std::move(recovery.unsaved)),
      saved_vote_(std::move(recovery.saved_vote)),
      is_recovering_(core_.recovery() != raft::RecoveryState::none),
      closing_began_(options.shard),
      delivered_(options.shard),
      recovered_end_(log_->log_end()),
      last_snapshot_(recovery.snapshot),
      applied_(recovery.snapshot),
      last_snapshot_at_(options.shard.clock().wall_time()) {}

}  // namespace moldau::node
