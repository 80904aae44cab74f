// Decodes and authorizes a Produce, and has its records checked.

#include <chrono>
#include <ranges>
#include <unordered_set>
#include <utility>

#include <moldau/api/security.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/reader.h>

#include "../../security/quotas.h"
#include "handlers.h"
#include "lent_frame.h"
#include "produce_operation.h"

namespace moldau::api {
namespace {

/// The one client that may write to the broker's own topics, as in Kafka.
constexpr std::string_view admin_client_id = "__admin_client";
/// A partition of a Produce takes several times in memory what its element of the decoded request does.
constexpr std::size_t max_array_bytes = max_request_array_bytes / 8;

/// Without a codec, the time of a validation is in proportion to the size of the batch.
bool needs_codec(ByteView records, const replication::Partition& partition) {
    if (records.size() < protocol::batch_layout::header_bytes) return false;
    return protocol::BatchView(records).codec() != protocol::Codec::none || partition.recompresses();
}

}  // namespace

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
    if (acks_ == acks_of_all) lent_frame_ = LentFrame::take(shell_, raw_);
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

replication::AppendOutcome ProduceOperation::refusal(const ProduceRequest& request) {
    AppendOutcome refused = check_transaction(request);
    if (refused.error == ErrorCode::none && (acks_ < -1 || acks_ > 1)) refused.error = ErrorCode::invalid_required_acks;
    return refused;
}

replication::AppendOutcome ProduceOperation::check_transaction(const ProduceRequest& request) {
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

void produce(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    std::make_shared<ProduceOperation>(shell, std::move(request), std::move(done))->start();
}

}  // namespace moldau::api
