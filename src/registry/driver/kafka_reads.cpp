#include <limits>

#include <moldau/net/remote_nodes.h>
#include <moldau/protocol/message_set.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/list_offsets.h>

#include "kafka_topic.h"

namespace moldau::registry {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr runtime::Duration call_timeout = std::chrono::seconds(3);
constexpr std::int32_t page_bytes = 1 << 20;
constexpr std::int64_t latest_offset = -1;
constexpr std::int64_t earliest_offset = -2;

protocol::FetchRequest fetch_request(TopicId id, LeaderEpoch leader_epoch, Offset from, LeaderEpoch last_batch_epoch) {
    protocol::FetchRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic = protocol::Text::borrow(schemas_topic);
    topic.topic_id = id;
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = leader_epoch;
    partition.fetch_offset = from;
    partition.last_fetched_epoch = last_batch_epoch;
    partition.partition_max_bytes = page_bytes;
    return request;
}

ErrorCode error_of(const protocol::FetchResponse& response) {
    if (response.error_code != ErrorCode::none) return response.error_code;
    if (response.responses.empty() || response.responses[0].partitions.empty()) return ErrorCode::unknown_server_error;
    return response.responses[0].partitions[0].error_code;
}

}  // namespace

std::unexpected<Problem> retry_after(const client::Failure& failure) {
    // The rest is advice for users of the command line.
    return problem(Code::no_leader, failure.message.substr(0, failure.message.find("; ")));
}

std::unexpected<Problem> retry_after(ErrorCode error) {
    return problem(Code::no_leader, client::reason_of(error));
}

KafkaTopic::KafkaTopic(runtime::Shard& shard, runtime::Transport& transport, Brokers brokers)
    : shard_(shard),
      connector_(shard, transport, std::move(brokers.credentials)),
      session_(shard, connector_, {{brokers.bootstrap}, call_timeout}),
      admin_(shard, connector_, {{brokers.bootstrap}, call_timeout}) {
    connector_.set_client_id(net::registry_client_id);
}

void KafkaTopic::close() {
    is_closed_ = true;
    session_.close();
    admin_.close();
    if (writer_) writer_->close();
}

Task<Outcome<std::optional<KafkaTopic::Leader>>> KafkaTopic::find_leader() {
    if (leader_ && !is_leader_stale_) co_return leader_;
    const auto refreshed = co_await session_.refresh(std::vector{std::string(schemas_topic)});
    if (!refreshed) co_return retry_after(refreshed.error());
    const client::TopicInfo* topic = session_.topic(std::string(schemas_topic));
    if (topic == nullptr) co_return retry_after(ErrorCode::unknown_server_error);
    if (topic->error == ErrorCode::unknown_topic_or_partition) co_return std::nullopt;
    if (topic->error != ErrorCode::none) co_return retry_after(topic->error);
    if (topic->partitions.size() != 1)
        co_return problem(Code::store_failed,
                          fmt::format("the topic has {} partitions, but must have one", topic->partitions.size()));
    const client::PartitionInfo& partition = topic->partitions.begin()->second;
    const bool is_outdated = leader_ && leader_->topic_id == topic->id && partition.leader_epoch < leader_->epoch;
    if (partition.leader == no_node || is_outdated) co_return retry_after(ErrorCode::leader_not_available);
    co_return Leader{topic->id, partition.leader, partition.leader_epoch, partition.replicas.size() > 1};
}

Page KafkaTopic::restart() {
    last_batch_epoch_ = no_leader_epoch;
    return {.is_restart = true};
}

Task<Outcome<Page>> KafkaTopic::read(Offset from) {
    MOLDAU_CO_TRY(leader, co_await find_leader());
    const bool is_other_topic = leader_ && (!leader || leader->topic_id != leader_->topic_id);
    leader_ = leader;
    if (is_other_topic) co_return restart();
    if (!leader_) co_return Page{};
    Outcome<Page> page = co_await read_from(*leader_, from);
    is_leader_stale_ = !page;
    co_return page;
}

