#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include <moldau/client/admin/saved_tails.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/storage/saved_tail.h>

namespace moldau::client {

namespace {

std::optional<Problem> tail_problem(NodeId broker,
                                    const protocol::DescribeLogDirsResponse::DescribeLogDirsResult& report) {
    std::set<TopicPartition> partitions;
    for (const auto& topic : report.topics)
        for (const auto& partition : topic.partitions)
            partitions.insert({topic.name.str(), partition.partition_index.value()});
    if (partitions.empty()) return std::nullopt;
    if (std::string_view(report.log_dir) == storage::saved_tails_report)
        return Problem{
            .kind = "saved-tails",
            .message = fmt::format("Broker {} has moved records from its logs into files, because the leaders lacked "
                                   "them, or a segment before them was missing or damaged. Consumers may no longer "
                                   "get them.",
                                   broker),
            .remedy =
                "'moldau cluster tails' lists them, and can produce them to a topic (--to) or delete the files "
                "(--discard). On that broker, 'moldau storage tails list' shows the files.",
            .nodes = {broker},
            .partitions = {partitions.begin(), partitions.end()}};
    if (std::string_view(report.log_dir) == storage::unsaved_tails_report)
        return Problem{
            .kind = "unsaved-tails",
            .message = fmt::format("Replicas on broker {} have stopped following. They must truncate committed "
                                   "records that their leaders lack, but cannot copy these records to a file first.",
                                   broker),
            .remedy = "Free space on that broker; its log says how much. The replicas then continue by themselves.",
            .nodes = {broker},
            .partitions = {partitions.begin(), partitions.end()}};
    return std::nullopt;
}

}  // namespace

runtime::Task<void> add_tail_problems(Session& session, NodeId broker, ClusterState& state) {
    protocol::DescribeLogDirsRequest request;
    request.topics.emplace().emplace_back().topic = protocol::Text::borrow(storage::saved_tails_report);
    const auto response = co_await session.call(request);
    if (!response) {
        state.failed_checks.try_emplace(fmt::format("the disks of broker {}", broker), response.error().message);
        co_return;
    }
    for (const auto& report : response->message.results)
        if (auto problem = tail_problem(broker, report)) state.tail_problems.push_back(std::move(*problem));
    std::ranges::sort(state.tail_problems, {},
                      [](const Problem& problem) { return std::tie(problem.nodes, problem.kind); });
}

}  // namespace moldau::client
