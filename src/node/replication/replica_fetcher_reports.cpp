// Fetches ahead of the disk, and long waits of an idle fetcher. Both need a leader that serves ReportSynced.

#include <algorithm>

#include <moldau/protocol/messages/report_synced.h>

#include "replica_fetcher.h"

namespace moldau::node {

bool ReplicaFetcher::can_report() const {
    return channel_ && channel_->serves(protocol::ReportSyncedRequest::api_key);
}

// On a fast or idle disk the further requests would cost more than they gain.
bool ReplicaFetcher::fetches_ahead(const replication::Partition& partition) const {
    if (settings_.ahead == FetchAhead::never || !can_report()) return false;
    return settings_.ahead == FetchAhead::always || partition.flusher().has_slow_journal();
}

bool ReplicaFetcher::is_idle() const {
    return !had_news_ && paused_.empty() && unkept_.empty() && ahead_.empty() &&
           std::ranges::all_of(followed_, [](const auto& each) {
               return each.second.leader_high_watermark == each.second.partition->log().log_end();
           });
}

void ReplicaFetcher::on_synced(const PartitionKey& key) {
    if (ahead_.contains(key)) unreported_.insert(key);
    refresh(key);
    wake();
}

void ReplicaFetcher::wake() {
    changed_.notify_all();
    if ((waits_long_ || !unreported_.empty()) && !std::exchange(has_scheduled_report_, true))
        runtime::spawn(shard_, report(gate_.enter()));
}

runtime::Task<void> ReplicaFetcher::report(runtime::Gate::Hold hold) {
    if (!hold) co_return;
    co_await runtime::yield(shard_);  // one sync covers many partitions
    has_scheduled_report_ = false;
    protocol::ReportSyncedRequest request;
    request.replica_id = self_;
    for (const PartitionKey& key : std::exchange(unreported_, {})) {
        const Followed& followed = followed_.at(key);
        const storage::Log& log = followed.partition->log();
        if (!followed.is_busy && !log.has_unsynced_truncation())
            request.partitions.push_back({key.first, key.second, followed.epoch, log.durable_end()});
    }
    const bool is_needed = std::exchange(waits_long_, false) || !request.partitions.empty();
    if (!is_needed || fetch_deadline_ == runtime::never || !can_report()) co_return;
    // The fetch handles a failure of the connection, and the next one repeats the report.
    const auto channel = channel_;
    static_cast<void>(co_await channel->call(request, fetch_deadline_ + answer_time));
}

}  // namespace moldau::node
