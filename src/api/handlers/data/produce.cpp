// Produce: appends begin in the order of arrival before serve() returns, unless records wait for the check of their
// schemas or for a costly validation; answers follow when they may.

#include <chrono>
#include <map>
#include <ranges>
#include <unordered_set>
#include <utility>

#include <moldau/api/security.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/conditional_append.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/reader.h>
#include <moldau/replication/partition.h>

#include "../../security/quotas.h"
#include "checked_produces.h"
#include "handlers.h"
#include "leader_hints.h"
#include "transactional_appends.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using replication::AppendOutcome;
using replication::Partition;

constexpr std::int16_t first_version_with_leader_hints = 10;
constexpr std::int16_t first_produce_with_topic_ids = 13;
constexpr std::int16_t acks_of_all = -1;
/// The one client that may write to the broker's own topics, as in Kafka.
constexpr std::string_view admin_client_id = "__admin_client";
/// A request's timeout limits the wait for followers. A partition without followers waits only for its own disk, and at
/// least this long, the clients' default. Otherwise they would resend records that are durable a moment later.
constexpr std::chrono::milliseconds least_wait = std::chrono::seconds(30);

/// Limits of the confirmation before OUT_OF_ORDER_SEQUENCE_NUMBER: for the followers, and in all.
constexpr std::chrono::milliseconds gap_followers_timeout{500};
constexpr std::chrono::milliseconds gap_confirmation_timeout{2000};

/// Another shard reports the appends of a request up to this size together with their commits, which saves a hop. If
/// these take longer than this time it reports at once, because the request holds memory and its timeout has not begun.
constexpr std::size_t max_held_request_bytes = 16 << 10;
constexpr std::chrono::milliseconds max_report_delay{100};

constexpr std::size_t max_reserved_orders = 64;

/// A partition of a Produce takes several times in memory what its element of the decoded request does.
constexpr std::size_t max_array_bytes = max_request_array_bytes / 8;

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

/// Without a codec, the time of a validation is in proportion to the size of the batch.
bool needs_codec(ByteView records, const Partition& partition) {
    if (records.size() < protocol::batch_layout::header_bytes) return false;
    return protocol::BatchView(records).codec() != protocol::Codec::none || partition.recompresses();
}

/// One Produce on its way: lives on the connection's shard; other shards reach it only to append their parts while it
/// waits for them.
class ProduceOperation final : public std::enable_shared_from_this<ProduceOperation>, public CheckedRequest {
 public:
    ProduceOperation(Shell& shell, net::Request request, runtime::Handler<net::Response> done)
        : shell_(shell), raw_(std::move(request)), done_(std::move(done)) {}

    void start();

    bool may_read_subject(std::string_view subject) const override;
    void charge(runtime::Duration time) override;
    bool validate_quickly(const CheckedBatch& batch, std::size_t& cost) override;
    std::function<void()> validation_of(const CheckedBatch& batch) override;
    void append_decided() override;

 private:
    struct Part {
        std::size_t topic;
        PartitionIndex index;
        std::shared_ptr<Partition> where;  ///< until the parts are sent out
        MutableBytes records;
        Offset expected_log_end = no_offset;  ///< no_offset: the append has no condition
        AppendOutcome outcome;
        std::unique_ptr<protocol::ValidationResult> validated;  ///< ahead of the append
        bool waits = false;        ///< for its commit, or for the confirmation of its leader
        bool is_replaced = false;  ///< a later part is for the same partition, and alone counts
        bool is_checked = false;   ///< until the append, `outcome` is the verdict on its schemas
        bool is_costly = false;    ///< its quick validation has failed
    };
    /// A part on its way. Partitions keep operations that wait there: one that kept partitions in turn, and was kept
    /// by another of them, would outlive a node that ends at once.
    struct Order {
        std::size_t part;
        std::shared_ptr<Partition> where;
    };
    /// The result of appends on another shard, until it is sent home.
    struct Report {
        std::vector<Order> orders;
        std::vector<std::pair<std::size_t, ErrorCode>> commits{};  ///< by part
        std::size_t awaited = 0;                                   ///< commits
        runtime::TimerQueue::Id timer{};                           ///< owns the report while it waits
    };
    struct Topic {
        protocol::Text name;  ///< owned: the frame goes before the answer
        TopicId id;
    };

