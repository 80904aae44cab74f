#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/producer.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/produce.h>

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;
using runtime::TimePoint;

namespace {

protocol::ProduceRequest request_of(const ProducerOptions& options, const std::vector<Batch>& batches) {
    protocol::ProduceRequest request;
    if (options.transactional_id) request.transactional_id = protocol::Text::borrow(*options.transactional_id);
    request.acks = options.acks;
    request.timeout_ms = 30'000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = protocol::Text::borrow(options.topic);
    for (const Batch& batch : batches) {
        auto& partition = topic.partition_data.emplace_back();
        partition.index = PartitionIndex(batch.partition);
        partition.records = protocol::Records::borrow(batch.bytes);
    }
    return request;
}

}  // namespace

Task<Outcome<ProducerIdentity>> take_producer_id(Session& session, const char* subject) {
    runtime::Shard& shard = session.shard();
    protocol::InitProducerIdRequest request;
    request.transactional_id = std::nullopt;
    request.transaction_timeout_ms = 60'000;
    const TimePoint deadline = session.deadline();
    while (true) {
        CLI_CO_TRY(answer, co_await session.call(request));
        if (answer->error_code == ErrorCode::none)
            co_return ProducerIdentity{answer->producer_id, answer->producer_epoch};
        Failure failure = failure_of(answer->error_code, subject);
        if (!failure.retriable || shard.now() >= deadline) co_return std::unexpected(std::move(failure));
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), std::chrono::milliseconds(100)));
    }
}

Producer::Producer(Session& session, ProducerOptions options, AccumulatorOptions batches, OnDelivery on_delivery)
    : session_(session),
      shard_(session.shard()),
      options_(std::move(options)),
      on_delivery_(std::move(on_delivery)),
      idempotent_(batches.producer.id != no_producer_id),
      accumulator_(batches,
                   [this](Batch batch) {
                       const std::int32_t index = batch.partition;
                       closed_bytes_ += batch.bytes.size();
                       partitions_[index].ready.push_back(std::move(batch));
                       if (batch_closed_) batch_closed_(index);
                   }),
      outage_(shard_),
      progress_made_(shard_),
      gate_(shard_) {}

Producer::~Producer() {
    shard_.timers().cancel(wake_);
}

void Producer::add(std::int32_t partition, const protocol::RecordToWrite& record) {
    ++added_;
    if (!stopped_) accumulator_.add(partition, record, shard_.now());
}

bool Producer::may_send(const Partition& partition, TimePoint now) const {
    // A broker takes any first sequence, so the second batch could pass a refused first one. And it recognises only
    // the last five batches when one is sent again.
    const std::size_t limit = idempotent() && !partition.is_known ? 1 : options_.max_batches_per_partition;
    return takes_part(partition) && !partition.ready.empty() && partition.returned.empty() &&
           partition.not_before <= now && partition.in_flight.size() + partition.overtakers < limit;
}

std::vector<Batch> Producer::collect(NodeId leader, TimePoint now) {
    std::vector<Batch> batches;
    std::size_t size = 0;
    for (auto& [index, partition] : partitions_) {
        if (!may_send(partition, now) || session_.leader_of(options_.topic, index) != leader) continue;
        if (!batches.empty() && size + partition.ready.front().bytes.size() > options_.max_request_bytes) continue;
        size += partition.ready.front().bytes.size();
        batches.push_back(std::move(partition.ready.front()));
        partition.ready.pop_front();
        partition.in_flight.insert(batches.back().number);
    }
    return batches;
}

void Producer::dispatch() {
    const TimePoint now = shard_.now();
    accumulator_.close_due(now);
    expire(now);
    if (stopped_) drop_unsent();
    add_to_transaction();

    TimePoint wake = accumulator_.next_due();
    bool missing_leader = false;
    std::set<NodeId> leaders;
    for (const auto& [index, partition] : partitions_) {
        if (partition.ready.empty()) continue;
        wake = std::min(wake, partition.ready.front().deadline);
        if (partition.not_before > now) wake = std::min(wake, partition.not_before);
        if (!may_send(partition, now)) continue;
        const NodeId leader = session_.leader_of(options_.topic, index);
        if (leader == no_node || unreachable_.contains(leader)) {
            missing_leader = true;
        } else {
            leaders.insert(leader);
        }
    }
    for (const NodeId leader : leaders) {
        while (requests_[leader] < options_.max_requests_per_leader) {
            std::vector<Batch> batches = collect(leader, now);
            if (batches.empty()) break;
            ++requests_[leader];
            runtime::spawn(shard_, send(leader, std::move(batches), gate_.enter()));
        }
    }
    if (missing_leader) {
        ask_for_leaders();
        if (!refreshing_) wake = std::min(wake, no_refresh_before_);
    }
    wake_at(wake);
}

