// Clients that bring a cluster to its limits.

#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

#include "clients.h"

namespace moldau::sim {
namespace {

/// Keeps one connection open while `holds` is true.
runtime::Task<> hold_connection(Workload& workload, runtime::World world, runtime::Endpoint broker, const bool& holds) {
    runtime::Shard& shard = world.shard(0);
    std::shared_ptr<Rpc> rpc;
    while (holds) {
        if (!rpc || !rpc->is_open()) {
            const TimePoint deadline = shard.now() + workload.patience;
            rpc = (co_await Rpc::open(world, broker, "holder", deadline)).value_or(nullptr);
            if (rpc)
                if (!co_await rpc->ask(protocol::ApiVersionsRequest(), 0, deadline))
                    workload.simulation.count("connection rejected at the limit");
        }
        co_await runtime::sleep_until(shard,
                                      shard.now() + std::chrono::milliseconds(500 + shard.random().below(1'000)));
    }
    if (rpc) rpc->close(Errc::closed, "the connection is released");
}

}  // namespace

runtime::Task<> hold_connections(Workload& workload, runtime::World world, runtime::Endpoint broker, std::size_t count,
                                 const bool& holds) {
    for (std::size_t i = 0; i < count; ++i)
        runtime::spawn(world.shard(0), hold_connection(workload, world, broker, holds));
    co_return;
}

runtime::Task<> grow_metadata(Workload& workload, runtime::World world, std::size_t bytes, unsigned& done) {
    constexpr std::int8_t broker_resource = 4;
    constexpr std::size_t value_bytes = 30'000;
    // Brokers store settings that they do not know, because these may belong to plug-ins.
    static constexpr std::string_view keys[] = {"ballast.a", "ballast.b", "ballast.c", "ballast.d", "ballast.e"};
    Session session(workload, world, "ballast", workload.simulation.split("ballast"));
    for (std::size_t written = 0; written < bytes;) {
        const auto rpc = co_await session.connect({});
        std::string value = std::to_string(written);
        value.resize(value_bytes, 'x');
        protocol::IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = broker_resource;
        for (const std::string_view key : keys) {
            auto& config = resource.configs.emplace_back();
            config.name = protocol::Text(std::string(key));
            config.value = protocol::Text(value);
        }
        const auto answer = co_await session.ask(rpc, std::move(request));
        if (!answer || answer->message.responses.size() != 1) continue;
        const protocol::ErrorCode error = answer->message.responses[0].error_code;
        session.judge("alter configs", error, rpc->peer_life());
        if (error == protocol::ErrorCode::none) written += std::size(keys) * value_bytes;
    }
    ++done;
}

}  // namespace moldau::sim
