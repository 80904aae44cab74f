// Builds the response to a Fetch from what was read.

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "empty_fetch.h"
#include "fetch_operation.h"
#include "leader_hints.h"
#include "partition_reads.h"

namespace moldau::api {

constexpr std::int16_t first_version_with_storage_errors = 6;
constexpr std::int16_t first_version_with_leaders = 16;  ///< KIP-951

protocol::FetchResponse::LeaderIdAndEpoch FetchOperation::current_leader(const FetchKey& key) const {
    const node::View& view = shell_.node.view(shell_.shard);
    const metadata::TopicPtr topic = view.image->find_topic(key.topic_id);
    const metadata::Partition* known = topic ? topic->partitions.find(key.partition) : nullptr;
    if (known == nullptr) return {};
    return {.leader_id = known->leader, .leader_epoch = known->leader_epoch};
}

FetchAnswer FetchOperation::answer(const FetchSessions::Begun& begun) {
    FetchAnswer result;
    result.message.session_id = session_->id;
    auto& topics = result.message.responses;
    const std::vector<FetchEntry*>& repeated = session_->partitions.repeated();
    ReadOutcome unchanged;
    if (isolation_of(request_.isolation_level) == replication::Isolation::read_committed) unchanged.aborted.emplace();
    const std::vector<FetchEntry*>& entries = repeated.empty() ? order_ : repeated;
    for (FetchEntry* entry : entries) {
        const auto read = results_by_entry_.find(entry);
        if (read == results_by_entry_.end()) {
            MOLDAU_ASSERT(entry->told_high_watermark && entry->told_log_start);
            unchanged.high_watermark = *entry->told_high_watermark;
            unchanged.last_stable_offset = entry->told_last_stable_offset;
            unchanged.log_start = *entry->told_log_start;
        }
        ReadOutcome& outcome = read == results_by_entry_.end() ? unchanged : read->second;
        if (is_follower() && outcome.error == ErrorCode::none && !outcome.diverging) {
            outcome.high_watermark = std::max(outcome.high_watermark, entry->waiter->high_watermark());
            mark_if_settled(*entry, outcome);
        }
        const bool changed =
            entry->told_high_watermark != outcome.high_watermark || entry->told_log_start != outcome.log_start;
        const bool told = !begun.incremental || outcome.error != ErrorCode::none || outcome.records ||
                          outcome.diverging || outcome.preferred_replica != no_node || changed;
        if (!told) continue;
        entry->told_high_watermark = outcome.high_watermark;
        entry->told_log_start = outcome.log_start;
        entry->told_last_stable_offset = outcome.last_stable_offset;

        if (topics.empty() || topics.back().topic_id != entry->key.topic_id ||
            topics.back().topic != entry->key.topic) {
            auto& topic = topics.emplace_back();
            topic.topic_id = entry->key.topic_id;
            topic.topic = entry->key.topic;
            if (topics.size() == 1 && !begun.incremental) topic.partitions.reserve(entries.size());
        }
        auto& data = topics.back().partitions.emplace_back();
        data.partition_index = entry->key.partition;
        data.error_code = outcome.error;
        // Clients that are so old take KAFKA_STORAGE_ERROR for one that is final. This one they retry.
        if (version_ < first_version_with_storage_errors && outcome.error == ErrorCode::kafka_storage_error)
            data.error_code = ErrorCode::not_leader_or_follower;
        if (version_ >= first_version_with_leaders &&
            (outcome.error == ErrorCode::not_leader_or_follower || outcome.error == ErrorCode::fenced_leader_epoch)) {
            data.current_leader = current_leader(entry->key);
            // As in Kafka, followers get no address: they have the metadata.
            if (replica() < NodeId(0))
                add_leader_endpoint(result.message, *shell_.node.view(shell_.shard).image,
                                    data.current_leader.leader_id, call_.peer().listener);
        }
        data.high_watermark = outcome.high_watermark;
        data.last_stable_offset = outcome.last_stable_offset;
        data.log_start_offset = outcome.log_start;
        data.preferred_read_replica = outcome.preferred_replica;
        if (outcome.diverging)
            data.diverging_epoch = {.epoch = outcome.diverging->epoch, .end_offset = outcome.diverging->end_offset};
        if (!lists_aborted(outcome)) data.aborted_transactions.reset();
        if (outcome.aborted)
            for (const storage::AbortedTransaction& aborted : *outcome.aborted)
                data.aborted_transactions->push_back(
                    {.producer_id = aborted.producer_id, .first_offset = aborted.first_offset});
        if (outcome.records) {
            data.records = protocol::Records::external(static_cast<std::uint32_t>(result.slices.size()),
                                                       outcome.records->size_bytes);
            result.slices.push_back({outcome.records->file, outcome.records->position, outcome.records->size_bytes});
            if (entry->dirty) session_->partitions.move_to_back(*entry);
        } else {
            data.records = protocol::Records::borrow({});
        }
    }
    if (result.slices.empty() && log::enabled(log::Level::debug)) log_reasons();
    return result;
}

void FetchOperation::log_reasons() const {
    const metadata::Image& image = *shell_.node.view(shell_.shard).image;
    const net::Peer& peer = call_.peer();
    session_->partitions.for_each([&](FetchEntry& entry) {
        std::string topic = entry.key.topic;
        if (topic.empty()) {
            const metadata::TopicPtr known = image.find_topic(entry.key.topic_id);
            topic = known ? known->name : entry.key.topic_id.to_string();
        }
        const auto read = results_by_entry_.find(&entry);
        const ReadOutcome* outcome = read == results_by_entry_.end() ? nullptr : &read->second;
        log::debug("fetch of client '{}' at {}:{} from {}-{}: no records from offset {} on, high watermark {}: {}",
                   call_.request.client_id, peer.address.host, peer.address.port, topic, entry.key.partition,
                   entry.fetch_offset,
                   outcome ? outcome->high_watermark : entry.told_high_watermark.value_or(no_offset),
                   reason_for_no_records(entry, outcome));
    });
}

}  // namespace moldau::api
