// What a partition's leader requires of producers: sequences, epochs and transactions.

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/same_records.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {
namespace {

using protocol::AppendOrigin;
using protocol::BatchView;
using protocol::ErrorCode;
using storage::ProducerEntry;
using storage::ProducerOrigin;
using storage::ProducerVerdict;

/// Whether `batch` continues a transaction, which the coordinator has confirmed then.
bool is_in_transaction(const ProducerEntry* known, const BatchView& batch) {
    return known != nullptr && known->in_transaction() && known->epoch == batch.producer_epoch();
}

/// A guard changes nothing: the batch is here already, or its producer was replaced.
bool is_final(ProducerVerdict verdict) {
    return verdict == ProducerVerdict::duplicate || verdict == ProducerVerdict::invalid_producer_epoch;
}

/// Returns how far `sequence` is ahead of `expected`. Sequences wrap around at 2^31, so the farther half is negative.
std::int64_t sequence_lead(std::int32_t sequence, std::int32_t expected) {
    constexpr std::int64_t sequences = std::int64_t{1} << 31;
    const std::int64_t distance = (std::int64_t{sequence} - expected + sequences) % sequences;
    return distance < sequences / 2 ? distance : distance - sequences;
}

/// Whether `batch` has sequences of a stored batch, without being a possible retry of it. At an abort, librdkafka drops
/// the batches that wait for a retry, even stored ones, and gives their sequences to new records.
bool reuses_sequences(const ProducerEntry& known, const BatchView& batch) {
    return std::ranges::any_of(known.batches(), [&](const storage::ProducerBatch& stored) {
        if (sequence_lead(batch.base_sequence(), stored.last_sequence) > 0) return false;
        if (!known.in_transaction() || stored.last_offset < known.current_txn_first_offset) return true;
        if (sequence_lead(batch.last_sequence(), stored.first_sequence()) < 0) return false;
        return batch.base_sequence() != stored.first_sequence() || batch.last_sequence() != stored.last_sequence;
    });
}

/// Returns the first batch that ends at `offset` or later; empty if it cannot be read.
Bytes read_batch(storage::Log& log, Offset offset) {
    const auto slice = log.read({.from = offset, .up_to = log.log_end(), .at_least_one = true});
    if (!slice || !slice->file) return {};
    Bytes stored(slice->size_bytes);
    if (!slice->file->read_at(stored, slice->position)) return {};
    return protocol::parse_batch(stored).status == protocol::BatchStatus::whole ? stored : Bytes();
}

/// How a batch relates to the stored one whose sequences it has.
enum class Likeness : std::uint8_t { retry, other_records, unknown };

Likeness retry_if(bool is_retry) {
    return is_retry ? Likeness::retry : Likeness::other_records;
}

/// Decides by what is left of a batch that this replica has never seen whole.
Likeness compare_remains(const BatchView& batch, const storage::ProducerBatch& original) {
    // After a refusal the producer aborts its transaction, which is right in either case.
    if (batch.is_transactional()) return Likeness::other_records;
    if (batch.base_sequence() != 0) return Likeness::retry;
    // `original.timestamp` is the largest one that compaction has left.
    const bool has_other_times =
        batch.timestamp_type() == protocol::TimestampType::create_time &&
        (original.timestamp < batch.base_timestamp() || original.timestamp > batch.max_timestamp());
    return has_other_times ? Likeness::other_records : Likeness::unknown;
}

/// Returns the codec of `original` if it had the header of `batch`, apart from the codec and the type of timestamps.
/// The topic's settings determine these two, and may have changed since.
std::optional<protocol::Codec> codec_if_same_header(const storage::ProducerBatch& original, const BatchView& batch) {
    namespace layout = protocol::batch_layout;
    constexpr unsigned set_by_topic = layout::codec_mask | layout::log_append_time_bit;
    const ByteView sent = batch.bytes().first(layout::header_bytes);
    Bytes header(sent.begin(), sent.end());
    for (unsigned bits = 0; bits <= set_by_topic; ++bits) {
        const auto attributes = static_cast<std::uint16_t>((batch.attributes() & ~set_by_topic) | bits);
        store_big_endian(&header[layout::attributes], attributes);
        const BatchView variant(header);
        if (variant.codec() && protocol::has_header(variant, original.checksum, original.timestamp))
            return variant.codec();
    }
    return std::nullopt;
}

/// Decides for a batch that lacks the checksum of `original`. The checksum covers the records as they were compressed.
Likeness compare_headers(const storage::ProducerBatch& original, const BatchView& batch, bool recompresses) {
    const std::optional<protocol::Codec> codec = codec_if_same_header(original, batch);
    if (!codec) return Likeness::other_records;
    const bool has_other_codec = codec != batch.codec();
    if (has_other_codec && batch.base_sequence() != 0) return Likeness::retry;
    // The topic's level of compression may have changed.
    const bool may_be_retry = has_other_codec || (recompresses && codec != protocol::Codec::none);
    return may_be_retry && !batch.is_transactional() ? Likeness::unknown : Likeness::other_records;
}

// Clients that reuse sequences begin at 0, and a heartbeat differs from its predecessor only in its timestamp. In later
// batches timestamps do not count, because sarama stamps a retry again.
Likeness compare_with(const storage::ProducerBatch& original, const BatchView& batch, storage::Log& log,
                      protocol::Decompressor& decompressor, bool recompresses) {
    const bool is_first = batch.base_sequence() == 0;
    if (protocol::has_checksum(batch, original.checksum) && (!is_first || codec_if_same_header(original, batch)))
        return Likeness::retry;
    // A client may have stamped or compressed the same records again.
    const Bytes bytes = original.last_offset < log.log_start() ? Bytes() : read_batch(log, original.last_offset);
    const BatchView stored = protocol::parse_batch(bytes).batch;
    const std::int32_t kept = !bytes.empty() && stored.last_offset() == original.last_offset ? stored.count() : 0;
    if (kept > 0 && !protocol::has_records_of(batch, stored, decompressor)) return Likeness::other_records;
    if (kept == batch.count() && !is_first) return Likeness::retry;
    if (kept == batch.count() && !stored.has_delete_horizon())
        return retry_if(batch.base_timestamp() == stored.base_timestamp());
    if (original.checksum != protocol::RecordsChecksum::unknown) return compare_headers(original, batch, recompresses);
    if (kept == batch.count() && batch.timestamp_type() == protocol::TimestampType::create_time)
        return retry_if(batch.max_timestamp() == original.timestamp);
    return compare_remains(batch, original);
}

}  // namespace

VerificationGuard Partition::begin_verification(ByteView records, std::int16_t transaction_version) {
    // A leader that is cut off would not reach the coordinator, and clients retry that error at the same broker.
    if (check_serving(no_leader_epoch) != ErrorCode::none) return no_guard;
    if (transaction_version < 2 && !config_.verifies_transactions) return no_guard;
    const protocol::ParsedBatch parsed = protocol::parse_batch(records);
    if (parsed.status != protocol::BatchStatus::whole || !parsed.batch.is_transactional()) return no_guard;
    const BatchView& batch = parsed.batch;
    if (is_in_transaction(log_->producers().find(batch.producer_id()), batch)) return no_guard;
    if (is_final(log_->producers().check(batch, ProducerOrigin::client).verdict)) return no_guard;
    return guards_.begin(batch, transaction_version, tools_.shard.clock().wall_time());
}

storage::ProducerCheck Partition::check_producer(const BatchView& batch, const AppendRequest& request) const {
    const storage::ProducerState& producers = log_->producers();
    if (request.origin != AppendOrigin::client)
        return producers.check(batch, ProducerOrigin::coordinator, request.transaction_version);
    const storage::ProducerCheck check = producers.check(batch, ProducerOrigin::client);
    const ProducerEntry* known = producers.find(batch.producer_id());
    // Taken for a duplicate, new records would be lost. franz-go reuses sequences after it has purged a topic. In a
    // transaction, the original may be a dropped batch that arrived late.
    const bool is_verified = batch.is_transactional() && config_.verifies_transactions;
    const bool compares = check.is_earlier || is_verified || !batch.is_transactional();
    if (check.verdict == ProducerVerdict::duplicate && compares &&
        ((is_verified && reuses_sequences(*known, batch)) ||
         compare_with(check.original, batch, *log_, tools_.decompressor, recompresses()) != Likeness::retry))
        return {ProducerVerdict::out_of_order_sequence};
    if (!batch.is_transactional()) return check;
    if (is_final(check.verdict) || is_in_transaction(known, batch)) return check;
    const ProducerVerdict begins = guards_.check(batch, request.guard, known, config_.verifies_transactions);
    return begins == ProducerVerdict::ok ? check : storage::ProducerCheck{begins};
}

void Partition::on_refusal(ByteView records, ErrorCode error) {
    if (!protocol::is_retriable(error)) return;
    const protocol::ParsedBatch parsed = protocol::parse_batch(records);
    if (parsed.status == protocol::BatchStatus::whole && parsed.batch.has_producer_id())
        gaps_.on_refusal(parsed.batch.producer_id(), tools_.shard.now());
}

AppendOutcome Partition::refuse_for_now(ByteView records, AppendOutcome outcome) {
    on_refusal(records, outcome.error);
    return outcome;
}

bool Partition::comes_early(const BatchView& batch) {
    if (!batch.has_producer_id() || batch.base_sequence() <= 0) return false;
    const ProducerEntry* known = log_->producers().find(batch.producer_id());
    if (known != nullptr && known->epoch > batch.producer_epoch()) return false;
    const bool continues = known != nullptr && known->epoch == batch.producer_epoch() && known->count > 0;
    const std::int32_t expected = continues ? protocol::sequence_after(known->last_sequence(), 1) : 0;
    if (sequence_lead(batch.base_sequence(), expected) <= 0) return false;
    return gaps_.admit(batch.producer_id(), continues ? known->batches().back().last_offset : no_offset,
                       tools_.shard.now());
}

AppendOutcome Partition::append_marker(const TransactionEnd& end) {
    // A needless marker would make the log differ from its counterpart in the other cluster.
    const ProducerEntry* known = log_->producers().find(end.producer_id);
    const bool is_needless =
        config_.access.is_foreign() ||
        (config_.access.writer == Access::Writer::open_transactions && (known == nullptr || !known->in_transaction()));
    if (!is_needless || check_leading(no_leader_epoch) != ErrorCode::none) return write_marker(end, true);
    // In a frozen topic an earlier try may have written it, and that one may not be committed yet.
    if (config_.access.is_foreign()) return {.end = core_.acknowledged_end()};
    flush_unawaited();
    return {.end = log_->log_end()};
}

AppendOutcome Partition::write_marker(const TransactionEnd& end, bool acks_all) {
    Bytes marker = protocol::end_transaction_batch(
        {.producer_id = end.producer_id, .producer_epoch = end.producer_epoch},
        {.commit = end.commit, .coordinator_epoch = end.coordinator_epoch}, tools_.shard.clock().wall_time());
    // Alone, only acks=all waits for the disk. With followers it would fail below min.insync.replicas.
    return append(marker, {.acks_all = acks_all || followers_.is_alone(),
                           .origin = AppendOrigin::coordinator,
                           .transaction_version = end.transaction_version});
}

AppendOutcome Partition::refuse_producer(ProducerVerdict verdict, const BatchView& batch, Offset log_start) const {
    const ProducerEntry* known = log_->producers().find(batch.producer_id());
    const auto refused = [&](ErrorCode error, std::string message) {
        return AppendOutcome{.error = error, .message = std::move(message), .log_start = log_start};
    };
    switch (verdict) {
        case ProducerVerdict::out_of_order_sequence:
            // Success could lose the records. On the usual code, and on most others, clients would send them again.
            if (const auto check = log_->producers().check(batch, ProducerOrigin::client);
                check.verdict == ProducerVerdict::duplicate &&
                compare_with(check.original, batch, *log_, tools_.decompressor, recompresses()) == Likeness::unknown)
                return refused(ErrorCode::producer_fenced,
                               fmt::format("producer {} has sent its sequence {} before, and too little is left of "
                                           "that batch to tell whether this one repeats it; create a new producer",
                                           batch.producer_id(), batch.base_sequence()));
            // On this code librdkafka aborts and takes a new epoch. The usual one would end the producer.
            if (config_.verifies_transactions && batch.is_transactional() && known != nullptr &&
                known->epoch == batch.producer_epoch() &&
                (reuses_sequences(*known, batch) ||
                 log_->producers().check(batch, ProducerOrigin::client).verdict == ProducerVerdict::duplicate))
                return refused(ErrorCode::unknown_producer_id,
                               fmt::format("producer {} has used sequence {} for other records; abort the transaction "
                                           "(transaction.partition.verification.enable)",
                                           batch.producer_id(), batch.base_sequence()));
            return refused(
                ErrorCode::out_of_order_sequence_number,
                fmt::format("producer {} sent sequence {}, {} was expected", batch.producer_id(), batch.base_sequence(),
                            known && known->epoch == batch.producer_epoch()
                                ? protocol::sequence_after(known->last_sequence(), 1)
                                : 0));
        case ProducerVerdict::invalid_txn_state:
            return refused(
                ErrorCode::invalid_txn_state,
                batch.is_transactional()
                    ? fmt::format("the transaction of producer {} does not include this partition", batch.producer_id())
                    : fmt::format("producer {} has an open transaction here and sent records outside of it",
                                  batch.producer_id()));
        case ProducerVerdict::transaction_coordinator_fenced:
            return refused(ErrorCode::transaction_coordinator_fenced,
                           fmt::format("a newer coordinator, of epoch {}, has ended transactions of producer {} here",
                                       known ? known->coordinator_epoch : -1, batch.producer_id()));
        default:
            return refused(ErrorCode::invalid_producer_epoch,
                           fmt::format("producer {} sent epoch {}, it is at {}", batch.producer_id(),
                                       batch.producer_epoch(), known ? known->epoch : no_producer_epoch));
    }
}

}  // namespace moldau::replication
