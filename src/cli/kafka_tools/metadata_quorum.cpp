// kafka-metadata-quorum. Changes of the voters are those of `moldau cluster quorum`.

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/quorum.h>

#include "arguments/values.h"
#include "kafka_tools/kafka_text.h"
#include "kafka_tools/tools.h"

namespace moldau::cli {
namespace {

Result<Plan> parse_quorum_describe(ToolFlags& flags) {
    using View = QuorumTool::View;
    MOLDAU_TRY(view, flags.take_action({"--status", "--replication"}));
    const bool shows_ages = flags.take_switch("--human-readable");
    if (view == "status" && shows_ages) return fail(Errc::invalid, "--human-readable needs --replication");
    const View replication = shows_ages ? View::replication_with_ages : View::replication;
    return flags.finish_plan(ToolCommand(QuorumTool{view == "status" ? View::status : replication}));
}

Result<Plan> parse_add_controller(ToolFlags& flags) {
    MOLDAU_TRY(plan, flags.finish_plan(AddController{.config = {}, .dry_run = flags.take_switch("--dry-run")}));
    if (plan.connect.command_config.empty())
        return fail(Errc::invalid, "add-controller needs the controller's server.properties as --command-config");
    std::get<AddController>(plan.command).config = plan.connect.command_config;
    return plan;
}

Result<Plan> parse_remove_controller(ToolFlags& flags) {
    const auto id = flags.take_one({"--controller-id", "-i"}).and_then(parse_number<std::int32_t>);
    if (!id || *id < 0) return fail(Errc::invalid, "remove-controller needs --controller-id with the id of a node");
    RemoveController asked{.node = NodeId(*id), .directory_id = {}, .dry_run = flags.take_switch("--dry-run")};
    asked.unregisters = flags.take_switch("--unregister");
    if (const auto text = flags.take_one({"--controller-directory-id", "-d"})) {
        MOLDAU_TRY(directory, parse_directory_id(*text));
        asked.directory_id = directory;
    }
    return flags.finish_plan(asked);
}

std::string replicas_json(const Quorum& quorum, bool are_voters) {
    Words objects;
    for (const QuorumReplica& replica : quorum.replicas) {
        if (replica.is_voter() != are_voters) continue;
        std::string text = fmt::format(R"({{"id": {})", replica.node);
        if (replica.directory_id != DirectoryId{})
            text += fmt::format(R"(, "directoryId": "{}")", replica.directory_id);
        if (!replica.listeners.empty())
            text += fmt::format(R"(, "endpoints": ["{}"])", kafka_endpoints_text(replica.listeners, R"(", ")"));
        objects.push_back(text + "}");
    }
    return fmt::format("[{}]", fmt::join(objects, ", "));
}

std::string quorum_status_text(const std::string& cluster_id, const Quorum& quorum, const QuorumReplica& leader) {
    const QuorumReplica* slowest = nullptr;
    for (const QuorumReplica& replica : quorum.replicas)
        if (replica.is_voter() && (slowest == nullptr || replica.log_end < slowest->log_end)) slowest = &replica;
    std::int64_t lag_ms = slowest == &leader ? 0 : -1;
    if (slowest->caught_up_age_ms && leader.caught_up_age_ms)
        lag_ms = *slowest->caught_up_age_ms - *leader.caught_up_age_ms;
    return fmt::format(
        "ClusterId:              {}\nLeaderId:               {}\nLeaderEpoch:            {}\n"
        "HighWatermark:          {}\nMaxFollowerLag:         {}\nMaxFollowerLagTimeMs:   {}\n"
        "CurrentVoters:          {}\nCurrentObservers:       {}\n",
        cluster_id, quorum.leader, quorum.epoch, quorum.high_watermark, slowest->lag, lag_ms,
        replicas_json(quorum, true), replicas_json(quorum, false));
}

/// Each cell is padded to the width of its column and ends with a tab.
std::string tabbed_table(const std::vector<Words>& rows) {
    std::vector<std::size_t> widths(rows.front().size());
    for (const Words& row : rows)
        for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
    std::string text;
    for (const Words& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) text += fmt::format("{:{}}\t", row[i], widths[i]);
        text += '\n';
    }
    return text;
}

std::string quorum_replication_text(const Quorum& quorum, bool shows_ages) {
    const auto time_text = [&](const std::optional<std::int64_t>& age_ms) -> std::string {
        if (!age_ms) return "-1";
        return shows_ages ? fmt::format("{} ms ago", *age_ms) : std::to_string(quorum.time.value() - *age_ms);
    };
    const QuorumReplica* leader = quorum.find(quorum.leader);
    std::vector<Words> rows{
        {"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}};
    for (const QuorumReplica& replica : quorum.replicas) {
        const char* role = replica.is_voter() ? "Follower" : "Observer";
        rows.insert(
            &replica == leader ? rows.begin() + 1 : rows.end(),
            Words{fmt::to_string(replica.node), replica.directory_id.to_string(), fmt::to_string(replica.log_end),
                  std::to_string(replica.lag), time_text(replica.last_fetch_age_ms),
                  time_text(replica.caught_up_age_ms), &replica == leader ? "Leader" : role});
    }
    return tabbed_table(rows);
}

}  // namespace

Result<Plan> parse_quorum_tool(const Words& arguments) {
    ToolFlags flags(arguments, {"--status", "--replication", "--human-readable", "--dry-run", "--unregister"});
    const Words command = flags.take_operands();
    if (command == Words{"describe"}) return parse_quorum_describe(flags);
    if (command == Words{"add-controller"}) return parse_add_controller(flags);
    if (command == Words{"remove-controller"}) return parse_remove_controller(flags);
    return fail(Errc::invalid, "exactly one of describe, add-controller, remove-controller is required");
}

ToolTask run_tool(const Context& context, const QuorumTool& asked) {
    CLI_CO_TRY(quorum, co_await fetch_quorum(context.session));
    const QuorumReplica* leader = quorum.find(quorum.leader);
    if (leader == nullptr || !leader->is_voter())
        co_return failed(FailureKind::other,
                         fmt::format("the leader {} is leaving the voters; try again", quorum.leader));
    if (asked.view != QuorumTool::View::status) {
        context.print(quorum_replication_text(quorum, asked.view == QuorumTool::View::replication_with_ages));
        co_return Outcome<>();
    }
    CLI_CO_TRY(brokers, co_await fetch_brokers(context.session));
    context.print(quorum_status_text(brokers.cluster_id, quorum, *leader));
    co_return Outcome<>();
}

}  // namespace moldau::cli
