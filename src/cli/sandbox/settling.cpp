#include "sandbox/settling.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include <moldau/cli/posix_environment.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/net_connector.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/list_groups.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/backoff.h>

#include "sandbox/commands.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using runtime::Task;

bool is_node_running(const SandboxState& state, NodeId id) {
    return std::ranges::any_of(state.nodes, [id](const SandboxNode& node) {
        return NodeId(node.id) == id && node.state == SandboxNode::State::running;
    });
}

bool has_settled(const SandboxState& state, const PartitionInfo& partition) {
    std::set<NodeId> running;
    for (const NodeId replica : partition.replicas)
        if (is_node_running(state, replica)) running.insert(replica);
    // The running replicas may all lack records.
    if (partition.leader == no_node) return running.size() < partition.replicas.size();
    return running.contains(partition.leader) && std::ranges::is_permutation(partition.isr, running);
}

using PartitionLeaders = std::map<TopicPartition, NodeId>;

/// Returns the leader of each partition whose first replica is in sync, but does not lead.
PartitionLeaders find_interim_leaders(const ClusterInfo& view) {
    PartitionLeaders leaders;
    for (const auto& [name, topic] : view.topics)
        for (const auto& [index, partition] : topic.partitions)
            if (partition.leader != no_node && partition.leader != partition.replicas.front() &&
                std::ranges::count(partition.isr, partition.replicas.front()) > 0)
                leaders.emplace(TopicPartition{name, index}, partition.leader);
    return leaders;
}

class Settler {
 public:
    Settler(const Settling& settling, OnlineWorld& world, Connector& connector)
        : settling_(settling),
          world_(world),
          connector_(connector),
          deadline_(runtime::after(world.shard.now(), settling.timeout)) {
        for (const SandboxNode& node : settling.state.nodes)
            if (node.state == SandboxNode::State::running)
                running_.emplace_back(&node, std::make_unique<Session>(world.shard, connector,
                                                                       SessionOptions{{node.address()}, call_timeout}));
    }

    Task<Outcome<>> run() {
        // The first step also shows that the ports lead to the sandbox's own cluster.
        MOLDAU_CO_CHECK(co_await repeat(&Settler::check_views));
        MOLDAU_CO_CHECK(co_await repeat(&Settler::check_services));
        if (!settling_.topics.empty()) MOLDAU_CO_CHECK(co_await repeat(&Settler::create_missing_topics));
        if (!settling_.needs_coordinators) co_return Outcome<>();
        if (settling_.state.rebalances_leaders) MOLDAU_CO_CHECK(co_await repeat(&Settler::elect_preferred_leaders));
        MOLDAU_CO_CHECK(co_await repeat(&Settler::find_coordinators));
        MOLDAU_CO_CHECK(co_await repeat(&Settler::check_views));
        co_return co_await repeat(&Settler::check_coordinators);
    }

 private:
    static constexpr runtime::Duration call_timeout = std::chrono::seconds(5);

    struct RunningNode {
        const SandboxNode* node;
        std::unique_ptr<Session> session;
    };

    /// A step fails with FailureKind::invalid if another try cannot help.
    using Step = Task<Outcome<>> (Settler::*)();

    static std::unexpected<Failure> not_yet(std::string reason) {
        return failed(FailureKind::other, std::move(reason));
    }

    static std::unexpected<Failure> rejected(ErrorCode error, std::string reason) {
        return failed(protocol::is_retriable(error) ? FailureKind::other : FailureKind::invalid, std::move(reason));
    }

