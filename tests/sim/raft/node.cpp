#include "node.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/raft/snapshot.h>

namespace moldau::quorum_sim {
namespace {

/// A replica's state in a snapshot: the digest, and padding, so that it takes several pieces to fetch.
Bytes encode(const State& state, std::size_t padding) {
    Bytes value(8 + padding);
    store_big_endian(value.data(), state.digest);
    return value;
}

std::uint64_t decode_digest(const protocol::BatchView& batch) {
    protocol::RecordIterator records(batch.records(), batch.count());
    protocol::RecordView record;
    MOLDAU_ASSERT(records.next(record) && record.value && record.value->size() >= 8);
    return load_big_endian<std::uint64_t>(record.value->data());
}

struct ReadSnapshot {
    State state;
    raft::SnapshotHeader header = {};
};

ReadSnapshot read(raft::SnapshotId id, const Bytes& content) {
    ReadSnapshot snapshot{.state = {.end = id.end_offset, .epoch = id.epoch}};
    const auto header = raft::walk_snapshot(content, [&](const protocol::BatchView& batch) {
        snapshot.state.digest = decode_digest(batch);
        return Result<>();
    });
    MOLDAU_ASSERT(header.has_value());
    snapshot.header = *header;
    return snapshot;
}

}  // namespace

void Node::start() {
    MOLDAU_ASSERT(!core_);
    ++process_;
    setup_.options.seed = world_.chance().next();
    raft::Recovered recovered = disk_.recover(setup_.control);
    for (const Batch& batch : disk_.log().batches) world_.checker().on_seen(*batch);
    state_ = {};
    if (!disk_.snapshots().empty()) {
        const auto& [id, content] = *disk_.snapshots().rbegin();
        state_ = read(id, content).state;
    }
    saved_recovery_ = recovered.election.recovery;
    core_.emplace(setup_.options, std::move(recovered));
    last_epoch_ = core_->epoch();
    world_.trace(*this, fmt::format("starts as {} in epoch {}, log end {}", to_string(core_->role()), core_->epoch(),
                                    core_->log_end()));
    core_->tick(world_.now());
    obey();
}

void Node::crash() {
    MOLDAU_ASSERT(core_);
    ++process_;
    core_.reset();
    disk_.crash(world_.chance());
    leads_.reset();
    syncing_ = false;
    next_tick_.reset();
    incoming_.clear();
    world_.trace(*this, fmt::format("crashes; log end {}", disk_.log().end()));
}

void Node::receive(const raft::Message& message) {
    core_->step(message, world_.now());
    obey();
}

void Node::fail_request(NodeId peer, std::uint64_t correlation, bool is_refused) {
    core_->on_request_failed(peer, correlation, world_.now(), is_refused);
    obey();
}

void Node::resign() {
    core_->resign(world_.now());
    obey();
}

void Node::step_down() {
    core_->step_down(world_.now());
    obey();
}

void Node::upgrade_kraft_version() {
    (void)core_->upgrade_kraft_version(false, world_.now());  // rejected until all voters have announced themselves
    obey();
}

void Node::propose(std::size_t size_bytes, std::uint64_t id) {
    Bytes value(8 + size_bytes);
    store_big_endian(value.data(), id);
    const Bytes values[] = {std::move(value)};
    const auto written = core_->propose(leads_.value_or(core_->epoch()), values, world_.now());
    if (leads_.has_value() && !written) world_.fail("a leader refuses a record");
    obey();
}

void Node::obey() {
    raft::Output output = core_->take_output();
    if (output.conflict) world_.fail(fmt::format("node {} stops: {}", id(), *output.conflict));
    for (const raft::Event& event : output.events) world_.trace(*this, "logs: " + event.text);
    if (output.persist.state) disk_.save(output.persist.state->state);
    if (output.persist.truncate_to) {
        world_.trace(*this, fmt::format("truncates from {} to {}", disk_.log().end(), *output.persist.truncate_to));
        disk_.truncate(*output.persist.truncate_to);
    }
    for (raft::Append& append : output.persist.appends) disk_.append(std::move(append));
    for (const raft::SnapshotPiece& piece : output.snapshot_pieces) take_piece(piece);
    for (raft::Outgoing& outgoing : output.send) {
        if (const auto* log = std::get_if<raft::LogRead>(&outgoing.records)) fill(outgoing.message, *log);
        if (const auto* snapshot = std::get_if<raft::SnapshotRead>(&outgoing.records))
            fill(outgoing.message, *snapshot);
        world_.send(*this, std::move(outgoing.message));
    }
    if (output.apply) apply(*output.apply);
    if (output.leadership) {
        const raft::Leadership& now = *output.leadership;
        leads_.reset();
        if (now.leader_id == id()) {
            leads_ = now.epoch;
            if (state_.end < now.epoch_start) world_.fail("a leader is told before it has applied what came before");
        }
        world_.trace(*this, fmt::format("knows {} to lead epoch {}", now.leader_id, now.epoch));
    }
    for (const std::string& warning : output.warnings) world_.fail(fmt::format("node {} warns: {}", id(), warning));
    observe();
    if (disk_.needs_sync() && !syncing_) sync();
    if (output.next_deadline) tick_at(*output.next_deadline);
}

void Node::observe() {
    core_->check_invariants();
    if (core_->epoch() < last_epoch_) world_.fail(fmt::format("the epoch of node {} goes back", id()));
    last_epoch_ = core_->epoch();
    if (core_->control().voters_offset() != std::exchange(voters_offset_, core_->control().voters_offset())) {
        std::string ids;
        for (const NodeId voter : core_->voters().ids()) ids += fmt::format(" {}", voter);
        world_.trace(*this, fmt::format("has the voters{} from offset {} on", ids, voters_offset_));
    }
    if (core_->high_watermark() != state_.end)
        world_.fail(fmt::format("node {} has applied up to {}, but its high watermark is {}", id(), state_.end,
                                core_->high_watermark()));
    // An only voter leads before its epoch is on disk, and may so do it again: nothing is committed or sent by then.
    if (core_->role() == raft::RoleKind::leader && core_->voters().size() > 1)
        world_.checker().on_leader(core_->epoch(), id(), process_, disk_.log());
}

void Node::tick_at(raft::MonotonicMs deadline) {
    if (next_tick_ && *next_tick_ <= deadline) return;
    next_tick_ = deadline;
    const std::int64_t delay_ms = std::max<std::int64_t>(0, deadline - world_.now().monotonic);
    world_.later(*this, delay_ms * 1000, [this, order = ++ticks_] {
        if (order != ticks_) return;
        next_tick_.reset();
        core_->tick(world_.now());
        obey();
    });
}

void Node::sync() {
    syncing_ = true;
    world_.later(*this, world_.sync_time_us(*this), [this, begun = disk_.begin_sync()] {
        syncing_ = false;
        disk_.finish_sync(begun);
        if (begun.state) saved_recovery_ = begun.state->recovery;
        core_->on_persisted({.durable_end = disk_.durable_end(), .state = begun.state}, world_.now());
        obey();
    });
}

void Node::fill(raft::Message& message, const raft::LogRead& read) const {
    Bytes bytes;
    const auto& log = disk_.log();
    for (Offset next = read.from; next < log.end();) {
        const Batch* batch = log.find(next);
        if (batch == nullptr) world_.fail(fmt::format("node {} is to read offset {}, which it lacks", id(), next));
        world_.checker().on_seen(**batch);
        const Bytes& content = (*batch)->batch;
        if (!bytes.empty() && bytes.size() + content.size() > static_cast<std::size_t>(read.max_bytes)) {
            // As from a file: the last batch is cut off.
            bytes.insert(bytes.end(), content.begin(), content.begin() + 20);
            break;
        }
        bytes.insert(bytes.end(), content.begin(), content.end());
        next = (*batch)->end_offset;
    }
    auto& response = std::get<protocol::FetchResponse>(std::get<raft::Response>(message.body));
    response.responses.front().partitions.front().records = protocol::Records::own(bytes);
}

void Node::fill(raft::Message& message, const raft::SnapshotRead& read) const {
    const Bytes& content = disk_.snapshots().at(read.id);
    const auto begin = content.begin() + read.position;
    const std::int64_t size = read.max_bytes;
    MOLDAU_ASSERT(size <= content.end() - begin);
    auto& response = std::get<protocol::FetchSnapshotResponse>(std::get<raft::Response>(message.body));
    response.topics.front().partitions.front().unaligned_records = protocol::Records::own(Bytes(begin, begin + size));
}

void Node::apply(raft::CommittedRange range) {
    if (range.begin != state_.end) world_.fail(fmt::format("node {} skips committed records", id()));
    while (state_.end < range.end) {
        const Batch* batch = disk_.log().find(state_.end);
        if (batch == nullptr) world_.fail(fmt::format("node {} lacks committed offset {}", id(), state_.end));
        world_.checker().on_seen(**batch);
        state_.apply(**batch);
        Checker& checker = world_.checker();
        const bool is_first = checker.is_new(state_);
        checker.on_applied(id(), core_->epoch(), state_);
        // Records before the last change of the voters may have been committed by those before.
        if (is_first && core_->control().voters_offset() < state_.end && world_.knows_deciding_voters(*this))
            checker.on_committed(state_, world_.disks_of(core_->voters()));
    }
    if (setup_.snapshot_one_in > 0 && world_.chance().one_in(setup_.snapshot_one_in)) make_snapshot();
}

void Node::make_snapshot() {
    const raft::SnapshotId id{state_.end, state_.epoch};
    if (!disk_.snapshots().empty() && disk_.snapshots().rbegin()->first >= id) return;
    const raft::ControlHistory& control = core_->control();
    const raft::SnapshotHeader header{.last_contained_log_timestamp = world_.now().wall,
                                      .kraft_version = control.kraft_version_before(id.end_offset),
                                      .voters = control.voters_before(id.end_offset)};
    raft::SnapshotWriter writer(id.epoch, header, world_.now().wall);
    writer.append(encode(state_, static_cast<std::size_t>(world_.chance().below(500))), world_.now().wall);
    writer.finish(world_.now().wall);
    world_.later(*this, world_.sync_time_us(*this), [this, id, content = writer.take()] {
        if (!disk_.snapshots().empty() && disk_.snapshots().rbegin()->first >= id) return;  // a leader's came first
        disk_.add_snapshot(id, content);
        disk_.remove_old();
        core_->on_snapshots(disk_.stored());
    });
}

void Node::take_piece(const raft::SnapshotPiece& piece) {
    if (piece.position == 0) incoming_.clear();
    if (static_cast<std::int64_t>(incoming_.size()) != piece.position)
        world_.fail(fmt::format("node {} gets a piece of a snapshot that does not follow", id()));
    incoming_.insert(incoming_.end(), piece.bytes.begin(), piece.bytes.end());
    if (!piece.last) return;
    world_.trace(*this, fmt::format("has fetched the snapshot {}-{}", piece.id.end_offset, piece.id.epoch));
    world_.later(*this, world_.sync_time_us(*this), [this, id = piece.id] { install(id); });
}

void Node::install(raft::SnapshotId id) {
    if (world_.chance().one_in(20)) {  // as if its content were damaged
        core_->on_snapshot_rejected(world_.now());
        return obey();
    }
    const ReadSnapshot snapshot = read(id, incoming_);
    disk_.add_snapshot(id, std::move(incoming_));
    incoming_.clear();
    if (world_.chance().one_in(10)) return crash();
    disk_.restart_log();
    state_ = snapshot.state;
    world_.checker().on_applied(this->id(), core_->epoch(), state_);
    core_->on_snapshot_installed(id, static_cast<std::int64_t>(disk_.snapshots().at(id).size()), snapshot.header,
                                 world_.now());
    obey();
}

}  // namespace moldau::quorum_sim
