#include <algorithm>
#include <ranges>
#include <chrono>
#include <utility>

#include <moldau/metrics/shard_metrics.h>
#include <moldau/node/controller_driver.h>
#include <moldau/node/raft_driver.h>
#include <moldau/runtime/milliseconds.h>

#include "metadata_records.h"

namespace moldau::node {
namespace {

using controller::Grouping;
using controller::Records;
using runtime::Task;

constexpr runtime::Chore deciding{"deciding on partitions", std::chrono::microseconds(10)};
constexpr runtime::Chore replaying{"replaying decisions", std::chrono::microseconds(5)};
/// A decision stays at most so many slices ahead of the commits, because each heartbeat waits for all earlier records.
constexpr std::size_t max_uncommitted_slices = 8;
/// A decision ends halfway if nothing is committed for so long. Its request or its reason will come again.
constexpr runtime::Duration stalled_commit_timeout = std::chrono::seconds(5);
/// Of one decision. The log counts the others, unless they deserve a warning.
constexpr std::size_t max_described_records = 1000;

std::unexpected<Error> not_active() {
    return fail(Errc::closed, "this node is not the active controller");
}

std::unexpected<Error> deposed() {
    return fail(Errc::closed,
                "this node ceased to be the active controller; the quorum has lost its majority, or elected another");
}

/// Returns how many partitions the records create, change or delete.
std::size_t count_partitions(const metadata::Image& before, const Records& records) {
    std::size_t count = records.size();
    for (const auto& each : records)
        if (const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&each.record))
            count += before.find_topic(removal->topic_id)->partitions.size();
    return count;
}

std::unexpected<Error> no_room() {
    return fail(Errc::no_space, "the disk is full; free space, and metadata changes resume automatically");
}

}  // namespace

/// Of the running decision.
struct ControllerDriver::Progress {
    LeaderEpoch epoch;
    metadata::Image before;
    DecisionCause cause{};
    std::size_t records = 0;
    std::size_t undescribed_records = 0;
    std::size_t partitions = 0;  ///< whose former state only `before` holds
};

ControllerDriver::ControllerDriver(runtime::Disk& disk, runtime::Shard& shard, RaftDriver& raft,
                                   controller::ControllerOptions options)
    : disk_(disk), shard_(shard), raft_(raft), options_(std::move(options)), turns_(shard), changed_(shard) {}

ControllerDriver::~ControllerDriver() = default;

