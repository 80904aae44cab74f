// Waits for the commits of a Produce, and responds.

#include "leader_hints.h"
#include "produce_operation.h"

namespace moldau::api {
namespace {

constexpr std::int16_t first_version_with_leader_hints = 10;
/// A request's timeout limits the wait for followers. A partition without followers waits only for its own disk, and at
/// least this long, the clients' default. Otherwise they would resend records that are durable a moment later.
constexpr std::chrono::milliseconds least_wait = std::chrono::seconds(30);

/// Limits of the confirmation before OUT_OF_ORDER_SEQUENCE_NUMBER: for the followers, and in all.
constexpr std::chrono::milliseconds gap_followers_timeout{500};
constexpr std::chrono::milliseconds gap_confirmation_timeout{2000};

}  // namespace

void ProduceOperation::appended(const std::vector<Order>& orders) {
    unappended_ -= orders.size();
    if (unappended_ == 0) {
        // All is appended: the bytes go back before the acknowledgement is there, or once the logs have written them.
        lent_frame_.reset();
        raw_.frame = {};
        raw_.budget.release();
    }
    std::size_t final_now = 0;
    for (const Order& order : orders) {
        Part& part = parts_[order.part];
        const bool needs_leader = part.outcome.error == ErrorCode::out_of_order_sequence_number ||
                                  (part.is_checked && part.outcome.error == ErrorCode::invalid_record);
        part.waits = (acks_ == acks_of_all && part.outcome.error == ErrorCode::none) ||
                     (acks_ != 0 && (needs_leader || part.outcome.awaits_successor));
        if (!part.waits) ++final_now;
    }
    const auto keep = shared_from_this();
    for (const Order& order : orders) {
        if (!parts_[order.part].waits) continue;
        if (parts_[order.part].outcome.error == ErrorCode::none) {
            wait_for_commit(order);
        } else if (parts_[order.part].outcome.awaits_successor) {
            runtime::spawn(home(), hold_refusal(keep, order));
        } else {
            order.where->shard().post(
                [keep, order] { runtime::spawn(order.where->shard(), confirm_gap(keep, order)); });
        }
    }
    leave(final_now);
}

/// A former leader lacks the batches that its successor has taken, and producers take a gap for the loss of records.
/// It may also reject the schema of such a batch. Runs on the partition's shard.
runtime::Task<void> ProduceOperation::confirm_gap(std::shared_ptr<ProduceOperation> operation, Order order) {
    const runtime::TimePoint now = order.where->shard().now();
    const ErrorCode doubt =
        co_await order.where->confirm_leadership({now, now + gap_confirmation_timeout, now + gap_followers_timeout});
    runtime::Shard& home = operation->home();
    home.post([keep = std::move(operation), index = order.part, doubt] {
        keep->committed(index, doubt == ErrorCode::none ? doubt : ErrorCode::not_leader_or_follower);
    });
}

/// Like Apache Kafka, a stopping leader reports that it does not lead only once another does. Otherwise producers ask
/// all brokers for the leader while it changes, and librdkafka 2.0 can take a late response for the newest one and stop
/// writing to the partition.
runtime::Task<void> ProduceOperation::hold_refusal(std::shared_ptr<ProduceOperation> operation, Order order) {
    runtime::Shard& home = operation->home();
    const auto deadline = runtime::after(home.now(), std::chrono::milliseconds(std::max(operation->timeout_ms_, 0)));
    co_await runtime::run_on(home, order.where->shard(), [&] { return order.where->await_successor(deadline); });
    // The response names the new leader.
    co_await operation->shell_.node.await_view(home);
    operation->committed(order.part, ErrorCode::none);
}

void ProduceOperation::wait_for_commit(const Order& order) {
    if (!waits_since_) waits_since_ = home().now();
    set_timer(runtime::after(*waits_since_, std::chrono::milliseconds(std::max(timeout_ms_, 0))));
    if (&order.where->shard() != &home()) return;  // tell_appended() has registered the wait
    // The function is small enough to need no allocation.
    order.where->when_acknowledged(
        parts_[order.part].outcome.end,
        [keep = shared_from_this(), part = order.part](ErrorCode error) { keep->committed(part, error); });
}

void ProduceOperation::committed(std::size_t index, ErrorCode error) {
    Part& part = parts_[index];
    if (!std::exchange(part.waits, false)) return;  // timed out before
    if (error != ErrorCode::none) part.outcome = AppendOutcome{.error = error};
    leave(1);
}

const metadata::Partition* ProduceOperation::find_metadata(const Part& part) const {
    const metadata::Image& image = *shell_.node.view(home()).image;
    const Topic& topic = topics_[part.topic];
    const metadata::TopicPtr known = raw_.api_version >= first_produce_with_topic_ids
                                         ? image.find_topic(topic.id)
                                         : image.find_topic(topic.name.view());
    return known ? known->partitions.find(part.index) : nullptr;
}

void ProduceOperation::set_timer(runtime::TimePoint deadline) {
    if (timer_ != runtime::TimerQueue::Id{}) {
        if (timer_.deadline == deadline) return;
        home().timers().cancel(timer_);
    }
    timer_ = home().timers().add(deadline, [keep = shared_from_this()] { keep->time_out(); });
}

void ProduceOperation::time_out() {
    timer_ = {};
    const runtime::TimePoint disk_deadline = runtime::after(*waits_since_, least_wait);
    std::size_t late = 0;
    for (Part& part : parts_) {
        if (!part.waits) continue;
        const metadata::Partition* partition = find_metadata(part);
        const bool has_followers = partition != nullptr && partition->replicas.size() > 1;
        if (!has_followers && home().now() < disk_deadline) {
            set_timer(disk_deadline);
            continue;
        }
        part.waits = false;
        part.outcome = AppendOutcome{.error = ErrorCode::request_timed_out};
        ++late;
    }
    leave(late);
}

void ProduceOperation::leave(std::size_t count) {
    open_ -= count;
    if (open_ == 0) answer();
}

void ProduceOperation::answer() {
    if (std::exchange(answered_, true)) return;
    home().timers().cancel(timer_);
    parts_charge_.release();  // here: who lets go of the operation last may be another shard
    if (acks_ == 0) {
        const auto failed =
            std::ranges::find_if(parts_, [](const Part& part) { return part.outcome.error != ErrorCode::none; });
        if (failed == parts_.end()) return std::move(done_)(net::Response{});
        return std::move(done_)(closing(fmt::format("its Produce with acks=0 failed at partition {}: {}", failed->index,
                                                    protocol::name_of(failed->outcome.error))));
    }
    protocol::ProduceResponse response;
    response.responses.reserve(topics_.size());
    for (const Topic& topic : topics_) {
        auto& told = response.responses.emplace_back();
        told.name = protocol::Text::borrow(topic.name.view());
        told.topic_id = topic.id;
    }
    if (topics_.size() == 1) response.responses.front().partition_responses.reserve(parts_.size());
    for (Part& part : parts_) {
        if (part.is_replaced) continue;
        auto& told = response.responses[part.topic].partition_responses.emplace_back();
        told.index = part.index;
        // Clients take this code for a success without an offset.
        told.error_code = part.outcome.error;
        told.base_offset = part.outcome.base_offset;
        told.log_append_time_ms = part.outcome.log_append_time.value();
        told.log_start_offset = part.outcome.log_start;
        if (part.outcome.message) told.error_message = protocol::error_text(*part.outcome.message);
        for (const auto& record_error : part.outcome.record_errors)
            told.record_errors.push_back({record_error.batch_index, protocol::Text(record_error.message)});
        if (told.error_code != ErrorCode::not_leader_or_follower || raw_.api_version < first_version_with_leader_hints)
            continue;
        // A partition learns of its new leader a moment before the view does.
        const metadata::Partition* partition = find_metadata(part);
        if (partition == nullptr || partition->leader == shell_.node.options().id) continue;
        told.current_leader = {.leader_id = partition->leader, .leader_epoch = partition->leader_epoch};
        add_leader_endpoint(response, *shell_.node.view(home()).image, partition->leader, raw_.peer->listener);
    }
    std::move(done_)(encode_response(raw_, response));
}

}  // namespace moldau::api
