// The administrator of a share group: sets it up, resets it, checks it at the end and deletes it.

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/alter_share_group_offsets.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/describe_share_group_offsets.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/record.h>
#include <moldau/protocol/record_batch.h>

#include "coordinator_client.h"
#include "queue.h"

namespace moldau::sim {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::milliseconds;

using PartitionOffsets =
    std::vector<protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition>;

std::map<std::string, std::string> group_settings_of(const Queue& queue) {
    std::map<std::string, std::string> settings{
        {"share.auto.offset.reset", queue.rules.starts_at_latest ? "latest" : "earliest"},
        {"share.isolation.level", queue.reads_committed ? "read_committed" : "read_uncommitted"}};
    if (queue.rules.has_dead_letters) {
        settings["errors.deadletterqueue.topic.name"] = dead_letter_topic;
        settings["errors.deadletterqueue.copy.record.enable"] = "true";
    }
    return settings;
}

/// Calls `on_record` for all records of a partition, and returns its high watermark.
Task<Offset> read_whole_log(Session session, Model::Partition partition,
                            std::function<void(Offset, const protocol::RecordView&)> on_record) {
    for (Offset next(0);;) {
        const auto rpc = co_await session.connect(partition);
        protocol::FetchRequest request;
        request.cluster_id.reset();
        request.replica_id = no_node;
        request.max_bytes = 1 << 20;
        request.session_epoch = -1;
        auto& topic = request.topics.emplace_back();
        topic.topic_id = session.topic_id();
        auto& wanted = topic.partitions.emplace_back();
        wanted.partition = PartitionIndex(partition.index);
        wanted.fetch_offset = next;
        wanted.partition_max_bytes = request.max_bytes;
        const auto answer = co_await session.ask(rpc, std::move(request));
        if (!answer || answer->message.responses.empty()) continue;
        const auto& result = answer->message.responses.front().partitions.front();
        session.judge("fetch", result.error_code, rpc->peer_life());
        if (result.error_code != ErrorCode::none) {
            session.forget();
            co_await session.pause(milliseconds(1), milliseconds(100));
            continue;
        }
        protocol::BatchIterator batches(result.records.view());
        for (protocol::BatchView batch; batches.next(batch); next = batch.next_offset()) {
            protocol::RecordIterator records(batch.records(), batch.count());
            for (protocol::RecordView record; !batch.is_control() && records.next(record);)
                on_record(batch.base_offset() + record.offset_delta, record);
        }
        if (next >= result.high_watermark) co_return next;
    }
}

QueueModel::Letter letter_of(const protocol::RecordView& record) {
    QueueModel::Letter letter;
    if (const auto payload = decode_payload(record.value.value_or(ByteView()))) letter.copy = payload->id;
    protocol::HeaderIterator headers = record.headers();
    for (protocol::HeaderView header; headers.next(header);) {
        const std::string text(header.value->begin(), header.value->end());
        if (header.key == "__dlq.errors.partition") letter.partition = std::stoi(text);
        if (header.key == "__dlq.errors.offset") letter.offset = Offset(std::stoll(text));
        if (header.key == "__dlq.errors.delivery.count") letter.count = static_cast<std::int16_t>(std::stoi(text));
    }
    return letter;
}

class QueueAdmin {
 public:
    QueueAdmin(Workload& workload, const runtime::World& world, Queue& queue, const std::string& name)
        : coordinator_(workload, world, name, std::string(queue_group), queue.topic.name),
          session_(coordinator_.session()),
          queue_(queue) {}

    Task<> reset() {
        co_await session_.pause(std::chrono::seconds(2), std::chrono::seconds(30));
        queue_.is_paused = true;
        while (queue_.active > 0) co_await pause();
        while (!co_await try_reset()) co_await pause();
        queue_.model.reset();
        queue_.is_paused = false;
        session_.workload().simulation.count("share group reset");
    }

