#include "queue_setup.h"

namespace moldau::sim {
namespace {

std::optional<LeaderEpoch> find_leader_epoch(const Deployment& deployment, Model::Life life,
                                             const Model::Partition& name) {
    for (const SimNode* node : deployment.brokers()) {
        const std::optional<ProcessStatus> status = deployment.status(*node);
        if (!status || node->incarnation() != life) continue;
        if (const metadata::TopicPtr topic = status->image->find_topic(std::string_view(name.topic)))
            if (const metadata::Partition* partition = topic->partitions.find(PartitionIndex(name.index)))
                return partition->leader_epoch;
    }
    return std::nullopt;
}

}  // namespace

Queue draw_queue(SimRandom& random, Deployment& deployment, const Features& features, const TopicPlan& own,
                 const std::optional<TopicPlan>& transfers) {
    const bool reads_committed = transfers && random.coin();
    const bool has_dead_letters = random.chance(800);
    // Without dead letters nobody could tell an exhausted record from a lost one.
    const std::uint64_t count_limit = has_dead_letters ? random.between(2, 5) : 10'000;
    const std::uint64_t lock_ms = random.between(300, 3'000);
    deployment.set("group.share.delivery.count.limit", count_limit);
    deployment.set("group.share.record.lock.duration.ms", lock_ms);
    deployment.set("group.share.partition.max.record.locks", random.coin() ? random.between(3, 30) : 2'000);
    deployment.set("group.share.session.timeout.ms", random.between(1'500, 5'000));
    deployment.set("group.share.heartbeat.interval.ms", random.between(100, 1'000));
    deployment.set("group.share.assignment.interval.ms", random.coin() ? 0 : random.between(1, 1'000));
    deployment.set("share.coordinator.state.topic.num.partitions", random.between(1, 3));
    deployment.set("share.coordinator.snapshot.update.records.per.snapshot", random.coin() ? random.below(20) : 500);
    deployment.set("share.coordinator.cold.partition.snapshot.interval.ms", random.between(200, 10'000));
    deployment.set("share.coordinator.state.topic.prune.interval.ms", random.between(100, 5'000));
    return {.topic = reads_committed ? *transfers : own,
            .rules = {.count_limit = static_cast<std::int16_t>(count_limit),
                      .has_dead_letters = has_dead_letters,
                      .starts_at_latest = random.chance(300),
                      .has_moving_replicas = features.has(Feature::second_disk)},
            .reads_committed = reads_committed,
            .has_foreign_releases = features.has(Feature::foreign_releases),
            .lock_duration = std::chrono::milliseconds(lock_ms),
            .leader_epoch_at = [&deployment](Model::Life life, const Model::Partition& partition) {
                return find_leader_epoch(deployment, life, partition);
            }};
}

}  // namespace moldau::sim
