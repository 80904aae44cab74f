#include <fmt/format.h>

#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/metadata.h>

#include "clients.h"

namespace moldau::sim {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::milliseconds;

namespace {

/// Tries until the topic is there. A broker of a cluster also asks again, when the controller ends before it answers.
Task<> create(Session& session, TopicPlan plan) {
    for (bool again = session.workload().is_cluster;; again = true) {
        const auto rpc = co_await session.connect({});
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 3000;
        auto& topic = request.topics.emplace_back();
        topic.name = protocol::Text(plan.name);
        topic.num_partitions = plan.partitions;
        topic.replication_factor = plan.replication_factor;
        const std::string retention = plan.retention_bytes ? std::to_string(*plan.retention_bytes) : "";
        if (plan.retention_bytes) {
            auto& config = topic.configs.emplace_back();
            config.name = "retention.bytes";
            config.value = protocol::Text(retention);
        }
        if (plan.compacted) {
            auto& config = topic.configs.emplace_back();
            config.name = "cleanup.policy";
            config.value = protocol::Text("compact");
        }
        if (plan.takes_dead_letters)
            topic.configs.push_back({"errors.deadletterqueue.group.enable", protocol::Text("true")});
        for (const auto& [name, value] : session.workload().topic_configs)
            topic.configs.push_back({protocol::Text(name), protocol::Text(value)});
        const auto answer = co_await session.ask(rpc, std::move(request));
        co_await session.pause(milliseconds(1), milliseconds(50));
        if (!answer || answer->message.topics.size() != 1) continue;
        const ErrorCode error = answer->message.topics[0].error_code;
        const bool exists = again && error == ErrorCode::topic_already_exists;
        if (!exists)
            session.judge("create topic", error, rpc->peer_life(),
                          {ErrorCode::not_controller, ErrorCode::request_timed_out});
        if (error != ErrorCode::none && !exists) continue;
        session.workload().topics.insert(plan.name);
        co_return;
    }
}

/// Tries until the topic is gone.
Task<> remove(Session& session, std::string name) {
    constexpr std::int16_t first_version_with_states = 6;
    session.workload().topics.erase(name);
    for (bool again = session.workload().is_cluster;; again = true) {
        const auto rpc = co_await session.connect({});
        protocol::DeleteTopicsRequest request;
        request.timeout_ms = 3000;
        if (session.version_of<protocol::DeleteTopicsRequest>() >= first_version_with_states)
            request.topics.emplace_back().name = protocol::Text(name);
        else
            request.topic_names.emplace_back(name);
        const auto answer = co_await session.ask(rpc, std::move(request));
        co_await session.pause(milliseconds(1), milliseconds(50));
        if (!answer || answer->message.responses.size() != 1) continue;
        const ErrorCode error = answer->message.responses[0].error_code;
        const bool gone = again && error == ErrorCode::unknown_topic_or_partition;
        if (!gone)
            session.judge("delete topic", error, rpc->peer_life(),
                          {ErrorCode::not_controller, ErrorCode::request_timed_out});
        if (error == ErrorCode::none || gone) co_return;
    }
}

/// Returns the id under which that broker knows the topic; zero if it does not, or does not answer.
Task<TopicId> find_id(Session& session, std::shared_ptr<Rpc> rpc, std::string name) {
    protocol::MetadataRequest request;
    request.topics.emplace().emplace_back().name = protocol::Text(name);
    request.allow_auto_topic_creation = false;
    const auto answer = co_await session.ask(rpc, std::move(request));
    co_return answer && !answer->message.topics.empty() ? answer->message.topics.front().topic_id : TopicId();
}

/// Returns the broker's error; nullopt if it does not answer.
Task<std::optional<ErrorCode>> delete_once(Session& session, std::shared_ptr<Rpc> rpc,
                                           protocol::DeleteTopicsRequest::DeleteTopicState topic) {
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back(std::move(topic));
    const auto answer = co_await session.ask(rpc, std::move(request));
    if (!answer || answer->message.responses.empty()) co_return std::nullopt;
    co_return answer->message.responses.front().error_code;
}

/// Connects to a broker that is drawn again each time.
Task<std::shared_ptr<Rpc>> connect_any(Session& session) {
    (co_await session.connect({}))->close(Errc::closed, "another broker is wanted");
    co_await session.pause(milliseconds(1), milliseconds(200));
    co_return co_await session.connect({});
}

}  // namespace

Task<> recreate_topics(Workload& workload, runtime::World world, std::vector<std::string>& recreated, unsigned& done) {
    Session session(workload, world, "recreator", workload.simulation.split("recreator"));
    for (int i = 0; i < 6; ++i) {
        const std::string name = fmt::format("recreated{}", i);
        const TopicPlan plan{.name = name, .replication_factor = 2};
        co_await create(session, plan);
        co_await session.pause(milliseconds(100), milliseconds(5'000));
        auto rpc = co_await connect_any(session);
        const TopicId first = co_await find_id(session, rpc, name);
        if (first.is_zero()) continue;
        auto error = co_await delete_once(session, rpc, {.name = protocol::Text(name), .topic_id = {}});
        // The client's own request may still arrive, and nobody could tell which topic it means.
        if (!error) continue;
        if (error != ErrorCode::none) workload.simulation.count("deletion given up by a broker");
        for (TopicId id; id.is_zero() || id == first;) {
            rpc = co_await connect_any(session);
            co_await delete_once(session, rpc, {.name = std::nullopt, .topic_id = first});
            co_await create(session, plan);
            std::shared_ptr<Rpc> other = co_await session.connect({});
            id = co_await find_id(session, std::move(other), name);
        }
        recreated.push_back(name);
    }
    ++done;
}

Task<> create_topics(Workload& workload, runtime::World world, std::vector<TopicPlan> topics, unsigned& done) {
    Session session(workload, world, "admin", workload.simulation.split("admin"));
    for (const TopicPlan& topic : topics) co_await create(session, topic);
    ++done;
}

Task<> churn(Workload& workload, runtime::World world, ChurnPlan plan, unsigned& done) {
    std::string name = fmt::format("churn{}", plan.id);
    Session session(workload, world, name, workload.simulation.split(name));
    std::uint32_t id = plan.id;
    for (unsigned i = 0; i < plan.generations; ++i) {
        if (workload.is_cluster) name = fmt::format("churn{}-{}", plan.id, i);
        const Model::Partition partition{name, 0};
        co_await create(session, {.name = name, .replication_factor = plan.replication_factor});
        workload.model.topic_created(name);
        unsigned finished = 0;
        co_await produce(workload, world,
                         {.id = id++,
                          .partitions = {partition},
                          .idempotent = session.random().coin(),
                          .batches = session.random().between(1, 20)},
                         finished);
        co_await verify(workload, world, {.id = id++, .partitions = {partition}}, finished);
        workload.model.topic_deleted(name);
        co_await remove(session, name);
        workload.simulation.count("topic deleted");
    }
    ++done;
}

}  // namespace moldau::sim
