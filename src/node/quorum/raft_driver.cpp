#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/node/raft_driver.h>

#include "election_files.h"
#include "quorum_links.h"
#include "snapshot_files.h"

namespace moldau::node {
namespace {

/// How often the log looks for room on a full disk.
constexpr runtime::Duration room_interval = std::chrono::seconds(1);
/// For the other voters to learn that this one leads no more.
constexpr runtime::Duration farewell_time = std::chrono::milliseconds(500);

}  // namespace

RaftDriver::~RaftDriver() = default;

raft::Now RaftDriver::now() const {
    const auto since_start = options_.shard.now().time_since_epoch();
    return {raft::MonotonicMs(std::chrono::duration_cast<std::chrono::milliseconds>(since_start).count()),
            options_.shard.clock().wall_time()};
}

Result<> RaftDriver::save_resumed_election() {
    if (!state_to_save_) return {};
    MOLDAU_CHECK(write_election(options_.disk, options_.directory, *state_to_save_, saved_vote_));
    saved_vote_ = std::exchange(state_to_save_, std::nullopt)->vote;
    return {};
}

Result<> RaftDriver::upgrade_kraft_version(bool validate_only) {
    if (lacks_room_) return fail(Errc::no_space, "the disk of the active controller is full");
    Result<> upgraded = core_.upgrade_kraft_version(validate_only, now());
    pump();
    return upgraded;
}

void RaftDriver::start() {
    started_at_ = options_.shard.now();
    core_.tick(now());
    pump();
}

std::expected<Offset, raft::ProposeRefusal> RaftDriver::propose(LeaderEpoch epoch, std::span<const Bytes> values,
                                                                raft::Grouping grouping) {
    if (failed_) return std::unexpected(raft::ProposeRefusal::not_leader);
    auto last = core_.propose(epoch, values, now(), grouping);
    if (last) pump();
    if (failed_) return std::unexpected(raft::ProposeRefusal::not_leader);
    return last;
}

// A listener that proposes from within a call finds the pump running: the loop takes that output, too.
void RaftDriver::pump() {
    if (pumping_) return;
    pumping_ = true;
    for (bool goes_on = true; goes_on && !failed_;) {
        raft::Output output = core_.take_output();
        wake_at(output.next_deadline);
        goes_on = obey(std::move(output));
    }
    pumping_ = false;
    if (failed_ || flushing_ || !wants_flush()) return;
    flushing_ = true;
    runtime::spawn(options_.shard, flush());
}

// Returns whether there was anything to do.
bool RaftDriver::obey(raft::Output output) {
    log_events(output);
    count_records(output);
    if (output.conflict) {
        // The node stops, so this thread may wait for the disk.
        fail_with(record_conflict(options_.disk, options_.directory, *output.conflict));
        return false;
    }
    if (output.persist.state) state_to_save_ = std::move(output.persist.state);
    if (output.persist.truncate_to) {
        if (auto truncated = truncate(*output.persist.truncate_to); !truncated) {
            fail_with(std::move(truncated).error());
            return false;
        }
    }
    const bool appends = !output.persist.appends.empty();
    if (auto appended = append(std::move(output.persist.appends)); !appended) {
        fail_with(std::move(appended).error());
        return false;
    }
    for (raft::SnapshotPiece& piece : output.snapshot_pieces) take_piece(std::move(piece));
    for (raft::Outgoing& outgoing : output.send) send(std::move(outgoing));
    if (output.apply) deliver(*output.apply);
    if (failed_) return false;
    if (output.leadership) unannounced_leadership_ = output.leadership;
    announce_leadership();
    return appends || output.apply || output.leadership;
}

void RaftDriver::wake_at(std::optional<raft::MonotonicMs> deadline) {
    if (deadline == wakes_at_) return;
    options_.shard.timers().cancel(timer_);
    timer_ = {};
    wakes_at_ = closing_ ? std::nullopt : deadline;
    if (!wakes_at_) return;
    timer_ = options_.shard.timers().add(runtime::TimePoint(std::chrono::milliseconds(wakes_at_->value())), [this] {
        wakes_at_.reset();
        core_.tick(now());
        pump();
    });
}

runtime::Task<Result<raft::Response>> RaftDriver::answer(raft::Request request, std::string listener) {
    if (closing_ || failed_) co_return fail(Errc::closed, "this node takes no part in the metadata quorum any more");
    raft::Message message{.correlation = ++last_request_, .body = std::move(request)};
    message.address.listener = std::move(listener);
    co_return co_await runtime::async<Result<raft::Response>>([this, &message](Answered done) {
        waiting_.emplace(message.correlation, std::move(done));
        core_.step(message, now());
        pump();
    });
}

void RaftDriver::send(raft::Outgoing outgoing) {
    if (std::holds_alternative<raft::Request>(outgoing.message.body)) return links_->send(std::move(outgoing.message));
    // Taken out before the log is read: a failure of the disk refuses all who wait.
    auto asked = waiting_.extract(outgoing.message.correlation);
    if (asked.empty()) return;
    auto& response = std::get<raft::Response>(outgoing.message.body);
    if (const auto* records = std::get_if<raft::LogRead>(&outgoing.records)) fill(response, *records);
    if (const auto* piece = std::get_if<raft::SnapshotRead>(&outgoing.records)) fill(response, *piece);
    // Not at once: whoever asked may ask again, and this output is not obeyed to its end yet.
    options_.shard.post([done = std::move(asked.mapped()), response = std::move(response)]() mutable {
        std::move(done)(std::move(response));
    });
}

void RaftDriver::refuse_waiting() {
    for (auto& [number, done] : std::exchange(waiting_, {})) {
        options_.shard.post([answer = std::move(done)]() mutable {
            std::move(answer)(fail(Errc::closed, "this node takes no part in the metadata quorum any more"));
        });
    }
}

void RaftDriver::fill(raft::Response& response, const raft::LogRead& read) {
    auto& partition = std::get<protocol::FetchResponse>(response).responses.front().partitions.front();
    const auto slice = log_->read({.from = read.from,
                                   .max_bytes = static_cast<std::size_t>(read.max_bytes),
                                   .up_to = log_->log_end(),
                                   .at_least_one = true});
    Bytes bytes;
    if (slice && slice->file) {
        bytes.resize(slice->size_bytes);
        const auto size = slice->file->read_at(bytes, slice->position);
        if (size) {
            bytes.resize(*size);
        } else {
            fail_with(size.error());
        }
    } else if (!slice && !is_shortage(slice.error())) {
        fail_with(slice.error());
    }
    // A follower that gets nothing asks again.
    partition.records = protocol::Records::own(bytes);
}

Result<> RaftDriver::truncate(Offset end) {
    while (!unwritten_.empty() && unwritten_.back().base_offset >= end) unwritten_.pop_back();
    // The listener cannot take back what it has rehearsed: committed batches come one by one.
    if (end < recovered_end_) recovered_end_ = Offset(0);
    if (end >= log_->log_end()) return {};
    MOLDAU_TRY(cut, log_->truncate_to(end, options_.shard.clock().wall_time()));
    MOLDAU_ASSERT(cut == end);
    return {};
}

Result<> RaftDriver::append(std::vector<raft::Append> appends) {
    std::ranges::move(appends, std::back_inserter(unwritten_));
    return lacks_room_ ? Result<>{} : write_out();
}

Result<> RaftDriver::write_out() {
    while (!unwritten_.empty()) {
        const raft::Append& next = unwritten_.front();
        if (log_->epochs().latest_epoch() != next.epoch) log_->assign_epoch(next.epoch, next.base_offset);
        const ByteView batches[] = {next.batch};
        const auto written = log_->append(batches, options_.shard.clock().wall_time());
        if (!written && is_shortage(written.error())) {
            begin_to_wait_for_room(written.error());
            return {};
        }
        MOLDAU_CHECK(written);
        MOLDAU_ASSERT(log_->log_end() == next.end_offset);
        unwritten_.pop_front();
    }
    return {};
}

void RaftDriver::begin_to_wait_for_room(const Error& error) {
    lacks_room_ = true;
    core_.step_down(now());
    listener_.on_lack_of_room();
    if (waiting_for_room_) return;
    waiting_for_room_ = true;
    log::error("metadata log {}: {}; no changes of metadata until there is room{}", options_.directory, error.message,
               error.code == Errc::no_space
                   ? ". 'moldau topic trim' still works, and frees space by deleting old records"
                   : "");
    runtime::spawn(options_.shard, wait_for_room());
}

runtime::Task<void> RaftDriver::wait_for_room() {
    const auto hold = gate_.enter();
    while (hold && lacks_room_ && !failed_ && !closing_) {
        co_await closing_began_.wait(runtime::after(options_.shard.now(), room_interval));
        if (closing_ || failed_) break;
        lacks_room_ = false;
        if (auto written = write_out(); !written) {
            fail_with(std::move(written).error());
            break;
        }
        pump();
        // A flush that finds no room for the epoch says so when it ends.
        while (flushing_ && !lacks_room_ && !closing_)
            co_await closing_began_.wait(runtime::after(options_.shard.now(), room_interval));
    }
    waiting_for_room_ = false;
    if (!lacks_room_ && !failed_) log::info("metadata log {}: there is room again", options_.directory);
}

bool RaftDriver::wants_flush() const {
    if (lacks_room_) return log_->durable_end() < log_->log_end();
    return state_to_save_.has_value() || log_->needs_flush();
}

void RaftDriver::fail_with(Error error) {
    if (failed_) return;
    failed_ = true;
    log::error("metadata log {}: {}", options_.directory, error.message);
    refuse_waiting();
    listener_.on_failure(error);
}

// The state goes to disk before the log: records of an epoch mean nothing before the epoch itself is taken. Where it
// finds no room the log is made durable all the same, for what stands there already.
runtime::Task<void> RaftDriver::flush() {
    const auto hold = gate_.enter();
    while (hold && !failed_ && wants_flush()) {
        const auto state = lacks_room_ ? std::nullopt : std::exchange(state_to_save_, std::nullopt);
        auto begun = log_->begin_flush();
        if (!begun && is_shortage(begun.error())) {
            if (!state_to_save_) state_to_save_ = state;
            begin_to_wait_for_room(begun.error());
            break;
        }
        if (!begun) {
            fail_with(std::move(begun).error());
            break;
        }
        // Shared, since the pool may still hold it when this coroutine is gone.
        const auto job = std::make_shared<storage::FlushJob>(std::move(*begun));
        const auto saved = std::make_shared<Result<>>();
        auto work = [&disk = options_.disk, job, saved, directory = options_.directory, state,
                     saved_vote = saved_vote_]() -> Result<storage::FlushOutcome> {
            if (state) *saved = write_election(disk, directory, *state, saved_vote);
            if (!*saved && !is_shortage(saved->error())) return std::unexpected(saved->error());
            return job->run(disk);
        };
        flushing_since_ = options_.shard.now();
        auto outcome = co_await runtime::run_sync(options_.disk, options_.shard, std::move(work));
        flushing_since_ = runtime::never;
        log_->finish_flush(std::move(*job), outcome);
        if (!outcome) {
            fail_with(std::move(outcome).error());
            break;
        }
        raft::Persisted persisted{.durable_end = log_->durable_end(), .state = std::nullopt};
        if (state) saved_vote_ = *saved ? state->vote : "";
        if (state && *saved) {
            persisted.state = state->state;
            is_recovering_ = state->state.recovery != raft::RecoveryState::none;
        }
        if (!*saved && !state_to_save_) state_to_save_ = state;
        if (!*saved || !outcome->epochs_written)
            begin_to_wait_for_room(*saved ? Error{Errc::no_space, "no room for the leader epochs"} : saved->error());
        if (!outcome->complete)
            begin_to_wait_for_room({Errc::no_descriptors, "no descriptor for an index or the directory"});
        core_.on_persisted(persisted, now());
        pump();
        if (!outcome->complete) break;
    }
    flushing_ = false;
}

void RaftDriver::resign() {
    core_.resign(now());
    pump();
}

runtime::Task<Result<>> RaftDriver::close() {
    resign();
    co_await links_->close(runtime::after(options_.shard.now(), farewell_time));
    closing_ = true;
    wake_at(std::nullopt);
    refuse_waiting();
    closing_began_.notify_all();
    co_await gate_.close();
    if (lacks_room_) co_return fail(Errc::no_space, "the disk is full: the last changes of metadata are not written");
    if (failed_) co_return fail(Errc::io, "the metadata log failed before it was closed");
    auto work = [log = log_.get()]() { return log->close(); };
    co_return co_await runtime::run_blocking(options_.disk, options_.shard, std::move(work));
}

}  // namespace moldau::node