    void add_parts(const ProduceRequest::TopicProduceData& topic);
    /// Of the whole request; no error if there is none.
    AppendOutcome refusal(const ProduceRequest& request);
    /// Looks for transactional batches among the parts.
    AppendOutcome check_transaction(const ProduceRequest& request);
    void drop_replaced();
    /// Begins the appends of the parts before `end` that have not begun.
    void send_out(std::size_t end);
    void append_here(const std::vector<Order>& orders, replication::VerificationGuard guard = replication::no_guard);
    void append_there(runtime::Shard& there, std::vector<Order> orders);
    void append_in_transaction(runtime::Shard& there, std::vector<Order> orders);
    void append_confirmed(const Order& order, const TransactionalAppends::Decision& decision);
    /// Goes on at home with orders that were appended or refused.
    void tell_appended(runtime::Shard& there, std::vector<Order> orders);
    void send_home(Report& report);
    void appended(const std::vector<Order>& orders);
    void wait_for_commit(const Order& order);
    static runtime::Task<void> confirm_gap(std::shared_ptr<ProduceOperation> operation, Order order);
    void committed(std::size_t part, ErrorCode error);
    void set_timer(runtime::TimePoint deadline);
    void time_out();
    /// Returns the partition in the current metadata, or null.
    const metadata::Partition* find_metadata(const Part& part) const;
    void leave(std::size_t count);
    void answer();
    runtime::Shard& home() const { return shell_.shard; }

    Shell& shell_;
    net::Request raw_;
    runtime::Handler<net::Response> done_;
    std::vector<Topic> topics_;
    std::vector<Part> parts_;
    std::vector<CheckedBatch> checked_;        ///< they point into `parts_`
    net::RequestBudget::Charge parts_charge_;  ///< until the answer
    std::optional<Producer> producer_;         ///< of transactional batches
    /// By shard, if the parts are sent out in several steps.
    std::vector<protocol::RequestAllowance> allowances_;
    protocol::RequestAllowance workers_allowance_;
    std::string transactional_id_;
    std::int16_t acks_ = 0;
    std::int32_t timeout_ms_ = 0;
    std::size_t sent_ = 0;                           ///< parts that send_out() has passed
    std::size_t unappended_ = 0;                     ///< parts whose append has not come back
    std::size_t open_ = 0;                           ///< parts whose outcome is not final
    std::optional<runtime::TimePoint> waits_since_;  ///< when the first part began to wait for its commit
    runtime::TimerQueue::Id timer_;
    bool answered_ = false;
    const bool names_software_ = !raw_.peer->client_software_name.empty();
    const bool is_small_ = raw_.frame.size() <= max_held_request_bytes;
};

void ProduceOperation::start() {
    protocol::Reader reader(raw_.body(), max_array_bytes);
    const ProduceRequest request = ProduceRequest::decode(reader, raw_.api_version);
    if (!reader.ok()) return std::move(done_)(unreadable(ProduceRequest::message_name, raw_.api_version, reader));
    std::size_t partitions = 0;
    for (const auto& topic : request.topic_data) partitions += topic.partition_data.size();
    raw_.budget.add(reader.array_bytes() + partitions * sizeof(Part));
    parts_charge_ = raw_.budget.split(partitions * sizeof(Part));
    parts_.reserve(partitions);
    acks_ = request.acks;
    timeout_ms_ = request.timeout_ms;
    for (const auto& topic : request.topic_data) add_parts(topic);
    drop_replaced();

    if (const AppendOutcome refused = refusal(request); refused.error != ErrorCode::none) {
        for (Part& part : parts_) part.outcome = refused;
        return answer();
    }
    open_ = unappended_ = parts_.size();
    CheckedProduces* checks = shell_.checked_produces.get();
    if (checks == nullptr || checks->decide_now(*raw_.peer, checked_, *this)) return send_out(parts_.size());
    checks->wait(*raw_.peer, checked_, *this, [keep = shared_from_this()] { keep->send_out(keep->parts_.size()); });
}

