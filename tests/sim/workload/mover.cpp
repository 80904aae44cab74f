// An operator who moves replicas between the log directories of their brokers.

#include <moldau/protocol/messages/alter_replica_log_dirs.h>

#include "clients.h"

namespace moldau::sim {

runtime::Task<> move_replicas(Workload& workload, runtime::World world, MoverPlan plan, unsigned& done) {
    Session session(workload, world, "mover", workload.simulation.split("mover"));
    for (unsigned i = 0; i < plan.moves; ++i) {
        const Model::Partition& partition = plan.partitions[session.random().below(plan.partitions.size())];
        protocol::AlterReplicaLogDirsRequest request;
        auto& directory = request.dirs.emplace_back();
        directory.path = protocol::Text(plan.directories[session.random().below(plan.directories.size())]);
        auto& topic = directory.topics.emplace_back();
        topic.name = protocol::Text(partition.topic);
        topic.partitions.emplace_back(partition.index);
        session.prefer(workload.brokers[session.random().below(workload.brokers.size())]);
        const auto rpc = co_await session.connect({plan.partitions.back().topic, 0});
        const auto response = co_await session.ask(rpc, std::move(request));
        if (response && response->message.results.at(0).partitions.at(0).error_code == protocol::ErrorCode::none)
            workload.simulation.count("replica move accepted");
        co_await session.pause(std::chrono::milliseconds(0), std::chrono::seconds(1));
    }
    ++done;
}

}  // namespace moldau::sim
