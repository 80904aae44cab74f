#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include <moldau/coordinator/partition_log.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/compression.h>
#include <moldau/protocol/message_set.h>
#include <moldau/protocol/messages/produce.h>

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::size_t piece_bytes = 1 << 20;
constexpr runtime::Chore loading_coordinator{"loading a coordinator", std::chrono::microseconds(2)};
/// Of a compressed batch of the broker's own topics.
constexpr std::size_t max_section_bytes = 256 << 20;

/// In a batch: its own size, deltas, sizes of key and value, no headers around what it holds.
std::size_t most_bytes_of(const Record& record) {
    return record.key.size() + (record.value ? record.value->size() : 0) + 32;
}

class Replayer {
 public:
    explicit Replayer(const PartitionLog::Reader& reader) : reader_(reader) {}

    Result<> replay(const protocol::BatchView& batch) {
        if (!batch.crc_ok()) return fail(Errc::corrupt, "a batch with a wrong CRC");
        const auto codec = batch.codec();
        if (!codec) return fail(Errc::corrupt, "a batch of an unknown codec");
        MOLDAU_TRY(section, decompressor_.decompress(*codec, batch.records(), max_section_bytes));
        protocol::RecordIterator records(section, batch.count());
        for (protocol::RecordView record; records.next(record);) {
            if (batch.is_control()) {
                if (const auto marker = protocol::end_transaction_marker_of(record))
                    MOLDAU_CHECK(reader_.on_marker(batch.producer_id(), marker->commit));
            } else {
                const LogEntry entry{.offset = batch.base_offset() + record.offset_delta,
                                     .written_at = protocol::timestamp_of(batch, record),
                                     .transaction = batch.is_transactional() ? batch.producer_id() : no_producer_id};
                MOLDAU_CHECK(reader_.on_record(entry, record));
            }
        }
        if (!records.damage().empty()) return fail(Errc::corrupt, std::string(records.damage()));
        decompressor_.release_excess();
        return {};
    }

 private:
    const PartitionLog::Reader& reader_;
    protocol::Decompressor decompressor_;
};

Result<Bytes> read_piece(replication::ReadOutcome& outcome) {
    outcome.check();
    if (outcome.error != ErrorCode::none)
        return fail(Errc::corrupt, fmt::format("its records cannot be read: {}", outcome.error));
    Bytes piece(outcome.records->size_bytes);
    MOLDAU_TRY(read, outcome.records->file->read_at(piece, outcome.records->position));
    piece.resize(read);
    return piece;
}

}  // namespace

std::string PartitionLog::name() const {
    const storage::TopicPartition& name = partition_->log().name();
    return fmt::format("{}-{}", name.topic, name.partition);
}

Task<Result<Offset>> PartitionLog::load(Reader reader) {
    const Offset end = partition_->log().log_end();
    Replayer replayer(reader);
    Offset at = partition_->log().log_start();
    while (at < end) {
        auto outcome = partition_->read({.offset = at,
                                         .max_bytes = piece_bytes,
                                         .at_least_one = true,
                                         .isolation = replication::Isolation::log_end},
                                        nullptr);
        if (outcome.error == ErrorCode::not_leader_or_follower)
            co_return fail(Errc::closed, fmt::format("{} is not led any more", name()));
        if (outcome.error != ErrorCode::none || !outcome.records)
            co_return fail(Errc::io, fmt::format("{} at offset {}: {}", name(), at, outcome.error));
        const Result<Bytes> piece =
            co_await runtime::run_blocking(disk_, shard(), [&outcome] { return read_piece(outcome); });
        if (!piece) co_return std::unexpected(piece.error());
        const Offset before = at;
        protocol::StoredBatchIterator batches(*piece, max_section_bytes);
        for (protocol::BatchView batch; batches.next(batch) && at < end;) {
            if (batch.next_offset() <= at) continue;
            if (auto replayed = replayer.replay(batch); !replayed)
                co_return std::unexpected(std::move(replayed).error().within(
                    fmt::format("{}, batch at offset {}", name(), batch.base_offset())));
            at = batch.next_offset();
            if (shard().charge(loading_coordinator, static_cast<std::size_t>(batch.count())))
                co_await runtime::next_slice(shard());
        }
        if (at == before)
            co_return fail(Errc::corrupt, fmt::format("{} at offset {}: {}", name(), at, batches.stopped_at().reason));
    }
    co_return end;
}

std::size_t PartitionLog::count_that_fits(std::span<const Record> records) const {
    const std::size_t limit = partition_->max_batch_bytes();
    std::size_t bytes = protocol::batch_layout::records;
    std::size_t count = 0;
    for (const Record& record : records) {
        bytes += most_bytes_of(record);
        if (bytes > limit) break;
        ++count;
    }
    return std::max<std::size_t>(count, 1);
}

std::expected<Offset, ErrorCode> PartitionLog::append(std::span<const Record> records, Timestamp now,
                                                      const std::optional<Producer>& transaction, bool is_awaited) {
    std::size_t bytes_needed = protocol::batch_layout::records;
    for (const Record& record : records) bytes_needed += most_bytes_of(record);
    // What no batch can hold; the partition knows what it takes below that.
    if (bytes_needed > std::numeric_limits<std::int32_t>::max()) return std::unexpected(ErrorCode::message_too_large);
    protocol::BatchOptions options;
    if (transaction) {
        options.producer_id = transaction->id;
        options.producer_epoch = transaction->epoch;
        options.transactional = true;
    }
    protocol::BatchBuilder batch(options);
    for (const Record& record : records) {
        protocol::RecordToWrite written{.timestamp = now, .key = record.key};
        if (record.value) written.value = *record.value;
        batch.append(written);
    }
    Bytes bytes = batch.finish();
    const auto appended = partition_->append(bytes, {.acks_all = is_awaited,
                                                     .produce_version = protocol::ProduceRequest::max_version,
                                                     .origin = protocol::AppendOrigin::coordinator});
    if (appended.error != ErrorCode::none) return std::unexpected(appended.error);
    return appended.end;
}

std::expected<Offset, ErrorCode> PartitionLog::append_marker(const replication::TransactionEnd& end) {
    const auto appended = partition_->append_marker(end);
    if (appended.error != ErrorCode::none) return std::unexpected(appended.error);
    return appended.end;
}

}  // namespace moldau::coordinator
