#include "log/replica_survey.h"

#include <algorithm>

#include <moldau/metadata/tiered_topics.h>
#include <moldau/protocol/messages/describe_remote_logs.h>

namespace moldau::remote {

using runtime::Task;

namespace {

constexpr runtime::Duration survey_timeout = std::chrono::seconds(5);
constexpr runtime::Duration pause_between_surveys = std::chrono::milliseconds(500);

}  // namespace

Task<Result<ReplicaSurvey::LocalStarts>> ReplicaSurvey::ask_followers(tiering::PartitionKey key) {
    const runtime::Gate::Hold hold = tasks_.enter();
    const auto changed = [] { return fail(Errc::would_block, "the partition's replicas are changing"); };
    const auto image = node_.view(shard_).image;
    const metadata::Partition* partition = image->find_partition(key.first, key.second);
    if (!hold || partition == nullptr || partition->leader != node_.options().id) co_return changed();
    const storage::TopicPartition name{image->find_topic(key.first)->name, key.second};
    LocalStarts starts;
    for (const NodeId replica : partition->replicas) {
        const metadata::BrokerRegistration* broker = image->find_broker(replica);
        if (replica == partition->leader ||
            (broker != nullptr && !announces(broker->features, metadata::tiering_feature)))
            continue;
        // A follower that lags may skip to the end of a copy at any moment.
        if (std::ranges::count(partition->isr, replica) == 0)
            co_return fail(Errc::would_block, fmt::format("the replica on broker {} is not in sync", replica));
        MOLDAU_CO_TRY(start, co_await ask_replica(replica, name));
        starts[replica] = start;
    }
    const metadata::Partition* present = node_.view(shard_).image->find_partition(key.first, key.second);
    if (present == nullptr || present->partition_epoch != partition->partition_epoch) co_return changed();
    co_return starts;
}

Task<Result<Offset>> ReplicaSurvey::ask_replica(NodeId broker, storage::TopicPartition name) {
    Peer& peer = peers_[broker];
    for (const std::uint64_t needed = peer.begun + 1; peer.ended < needed;) {
        if (is_closed_) co_return fail(Errc::closed, "the broker stops");
        if (peer.begun > peer.ended) {
            co_await changed_.wait();
        } else if (shard_.now() < peer.next_at) {
            co_await changed_.wait(peer.next_at);
        } else {
            ++peer.begun;
            peer.report = co_await ask_broker(broker);
            peer.next_at = shard_.now() + pause_between_surveys;
            ++peer.ended;
            changed_.notify_all();
        }
    }
    if (!peer.report) co_return std::unexpected(peer.report.error());
    if (const auto found = peer.report->find(name); found != peer.report->end()) co_return found->second;
    co_return fail(Errc::would_block,
                   fmt::format("broker {} does not report that its replica has stopped tiering", broker));
}

// A broker from before the field MayRelease raises its own log start to its first segment at once.
Task<Result<ReplicaSurvey::Report>> ReplicaSurvey::ask_broker(NodeId broker) {
    const protocol::DescribeRemoteLogsRequest request;
    const auto reply = co_await links_->call(broker, request, shard_.now() + survey_timeout);
    if (!reply) co_return fail(Errc::would_block, fmt::format("broker {} does not respond", broker));
    Report report;
    for (const auto& replica : reply->message.replicas)
        if (!replica.may_release) report[{replica.topic.str(), replica.partition_index}] = replica.local_start;
    co_return report;
}

Task<void> ReplicaSurvey::close() {
    is_closed_ = true;
    changed_.notify_all();
    co_await links_->close();
    co_await tasks_.close();
}

}  // namespace moldau::remote
