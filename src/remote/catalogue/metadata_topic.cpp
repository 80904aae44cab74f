#include "catalogue/metadata_topic.h"

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/base/number.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/protocol/produce_batch.h>

namespace moldau::remote {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::chrono::milliseconds request_timeout{5'000};
constexpr std::chrono::milliseconds fetch_wait{500};
constexpr std::int32_t partition_fetch_bytes = 256 << 10;
constexpr std::int32_t response_bytes = 4 << 20;

std::unexpected<Error> metadata_unavailable(std::string_view reason) {
    return fail(Errc::would_block, fmt::format("{} is not available: {}", metadata::remote_metadata_topic, reason));
}

std::unexpected<Error> metadata_unavailable(ErrorCode error) {
    return metadata_unavailable(fmt::format("{}", error));
}

Task<Result<Offset>> append_to_own(std::shared_ptr<replication::Partition> partition, Bytes& batch) {
    const replication::AppendOutcome appended =
        partition->append(batch, {.acks_all = true, .produce_version = protocol::ProduceRequest::max_version});
    if (appended.error != ErrorCode::none) co_return metadata_unavailable(appended.error);
    const ErrorCode error =
        co_await partition->acknowledged_by(appended.end, partition->shard().now() + request_timeout);
    if (error != ErrorCode::none) co_return metadata_unavailable(error);
    co_return appended.end;
}

}  // namespace

MetadataTopic::MetadataTopic(runtime::Shard& shard, node::Node& node)
    : shard_(shard), node_(node), links_(node.links(shard).another()) {}

metadata::TopicPtr MetadataTopic::find() const {
    return node_.view(shard_).image->find_topic(metadata::remote_metadata_topic);
}

node::FoundPartition MetadataTopic::find_own(const metadata::Topic& topic, PartitionIndex index) const {
    return node_.view(shard_).find(topic, index, node_.options().id);
}

Task<Result<>> MetadataTopic::create() {
    const auto image = node_.view(shard_).image;
    const std::string prefix =
        node_.config(*image).broker_value("remote.log.metadata.manager.impl.prefix").value_or("");
    const auto setting = [&](std::string_view name, std::int16_t otherwise) {
        const auto found = node_.options().file.find(fmt::format("{}remote.log.metadata.topic.{}", prefix, name));
        return found == node_.options().file.end() ? otherwise
                                                   : parse_number<std::int16_t>(found->second).value_or(otherwise);
    };
    constexpr std::int16_t default_partitions = 50;
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = protocol::Text::borrow(metadata::remote_metadata_topic);
    topic.num_partitions = setting("num.partitions", default_partitions);
    topic.replication_factor =
        setting("replication.factor", metadata::ReplicationDefaults(*image, node_.options().file).safe_factor());
    const std::string min_isr = std::to_string(setting("min.isr", topic.replication_factor >= 3 ? 2 : 1));
    for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>{"cleanup.policy", "delete"},
                                      {"retention.ms", "-1"},
                                      {"retention.bytes", "-1"},
                                      {"unclean.leader.election.enable", "false"},
                                      {"min.insync.replicas", min_isr}}) {
        auto& config = topic.configs.emplace_back();
        config.name = protocol::Text::borrow(name);
        config.value = protocol::Text::borrow(value);
    }
    const auto response = co_await node_.controller().call(shard_, request, request_timeout);
    if (!response || response->topics.empty()) co_return metadata_unavailable("the controller does not respond");
    const auto& result = response->topics.front();
    if (result.error_code == ErrorCode::none) log::info("topic {} is created", metadata::remote_metadata_topic);
    if (result.error_code == ErrorCode::none || result.error_code == ErrorCode::topic_already_exists)
        co_return Result<>();
    co_return metadata_unavailable(result.error_message ? result.error_message->str()
                                                        : fmt::format("{}", result.error_code));
}

Task<Result<Offset>> MetadataTopic::append(metadata::TopicPtr topic, PartitionIndex index, std::vector<Bytes> values) {
    MOLDAU_ASSERT(!values.empty());
    protocol::BatchBuilder builder({});
    const Timestamp now = shard_.clock().wall_time();
    for (const Bytes& value : values) builder.append({.timestamp = now, .value = value});
    Bytes batch = builder.finish();
    const NodeId leader = topic->partitions.find(index)->leader;
    if (leader != node_.options().id) co_return co_await produce(*topic, index, leader, batch, std::ssize(values));
    const node::FoundPartition found = find_own(*topic, index);
    if (!found.partition) co_return metadata_unavailable(found.error);
    co_return co_await runtime::run_on(shard_, found.partition->shard(),
                                       [&found, &batch] { return append_to_own(found.partition, batch); });
}

Task<Result<Offset>> MetadataTopic::produce(const metadata::Topic& topic, PartitionIndex index, NodeId leader,
                                            const Bytes& batch, std::int64_t count) {
    if (leader == no_node) co_return metadata_unavailable(ErrorCode::leader_not_available);
    const auto request = protocol::produce_request_for(topic.name, topic.id, index, batch, request_timeout.count());
    const auto reply = co_await links_->call(leader, request, shard_.now() + 2 * request_timeout);
    if (!reply) co_return metadata_unavailable(reply.error().message);
    const auto& topics = reply->message.responses;
    if (topics.empty() || topics.front().partition_responses.empty())
        co_return metadata_unavailable("the response is empty");
    const auto& result = topics.front().partition_responses.front();
    if (result.error_code != ErrorCode::none) co_return metadata_unavailable(result.error_code);
    co_return result.base_offset + count;
}

