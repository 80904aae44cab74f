// The leader's appends, and the waits for their acknowledgement.

#include <utility>

#include <moldau/base/log.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/file_in_memory.h>

namespace moldau::replication {
namespace {

using protocol::ErrorCode;

constexpr std::size_t max_copied_batch_bytes = 2048;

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
    if (config_.access.writer == Access::Writer::source && leading_) return refuse_read_only();
    if (const ErrorCode error = check_serving(no_leader_epoch); error != ErrorCode::none)
        return refuse_for_now(records, {.error = error});
    // The settings of a promotion arrive before its leader epoch.
    if (leads_copy_ || !abort_foreign_transactions())
        return refuse_for_now(records, {.error = ErrorCode::not_leader_or_follower});
    // It was elected right after a truncation. Clients retry.
    if (log_->has_unsynced_truncation()) return refuse_for_now(records, {.error = ErrorCode::not_leader_or_follower});
    const Offset log_start = log_->log_start();
    const bool may_use_reserve = is_internal_ || request.origin != protocol::AppendOrigin::client;
    if (!tools_.directory->has_room(may_use_reserve, records.size()))
        return refuse_for_now(records,
                              refuse(ErrorCode::kafka_storage_error,
                                     "the disk is full; free space, and appends go on by themselves", log_start));
    const Timestamp now = tools_.shard.clock().wall_time();
    const Offset first = log_->log_end();
    const protocol::AppendContext context{.next_offset = first,
                                          .leader_epoch = stamped_epoch_,
                                          .now = now,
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
                .log_start = refused.is_content ? log_start : no_offset};
    }
    const protocol::BatchView batch = validated->batch();
    if (const auto limit = static_cast<std::size_t>(log_->config().segment_bytes); batch.size_bytes() > limit)
        return refuse(ErrorCode::record_list_too_large,
                      fmt::format("the record batch has {} bytes, segment.bytes is {}", batch.size_bytes(), limit));
    const storage::ProducerCheck check = check_producer(batch, request);
    if (check.verdict == storage::ProducerVerdict::duplicate) {
        const Offset end = check.original.last_offset + 1;
        // The original may have come with acks=1, and nobody has waited for the disk yet.
        if (request.acks_all && core_.acknowledged_end() < end) tools_.flusher.flush_now(*log_);
        return {.base_offset = check.original.first_offset(),
                .log_append_time = check.original.timestamp,  // as Kafka answers
                .log_start = log_start,
                .end = end};
    }
    if (request.veto != nullptr) return refuse_for_now(records, *request.veto);
    if (tools_.is_leaving && request.origin == protocol::AppendOrigin::client && !followers_.is_alone())
        return refuse_for_now(records, {.error = ErrorCode::not_leader_or_follower});
    if (config_.access.writer == Access::Writer::open_transactions && !batch.is_control()) return refuse_read_only();
    // Not for what is here already: producers would take it as not stored, and may send it again as new records.
    if (request.acks_all && !followers_.has_enough(config_.min_insync_replicas))
        return refuse_for_now(records, refuse(ErrorCode::not_enough_replicas,
                                              fmt::format("fewer replicas are in sync than min.insync.replicas={}",
                                                          config_.min_insync_replicas),
                                              log_start));
    // Producers take this for the loss of records, and end. They may have sent those to the next leader.
    const bool has_wrong_sequence = check.verdict == storage::ProducerVerdict::out_of_order_sequence ||
                                    check.verdict == storage::ProducerVerdict::reused_sequence;
    if (has_wrong_sequence && !followers_.is_alone() && tools_.may_be_replaced())
        return {.error = ErrorCode::not_leader_or_follower};
    // All clients retry this code, and do not ask for metadata before.
    if (check.leaves_gap && expects_gap(batch))
        return refuse(ErrorCode::not_enough_replicas, "an earlier batch of this producer must be sent again first",
                      log_start);
    if (check.verdict != storage::ProducerVerdict::ok) return refuse_producer(check, batch, log_start);

    followers_.on_append(first);
    const ByteView batches[] = {batch.bytes()};
    const std::size_t segments = log_->segment_count();
    if (const auto appended = log_->append(batches, now); !appended) {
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
    traffic_.received_bytes += batch.size_bytes();
    traffic_.received_records += static_cast<std::uint64_t>(batch.count());
    if (timed_end_ == no_offset) {
        timed_end_ = log_->log_end();
        timed_since_ = tools_.shard.now();
    }
    const Offset end = log_->log_end();
    // A leader that crashed stays eligible, so its disk must hold all that consumers of its successor have seen.
    core_.on_append(first, end, request.acks_all || !followers_.is_alone());
    last_batch_ = {};
    if (!followers_.is_alone() && batch.size_bytes() <= max_copied_batch_bytes) {
        last_batch_.file = std::make_shared<CopiedBatch>(batch.bytes());
        last_batch_.size_bytes = batch.size_bytes();
        last_batch_.first_offset = first;
    }
    follower_waiters_.fire(tools_.shard);
    has_unawaited_tail_ = !core_.wants_flush();
    // As Kafka does: what is not flushed is in a segment or two, whose files stay open until then.
    const bool rolled = log_->segment_count() > segments;
    if (core_.wants_flush() || rolled) {
        tools_.flusher.flush_now(*log_, batches);
    } else {
        tools_.flusher.flush_later(*log_);
    }
    on_progress();
    return {.base_offset = first,
            .log_append_time = validated->log_append_time.value_or(no_timestamp),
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
    if (closed_ == ErrorCode::none && std::exchange(has_unawaited_tail_, false)) tools_.flusher.flush_now(*log_);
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

}  // namespace moldau::replication