    Task<> drain(const TransactionModel::Reading& committed, std::string& complaint) {
        std::vector<QueueModel::Record> records;
        std::vector<Offset> ends;
        for (std::int32_t index = 0; index < queue_.topic.partitions; ++index)
            ends.push_back(co_await read_records(index, committed, records));
        for (complaint = "the share group is not described"; !complaint.empty(); co_await pause())
            if (const auto offsets = co_await describe()) complaint = find_lag(*offsets, ends);

        std::vector<QueueModel::Letter> letters;
        const std::function add_letter = [&letters](Offset, const protocol::RecordView& record) {
            letters.push_back(letter_of(record));
        };
        const Model::Partition of_letters{std::string(dead_letter_topic), 0};
        if (queue_.rules.has_dead_letters) co_await read_whole_log(reader("letters"), of_letters, add_letter);
        session_.workload().simulation.count("dead letters", letters.size());
        if (auto broken = queue_.model.check_whole(records, letters); !broken.empty()) session_.model().broken(broken);

        queue_.is_over = true;
        complaint = "the share group is not deleted";
        for (;;) {
            if (queue_.active <= 0)
                if (co_await try_delete()) break;
            co_await pause();
        }
        std::optional<PartitionOffsets> rest;
        while (!rest) rest = co_await describe();
        if (std::ranges::any_of(*rest, [](const auto& partition) { return partition.start_offset != no_offset; }))
            session_.model().broken("queue: the deleted group has left state");
        complaint.clear();
    }

 private:
    Task<> pause() { return session_.pause(milliseconds(50), milliseconds(300)); }

    Session reader(const std::string& name) {
        return {session_.workload(), session_.world(), name, session_.workload().simulation.split(name)};
    }

    Task<Offset> read_records(std::int32_t index, const TransactionModel::Reading& committed,
                              std::vector<QueueModel::Record>& records) {
        const Model::Partition partition{queue_.topic.name, index};
        return read_whole_log(
            reader(fmt::format("jobs{}", index)), partition,
            [this, partition, &committed, &records](Offset offset, const protocol::RecordView& record) {
                const RecordId id = decode_payload(record.value.value()).value().id;
                if (!queue_.reads_committed || std::ranges::count(committed.at(partition), id) > 0)
                    records.push_back({partition.index, offset, id});
            });
    }

    static std::string find_lag(const PartitionOffsets& offsets, const std::vector<Offset>& ends) {
        for (const auto& partition : offsets) {
            const Offset end = ends.at(static_cast<std::size_t>(partition.partition_index.value()));
            if (partition.lag != 0 || partition.start_offset < end)
                return fmt::format("the share group is at offset {} of {} in partition {}, with lag {}",
                                   partition.start_offset, end, partition.partition_index, partition.lag);
        }
        return {};
    }

    Task<std::optional<PartitionOffsets>> describe() {
        co_await coordinator_.find();
        protocol::DescribeShareGroupOffsetsRequest request;
        request.groups.emplace_back().group_id = protocol::Text::borrow(queue_group);
        auto& topic = request.groups.front().topics.emplace().emplace_back();
        topic.topic_name = protocol::Text(queue_.topic.name);
        for (std::int32_t index = 0; index < queue_.topic.partitions; ++index) topic.partitions.emplace_back(index);
        const auto response = co_await coordinator_.ask(
            std::move(request), "describe share offsets",
            +[](const protocol::DescribeShareGroupOffsetsResponse& each) { return each.groups.at(0).error_code; }, {});
        if (!response || response->groups.front().error_code != ErrorCode::none) co_return std::nullopt;
        const PartitionOffsets& offsets = response->groups.front().topics.at(0).partitions;
        if (std::ranges::any_of(offsets, [](const auto& each) { return each.error_code != ErrorCode::none; }))
            co_return std::nullopt;
        co_return offsets;
    }

    Task<bool> try_reset() {
        co_await coordinator_.find();
        protocol::AlterShareGroupOffsetsRequest request;
        request.group_id = protocol::Text::borrow(queue_group);
        auto& topic = request.topics.emplace_back();
        topic.topic_name = protocol::Text(queue_.topic.name);
        for (std::int32_t index = 0; index < queue_.topic.partitions; ++index)
            topic.partitions.push_back({PartitionIndex(index), Offset(0)});
        const auto response = co_await coordinator_.ask(
            std::move(request), "reset share offsets",
            +[](const protocol::AlterShareGroupOffsetsResponse& each) { return each.error_code; },
            {ErrorCode::non_empty_group});
        co_return response &&
            response->error_code == ErrorCode::none&& std::ranges::all_of(
                                        response->responses.at(0).partitions,
                                        [](const auto& partition) { return partition.error_code == ErrorCode::none; });
    }