Task<MetadataTopic::Offsets> MetadataTopic::list_offsets(metadata::TopicPtr topic, NodeId leader,
                                                         std::vector<PartitionIndex> partitions, Timestamp query) {
    Offsets offsets;
    if (leader == node_.options().id) {
        for (const PartitionIndex index : partitions) {
            const node::FoundPartition found = find_own(*topic, index);
            if (!found.partition) continue;
            const replication::OffsetOutcome outcome = co_await runtime::call_on(shard_, found.partition->shard(), [&] {
                return found.partition->find_offset(query, no_leader_epoch, replication::Isolation::read_uncommitted);
            });
            if (outcome.error == ErrorCode::none) offsets[index] = outcome.offset;
        }
        co_return offsets;
    }
    protocol::ListOffsetsRequest request;
    request.replica_id = no_node;
    request.topics.emplace_back().name = protocol::Text::borrow(topic->name);
    for (const PartitionIndex index : partitions)
        request.topics.back().partitions.push_back({index, topic->partitions.find(index)->leader_epoch, query});
    const auto reply = co_await links_->call(leader, request, shard_.now() + request_timeout);
    if (!reply || reply->message.topics.empty()) co_return offsets;
    for (const auto& result : reply->message.topics.front().partitions)
        if (result.error_code == ErrorCode::none && result.offset >= Offset(0))
            offsets[result.partition_index] = result.offset;
    co_return offsets;
}

Task<Result<std::vector<MetadataTopic::Fetched>>> MetadataTopic::fetch(metadata::TopicPtr topic, NodeId leader,
                                                                       Offsets positions) {
    if (leader != node_.options().id) co_return co_await fetch_from(*topic, leader, positions);
    has_own_changes_ = false;
    std::vector<Fetched> all;
    for (const auto& [index, position] : positions) all.push_back(co_await read_own(*topic, index, position));
    const bool is_empty = std::ranges::all_of(all, [](const Fetched& each) { return each.records.empty(); });
    if (is_empty && !has_own_changes_) co_await own_changed_.wait(shard_.now() + fetch_wait);
    co_return all;
}

Task<MetadataTopic::Fetched> MetadataTopic::read_own(const metadata::Topic& topic, PartitionIndex index,
                                                     Offset position) {
    const node::FoundPartition found = find_own(topic, index);
    if (!found.partition) co_return Fetched{index, found.error};
    Watch& watch = watches_[index];
    if (watch.partition.lock() != found.partition) {
        if (watch.waiter) watch.waiter->cancel();
        watch = {found.partition, std::make_shared<replication::FetchWaiter>(shard_, [this] {
                     has_own_changes_ = true;
                     own_changed_.notify_all();
                 })};
    }
    const replication::ReadRequest request{
        .offset = position, .max_bytes = partition_fetch_bytes, .at_least_one = true, .replaced_bytes = SIZE_MAX};
    replication::ReadOutcome outcome =
        co_await runtime::call_on(shard_, found.partition->shard(),
                                  [&, waiter = watch.waiter] { return found.partition->read(request, waiter); });
    if (!outcome.records) co_return Fetched{index, outcome.error};
    co_return co_await runtime::run_blocking(node_.disk(), shard_, [index, &outcome] {
        outcome.check();
        if (!outcome.records) return Fetched{index, outcome.error};
        Bytes records(outcome.records->size_bytes);
        if (outcome.records->file->read_at(records, outcome.records->position) != records.size())
            return Fetched{index, ErrorCode::kafka_storage_error};
        return Fetched{index, ErrorCode::none, std::move(records)};
    });
}

Task<Result<std::vector<MetadataTopic::Fetched>>> MetadataTopic::fetch_from(const metadata::Topic& topic, NodeId leader,
                                                                            const Offsets& positions) {
    protocol::FetchRequest request;
    request.max_wait_ms = static_cast<std::int32_t>(fetch_wait.count());
    request.min_bytes = 1;
    request.max_bytes = response_bytes;
    auto& wanted = request.topics.emplace_back();
    wanted.topic = protocol::Text::borrow(topic.name);
    wanted.topic_id = topic.id;
    for (const auto& [index, position] : positions) {
        auto& partition = wanted.partitions.emplace_back();
        partition.partition = index;
        partition.current_leader_epoch = topic.partitions.find(index)->leader_epoch;
        partition.fetch_offset = position;
        partition.partition_max_bytes = partition_fetch_bytes;
    }
    const auto reply = co_await links_->call(leader, request, shard_.now() + request_timeout);
    if (!reply) co_return metadata_unavailable(reply.error().message);
    if (reply->message.responses.empty()) co_return metadata_unavailable(reply->message.error_code);
    std::vector<Fetched> all;
    for (const auto& data : reply->message.responses.front().partitions) {
        const ByteView records = data.records.view();
        all.push_back({data.partition_index, data.error_code, Bytes(records.begin(), records.end())});
    }
    co_return all;
}

Task<void> MetadataTopic::close() {
    for (const auto& [index, watch] : watches_) watch.waiter->cancel();
    has_own_changes_ = true;
    own_changed_.notify_all();
    co_await links_->close();
}

}  // namespace moldau::remote