    Task<Outcome<>> repeat(Step step) {
        const runtime::TimePoint began = world_.shard.now();
        while (!is_outdated_) {
            const Outcome<> outcome = co_await (this->*step)();
            if (outcome || outcome.error().code == FailureKind::invalid) co_return outcome;
            is_outdated_ = settling_.is_outdated();
            const runtime::TimePoint now = world_.shard.now();
            if (now >= deadline_)
                co_return failed(
                    FailureKind::timed_out,
                    fmt::format("the cluster has not settled within {} s: {}",
                                std::chrono::duration_cast<std::chrono::seconds>(settling_.timeout).count(),
                                outcome.error().message));
            // The pauses add about a tenth to the wait.
            const runtime::Duration pause = std::clamp<runtime::Duration>(
                (now - began) / 10, std::chrono::milliseconds(1), std::chrono::milliseconds(50));
            co_await runtime::sleep_until(world_.shard, runtime::after(now, pause));
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> check_views() {
        for (const auto& [node, session] : running_) {
            MOLDAU_CO_CHECK(co_await session->refresh(std::nullopt));
            if (session->cluster().id != settling_.state.cluster_id)
                co_return failed(FailureKind::invalid, fmt::format("another cluster listens on port {}", node->port));
            const std::string reason = find_unsettled(settling_.state, session->cluster());
            if (!reason.empty()) co_return not_yet(fmt::format("node {} reports that {}", node->id, reason));
            for (const std::string& topic : expected_topics_)
                if (session->topic(topic) == nullptr)
                    co_return not_yet(fmt::format("node {} does not know the topic {}", node->id, topic));
            for (const auto& [partition, leader] : find_interim_leaders(session->cluster()))
                if (const auto replaced = replaced_leaders_.find(partition);
                    replaced != replaced_leaders_.end() && replaced->second == leader)
                    co_return not_yet(fmt::format("node {} does not know the new leader of {}-{}", node->id,
                                                  partition.topic, partition.partition));
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> check_services() {
        for (const RunningNode& each : running_) {
            for (const std::uint16_t port : {each.node->registry_port, each.node->console_port}) {
                if (port == 0) continue;
                const auto stream = co_await world_.transport.connect(world_.shard, {sandbox_host, port},
                                                                      runtime::after(world_.shard.now(), call_timeout));
                if (!stream) co_return not_yet(stream.error().message);
            }
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> create_missing_topics() {
        MOLDAU_CO_TRY(results, co_await client::create_topics(*running_.front().session, settling_.topics));
        for (const client::TopicResult& result : results) {
            expected_topics_.insert(result.name);
            if (result.is_done() || result.error == ErrorCode::topic_already_exists) continue;
            co_return rejected(result.error, result.failure().message);
        }
        co_return Outcome<>();
    }

    /// Otherwise the controller does this a few seconds later, and moves leaders and coordinators during the next test.
    Task<Outcome<>> elect_preferred_leaders() {
        Session& session = *running_.front().session;
        PartitionLeaders leaders = find_interim_leaders(session.cluster());
        TopicPartitionSet partitions;
        for (const auto& [partition, leader] : leaders) partitions.insert(partition);
        MOLDAU_CO_TRY(refusals, co_await client::elect_leaders(session, partitions, client::Election::preferred));
        // The controller may keep a leader, for example because the first replica is on a drained broker.
        for (const auto& [partition, refusal] : refusals) leaders.erase(partition);
        replaced_leaders_ = std::move(leaders);
        co_return Outcome<>();
    }

    Task<Outcome<>> find_coordinators() {
        std::vector<Task<Outcome<>>> searches;
        searches.push_back(find_coordinator(0, "__consumer_offsets"));
        searches.push_back(find_coordinator(1, "__transaction_state"));
        for (const Outcome<>& found : co_await runtime::all(world_.shard, std::move(searches))) MOLDAU_CO_CHECK(found);
        co_return Outcome<>();
    }

    /// The first search for a coordinator creates its topic. It has its own connection, so that two can run at once.
    Task<Outcome<>> find_coordinator(std::int8_t key_type, std::string topic) {
        expected_topics_.insert(topic);
        if (running_.front().session->topic(topic) != nullptr) co_return Outcome<>();
        Session session(world_.shard, connector_, SessionOptions{{running_.front().node->address()}, call_timeout});
        protocol::FindCoordinatorRequest request;
        request.key_type = key_type;
        request.coordinator_keys.emplace_back("sandbox");
        MOLDAU_CO_TRY(response, co_await session.call(request));
        for (const auto& found : response->coordinators)
            if (found.error_code != ErrorCode::none)
                co_return rejected(found.error_code,
                                   fmt::format("{}: {}", topic, reason_of(found.error_code, found.error_message)));
        co_return Outcome<>();
    }

    Task<Outcome<>> check_coordinators() {
        protocol::InitProducerIdRequest producer;
        producer.transactional_id.reset();
        const protocol::ListGroupsRequest groups;
        const protocol::ListTransactionsRequest transactions;
        for (const RunningNode& each : running_) {
            MOLDAU_CO_CHECK(co_await succeeds(each, producer));
            MOLDAU_CO_CHECK(co_await succeeds(each, groups));
            MOLDAU_CO_CHECK(co_await succeeds(each, transactions));
        }
        co_return Outcome<>();
    }

    template <class Request>
    static Task<Outcome<>> succeeds(const RunningNode& running, const Request& request) {
        MOLDAU_CO_TRY(response, co_await running.session->call(request));
        if (response->error_code == ErrorCode::none) co_return Outcome<>();
        co_return not_yet(fmt::format("node {}: {}", running.node->id, reason_of(response->error_code)));
    }

    const Settling& settling_;
    OnlineWorld& world_;
    Connector& connector_;
    const runtime::TimePoint deadline_;
    std::vector<RunningNode> running_;
    std::set<std::string> expected_topics_;
    PartitionLeaders replaced_leaders_;  ///< by elect_preferred_leaders; a view that still has one is stale
    bool is_outdated_ = false;
};

runtime::Task<ExitCode> settle_online(const Settling& settling, OnlineWorld& world, const ClientSecurity& security,
                                      Environment& environment) {
    NetConnector connector(world.shard, world.transport, security.credentials());
    Settler settler(settling, world, connector);
    const Outcome<> settled = co_await settler.run();
    co_return settled ? ExitCode::ok : report_failure(environment, settled.error());
}

}  // namespace

std::string find_unsettled(const SandboxState& state, const ClusterInfo& view) {
    for (const SandboxNode& node : state.nodes) {
        const bool is_active = view.brokers.contains(NodeId(node.id));
        if (is_active != is_node_running(state, NodeId(node.id)))
            return fmt::format("broker {} is {}", node.id, is_active ? "still active" : "not active");
    }
    for (const auto& [name, topic] : view.topics)
        for (const auto& [index, partition] : topic.partitions)
            if (!has_settled(state, partition))
                return fmt::format("{}-{} has the leader {} and the in-sync replicas [{}]", name, index,
                                   partition.leader, fmt::join(partition.isr, ","));
    return {};
}

ExitCode wait_until_settled(const Settling& settling) {
    // An environment can go online only once.
    const std::unique_ptr<Environment> environment = make_posix_environment();
    ConnectOptions connect;
    connect.bootstrap = {settling.state.nodes.front().address()};
    connect.command_config = settling.state.client_file_of("admin");
    const Outcome<ClientSecurity> security = load_client_security(connect);
    if (!security) return report_failure(*environment, security.error());
    return environment->run_online(
        [&](OnlineWorld& world) { return settle_online(settling, world, *security, *environment); });
}

}  // namespace moldau::cli
