#include <algorithm>

#include <moldau/client/admin/remote_logs.h>
#include <moldau/protocol/messages/describe_remote_logs.h>
#include <moldau/runtime/all.h>

namespace moldau::client {

using runtime::Task;

namespace {

constexpr runtime::Duration remote_report_timeout = std::chrono::seconds(5);
/// Leaders change and stores fail for a moment all the time.
constexpr std::int64_t max_healthy_failing_ms = 60'000;

Task<bool> add_remote_report(Session& session, const protocol::DescribeRemoteLogsRequest& request, NodeId broker,
                             RemoteOverview& overview) {
    const CallOptions options{.node = broker, .timeout = std::min(session.timeout(), remote_report_timeout)};
    const auto answer = co_await session.call(request, options);
    if (!answer || answer->message.error_code != protocol::ErrorCode::none) co_return false;
    const protocol::DescribeRemoteLogsResponse& report = answer->message;
    if (report.is_locked_out) overview.is_locked_out = true;
    if (report.other_generation != TopicId()) overview.other_generation = report.other_generation;
    if (!report.backup_obstacle.empty()) {
        overview.backup_obstacles[broker] = report.backup_obstacle.str();
    } else if (report.backup_failing_ms > overview.backup_failing_ms) {
        overview.backup_failing_ms = report.backup_failing_ms;
        overview.backup_problem = report.backup_problem.str();
    }
    if (report.backup_failing_ms == 0 && !report.backup_problem.empty())
        overview.backup_omission = report.backup_problem.str();
    for (const auto& each : report.replicas) {
        if (each.has_ended) continue;
        overview.replicas.emplace(
            TopicPartition{each.topic.str(), each.partition_index.value()},
            RemoteReplica{broker, each.is_leader, each.remote_bytes, each.backlog_bytes, each.local_start, each.gap,
                          each.failing_ms, each.problem.str(), each.ending_problem.str()});
    }
    if (!report.store_problem.empty()) overview.store_problems[broker] = report.store_problem.str();
    co_return true;
}

void add_replica(Problem& problem, const TopicPartition& name, const RemoteReplica& replica) {
    if (problem.partitions.empty() || problem.partitions.back() != name) problem.partitions.push_back(name);
    if (std::ranges::count(problem.nodes, replica.broker) == 0) problem.nodes.push_back(replica.broker);
}

}  // namespace

const RemoteReplica* RemoteOverview::leader_of(const TopicPartition& partition) const {
    for (auto [each, end] = replicas.equal_range(partition); each != end; ++each)
        if (each->second.is_leader) return &each->second;
    return nullptr;
}

Task<RemoteOverview> fetch_remote_logs(Session& session, std::optional<std::vector<std::string>> topics) {
    protocol::DescribeRemoteLogsRequest request;
    if (topics) request.topics.emplace(topics->begin(), topics->end());
    RemoteOverview overview;
    if (!session.offers(protocol::DescribeRemoteLogsRequest::api_key)) co_return overview;
    std::vector<Task<bool>> calls;
    for (const auto& [id, broker] : session.cluster().brokers)
        calls.push_back(add_remote_report(session, request, id, overview));
    co_await runtime::all(session.shard(), std::move(calls));
    co_return overview;
}

std::vector<Problem> find_remote_problems(const RemoteOverview& overview) {
    Problem gaps{
        .kind = "remote-gap",
        .message = "Some offsets of tiered partitions are neither local nor in the store.",
        .remedy = "Consumers cannot read past these offsets. See 'When something fails' in docs/operating/tiering.md."};
    Problem failing{
        .kind = "remote-failing",
        .message = "",
        .remedy = "Local segments may fill the disks. See 'When something fails' in docs/operating/tiering.md."};
    Problem ending{.kind = "remote-ending",
                   .message = "",
                   .remedy = "All records stay readable meanwhile. See 'Topics' in docs/operating/tiering.md."};
    std::int64_t backlog_bytes = 0;
    std::string reason;
    bool has_gap_reason = false;
    for (const auto& [name, replica] : overview.replicas) {
        if (replica.gap != no_offset) add_replica(gaps, name, replica);
        if (replica.gap != no_offset && !replica.problem.empty() && !std::exchange(has_gap_reason, true))
            gaps.message += fmt::format(" {}: {}.", to_text(name), visible(replica.problem));
        if (!replica.ending_problem.empty()) {
            if (ending.message.empty())
                ending.message =
                    fmt::format("The tiering of {} is turned off, but turning it off cannot finish yet: {}.",
                                to_text(name), replica.ending_problem);
            add_replica(ending, name, replica);
        }
        if (replica.failing_ms < max_healthy_failing_ms) continue;
        add_replica(failing, name, replica);
        if (replica.is_leader) backlog_bytes += replica.backlog_bytes;
        if (reason.empty()) reason = replica.problem;
    }
    failing.message =
        fmt::format("Tiering has failed for more than a minute, and {} bytes are waiting to be uploaded{}{}.",
                    backlog_bytes, reason.empty() ? "" : ": ", reason);
    std::vector<Problem> problems;
    for (const auto& [broker, text] : overview.store_problems)
        problems.push_back(
            {.kind = "remote-access",
             .message = fmt::format("Broker {} may lose its access to remote storage: {}.", broker, text),
             .remedy = "Repair the source of its credentials. See 'Credentials' in docs/operating/tiering.md.",
             .nodes = {broker}});
    for (Problem* problem : {&gaps, &failing, &ending}) {
        std::ranges::sort(problem->nodes);
        if (!problem->partitions.empty()) problems.push_back(std::move(*problem));
    }
    for (const auto& [broker, text] : overview.backup_obstacles)
        problems.push_back(
            {.kind = "remote-backup",
             .message = fmt::format("Broker {} cannot write backups: {}.", broker, visible(text)),
             .remedy =
                 "Correct its server.properties, and restart it. 'moldau remote check' tests the store's settings. To "
                 "do without a store, back up no records, and set remote.log.storage.system.enable=false.",
             .nodes = {broker}});
    if (!overview.backup_omission.empty())
        problems.push_back(
            {.kind = "remote-backup-omission",
             .message = fmt::format("The backup has reached its size limit, so {}.", visible(overview.backup_omission)),
             .remedy = "Everything else is backed up. Delete these groups or schemas if nobody needs them."});
    if (overview.other_generation != TopicId())
        problems.push_back(
            {.kind = "remote-generations",
             .message = "Deleted segments stay in the store, because another copy of this cluster may need them.",
             .remedy = fmt::format("Once that copy no longer runs, run 'moldau remote forget {} --config FILE'. See "
                                   "'Copies of disks' in docs/operating/backup.md.",
                                   overview.other_generation)});
    if (overview.is_locked_out)
        problems.push_back(
            {.kind = "remote-locked-out",
             .message = "The store has a later backup from another copy of this cluster's disks, so this cluster "
                        "changes no segment or backup there. It has no new backups, and tiered topics fill the disks.",
             .remedy = "Run 'moldau remote new-generation'. See 'Copies of disks' in docs/operating/backup.md."});
    else if (overview.backup_failing_ms >= max_healthy_failing_ms)
        problems.push_back(
            {.kind = "remote-backup",
             .message =
                 fmt::format("The backup to remote storage has failed for {} s{}{}.", overview.backup_failing_ms / 1000,
                             overview.backup_problem.empty() ? "" : ": ", overview.backup_problem),
             .remedy =
                 "A restore would lack the newest changes; 'moldau remote list --config FILE --backups' shows the last "
                 "complete backup."});
    return problems;
}

}  // namespace moldau::client
