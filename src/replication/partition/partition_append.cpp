// The leader's appends, and the waits for their acknowledgement.

#include <utility>

#include <moldau/base/log.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/file_in_memory.h>

namespace moldau::replication {
namespace {

using protocol::ErrorCode;

constexpr std::size_t max_copied_batch_bytes = 2048;
/// Logs reserve space for the batches that they gather. They must not take the last of the disk for that.
constexpr std::size_t least_room_to_gather = 64 << 20;

class CopiedBatch final : public runtime::FileInMemory {
 public:
    explicit CopiedBatch(ByteView batch) : bytes_(batch.begin(), batch.end()) {}

 private:
    ByteView bytes() const override { return bytes_; }

    const Bytes bytes_;
};

AppendOutcome refuse(ErrorCode error, std::string message, Offset log_start = no_offset) {
    return {.error = error, .message = std::move(message), .log_start = log_start};
}

ErrorCode error_of(const Error& error) {
    switch (error.code) {
        case Errc::no_space:
        case Errc::no_descriptors:
        case Errc::io:
        case Errc::corrupt:
        case Errc::not_found:  // somebody took a file or a directory away
        case Errc::exists:
            return ErrorCode::kafka_storage_error;
        default:
            return ErrorCode::unknown_server_error;
    }
}

}  // namespace

AppendOutcome Partition::append(MutableBytes records, const AppendRequest& request) {
    const bool is_client = request.origin == protocol::AppendOrigin::client;
    const bool is_read_only = config_.access.writer == Access::Writer::source && is_leading();
    const ErrorCode serving = check_serving(no_leader_epoch);
    const bool may_abort = !is_read_only && serving == ErrorCode::none;
    const AppendVerdict admission = admit_request(
        {.is_read_only = is_read_only,
         .serves = serving == ErrorCode::none,
         .has_own_epoch = may_abort && abort_foreign_transactions() && as<role::Leader>() != nullptr,
         .has_unsynced_truncation = log_->has_unsynced_truncation(),
         .has_room = may_abort && tools_.directory->has_room(is_internal_ || !is_client, records.size())});
    if (admission == AppendVerdict::not_serving) return refuse_for_now(records, {.error = serving});
    if (admission != AppendVerdict::append) return refuse_request(admission, records);

    const protocol::AppendContext context{.next_offset = log_->log_end(),
                                          .leader_epoch = as<role::Leader>()->stamped_epoch,
                                          .now = tools_.shard.clock().wall_time(),
                                          .origin = request.origin,
                                          .produce_version = request.produce_version,
                                          .allowance = request.allowance};
    auto validated = request.validated != nullptr ? std::move(*request.validated)
                                                  : tools_.validator.validate(records, config_.validator, context);
    if (validated && request.validated != nullptr) validated->place(context);
    if (!validated) {
        auto& refused = validated.error();
        return {.error = static_cast<ErrorCode>(refused.error),
                .message = std::move(refused.message),
                .record_errors = std::move(refused.record_errors),
                .log_start = refused.is_content ? log_->log_start() : no_offset};
    }
    const protocol::BatchView batch = validated->batch();
    const storage::ProducerCheck check = check_producer(batch, request);
    BatchFacts facts = facts_of(batch, check, request);
    // Asking about a gap records it, so that is done only when nothing else decides.
    if (judge_batch(facts) == AppendVerdict::gap) facts.leaves_gap = expects_gap(batch);
    switch (const AppendVerdict verdict = judge_batch(facts)) {
        case AppendVerdict::append:
            return write(records, *validated, request.acks_all, context.now, request.owner);
        case AppendVerdict::duplicate:
            return repeat_outcome(check.original, request.acks_all);
        case AppendVerdict::too_large:
            return refuse(ErrorCode::record_list_too_large,
                          fmt::format("the record batch has {} bytes, segment.bytes is {}", batch.size_bytes(),
                                      log_->config().segment_bytes));
        case AppendVerdict::vetoed:
            return refuse_for_now(records, *request.veto);
        case AppendVerdict::wrong_producer:
            return refuse_producer(check, batch, log_->log_start());
        default:
            return refuse_request(verdict, records);
    }
}

BatchFacts Partition::facts_of(const protocol::BatchView& batch, const storage::ProducerCheck& check,
                               const AppendRequest& request) const {
    using storage::ProducerVerdict;
    const bool has_wrong_sequence =
        check.verdict == ProducerVerdict::out_of_order_sequence || check.verdict == ProducerVerdict::reused_sequence;
    const bool is_replicated = !followers().is_alone();
    return {.is_too_large = batch.size_bytes() > static_cast<std::size_t>(log_->config().segment_bytes),
            .is_duplicate = check.verdict == ProducerVerdict::duplicate,
            .is_vetoed = request.veto != nullptr,
            .is_leaving = tools_.is_leaving && request.origin == protocol::AppendOrigin::client && is_replicated,
            .is_frozen = config_.access.writer == Access::Writer::open_transactions && !batch.is_control(),
            .lacks_replicas = request.acks_all && !followers().has_enough(config_.min_insync_replicas),
            .doubts_sequence = has_wrong_sequence && is_replicated && tools_.may_be_replaced(),
            .leaves_gap = check.leaves_gap,
            .breaks_producer_rule = check.verdict != ProducerVerdict::ok,
            .awaits_deletion = config_.awaits_deletion && !batch.is_control()};
}

AppendOutcome Partition::refuse_request(AppendVerdict verdict, ByteView records) {
    const auto retry_with = [&](ErrorCode error, std::string message) {
        return refuse_for_now(records, refuse(error, std::move(message), log_->log_start()));
    };
    switch (verdict) {
        case AppendVerdict::read_only:
            return refuse_read_only();
        case AppendVerdict::disk_full:
            return retry_with(ErrorCode::kafka_storage_error,
                              "the disk is full; free space, and appends go on by themselves");
        case AppendVerdict::too_few_replicas:
            return retry_with(
                ErrorCode::not_enough_replicas,
                fmt::format("fewer replicas are in sync than min.insync.replicas={}", config_.min_insync_replicas));
        case AppendVerdict::gap:  // All clients retry this code, and do not ask for metadata before.
            return refuse(ErrorCode::not_enough_replicas, "an earlier batch of this producer must be sent again first",
                          log_->log_start());
        case AppendVerdict::doubtful_leader:
            return {.error = ErrorCode::not_leader_or_follower};
        default:
            return refuse_for_now(records,
                                  {.error = ErrorCode::not_leader_or_follower, .awaits_successor = tools_.is_leaving});
    }
}

AppendOutcome Partition::repeat_outcome(const storage::ProducerBatch& original, bool acks_all) {
    const Offset end = original.last_offset + 1;
    // The original may still wait for its flush, but this retry is acknowledged at once.
    if (!acks_all) log_->write_gathered();
    if (log_->failure()) return {.error = ErrorCode::kafka_storage_error};
    // The original may have come with acks=1, and nobody has waited for the disk yet.
    if (acks_all && core_.acknowledged_end() < end) tools_.flusher.flush_now(*log_);
    return {.base_offset = original.first_offset(),
            .log_append_time = original.timestamp,  // as Kafka answers
            .log_start = log_->log_start(),
            .end = end};
}

AppendOutcome Partition::write(ByteView records, const protocol::ValidatedBatch& validated, bool acks_all,
                               Timestamp now, const storage::BufferOwner& owner) {
    const protocol::BatchView batch = validated.batch();
    const Offset log_start = log_->log_start();
    const Offset first = log_->log_end();
    followers().on_append(first);
    const ByteView batches[] = {batch.bytes()};
    const std::size_t segments = log_->files().segment_count();
    // Nobody learns of such a batch before its flush, except by reading it. A recompressed one has another buffer.
    const bool may_gather = acks_all && config_.flush_before_commit && batch.bytes().data() == records.data() &&
                            tools_.directory->has_room(false, least_room_to_gather);
    if (const auto appended = may_gather ? log_->append(batches, now, owner) : log_->append(batches, now); !appended) {
        log::warn("cannot append to {}-{}: {}", log_->name().topic, log_->name().partition, appended.error().message);
        if (log_->failure()) {
            on_durable();
        } else if (log_->needs_flush()) {
            tools_.flusher.flush_later(*log_);
        }
        return refuse_for_now(records, refuse(error_of(appended.error()), appended.error().message, log_start));
    }
    if (batch.is_transactional()) guards_.on_append(batch);
    tools_.directory->note_appended(batch.size_bytes(), tools_.unreported_bytes);
    traffic.received_bytes += batch.size_bytes();
    traffic.received_records += static_cast<std::uint64_t>(batch.count());
    if (timed_end_ == no_offset) {
        timed_end_ = log_->log_end();
        timed_since_ = tools_.shard.now();
    }
    const Offset end = log_->log_end();
    // A leader that crashed stays eligible, so its disk must hold all that consumers of its successor have seen.
    core_.on_append(first, end, acks_all || !followers().is_alone());
    last_batch_ = {};
    if (!followers().is_alone() && batch.size_bytes() <= max_copied_batch_bytes) {
        last_batch_.file = std::make_shared<CopiedBatch>(batch.bytes());
        last_batch_.size_bytes = batch.size_bytes();
        last_batch_.first_offset = first;
    }
    follower_waiters_.fire(tools_.shard);
    has_unawaited_tail_ = !core_.wants_flush();
    // As Kafka does: what is not flushed is in a segment or two, whose files stay open until then.
    const bool rolled = log_->files().segment_count() > segments;
    if (core_.wants_flush() || rolled) {
        tools_.flusher.flush_now(*log_, batches);
    } else {
        tools_.flusher.flush_later(*log_);
    }
    on_progress();
    return {.base_offset = first,
            .log_append_time = validated.log_append_time.value_or(no_timestamp),
            .log_start = log_start,
            .end = end};
}

void Partition::when_acknowledged(Offset end, std::move_only_function<void(ErrorCode)> done) {
    if (core_.acknowledged_end() >= end) return done(ErrorCode::none);
    if (const ErrorCode error = check_leading(no_leader_epoch); error != ErrorCode::none) return done(error);
    if (is_cut_off() && !is_internal_) return done(ErrorCode::not_leader_or_follower);
    ack_waiters_.emplace(end, std::move(done));
}

void Partition::flush_unawaited() {
    if (!is_closed() && std::exchange(has_unawaited_tail_, false)) tools_.flusher.flush_now(*log_);
}

runtime::Task<ErrorCode> Partition::acknowledged(Offset end) {
    co_return co_await runtime::async<ErrorCode>([this, end](runtime::Handler<ErrorCode> tell) {
        when_acknowledged(end, [tell = std::move(tell)](ErrorCode error) mutable { std::move(tell)(error); });
    });
}

runtime::Task<ErrorCode> Partition::acknowledged_by(Offset end, runtime::TimePoint deadline) {
    struct Outcome {
        explicit Outcome(runtime::Shard& shard) : changed(shard) {}
        std::optional<ErrorCode> error;
        runtime::Signal changed;
    };
    const auto outcome = std::make_shared<Outcome>(tools_.shard);
    when_acknowledged(end, [outcome](ErrorCode error) {
        outcome->error = error;
        outcome->changed.notify_all();
    });
    if (!outcome->error) co_await outcome->changed.wait(deadline);
    co_return outcome->error.value_or(ErrorCode::request_timed_out);
}

AppendOutcome Partition::refuse_read_only() const {
    const bool is_frozen = config_.access.writer == Access::Writer::open_transactions;
    return {.error = ErrorCode::policy_violation,
            .message = fmt::format("the topic is read-only, because it is {} mirror '{}'",
                                   is_frozen ? "frozen for a switch to the source of" : "a copy in", config_.mirror)};
}

}  // namespace moldau::replication
