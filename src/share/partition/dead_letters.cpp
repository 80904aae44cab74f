// Writes the dead letters of a share partition (KIP-1191). A record is stored as archiving first, then its letter is
// produced, then it is stored as archived. The next leader resumes, so a letter can be written twice but is not lost.

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/message_set.h>
#include <moldau/runtime/backoff.h>
#include <moldau/share/share_partition.h>

#include "timeouts.h"

namespace moldau::share {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::int64_t letters_per_round = 500;
/// A batch of letters ends before it would exceed this size. A larger letter is sent alone.
constexpr std::size_t letter_batch_bytes = 128 << 10;
constexpr std::size_t copy_read_bytes = 256 << 10;
constexpr std::size_t max_decompressed_bytes = 32 << 20;
/// A round ends early once its copies take so much memory.
constexpr std::size_t max_copied_bytes = 4 << 20;

struct RecordCopy {
    std::optional<Bytes> key;
    std::optional<Bytes> value;
};

struct Copies {
    std::map<Offset, RecordCopy> records{};
    Offset end;  ///< all wanted records before it were looked for
};

std::optional<Bytes> copy_of(const std::optional<ByteView>& bytes) {
    if (!bytes) return std::nullopt;
    return Bytes(bytes->begin(), bytes->end());
}

bool contains(const std::vector<DeadRange>& ranges, Offset offset) {
    const auto range = std::ranges::upper_bound(ranges, offset, {}, &DeadRange::end);
    return range != ranges.end() && range->first <= offset;
}

/// Copies the wanted records of one read. Waits for the device.
Result<Copies> copy_records(replication::ReadOutcome outcome, const std::vector<DeadRange>& wanted) {
    outcome.check();
    if (!outcome.records) return fail(Errc::io, fmt::format("the log has no records there: {}", outcome.error));
    Bytes bytes(outcome.records->size_bytes);
    MOLDAU_TRY(read, outcome.records->file->read_at(bytes, outcome.records->position));
    bytes.resize(read);
    Copies copies{.end = wanted.front().first};
    std::size_t copied_bytes = 0;
    protocol::Decompressor decompressor;
    protocol::StoredBatchIterator batches(bytes, max_decompressed_bytes);
    for (protocol::BatchView batch;
         copied_bytes < max_copied_bytes && copies.end < wanted.back().end && batches.next(batch);) {
        copies.end = std::max(copies.end, batch.next_offset());
        const auto codec = batch.codec();
        if (!codec) continue;
        const auto section = decompressor.decompress(*codec, batch.records(), max_decompressed_bytes);
        if (!section) continue;  // its letters have only headers
        protocol::RecordIterator records(*section, batch.count());
        for (protocol::RecordView record; records.next(record);) {
            const Offset offset = batch.base_offset() + record.offset_delta;
            if (!contains(wanted, offset)) continue;
            copies.records[offset] = {copy_of(record.key), copy_of(record.value)};
            copied_bytes += record.key.value_or(ByteView()).size() + record.value.value_or(ByteView()).size();
        }
    }
    if (copies.end == wanted.front().first) return fail(Errc::corrupt, std::string(batches.stopped_at().reason));
    return copies;
}

struct LetterBatch {
    Bytes bytes;
    std::int64_t count = 0;
};

/// `source`: the partition of the records.
std::vector<LetterBatch> write_letters(const std::string& group, const storage::TopicPartition& source,
                                       const std::vector<DeadRange>& ranges, const Copies& copies, Timestamp now) {
    std::vector<LetterBatch> batches;
    std::optional<protocol::BatchBuilder> builder;
    const auto finish = [&] {
        const std::int64_t count = builder->count();
        batches.push_back({builder->finish(), count});
        builder.reset();
    };
    const std::string partition = std::to_string(source.partition.value());
    for (const DeadRange& range : ranges) {
        const std::string count = std::to_string(range.count);
        const std::string_view cause =
            range.was_rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
        for (Offset offset = range.first; offset < range.end; ++offset) {
            const std::string offset_text = std::to_string(offset.value());
            const std::array<protocol::HeaderView, 6> headers{{{"__dlq.errors.topic", bytes_of(source.topic)},
                                                               {"__dlq.errors.partition", bytes_of(partition)},
                                                               {"__dlq.errors.offset", bytes_of(offset_text)},
                                                               {"__dlq.errors.group", bytes_of(group)},
                                                               {"__dlq.errors.delivery.count", bytes_of(count)},
                                                               {"__dlq.errors.message", bytes_of(cause)}}};
            protocol::RecordToWrite letter{.timestamp = now, .headers = headers};
            if (const auto copy = copies.records.find(offset); copy != copies.records.end()) {
                if (copy->second.key) letter.key = *copy->second.key;
                if (copy->second.value) letter.value = *copy->second.value;
            }
            const std::size_t size_bytes = protocol::BatchBuilder::record_size_bound(letter);
            if (builder && builder->size_bytes() + size_bytes > letter_batch_bytes) finish();
            if (!builder) builder.emplace(protocol::BatchOptions());
            builder->append(letter);
        }
    }
    if (builder) finish();
    return batches;
}

}  // namespace

