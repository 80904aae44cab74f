#include <utility>

#include <moldau/base/json.h>
#include <moldau/client/admin/survey.h>

#include "../commands.h"

namespace moldau::cli {

namespace {

/// As many as fit on a line or two; -o json has all.
std::string partitions_text(const std::vector<TopicPartition>& partitions) {
    constexpr std::size_t most = 8;
    std::vector<std::string> shown;
    for (const TopicPartition& each : partitions) {
        if (shown.size() == most) break;
        shown.push_back(fmt::format("{}-{}", each.topic, each.partition));
    }
    const std::size_t left_out = partitions.size() - shown.size();
    return joined(shown) + (left_out > 0 ? fmt::format(" and {} more", left_out) : "");
}

std::string summary_of(const ClusterState& state) {
    std::size_t active = 0;
    for (const auto& [id, broker] : state.brokers.by_id) active += broker.is_fenced ? 0 : 1;
    std::size_t partitions = 0;
    for (const auto& [name, topic] : state.metadata.topics) partitions += topic.partitions.size();
    // Without an active controller, brokers that have stopped still count as active.
    const std::string brokers = state.quorum ? fmt::format("{} of {} active", active, state.brokers.by_id.size())
                                             : fmt::format("{} registered", state.brokers.by_id.size());
    std::string controller = "none";
    if (state.quorum) {
        controller = fmt::to_string(state.quorum->leader);
    } else if (state.quorum.error().code == FailureKind::denied) {
        controller = "unknown";
    }
    const std::string checked = fmt::format("{}{}", partitions, state.all_topics ? "" : ", and perhaps more");
    return fmt::format("Cluster:     {}\nBrokers:     {}\nController:  {}\nPartitions:  {}\n",
                       state.brokers.cluster_id + (state.name.empty() ? "" : fmt::format(" ({})", visible(state.name))),
                       brokers, controller, state.has_topics ? checked : "not checked: no broker could be asked");
}

std::string report_of(const ClusterState& state, const std::vector<Problem>& problems) {
    std::string text = summary_of(state) + "\n";
    for (const Problem& notice : find_notices(state))
        text += fmt::format("Note: {}\n      {} [{}]\n\n", notice.message, notice.remedy, notice.kind);
    if (problems.empty()) return text + "No problems found.\n";
    for (std::size_t i = 0; i < problems.size(); ++i) {
        const Problem& problem = problems[i];
        text += fmt::format("{}. {}\n", i + 1, problem.message);
        if (!problem.partitions.empty()) text += fmt::format("   {}\n", partitions_text(problem.partitions));
        text += fmt::format("   {} [{}]\n", problem.remedy, problem.kind);
    }
    return text + "\nThe runbook has an entry for each name in brackets (docs/operating/runbook.md).\n";
}

void write_problems(Json& json, const std::vector<Problem>& problems) {
    json.begin_array();
    for (const Problem& problem : problems) {
        json.begin_object()
            .field("kind", problem.kind)
            .field("message", problem.message)
            .field("remedy", problem.remedy)
            .array_field("nodes", problem.nodes);
        json.key("partitions").begin_array();
        for (const TopicPartition& each : problem.partitions)
            json.begin_object().field("topic", each.topic).field("partition", each.partition).end_object();
        json.end_array().end_object();
    }
    json.end_array();
}

std::string json_of(const ClusterState& state, const std::vector<Problem>& problems) {
    Json json;
    json.begin_object().field("cluster_id", state.brokers.cluster_id).field("healthy", problems.empty());
    write_problems(json.key("problems"), problems);
    write_problems(json.key("notices"), find_notices(state));
    return json.end_object().take() + "\n";
}

}  // namespace

CommandTask run_command(const Context& context, const ClusterHealth& asked) {
    constexpr runtime::Duration check_interval = std::chrono::seconds(1);
    runtime::Shard& shard = context.session.shard();
    const runtime::TimePoint deadline = runtime::after(shard.now(), asked.wait.value_or(runtime::Duration(0)));
    std::string_view awaited;
    while (true) {
        const Outcome<ClusterState> state = co_await survey_cluster(context.session);
        const bool is_last = shard.now() >= deadline;
        if (!state && is_last) co_return context.report(state.error());
        const std::vector<Problem> problems = state ? find_problems(*state) : std::vector<Problem>();
        if (state && (problems.empty() || is_last)) {
            context.print(context.json() ? json_of(*state, problems) : report_of(*state, problems));
            co_return problems.empty() ? ExitCode::ok : ExitCode::failed;
        }
        const std::string_view kind = state ? problems.front().kind : "no-response";
        if (std::exchange(awaited, kind) != kind)
            context.note("moldau: waiting: {}", state ? problems.front().message : state.error().message);
        co_await runtime::sleep_until(shard, std::min(deadline, runtime::after(shard.now(), check_interval)));
    }
}

}  // namespace moldau::cli
