// Takes the parts of a Produce to their partitions' shards, and their outcomes back.

#include <map>

#include <moldau/protocol/conditional_append.h>

#include "produce_operation.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

/// Whether Apache Kafka counts the outcome of an append among its failed Produce requests.
bool counts_as_failed_produce(ErrorCode error) {
    switch (error) {
        case ErrorCode::none:
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::message_too_large:
        case ErrorCode::record_list_too_large:
        case ErrorCode::corrupt_message:
        case ErrorCode::kafka_storage_error:
            return false;
        default:
            return error != protocol::unexpected_log_end;
    }
}

}  // namespace

void ProduceOperation::send_out(std::size_t end) {
    std::map<unsigned, std::vector<Order>> by_shard;
    for (; sent_ < end; ++sent_) {
        Part& part = parts_[sent_];
        std::shared_ptr<Partition> where = std::move(part.where);
        // The partition may have a rejected batch already. It would decompress too large a one again to find out.
        const bool may_be_stored = part.is_checked && part.outcome.error != ErrorCode::message_too_large;
        if (!part.is_replaced && (part.outcome.error == ErrorCode::none || may_be_stored)) {
            std::vector<Order>& orders = by_shard[where->shard().index()];
            if (orders.empty()) orders.reserve(std::min(end - sent_, max_reserved_orders));
            orders.push_back({sent_, std::move(where)});
        } else {
            part.validated.reset();
            --unappended_;
            --open_;
        }
    }
    if (by_shard.empty()) return appended({});
    if (waits_since_) waits_since_ = home().now();  // the time of a check is no wait for followers
    const auto keep = shared_from_this();
    for (auto& [index, orders] : by_shard) {
        runtime::Shard& there = orders.front().where->shard();
        if (producer_) {
            append_in_transaction(there, std::move(orders));
        } else if (&there == &home()) {
            append_here(orders);
            appended(orders);
        } else {
            append_there(there, std::move(orders));
        }
    }
}

void ProduceOperation::append_here(const std::vector<Order>& orders, replication::VerificationGuard guard) {
    protocol::RequestAllowance own;
    protocol::RequestAllowance& allowance =
        allowances_.empty() ? own : allowances_[orders.front().where->shard().index()];
    for (const Order& order : orders)
        allowance.decompressed_bytes +=
            protocol::RequestAllowance::usual_compression * parts_[order.part].records.size();
    replication::AppendRequest how{
        .acks_all = acks_ == acks_of_all, .produce_version = raw_.api_version, .allowance = &allowance, .guard = guard};
    how.client_recovers = names_software_;
    how.owner = lent_frame_;
    for (const Order& order : orders) {
        Part& part = parts_[order.part];
        how.veto = part.outcome.error != ErrorCode::none ? &part.outcome : nullptr;
        const std::unique_ptr<protocol::ValidationResult> validated = std::move(part.validated);
        how.validated = validated.get();
        // The check and the append are in one turn of the partition's shard, so no other batch comes between them.
        const bool is_allowed =
            part.expected_log_end == no_offset || part.expected_log_end == order.where->log().log_end();
        part.outcome =
            is_allowed ? order.where->append(part.records, how) : AppendOutcome{protocol::unexpected_log_end};
        ++order.where->traffic.produce_requests;
        if (counts_as_failed_produce(part.outcome.error)) ++order.where->traffic.failed_produce_requests;
    }
}

void ProduceOperation::append_there(runtime::Shard& there, std::vector<Order> orders) {
    there.post([keep = shared_from_this(), &there, orders = std::move(orders)]() mutable {
        keep->append_here(orders);
        keep->tell_appended(there, std::move(orders));
    });
}

/// Some batches may have to wait for the transaction's coordinator. They are appended one by one then.
void ProduceOperation::append_in_transaction(runtime::Shard& there, std::vector<Order> orders) {
    auto begin = [keep = shared_from_this(), &there, orders = std::move(orders)] {
        TransactionalAppends::Request request{.producer = *keep->producer_,
                                              .transactional_id = keep->transactional_id_,
                                              .produce_version = keep->raw_.api_version,
                                              .batches = {},
                                              .on_decision = {}};
        for (const Order& order : orders) request.batches.push_back({order.where, keep->parts_[order.part].records});
        request.on_decision = [keep, orders](std::size_t index, const TransactionalAppends::Decision& decision) {
            keep->append_confirmed(orders[index], decision);
        };
        std::vector<Order> ready;
        for (const std::size_t index :
             keep->shell_.on_shard(there.index()).transactional_appends->begin(std::move(request)))
            ready.push_back(orders[index]);
        if (ready.empty()) return;
        keep->append_here(ready);
        keep->tell_appended(there, std::move(ready));
    };
    if (&there == &home()) {
        begin();
    } else {
        there.post(std::move(begin));
    }
}

void ProduceOperation::append_confirmed(const Order& order, const TransactionalAppends::Decision& decision) {
    if (decision.error == ErrorCode::none) {
        append_here({order}, decision.guard);
    } else {
        order.where->on_refusal(parts_[order.part].records, decision.error);
        parts_[order.part].outcome = {.error = decision.error, .message = decision.message};
    }
    tell_appended(order.where->shard(), {order});
}

void ProduceOperation::tell_appended(runtime::Shard& there, std::vector<Order> orders) {
    if (&there == &home()) return appended(orders);
    const auto keep = shared_from_this();
    const auto report = std::make_shared<Report>(std::move(orders));
    const auto on_commit = [keep, &there, held = std::weak_ptr(report)](std::size_t part, ErrorCode error) {
        const auto unsent = held.lock();
        if (!unsent) return keep->home().post([keep, part, error] { keep->committed(part, error); });
        unsent->commits.emplace_back(part, error);
        if (unsent->commits.size() == unsent->awaited && there.timers().cancel(unsent->timer)) keep->send_home(*unsent);
    };
    report->commits.reserve(report->orders.size());
    for (const Order& order : report->orders) {
        const AppendOutcome& outcome = parts_[order.part].outcome;
        if (acks_ != acks_of_all || outcome.error != ErrorCode::none) continue;
        ++report->awaited;
        order.where->when_acknowledged(outcome.end, std::bind_front(on_commit, order.part));
    }
    const bool may_wait = is_small_ && std::chrono::milliseconds(timeout_ms_) >= 10 * max_report_delay;
    if (!may_wait || report->commits.size() == report->awaited) return send_home(*report);
    report->timer = there.timers().add(there.now() + max_report_delay, [keep, report] { keep->send_home(*report); });
}

void ProduceOperation::send_home(Report& report) {
    home().post([keep = shared_from_this(), report = std::move(report)] {
        keep->appended(report.orders);
        for (const auto& [part, error] : report.commits) keep->committed(part, error);
    });
}

}  // namespace moldau::api