Task<void> SharePartition::write_dead_letters([[maybe_unused]] std::shared_ptr<SharePartition> self,
                                              [[maybe_unused]] runtime::Gate::Hold hold) {
    while (phase_ == Phase::active) {
        std::vector<DeadRange> ranges = deliveries_->dead_ranges(letters_per_round);
        if (ranges.empty()) break;
        // Without the stored state the next leader could deliver a record that has a letter.
        const std::uint64_t write = begun_writes_ + (deliveries_->has_changes() ? 1 : 0);
        while (phase_ == Phase::active && committed_writes_ < write) co_await changed_.wait();
        if (phase_ != Phase::active) break;

        Copies copies{.end = ranges.back().end};
        if (settings_.copies_records && !settings_.dead_letter_topic.empty()) {
            const Offset from = ranges.front().first;
            auto outcome = partition_->read({.offset = from,
                                             .current_leader_epoch = leader_epoch_,
                                             .max_bytes = copy_read_bytes,
                                             .at_least_one = true,
                                             .replaced_bytes = SIZE_MAX},
                                            nullptr);
            // A new leader's high watermark may still be below the record.
            const bool is_temporary =
                outcome.error == ErrorCode::none
                    ? outcome.is_pending || (from >= outcome.high_watermark && from < outcome.log_end)
                    : outcome.error == ErrorCode::not_leader_or_follower ||
                          outcome.error == ErrorCode::fenced_leader_epoch;
            if (is_temporary) {
                co_await back_off(longest_retry_pause);
                continue;
            }
            Result<Copies> copied = co_await runtime::run_blocking(
                tools_.disk, tools_.shard, [&outcome, &ranges] { return copy_records(std::move(outcome), ranges); });
            if (phase_ != Phase::active) break;
            if (copied) {
                copies = std::move(*copied);
            } else {
                log::warn("{}: dead letters from offset {} on have no key and value: {}", name(), from,
                          copied.error().message);
                copies.end = ranges.front().end;
            }
            std::erase_if(ranges, [&copies](const DeadRange& range) { return range.first >= copies.end; });
            ranges.back().end = std::min(ranges.back().end, copies.end);
        }
        std::vector<LetterBatch> batches =
            write_letters(key_.group, partition_->log().name(), ranges, copies, tools_.shard.clock().wall_time());
        for (LetterBatch& batch : batches)
            if (!co_await send_letters(std::move(batch.bytes), batch.count)) co_return;
        for (const DeadRange& range : ranges) deliveries_->archive(range);
        after_change();
    }
    is_sending_letters_ = false;
}

Task<bool> SharePartition::send_letters(Bytes batch, std::int64_t count) {
    const runtime::TimePoint begin = tools_.shard.now();
    bool has_warned = false;
    // The topic is looked up for each attempt, because the operator may correct or remove the setting.
    for (runtime::Backoff backoff(first_retry_pause, longest_retry_pause); !settings_.dead_letter_topic.empty();) {
        const std::string topic = settings_.dead_letter_topic;
        const LetterResult result = co_await tools_.dead_letters.send(topic, key_.partition, batch);
        if (phase_ != Phase::active) co_return false;
        if (result.error == ErrorCode::none) {
            tools_.counters.dead_letters += static_cast<std::uint64_t>(count);
            break;
        }
        const std::string reason = result.message.empty() ? fmt::format("{}", result.error) : result.message;
        if (!protocol::is_retriable(result.error)) {
            log::warn("{}: {} archived without dead letters in {}: {}", name(),
                      counted(count, "record is", "records are"), topic, reason);
            tools_.counters.lost_dead_letters += static_cast<std::uint64_t>(count);
            break;
        }
        if (tools_.shard.now() - begin >= write_timeout && !std::exchange(has_warned, true))
            log::warn("{} waits for its dead-letter topic {}: {}", name(), topic, reason);
        if (!co_await back_off(backoff.next())) co_return false;
    }
    co_return true;
}

}  // namespace moldau::share