Task<void> Producer::send(NodeId leader, std::vector<Batch> batches, [[maybe_unused]] runtime::Gate::Hold hold) {
    const protocol::ProduceRequest request = request_of(options_, batches);
    CallOptions call;
    call.node = leader;
    call.max_version = options_.max_produce_version;
    call.answered = options_.acks != 0;
    const std::int32_t first = batches.front().partition;
    outage_.begin();
    auto answer = co_await session_.call(request, call);
    --requests_[leader];
    const std::int64_t acknowledged_before = acknowledged_;
    if (!answer) {
        unreachable_.insert(leader);
        settle_failed(std::move(batches), answer.error());
    } else if (!call.answered) {
        for (Batch& batch : batches) settle(std::move(batch), ErrorCode::none, std::nullopt);
    } else {
        std::map<std::int32_t, const protocol::ProduceResponse::PartitionProduceResponse*> answers;
        for (const auto& topic : (*answer)->responses)
            for (const auto& partition : topic.partition_responses) answers[partition.index.value()] = &partition;
        for (Batch& batch : batches) {
            const auto found = answers.find(batch.partition);
            if (found == answers.end()) {
                settle(std::move(batch), ErrorCode::unknown_server_error,
                       protocol::Text("the broker's response does not include the partition"));
            } else {
                settle(std::move(batch), found->second->error_code, found->second->error_message);
            }
        }
    }
    if (acknowledged_ > acknowledged_before) {
        outage_.succeeded();
    } else {
        outage_.failed(partitions_[first].last_failure);
    }
    dispatch();
    progress_made_.notify_all();
}

void Producer::settle(Batch batch, ErrorCode error, const std::optional<protocol::Text>& message) {
    Partition& partition = partitions_[batch.partition];
    const std::int32_t index = batch.partition;
    partition.in_flight.erase(batch.number);
    // The broker cannot take this batch before an earlier one, which has failed or waits for a former leader.
    const bool is_behind_another =
        !partition.returned.empty() || (!partition.in_flight.empty() && *partition.in_flight.begin() < batch.number);
    const bool came_early = idempotent() && error == ErrorCode::out_of_order_sequence_number && is_behind_another;
    if (error == ErrorCode::none || error == ErrorCode::duplicate_sequence_number) {
        partition.failures_in_row = 0;
        partition.is_known = true;
        if (is_behind_another) ++partition.overtakers;
        acknowledged_ += batch.records;
        closed_bytes_ -= batch.bytes.size();
        if (on_delivery_) on_delivery_(batch.records, static_cast<std::int64_t>(batch.bytes.size()));
    } else if (protocol::is_retriable(error) || came_early) {
        send_again(std::move(batch), reason_of(error, message));
    } else {
        give_up(batch, failure_of(error, fmt::format("partition {} of topic '{}'", index, options_.topic), message,
                                  session_.advisor()));
    }
    landed(index);
}

void Producer::settle_failed(std::vector<Batch> batches, const Failure& failure) {
    for (Batch& batch : batches) {
        const std::int32_t index = batch.partition;
        partitions_[index].in_flight.erase(batch.number);
        if (failure.retriable || failure.code == FailureKind::timed_out) {
            send_again(std::move(batch), failure.message);
        } else {
            give_up(batch, failure);
        }
        landed(index);
    }
}

void Producer::send_again(Batch batch, std::string reason) {
    Partition& partition = partitions_[batch.partition];
    partition.last_failure = std::move(reason);
    partition.returned.push_back(std::move(batch));
}

/// When all that was under way has come back, what is to be sent again goes to the front, in its order.
void Producer::landed(std::int32_t index) {
    Partition& partition = partitions_[index];
    if (!partition.in_flight.empty()) return;
    partition.overtakers = 0;
    if (partition.returned.empty()) return;
    std::ranges::sort(partition.returned, std::greater<>(), &Batch::number);
    for (Batch& batch : partition.returned) partition.ready.push_front(std::move(batch));
    partition.returned.clear();
    const runtime::Duration back_off =
        std::min(options_.last_back_off, options_.first_back_off * (1 << std::min(partition.failures_in_row, 10U)));
    ++partition.failures_in_row;
    partition.not_before = runtime::after(shard_.now(), back_off);
    ask_for_leaders();
}

void Producer::give_up(const Batch& batch, Failure failure) {
    closed_bytes_ -= batch.bytes.size();
    stop(std::move(failure));
}