bool ProduceOperation::may_read_subject(std::string_view subject) const {
    subject.remove_suffix(subject.ends_with("-value") ? 6 : subject.ends_with("-key") ? 4 : 0);
    return shell_.authorizer.allows_quietly(*raw_.peer, Operation::describe, ResourceType::topic, subject);
}

void ProduceOperation::charge(runtime::Duration time) {
    const metadata::Image& image = *shell_.node.view(home()).image;
    if (image.client_quotas.empty()) return;
    Quotas& quotas = *shell_.security->quotas;
    const runtime::TimePoint now = home().now();
    if (const auto meter = quotas.find(image, raw_, QuotaKind::request_time, now))
        throttle(raw_, std::min(meter->charge(std::chrono::duration<double>(time).count(), now), quotas.window()), now);
}

bool ProduceOperation::validate_quickly(const CheckedBatch& batch, std::size_t& cost) {
    Part& part = parts_[batch.part];
    if (part.is_replaced || !needs_codec(part.records, *part.where)) return true;
    if (part.is_costly) return false;
    std::optional<protocol::ValidatedBatch> valid = shell_.checked_produces->validator().validate_quickly(
        part.records, part.where->validator_config(),
        {.now = home().clock().wall_time(), .produce_version = raw_.api_version}, cost);
    part.is_costly = !valid;
    if (valid) part.validated = std::make_unique<protocol::ValidationResult>(std::move(*valid));
    return !part.is_costly;
}

std::function<void()> ProduceOperation::validation_of(const CheckedBatch& batch) {
    Part& part = parts_[batch.part];
    workers_allowance_.decompressed_bytes += protocol::RequestAllowance::usual_compression * part.records.size();
    const protocol::AppendContext context{
        .now = home().clock().wall_time(), .produce_version = raw_.api_version, .allowance = &workers_allowance_};
    return [&part, config = part.where->validator_config(), context] {
        part.validated = std::make_unique<protocol::ValidationResult>(
            protocol::BatchValidator().validate(part.records, config, context));
    };
}

// The undecided part stays open, so neither the response nor the release of the frame can follow from this.
void ProduceOperation::append_decided() {
    const auto undecided = std::ranges::partition_point(checked_, &CheckedBatch::is_decided);
    if (undecided == checked_.end()) return;
    if (allowances_.empty()) allowances_.resize(shell_.shard_count());
    send_out(undecided->part);
}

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

void ProduceOperation::add_parts(const ProduceRequest::TopicProduceData& topic) {
    const node::View& view = shell_.node.view(home());
    const bool by_id = raw_.api_version >= first_produce_with_topic_ids;
    const metadata::TopicPtr known =
        by_id ? view.image->find_topic(topic.topic_id) : view.image->find_topic(topic.name.view());
    const std::string_view name = by_id && known ? std::string_view(known->name) : topic.name.view();
    ErrorCode error = ErrorCode::none;
    if (by_id && !known) {
        error = ErrorCode::unknown_topic_id;
    } else if (!shell_.authorizer.allows(*raw_.peer, Operation::write, ResourceType::topic, name)) {
        error = ErrorCode::topic_authorization_failed;  // also where there is none: strangers learn no names
    } else if (!known) {
        error = ErrorCode::unknown_topic_or_partition;
    }
    topics_.push_back({topic.name.owned(), topic.topic_id});
    if (error == ErrorCode::none) {
        std::size_t bytes = 0;
        for (const auto& partition : topic.partition_data) bytes += partition.records.view().size();
        raw_.peer->activity.on_write(known->id, bytes);
    }
    metadata::RecordChecks checks;
    if (error == ErrorCode::none && shell_.checked_produces)
        checks = shell_.checked_produces->checks_of(*view.image, known->name);
    for (const auto& partition : topic.partition_data) {
        Part& part = parts_.emplace_back();
        part.topic = topics_.size() - 1;
        part.index = partition.index;
        part.expected_log_end = partition.expected_log_end;
        // The frame is ours alone and may be written to: offsets go into the batch where it lies.
        const ByteView records = partition.records.view();
        part.records = MutableBytes(const_cast<std::uint8_t*>(records.data()), records.size());
        part.outcome.error = error;
        if (error != ErrorCode::none) continue;
        node::FoundPartition found = view.find(*known, partition.index, shell_.node.options().id);
        part.where = std::move(found.partition);
        part.outcome.error = found.error;
        if (part.outcome.error != ErrorCode::unknown_topic_or_partition && metadata::is_internal_topic(known->name) &&
            raw_.client_id != admin_client_id) {
            part.outcome.error = ErrorCode::invalid_topic_exception;
            part.outcome.message = fmt::format("'{}' is the broker's own: clients do not write to it", known->name);
        }
        if (part.outcome.error != ErrorCode::none) continue;
        part.is_checked = checks.is_on();
        if (!part.is_checked && !needs_codec(part.records, *part.where)) continue;
        if (checked_.empty()) checked_.reserve(std::min(parts_.capacity(), max_reserved_orders));
        checked_.push_back({known->name, checks, part.records, &part.outcome, &raw_, parts_.size() - 1});
    }
}