void ControllerDriver::activate(LeaderEpoch epoch, metadata::ImageBuilder state) {
    epoch_ = epoch;
    proposed_end_ = committed_end_;  // what a former epoch proposed may never be committed
    controller_.emplace(options_, std::move(state), context().now_ms);
    propose_at_once(controller_->activate());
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
    if (controller_) runtime::discard(disk_, std::exchange(controller_, std::nullopt));
    is_inside_batch_ = false;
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

Task<Result<Offset>> ControllerDriver::decide(Proposal proposal, runtime::Duration timeout) {
    if (!controller_) co_return not_active();
    const runtime::TimePoint deadline = runtime::after(shard_.now(), timeout);
    Result<Offset> end = proposed_end_;
    if (proposal.heartbeat != nullptr) on_heartbeat(proposal.subject, proposal.heartbeat->broker_epoch);
    if (proposal.heartbeat != nullptr && !subjects_.contains(proposal.subject) &&
        controller_->is_routine(*proposal.heartbeat, context())) {
        const controller::Slice decided = proposal.begin().steps.finish();
        MOLDAU_ASSERT(decided.records.empty());
    } else {
        end = co_await take_turn(proposal, deadline);
    }
    if (end) MOLDAU_CO_CHECK(co_await wait_until_committed(*end, deadline));
    co_return end;
}

Task<Result<Offset>> ControllerDriver::take_turn(Proposal proposal, runtime::TimePoint deadline) {
    const LeaderEpoch epoch = epoch_;
    const auto subject = subjects_.insert(proposal.subject);
    const bool goes_first = proposal.is_urgent || proposal.subject != no_node;
    const runtime::Mutex::Lock turn = co_await turns_.lock(deadline, goes_first);
    if (turn && shard_.charge(deciding)) co_await runtime::next_slice(shard_);
    Result<> done = fail(Errc::timed_out, "the controller is busy with other changes; try again");
    if (!controller_ || epoch_ != epoch) {
        done = not_active();
    } else if (turn) {
        Progress progress{epoch, controller_->image()};
        done = co_await carry_out(proposal.begin(), progress);
        if (progress.undescribed_records > 0 && epoch_ == epoch)
            add_events(proposed_end_, {undescribed_changes(progress.undescribed_records, progress.cause)});
        if (progress.partitions > shard_.slice_items(replaying)) runtime::discard(disk_, std::move(progress.before));
    }
    subjects_.erase(subject);
    if (!done) co_return std::unexpected(std::move(done).error());
    co_return proposed_end_;
}

Task<Result<>> ControllerDriver::carry_out(Decision decision, Progress& progress) {
    if (epoch_ != progress.epoch) co_return deposed();
    // A parameter would live on until the caller has resumed, and with it the image that the steps have frozen.
    controller::Steps steps = std::move(decision.steps);
    progress.cause = std::move(decision.cause);
    const std::size_t slice_effort = shard_.slice_items(deciding);
    for (controller::Slice slice;; slice.effort = 0) {
        const bool has_more = steps.advance(slice, slice_effort);
        // One step may be larger than a slice, but the limits of a request bound it.
        shard_.charge(deciding, std::min(slice.effort, slice_effort));
        if (!slice.records.empty() && (!has_more || slice.grouping == Grouping::streamed))
            MOLDAU_CO_CHECK(co_await propose(std::exchange(slice.records, {}), slice.grouping, progress));
        if (!has_more) co_return Result<>{};
        const auto window = static_cast<std::int64_t>(max_uncommitted_slices * slice_effort);
        MOLDAU_CO_CHECK(co_await wait_until_committed(proposed_end_ - window, shard_.now() + stalled_commit_timeout));
        MOLDAU_CO_CHECK(co_await pause(progress.epoch));
    }
}

Task<Result<>> ControllerDriver::pause(LeaderEpoch epoch) {
    co_await runtime::next_slice(shard_);
    if (epoch_ != epoch) co_return deposed();
    co_return Result<>{};
}

Task<Result<>> ControllerDriver::propose(Records records, Grouping grouping, Progress& progress) {
    MOLDAU_CO_TRY(offset, append(records, grouping == Grouping::atomic));
    progress.partitions += count_partitions(progress.before, records);
    for (std::span rest(std::as_const(records)); !rest.empty();) {
        const auto part = rest.first(std::min(rest.size(), shard_.slice_items(replaying)));
        replay(part, offset);
        shard_.charge(replaying, part.size());
        offset = offset + static_cast<std::int64_t>(part.size());
        const bool is_brief =
            (progress.records >= max_described_records || events_.is_flooded()) && !log::enabled(log::Level::debug);
        std::vector<LogEvent> events =
            decision_events(progress.before, controller_->image(), part, progress.cause, is_brief);
        progress.records += part.size();
        if (is_brief) progress.undescribed_records += count_partition_changes(part, events);
        add_events(offset, std::move(events));
        rest = rest.subspan(part.size());
        is_inside_batch_ = !rest.empty();
        if (is_inside_batch_) MOLDAU_CO_CHECK(co_await pause(progress.epoch));
    }
    co_return Result<>{};
}

void ControllerDriver::add_events(Offset end, std::vector<LogEvent> events) {
    if (events.empty()) return;
    // Counted before the commit, because the next leader may commit what this one has only proposed.
    shard_.metrics().unclean_elections.add(
        static_cast<std::uint64_t>(std::ranges::count_if(events, &LogEvent::is_unclean_election)));
    uncommitted_events_.emplace(end, std::move(events));
    if (end <= committed_end_) log_committed_events();
}

Task<bool> ControllerDriver::decide_alone(Proposal proposal) {
    if (!controller_ || raft_.lacks_room()) co_return false;
    const Result<Offset> end = co_await take_turn(proposal, runtime::never);
    if (!end && end.error().code != Errc::closed)
        log::warn("the controller cannot record a metadata change: {}", end.error().message);
    co_return end.has_value();
}

void ControllerDriver::write_no_op() {
    if (controller_ && !raft_.lacks_room()) propose_at_once(controller_->no_op());
}

runtime::TimePoint ControllerDriver::next_session_end() const {
    const auto end_ms = controller_ ? controller_->next_session_deadline_ms() : std::nullopt;
    return end_ms ? runtime::TimePoint(runtime::duration_of_ms(*end_ms)) : runtime::never;
}

// What cannot be proposed leaves the state as it was, and the controller may be gone: the next call tries again. The
// last broker is not fenced: nobody could take over from it, and it may only have been kept from its heartbeats.
Task<void> ControllerDriver::fence_stale_brokers(runtime::TimePoint checked_at) {
    const auto find_stale = [&]() -> std::optional<NodeId> {
        if (!controller_) return std::nullopt;
        const auto serving = std::ranges::count_if(controller_->image().brokers,
                                                   [](const auto& broker) { return !broker.second.fenced; });
        return serving < 2 ? std::nullopt : controller_->find_stale_broker(runtime::to_ms(checked_at));
    };
    const auto withdraw = [&]() -> Decision {
        controller::Context then = context();
        then.now_ms = runtime::to_ms(checked_at);
        return {controller_->withdraw_stale_brokers(std::move(then)),
                {.text = "several brokers have sent no heartbeat within broker.session.timeout.ms"}};
    };
    if (find_stale())
        if (!co_await decide_alone({.begin = withdraw, .is_urgent = true})) co_return;
    for (std::optional<NodeId> stale = find_stale(); stale; stale = find_stale()) {
        const auto begin = [&]() -> Decision {
            // A heartbeat may have arrived while this waited for its turn.
            return {find_stale() == stale ? controller_->fence_one_stale_broker(context()) : controller::Steps::of({}),
                    {*stale, "has sent no heartbeat within broker.session.timeout.ms", true}};
        };
        if (!co_await decide_alone({begin, *stale})) break;
    }
}

void ControllerDriver::set_moved_brokers(std::set<NodeId> brokers) {
    if (controller_) controller_->set_moved_brokers(std::move(brokers));
}

Task<void> ControllerDriver::scan_partitions(FunctionRef<Records(controller::Scan&)> some, std::string reason) {
    controller::Scan scan{.max_visits = shard_.slice_items(deciding)};
    const auto begin = [&]() -> Decision {
        Records records = some(scan);
        shard_.charge(deciding, scan.visits);
        return {controller::Steps::of(std::move(records)), {.text = reason}};
    };
    while (!scan.is_complete) {
        if (!co_await decide_alone({begin})) break;
        const auto window = static_cast<std::int64_t>(max_uncommitted_slices * scan.max_visits);
        if (!co_await wait_until_committed(proposed_end_ - window, shard_.now() + stalled_commit_timeout)) break;
    }
}

Task<void> ControllerDriver::balance_leaders(FunctionRef<std::set<NodeId>()> waiting) {
    co_await scan_partitions(
        [&](controller::Scan& scan) { return controller_->balance_leaders(context(), scan, waiting()); },
        "the preferred leader is in sync again");
}

Task<void> ControllerDriver::elect_missing_leaders() {
    co_await scan_partitions([this](controller::Scan& scan) { return controller_->elect_missing_leaders(scan); },
                             "the partition had no leader");
}

Task<void> ControllerDriver::fence_dead_broker(NodeId broker, BrokerEpoch epoch) {
    const auto begin = [&]() -> Decision {
        return {controller_->fence_dead_broker(broker, epoch, context()),
                {broker, "refuses connections without an orderly stop", true}};
    };
    co_await decide_alone({begin, broker});
}

void ControllerDriver::on_heartbeat(NodeId broker, BrokerEpoch epoch) {
    if (controller_) controller_->touch(broker, epoch, context().now_ms);
}

controller::Context ControllerDriver::context() {
    return {.now_ms = runtime::to_ms(shard_.now()),
            .next_offset = raft_.core().log_end(),
            .random = [this] { return shard_.random().next(); },
            .kraft_version = raft_.core().kraft_version(),
            .voters = {std::from_range, std::views::keys(raft_.core().voters().voters())}};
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

Result<Offset> ControllerDriver::append(const Records& records, bool is_atomic) {
    if (raft_.lacks_room()) return no_room();
    const LeaderEpoch epoch = epoch_;
    const Offset first = raft_.core().log_end();
    const auto last = raft_.propose(epoch, encode_records(records),
                                    is_atomic ? raft::Grouping::one_batch : raft::Grouping::many_batches);
    if (!last) {
        if (last.error() == raft::ProposeRefusal::too_large)
            return fail(Errc::invalid, "the change has more records than fit into one batch");
        return not_active();
    }
    // After a pause of the process, or without room for the records, the log steps down at once: another voter may
    // lead.
    if (epoch_ != epoch) return deposed();
    MOLDAU_ASSERT(*last - first + 1 == static_cast<std::int64_t>(records.size()));
    proposed_end_ = *last + 1;
    return first;
}

void ControllerDriver::replay(std::span<const controller::VersionedRecord> records, Offset first) {
    for (const auto& [record, version] : records) {
        const Result<> replayed = controller_->replay(record, first);
        if (!replayed) log::error("the controller cannot replay its own record: {}", replayed.error().message);
        MOLDAU_ASSERT(replayed);
        ++first;
    }
}

void ControllerDriver::propose_at_once(const Records& records) {
    if (records.empty()) return;
    const Result<Offset> first = append(records, true);
    first ? replay(records, *first)
          : log::warn("the controller cannot record a metadata change: {}", first.error().message);
}

Task<Result<>> ControllerDriver::wait_until_committed(Offset end, runtime::TimePoint deadline) {
    const LeaderEpoch epoch = epoch_;
    while (committed_end_ < end) {
        if (raft_.lacks_room()) co_return no_room();
        if (!co_await changed_.wait(deadline))
            co_return fail(Errc::timed_out, "the change is recorded but has not taken effect yet; check again later");
        if (epoch_ != epoch) co_return deposed();
    }
    co_return Result<>{};
}

}  // namespace moldau::node