    Task<bool> try_delete() {
        co_await coordinator_.find();
        protocol::DeleteGroupsRequest request;
        request.groups_names.push_back(protocol::Text::borrow(queue_group));
        const auto response = co_await coordinator_.ask(
            std::move(request), "delete share group",
            +[](const protocol::DeleteGroupsResponse& each) { return each.results.at(0).error_code; },
            {ErrorCode::non_empty_group, ErrorCode::group_id_not_found});
        if (!response) co_return false;
        const ErrorCode error = response->results.front().error_code;
        co_return error == ErrorCode::none || error == ErrorCode::group_id_not_found;
    }

    CoordinatorClient coordinator_;
    Session& session_;
    Queue& queue_;
};

}  // namespace

Task<> prepare_queue(Workload& workload, runtime::World world, Queue& queue, std::vector<TopicPlan> topics,
                     unsigned& done) {
    constexpr std::int8_t group_resource = 32;
    Session session(workload, world, "queue settings", workload.simulation.split("queue settings"));
    for (ErrorCode error = ErrorCode::network_exception; error != ErrorCode::none;) {
        co_await session.pause(milliseconds(1), milliseconds(100));
        const auto rpc = co_await session.connect({});
        protocol::IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = group_resource;
        resource.resource_name = protocol::Text::borrow(queue_group);
        for (const auto& [name, value] : group_settings_of(queue))
            resource.configs.push_back({.name = protocol::Text(name), .value = protocol::Text(value)});
        const auto answer = co_await session.ask(rpc, std::move(request));
        if (!answer) continue;
        error = answer->message.responses.at(0).error_code;
        session.judge("alter group", error, rpc->peer_life());
    }
    co_await create_topics(workload, world, std::move(topics), done);
}

Task<> produce_unsafely(Workload& workload, runtime::World world, Model::Partition partition, std::uint32_t id,
                        unsigned& done) {
    Session session(workload, world, "unsafe producer", workload.simulation.split("unsafe producer"));
    for (std::uint64_t number = 0, count = session.random().between(50, 200); number < count; ++number) {
        const auto rpc = co_await session.connect(partition);
        const Bytes value = encode_payload({.id = {id, number}, .acks = Acks::leader}, 100);
        protocol::BatchBuilder builder{protocol::BatchOptions()};
        builder.append({.timestamp = session.shard().clock().wall_time(), .value = ByteView(value)});
        const Bytes batch = builder.finish();
        protocol::ProduceRequest request;
        request.transactional_id.reset();
        request.acks = static_cast<std::int16_t>(Acks::leader);
        request.timeout_ms = 4'000;
        request.topic_data.emplace_back().topic_id = session.topic_id();
        auto& data = request.topic_data.front().partition_data.emplace_back();
        data.index = PartitionIndex(partition.index);
        data.records = protocol::Records::borrow(batch);
        const auto answer = co_await session.ask(rpc, std::move(request));
        if (answer && answer->message.responses.at(0).partition_responses.at(0).error_code != ErrorCode::none)
            session.forget();
        co_await session.pause(milliseconds(0), milliseconds(300));
    }
    ++done;
}

Task<> reset_queue(Workload& workload, runtime::World world, Queue& queue, unsigned& done) {
    QueueAdmin admin(workload, world, queue, "queue reset");
    co_await admin.reset();
    ++done;
}

Task<> drain_queue(Workload& workload, runtime::World world, Queue& queue, const TransactionModel::Reading& committed,
                   std::string& complaint, unsigned& done) {
    QueueAdmin admin(workload, world, queue, "queue check");
    co_await admin.drain(committed, complaint);
    ++done;
}

}  // namespace moldau::sim