/// As in Apache Kafka, of a partition that is named again only the last part is appended and answered.
void ProduceOperation::drop_replaced() {
    // Comparing a few parts with each other is cheaper than a set.
    constexpr std::size_t few_parts = 32;
    if (parts_.size() <= few_parts) {
        for (auto part = parts_.begin(); part != parts_.end(); ++part)
            part->is_replaced =
                part->where && std::ranges::find(part + 1, parts_.end(), part->where, &Part::where) != parts_.end();
        return;
    }
    std::unordered_set<const Partition*> seen;
    for (Part& part : std::views::reverse(parts_))
        if (part.where) part.is_replaced = !seen.insert(part.where.get()).second;
}

AppendOutcome ProduceOperation::refusal(const ProduceRequest& request) {
    AppendOutcome refused = check_transaction(request);
    if (refused.error == ErrorCode::none && (acks_ < -1 || acks_ > 1)) refused.error = ErrorCode::invalid_required_acks;
    return refused;
}

AppendOutcome ProduceOperation::check_transaction(const ProduceRequest& request) {
    for (const Part& part : parts_) {
        const std::optional<Producer> producer = transactional_producer(part.records);
        if (!producer) continue;
        if (producer_ && (producer_->id != producer->id || producer_->epoch != producer->epoch))
            return {.error = ErrorCode::invalid_producer_id_mapping,
                    .message = "the request has transactional batches of several producers"};
        producer_ = producer;
    }
    if (!producer_) return {};
    const std::string_view id = request.transactional_id ? request.transactional_id->view() : "";
    if (!request.transactional_id ||
        !shell_.authorizer.allows(*raw_.peer, Operation::write, ResourceType::transactional_id, id))
        return {.error = ErrorCode::transactional_id_authorization_failed,
                .message = request.transactional_id
                               ? fmt::format("the client may not write with the transactional id '{}'", id)
                               : "the request has transactional batches, but no transactional id"};
    transactional_id_ = id;
    return {};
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
        order.where->count_produce_request();
        if (counts_as_failed_produce(part.outcome.error)) order.where->count_failed_produce_request();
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

void ProduceOperation::appended(const std::vector<Order>& orders) {
    unappended_ -= orders.size();
    if (unappended_ == 0) {
        // All is written: the bytes go back before the acknowledgement is there.
        raw_.frame = {};
        raw_.budget.release();
    }
    std::size_t final_now = 0;
    for (const Order& order : orders) {
        Part& part = parts_[order.part];
        const bool needs_leader = part.outcome.error == ErrorCode::out_of_order_sequence_number ||
                                  (part.is_checked && part.outcome.error == ErrorCode::invalid_record);
        part.waits = (acks_ == acks_of_all && part.outcome.error == ErrorCode::none) || (acks_ != 0 && needs_leader);
        if (!part.waits) ++final_now;
    }
    const auto keep = shared_from_this();
    for (const Order& order : orders) {
        if (!parts_[order.part].waits) continue;
        if (parts_[order.part].outcome.error == ErrorCode::none) {
            wait_for_commit(order);
        } else {
            order.where->shard().post([keep, order] { runtime::spawn(order.where->shard(), confirm_gap(keep, order)); });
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
    ProduceResponse response;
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

}  // namespace

void produce(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    std::make_shared<ProduceOperation>(shell, std::move(request), std::move(done))->start();
}

}  // namespace moldau::api
