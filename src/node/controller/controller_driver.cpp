#include <algorithm>

#include <moldau/metrics/shard_metrics.h>
#include <moldau/node/controller_driver.h>
#include <moldau/node/raft_driver.h>

#include "metadata_records.h"

namespace moldau::node {
namespace {

std::unexpected<Error> no_room() {
    return fail(Errc::no_space, "the disk is full; free space, and changes of metadata go on by themselves");
}

}  // namespace

ControllerDriver::ControllerDriver(runtime::Shard& shard, RaftDriver& raft, controller::ControllerOptions options)
    : shard_(shard), raft_(raft), options_(std::move(options)), changed_(shard) {}

ControllerDriver::~ControllerDriver() = default;

void ControllerDriver::activate(LeaderEpoch epoch, metadata::ImageBuilder state) {
    epoch_ = epoch;
    proposed_end_ = committed_end_;  // what a former epoch proposed may never be committed
    controller_.emplace(options_, std::move(state), context().now_ms);
    note_only(controller_->activate(), true);
    if (epoch_ != epoch) return;
    is_active_ = true;
    changed_.notify_all();
}

void ControllerDriver::deactivate() {
    is_active_ = false;
    for (auto& [end, events] : std::exchange(uncommitted_events_, {})) {
        for (LogEvent& event : events) {
            event.text += "; this controller stepped down before the change was committed";
            events_.add(std::move(event));
        }
    }
    events_.flush_all();
    controller_.reset();
    epoch_ = no_leader_epoch;
    changed_.notify_all();
}

void ControllerDriver::on_committed(Offset end) {
    committed_end_ = end;
    log_committed_events();
    changed_.notify_all();
}

void ControllerDriver::log_committed_events() {
    while (!uncommitted_events_.empty() && uncommitted_events_.begin()->first <= committed_end_) {
        for (LogEvent& event : uncommitted_events_.begin()->second) events_.add(std::move(event));
        uncommitted_events_.erase(uncommitted_events_.begin());
    }
    events_.flush(shard_.now());
}

runtime::Task<Result<Offset>> ControllerDriver::ask(runtime::Shard& home, Proposal proposal,
                                                    runtime::Duration timeout) {
    return runtime::run_on(home, shard_, [this, proposal, timeout] { return decide(proposal, timeout); });
}

runtime::Task<Result<Offset>> ControllerDriver::decide(Proposal proposal, runtime::Duration timeout) {
    if (!controller_) co_return fail(Errc::closed, "this node is not the active controller");
    Result<Offset> end = proposal();
    if (!end) co_return end;
    const Result<> committed = co_await wait_until_committed(*end, timeout);
    if (!committed) co_return std::unexpected(committed.error());
    co_return end;
}

void ControllerDriver::write_no_op() {
    if (controller_ && !raft_.lacks_room()) note_only(controller_->no_op(), true);
}

// What cannot be proposed leaves the state as it was, and the controller may be gone: the next call tries again. The
// last broker is not fenced: nobody could take over from it, and it may only have been kept from its heartbeats.
void ControllerDriver::fence_stale_brokers() {
    events_.flush(shard_.now());  // repeats that were held back must not wait for the next commit
    while (controller_ && !raft_.lacks_room()) {
        const auto serving = std::ranges::count_if(controller_->image().brokers,
                                                   [](const auto& broker) { return !broker.second.fenced; });
        if (serving < 2) return;
        const controller::Records stale = controller_->fence_one_stale_broker(context());
        if (stale.empty()) return;
        const NodeId broker = std::get<protocol::BrokerRegistrationChangeRecord>(stale.back().record).broker_id;
        if (!note_only(stale, false, {broker, "has sent no heartbeat within broker.session.timeout.ms", true})) return;
    }
}

void ControllerDriver::set_moved_brokers(std::set<NodeId> brokers) {
    if (controller_) controller_->set_moved_brokers(std::move(brokers));
}

bool ControllerDriver::balance_leaders(const std::set<NodeId>& waiting) {
    if (!controller_ || raft_.lacks_room()) return false;
    const controller::Records changes = controller_->balance_leaders(context(), waiting);
    return !changes.empty() && note_only(changes, false, {.text = "the preferred leader is in sync again"});
}

bool ControllerDriver::elect_missing_leaders() {
    if (!controller_ || raft_.lacks_room()) return false;
    const controller::Records changes = controller_->elect_missing_leaders(context());
    return !changes.empty() && note_only(changes, false, {.text = "the partition had no leader"});
}

void ControllerDriver::fence_dead_broker(NodeId broker, BrokerEpoch epoch) {
    if (!controller_ || raft_.lacks_room()) return;
    const controller::Records records = controller_->fence_dead_broker(broker, epoch);
    if (!records.empty()) note_only(records, false, {broker, "refuses connections without an orderly stop", true});
}

void ControllerDriver::on_heartbeat(NodeId broker, BrokerEpoch epoch) {
    if (controller_) controller_->touch(broker, epoch, context().now_ms);
}

bool ControllerDriver::note_only(const controller::Records& records, bool is_atomic, const DecisionCause& cause) {
    const auto end = propose(records, is_atomic, cause);
    if (!end) log::warn("the controller: {}", end.error().message);
    return end.has_value();
}

controller::Context ControllerDriver::context() {
    const auto since_start = std::chrono::duration_cast<std::chrono::milliseconds>(shard_.now().time_since_epoch());
    return {.now_ms = since_start.count(),
            .next_offset = raft_.core().log_end(),
            .random = [this] { return shard_.random().next(); },
            .kraft_version = raft_.core().kraft_version()};
}

void ControllerDriver::upgrade_kraft_version(const protocol::UpdateFeaturesRequest& request,
                                             controller::Outcome<protocol::UpdateFeaturesResponse>& outcome) {
    const bool is_asked = std::ranges::any_of(request.feature_updates, [this](const auto& update) {
        return update.feature == metadata::kraft_version_feature &&
               update.max_version_level > raft_.core().kraft_version();
    });
    if (!is_asked || outcome.response.error_code != protocol::ErrorCode::none) return;
    const Result<> upgraded = raft_.upgrade_kraft_version(request.validate_only);
    if (upgraded) {
        if (!request.validate_only) proposed_end_ = raft_.core().log_end();
        return;
    }
    outcome = {};
    outcome.response.error_code = protocol::ErrorCode::invalid_update_version;
    outcome.response.error_message = protocol::Text(
        fmt::format("Invalid update version 1 for feature kraft.version: {}.", upgraded.error().message));
}

Result<Offset> ControllerDriver::propose(const controller::Records& records, bool is_atomic,
                                         const DecisionCause& cause) {
    if (records.empty()) return proposed_end_;
    if (raft_.lacks_room()) return no_room();
    const LeaderEpoch epoch = epoch_;
    const Offset first = raft_.core().log_end();
    const auto last = raft_.propose(epoch, encode_records(records),
                                    is_atomic ? raft::Grouping::one_batch : raft::Grouping::many_batches);
    if (!last) {
        if (last.error() == raft::ProposeRefusal::too_large)
            return fail(Errc::invalid, "the change has more records than fit into one batch");
        return fail(Errc::closed, "this node is not the active controller");
    }
    // After a pause of the process, or without room for the records, the log steps down at once: another voter may
    // lead.
    if (epoch_ != epoch) return fail(Errc::closed, "this node ceased to be the active controller");
    MOLDAU_ASSERT(*last - first + 1 == static_cast<std::int64_t>(records.size()));
    const metadata::Image before = controller_->image();
    Offset offset = first;
    for (const auto& [record, version] : records) {
        const Result<> replayed = controller_->replay(record, offset);
        if (!replayed) log::error("the controller cannot replay its own record: {}", replayed.error().message);
        MOLDAU_ASSERT(replayed);
        ++offset;
    }
    if (auto events = decision_events(before, controller_->image(), records, cause); !events.empty()) {
        // Counted before the commit, because the next leader may commit what this one has only proposed.
        shard_.metrics().unclean_elections.add(
            static_cast<std::uint64_t>(std::ranges::count_if(events, &LogEvent::is_unclean_election)));
        uncommitted_events_.emplace(offset, std::move(events));
    }
    return proposed_end_ = offset;
}

runtime::Task<Result<>> ControllerDriver::wait_until_committed(Offset end, runtime::Duration timeout) {
    const LeaderEpoch epoch = epoch_;
    const auto deadline = runtime::after(shard_.now(), timeout);
    while (committed_end_ < end) {
        if (raft_.lacks_room()) co_return no_room();
        if (!co_await changed_.wait(deadline))
            co_return fail(Errc::timed_out, "the change is noted and not in force yet; look again later");
        if (epoch_ != epoch) co_return fail(Errc::closed, "this node ceased to be the active controller");
    }
    co_return Result<>{};
}

}  // namespace moldau::node
