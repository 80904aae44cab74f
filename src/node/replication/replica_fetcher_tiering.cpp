// A follower whose next records are only in remote storage skips them, and takes their epochs and producers from there.

#include <moldau/base/log.h>
#include <moldau/protocol/messages/offset_for_leader_epoch.h>

#include "replica_fetcher.h"

namespace moldau::node {

using runtime::Task;

Task<void> ReplicaFetcher::skip_remote_records(PartitionKey key, runtime::Gate::Hold hold) {
    const auto found = followed_.find(key);
    if (!hold || found == followed_.end()) co_return;
    const Followed before = found->second;
    const Result<> restarted = co_await restart_after_remote_records(before, key);
    const auto followed = followed_.find(key);
    if (followed == followed_.end() || followed->second.epoch != before.epoch) co_return;
    if (restarted) co_return go_on(key, before.epoch);
    if (restarted.error().code == Errc::would_block) co_return go_on(key, before.epoch, failure_backoff() / 10);
    followed->second.is_busy = false;
    back_off(key, "its next records are in remote storage: " + restarted.error().message);
    changed_.notify_all();
}

Task<Result<>> ReplicaFetcher::restart_after_remote_records(const Followed& followed, const PartitionKey& key) {
    replication::Partition& partition = *followed.partition;
    const std::shared_ptr<replication::RemoteLog> remote = partition.tiering.remote();
    if (!remote && !settings_.has_remote_storage)
        co_return fail(Errc::unsupported, "this broker needs remote.log.storage.system.enable=true");
    if (!remote) co_return fail(Errc::would_block, "the partition has just been opened");
    Result<Offset> start = fail(Errc::unsupported, "");
    if (remote->starts_at_last_copy() && partition.log().size_bytes() == 0)
        start = co_await leader_offset(followed, key, replication::earliest_pending_upload_query);
    // Apache Kafka before 4.2 does not know that query.
    if (!start) start = co_await leader_offset(followed, key, replication::earliest_local_query);
    if (!start || *start <= partition.log().log_end()) co_return fail(Errc::would_block, "the leader has changed");
    const auto ask_leader = [this, &followed](LeaderEpoch epoch) { return leader_epoch_end(followed, epoch); };
    auto state = co_await remote->download_state(*start, ask_leader);
    // After an unclean election the copy before the leader's local start may end in another history.
    if (!state && state.error().code == Errc::not_found) {
        const Result<Offset> later = co_await leader_offset(followed, key, replication::earliest_pending_upload_query);
        if (later && *later > *start) state = co_await remote->download_state(*later, ask_leader);
    }
    if (!state) co_return std::unexpected(state.error());
    const Offset before = partition.log().log_end();
    Result<> restarted = co_await partition.tiering.restart_at(std::move(*state), followed.epoch);
    if (restarted)
        log::info("replica {}-{} skips the offsets {} to {}, which are in remote storage", partition.log().name().topic,
                  key.second, before, partition.log().log_end() - 1);
    co_return restarted;
}

Task<Result<storage::EpochEnd>> ReplicaFetcher::leader_epoch_end(const Followed& followed, LeaderEpoch epoch) {
    const storage::TopicPartition& name = followed.partition->log().name();
    protocol::OffsetForLeaderEpochRequest request;
    request.replica_id = self_;
    request.topics.emplace_back().topic = protocol::Text(name.topic);
    request.topics.back().partitions.push_back({name.partition, followed.epoch, epoch});
    const auto channel = channel_;
    const auto reply = co_await channel->call(request, runtime::after(shard_.now(), answer_time));
    if (!reply || reply->message.topics.empty() || reply->message.topics.front().partitions.empty())
        co_return fail(Errc::would_block, "the leader does not respond");
    const auto& result = reply->message.topics.front().partitions.front();
    if (result.error_code != protocol::ErrorCode::none) co_return fail(Errc::would_block, "the leader has changed");
    co_return storage::EpochEnd{result.leader_epoch, result.end_offset};
}

}  // namespace moldau::node