void Producer::stop(Failure failure) {
    if (stopped_) return;
    stopped_ = true;
    failure_ = std::move(failure);
    if (stopped_notice_) stopped_notice_();
}

void Producer::expire(TimePoint now) {
    for (auto& [index, partition] : partitions_) {
        while (!partition.ready.empty() && partition.ready.front().deadline <= now) {
            give_up(
                partition.ready.front(),
                {FailureKind::timed_out,
                 fmt::format("partition {} of topic '{}': not delivered in time; last error: {}", index, options_.topic,
                             partition.last_failure.empty() ? "it has no leader" : partition.last_failure)});
            partition.ready.pop_front();
        }
    }
}

void Producer::drop_unsent() {
    accumulator_.close_all();
    for (auto& [index, partition] : partitions_) {
        for (const Batch& batch : partition.ready) closed_bytes_ -= batch.bytes.size();
        partition.ready.clear();
    }
}

void Producer::add_to_transaction() {
    if (!options_.add_partitions) return;
    std::vector<std::int32_t> outside;
    for (auto& [index, partition] : partitions_) {
        if (partition.ready.empty() || partition.is_added || partition.is_adding) continue;
        partition.is_adding = true;
        outside.push_back(index);
    }
    if (!outside.empty()) runtime::spawn(shard_, add_to_transaction(std::move(outside), gate_.enter()));
}

Task<void> Producer::add_to_transaction(std::vector<std::int32_t> partitions,
                                        [[maybe_unused]] runtime::Gate::Hold hold) {
    const Outcome<> added = co_await options_.add_partitions(partitions);
    for (const std::int32_t index : partitions) {
        partitions_[index].is_adding = false;
        partitions_[index].is_added = added.has_value();
    }
    if (!added) stop(added.error());
    dispatch();
    progress_made_.notify_all();
}

void Producer::begin_transaction(ProducerIdentity producer) {
    accumulator_.set_producer(producer);
    for (auto& [index, partition] : partitions_) partition.is_added = false;
}

void Producer::abandon(Failure why) {
    stop(std::move(why));
    dispatch();
    progress_made_.notify_all();
}

void Producer::ask_for_leaders() {
    if (refreshing_ || stopped_ || shard_.now() < no_refresh_before_) return;
    refreshing_ = true;
    runtime::spawn(shard_, refresh(gate_.enter()));
}

Task<void> Producer::refresh([[maybe_unused]] runtime::Gate::Hold hold) {
    // A failure is met again by the next one who asks; the batches' deadlines end that.
    if (co_await session_.refresh(std::vector<std::string>{options_.topic})) {
        unreachable_.clear();
        note_whether_topic_is_there();
    } else {
        topic_gone_since_.reset();  // a broker that starts again may know it a little later
    }
    refreshing_ = false;
    no_refresh_before_ = runtime::after(shard_.now(), options_.first_back_off);
    dispatch();
    progress_made_.notify_all();
}

void Producer::note_whether_topic_is_there() {
    const TopicInfo* topic = session_.topic(options_.topic);
    if (topic == nullptr || topic->error != ErrorCode::unknown_topic_or_partition) {
        topic_gone_since_.reset();
    } else if (!topic_gone_since_) {
        topic_gone_since_ = shard_.now();
    } else if (shard_.now() >= runtime::after(*topic_gone_since_, options_.topic_patience)) {
        stop({FailureKind::not_found, fmt::format("topic '{}' is not there any more: it was deleted", options_.topic)});
    }
}

void Producer::wake_at(TimePoint at) {
    shard_.timers().cancel(wake_);
    wake_ = {};
    if (at == runtime::never) return;
    // Never at once: what is due now was handled by whoever asks.
    at = std::max(at, runtime::after(shard_.now(), std::chrono::milliseconds(1)));
    wake_ = shard_.timers().add(at, [this] {
        wake_ = {};
        dispatch();
        progress_made_.notify_all();
    });
}

bool Producer::is_settled() const {
    return std::ranges::all_of(partitions_, [](const auto& entry) {
        const Partition& partition = entry.second;
        return partition.ready.empty() && partition.returned.empty() && partition.in_flight.empty();
    });
}

Task<void> Producer::wait_for_room() {
    while (!stopped_ && closed_bytes_ + accumulator_.open_bytes() > options_.max_buffered_bytes)
        co_await progress_made_.wait();
}

Task<void> Producer::flush() {
    accumulator_.close_all();
    dispatch();
    while (!is_settled()) co_await progress_made_.wait();
}

Task<void> Producer::finish() {
    co_await flush();
    outage_.end();
    co_await gate_.close();
    shard_.timers().cancel(wake_);
}

}  // namespace moldau::cli