/// Unlike a fetch, this fails while a new leader's high watermark may be below its predecessor's (KIP-207).
Task<Outcome<Offset>> KafkaTopic::find_offset(Leader leader, std::int64_t timestamp) {
    protocol::ListOffsetsRequest request;
    request.replica_id = no_node;
    auto& topic = request.topics.emplace_back();
    topic.name = protocol::Text::borrow(schemas_topic);
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = leader.epoch;
    partition.timestamp = Timestamp(timestamp);
    const auto response = co_await session_.call(request, {.node = leader.node});
    if (!response) co_return retry_after(response.error());
    const auto& topics = response->message.topics;
    if (topics.empty() || topics[0].partitions.empty()) co_return retry_after(ErrorCode::unknown_server_error);
    if (topics[0].partitions[0].error_code != ErrorCode::none)
        co_return retry_after(topics[0].partitions[0].error_code);
    co_return topics[0].partitions[0].offset;
}

Task<Outcome<Page>> KafkaTopic::read_from(Leader leader, Offset from) {
    MOLDAU_CO_TRY(end, co_await find_offset(leader, latest_offset));
    // The fetch also runs without new records, because only it checks the topic's id and compares the logs.
    const auto request = fetch_request(leader.topic_id, leader.epoch, from, last_batch_epoch_);
    const auto response = co_await session_.call(request, {.node = leader.node});
    if (!response) co_return retry_after(response.error());
    if (const ErrorCode error = error_of(response->message); error == ErrorCode::offset_out_of_range) {
        if (from > end) co_return restart();
        MOLDAU_CO_TRY(start, co_await find_offset(leader, earliest_offset));
        last_batch_epoch_ = no_leader_epoch;
        co_return Page{.next = std::max(from, start), .end = end};
    } else if (error != ErrorCode::none) {
        co_return retry_after(error);
    }
    const auto& partition = response->message.responses[0].partitions[0];
    if (partition.diverging_epoch.end_offset != no_offset) co_return restart();

    Page page{.next = from, .end = end};
    const auto add = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
        const auto text = [](ByteView bytes) { return std::string(text_of(bytes)); };
        page.records.emplace_back(offset, Record{text(record.key.value_or(ByteView())), record.value.transform(text)});
        return true;
    };
    if (const Result<> read = reader_.read(partition.records.view(), from, {}, add); !read)
        co_return problem(Code::store_failed, read.error().message);
    protocol::StoredBatchIterator batches(partition.records.view(), std::numeric_limits<std::int32_t>::max());
    for (protocol::BatchView batch; batches.next(batch);) {
        page.next = std::max(page.next, batch.next_offset());
        last_batch_epoch_ = batch.partition_leader_epoch();
    }
    // Compaction may have removed all records before the end.
    if (partition.records.view().empty()) page.next = std::max(from, std::min(end, partition.high_watermark));
    co_return page;
}

Task<Outcome<>> KafkaTopic::prove_current() {
    if (!leader_) {
        if (session_.cluster().brokers.size() == 1) co_return Outcome<>();
        // The controller learns of a new topic before this broker does.
        const auto error =
            co_await client::request_schemas_topic(admin_, 1, {.dry_run = true, .timeout = create_timeout});
        if (!error) co_return retry_after(error.error());
        if (*error == ErrorCode::none) co_return Outcome<>();
        co_return retry_after(*error == ErrorCode::topic_already_exists ? ErrorCode::leader_not_available : *error);
    }
    if (!leader_->has_followers) co_return Outcome<>();
    // A leader that has lost contact with the controller does not claim that an offset is out of range.
    const Offset beyond(std::numeric_limits<std::int64_t>::max());
    const auto request = fetch_request(leader_->topic_id, leader_->epoch, beyond, no_leader_epoch);
    const auto response = co_await session_.call(request, {.node = leader_->node});
    if (response && error_of(response->message) == ErrorCode::offset_out_of_range) co_return Outcome<>();
    is_leader_stale_ = true;
    co_return response ? retry_after(error_of(response->message)) : retry_after(response.error());
}

}  // namespace moldau::registry
