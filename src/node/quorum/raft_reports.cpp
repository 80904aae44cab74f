// Reports of the metadata log's driver: log lines about elections, recovery and a lost quorum, and metrics.

#include <chrono>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/node/raft_driver.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::node {
namespace {

/// Longer than an election or the recovery among running voters takes.
constexpr std::chrono::seconds first_report_delay{5};
constexpr std::chrono::seconds report_interval{30};

std::string describe_recovery(const raft::Core& core, NodeId self) {
    const bool has_log = core.recovery() == raft::RecoveryState::votes_lost;
    const std::vector<NodeId> unheard = core.unheard_voters();
    const std::string awaited = unheard.empty() ? "the other controllers to elect a leader and send their log"
                                                : fmt::format("controllers [{}]", fmt::join(unheard, ","));
    return fmt::format(
        "controller {} does not vote, because it started with {}; it waits for {}. If that cannot "
        "happen, see 'moldau storage skip-recovery --help'",
        self, has_log ? "no record of its votes" : "an empty or restored metadata log", awaited);
}

/// Returns why a controller cannot take part in elections; empty if it can, or merely is no voter.
std::string find_vote_problem(const raft::Core& core, const raft::Options& options) {
    const raft::RecoveryState recovery = core.recovery();
    const bool withholds_vote = recovery != raft::RecoveryState::none && recovery != raft::RecoveryState::skipped;
    // In epoch 0 the cluster may be new, and merely wait for its other nodes.
    if (withholds_vote && core.voters().contains(options.self) && core.epoch() > LeaderEpoch(0))
        return describe_recovery(core, options.self.id);
    const bool is_controller = !options.endpoints.empty();
    if (is_controller && recovery == raft::RecoveryState::none && core.voters().empty() && core.log_end() > Offset(0))
        return "this controller cannot be elected: the cluster has kraft.version 0, so its file must set "
               "controller.quorum.voters until 'moldau cluster features upgrade kraft.version=1' has succeeded";
    return "";
}

}  // namespace

void RaftDriver::log_events(raft::Output& output) {
    if (output.foreign_member) tell_of_foreign_member(*output.foreign_member);
    if (output.events.empty() && output.warnings.empty()) return;
    for (raft::Event& event : output.events) events_.add({event.level, std::move(event.text)});
    for (const std::string& warning : output.warnings)
        events_.add({log::Level::warn, fmt::format("metadata log {}: {}", options_.directory, warning)});
    events_.flush(options_.shard.now());
}

void RaftDriver::count_records(const raft::Output& output) {
    metrics::ShardMetrics& metrics = options_.shard.metrics();
    const bool is_leader = core_.role() == raft::RoleKind::leader;
    if (!is_leader) uncommitted_batches_.clear();
    for (const raft::Append& batch : output.persist.appends) {
        const auto records = static_cast<std::uint64_t>(batch.end_offset - batch.base_offset);
        (is_leader ? metrics.quorum_appended : metrics.quorum_fetched).add(records);
        if (is_leader) uncommitted_batches_.emplace_back(batch.end_offset, options_.shard.now());
    }
    while (output.apply && !uncommitted_batches_.empty() && uncommitted_batches_.front().first <= output.apply->end) {
        metrics.quorum_commits.record(options_.shard.now() - uncommitted_batches_.front().second);
        uncommitted_batches_.pop_front();
    }
}

QuorumStatus RaftDriver::status() const {
    const raft::RoleKind role = core_.role();
    const bool is_observer = role == raft::RoleKind::follower && !core_.voters().contains(options_.core.self);
    const bool is_leader = role == raft::RoleKind::leader;
    return {.role = is_observer ? "observer" : raft::to_string(role),
            .is_leader = is_leader,
            .voted_for = is_leader ? options_.core.self.id : core_.voted_for(),
            .log_end = core_.log_end(),
            .high_watermark = core_.high_watermark(),
            .voters = core_.voters().size()};
}

void RaftDriver::report_progress() {
    const runtime::TimePoint time = options_.shard.now();
    events_.flush(time);

    if (time - started_at_ >= first_report_delay && time >= next_vote_report_) {
        if (const std::string problem = find_vote_problem(core_, options_.core); !problem.empty()) {
            next_vote_report_ = time + report_interval;
            log::warn("{}", problem);
        }
    }

    const std::optional<raft::MonotonicMs> seen_at = core_.leader_seen_at();
    if (!seen_at || core_.role() == raft::RoleKind::leader) return next_outage_report_.reset();
    const std::chrono::milliseconds silence(now().monotonic - *seen_at);
    if (silence < first_report_delay) {
        if (next_outage_report_) log::info("this node reaches the active controller again");
        next_outage_report_.reset();
    } else if (time >= next_outage_report_.value_or(time)) {
        next_outage_report_ = time + report_interval;
        log::warn(
            "no quorum: this node has not reached an active controller for {} s; metadata cannot change, and "
            "partitions get no new leaders",
            std::chrono::duration_cast<std::chrono::seconds>(silence).count());
    }
}

void RaftDriver::tell_of_foreign_member(const raft::Endpoint& member) {
    const std::string& cluster = options_.core.cluster_id;
    // A leader asks members of its own cluster alone, so the other one was formatted with a wrong id.
    const std::string remedy =
        core_.role() == raft::RoleKind::leader
            ? fmt::format("if that node should join this cluster, format it again with --cluster-id {}", cluster)
            : "if this node should join that one, format it again with the --cluster-id that 'moldau cluster id' "
              "prints there";
    const std::string reason =
        fmt::format("{} refuses this node, whose cluster id is {}, because it belongs to another cluster; {}",
                    to_text(runtime::Endpoint{member.host, member.port}), cluster, remedy);
    log::warn("{}", reason);
    listener_.on_foreign_member(reason);
}

}  // namespace moldau::node
