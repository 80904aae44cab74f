#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/disk_moves.h>
#include <moldau/protocol/messages/alter_replica_log_dirs.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

std::vector<Disk> usable_disks_of(const protocol::DescribeLogDirsResponse& response) {
    std::vector<Disk> disks;
    for (const auto& result : response.results) {
        if (result.error_code != ErrorCode::none) continue;
        Disk& disk =
            disks.emplace_back(result.log_dir.str(), result.total_bytes, result.usable_bytes, result.is_cordoned);
        for (const auto& topic : result.topics)
            for (const auto& each : topic.partitions)
                (each.is_future_key ? disk.arriving : disk.replicas)[{topic.name.str(), each.partition_index.value()}] =
                    each.partition_size;
    }
    return disks;
}

}  // namespace

Task<Outcome<Disks>> fetch_disks(Session& session) {
    Disks disks;
    for (const auto& [id, broker] : session.cluster().brokers) disks[id];
    for (auto& [id, own] : disks) {
        CLI_CO_TRY(answer, co_await describe_log_directories(session, id, nullptr));
        own = usable_disks_of(answer.message);
    }
    co_return disks;
}

Task<Outcome<std::vector<Disk>>> fetch_bootstrap_disks(Session& session) {
    protocol::DescribeLogDirsRequest request;
    request.topics.reset();
    CLI_CO_TRY(answer, co_await session.ask(request, "the log directories"));
    co_return usable_disks_of(answer.message);
}

Task<Outcome<>> move_to_disk(Session& session, NodeId broker, TopicPartitionSet names, std::string directory) {
    protocol::AlterReplicaLogDirsRequest request;
    auto& target = request.dirs.emplace_back();
    target.path = protocol::Text::borrow(directory);
    for (const auto& [topic, index] : names) topic_entry(target.topics, topic).partitions.emplace_back(index);
    CLI_CO_TRY(answer, co_await session.call(request, {.node = broker}));
    for (const auto& topic : answer->results)
        for (const auto& each : topic.partitions)
            CLI_CO_CHECK(
                check_error(each.error_code, fmt::format("the move of {}-{}", topic.topic_name, each.partition_index)));
    co_return Outcome<>();
}

Task<Outcome<>> throttle_disk_moves(Session& session, NodeId broker, std::optional<std::int64_t> bytes_per_second) {
    const std::string key(disk_move_rate_key);
    const ConfigEntity entity{ConfigEntity::Kind::broker, fmt::to_string(broker)};
    if (!bytes_per_second) return change_configs(session, entity, {}, {key}, false);
    return change_configs(session, entity, {{key, std::to_string(*bytes_per_second)}}, {}, false);
}

}  // namespace moldau::client
