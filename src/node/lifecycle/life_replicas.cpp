// How a node connects its replica store with the controller, and gives up stale replicas at the start (ADR 0011).

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/config/config_def.h>

#include "life.h"
#include "registrations.h"

namespace moldau::node {
namespace {

using runtime::Task;

/// Apache Kafka's brokers send no more in one request.
constexpr std::size_t max_assignments_per_request = 2000;
constexpr runtime::Duration assignment_timeout = std::chrono::seconds(5);
constexpr runtime::Duration assignment_backoff = std::chrono::milliseconds(200);

struct StaleReplicas {
    std::vector<PartitionKey> replicated;
    std::size_t unreplicated = 0;
};

Task<StaleReplicas> find_stale_replicas(runtime::Shard& shard, metadata::Image image, NodeId broker,
                                        const ReplicaStore& store) {
    StaleReplicas stale;
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (shard.charge(following_metadata)) co_await runtime::next_slice(shard);
            if (std::ranges::count(partition.replicas, broker) == 0) continue;
            const NodeDirectory* directory = store.directory_of({id, index});
            if (directory == nullptr || !directory->has_stale_replicas) continue;
            // Placed on this broker while it was fenced: it never had records.
            if (partition.partition_epoch == 0 && std::ranges::count(partition.isr, broker) == 0) continue;
            if (partition.replicas.size() == 1) {
                ++stale.unreplicated;
            } else {
                stale.replicated.push_back({id, index});
            }
        }
    }
    co_return stale;
}

}  // namespace

std::vector<DirectoryReport> Node::Life::describe_directories() const {
    if (partitions_) return partitions_->describe();
    std::vector<DirectoryReport> reports;
    for (std::string& path : options_.directories()) reports.push_back({.path = std::move(path)});
    return reports;
}

Task<Result<protocol::ErrorCode>> Node::Life::send_assignments(std::span<const PartitionKey> replicas, Uuid directory) {
    while (!replicas.empty()) {
        const auto part = replicas.first(std::min(replicas.size(), max_assignments_per_request));
        const auto request = assignment_of(part, directory, options_.id, lifecycle_->epoch());
        MOLDAU_CO_TRY(response, co_await controller_->ask(shard_, request, assignment_timeout));
        if (response.error_code != protocol::ErrorCode::none) co_return response.error_code;
        replicas = replicas.subspan(part.size());
    }
    co_return protocol::ErrorCode::none;
}

Task<Result<>> Node::Life::assign_replicas(std::span<const PartitionKey> replicas, Uuid directory) {
    MOLDAU_CO_TRY(code, co_await send_assignments(replicas, directory));
    if (code == protocol::ErrorCode::none) co_return Result<>{};
    co_return fail(code == protocol::ErrorCode::unsupported_version ? Errc::unsupported : Errc::invalid,
                   fmt::format("the controller responds with {}", code));
}

ReplicaStore::Ports Node::Life::store_ports() {
    const auto move_rate = [this] {
        const metadata::ConfigView config(*views_[shard_.index()].image, options_.id, options_.file);
        return static_cast<std::uint64_t>(
            metadata::parse_integer(*config.broker_value("replica.alter.log.dirs.io.max.bytes.per.second")));
    };
    return {.topic_settings = std::bind_front(&Life::topic_settings, this),
            .cleaner_settings = [this] { return cleaner_settings(); },
            .published = [this] { return views_[shard_.index()].image; },
            .cordoned_directories = std::bind_front(&Volumes::cordoned_ids, &volumes_),
            .move_rate = move_rate,
            .assign = std::bind_front(&Life::assign_replicas, this),
            .on_checkpoint = [this](auto& checkpoints) { note_metadata_log(checkpoints, publisher_->changed_end()); },
            .on_retry_due = [this] { publisher_->on_retry_due(); },
            .on_directory_failed = [this] { hurry_heartbeat(); },
            .on_failure = [this](const Error& error) { on_failure(error); }};
}

Task<Result<>> Node::Life::give_up_stale_replicas() {
    if (!volumes_.has_stale_replicas()) co_return Result<>{};
    const StaleReplicas stale =
        co_await find_stale_replicas(shard_, *views_[shard_.index()].image, options_.id, *partitions_);
    if (!stale.replicated.empty())
        log::warn(
            "the volume of broker {} was lost or restored: its {} the in-sync and eligible sets and will be copied "
            "from the leaders",
            options_.id, counted(stale.replicated.size(), "replica leaves", "replicas leave"));
    if (stale.unreplicated > 0)
        log::warn("{} only replica on the lost or restored volume of broker {}, so records are missing",
                  counted(stale.unreplicated, "partition has its", "partitions have their"), options_.id);
    while (!stale.replicated.empty()) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        const Result<> assigned = co_await assign_replicas(stale.replicated, metadata::replaced_directory);
        if (assigned) break;
        if (assigned.error().code == Errc::unsupported) {
            log::warn(
                "the cluster cannot record lost replicas below metadata.version 17 (3.7-IV2); raise it with 'moldau "
                "cluster features upgrade'");
            break;
        }
        co_await changed_.wait(runtime::after(shard_.now(), assignment_backoff));
    }
    co_return co_await volumes_.remove_stale_markers();
}

}  // namespace moldau::node
