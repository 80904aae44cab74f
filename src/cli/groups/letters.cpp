#include "groups/letters.h"

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/client/offsets.h>
#include <moldau/client/records_reader.h>
#include <moldau/client/single_partition.h>

namespace moldau::cli {
namespace {

using runtime::Task;

constexpr std::int32_t letters_bytes = 1 << 20;
/// Small, because the originals may be far apart.
constexpr std::int32_t originals_bytes = 64 << 10;

/// Calls `on_record` for the records of one fetch. Returns the offset after them; `from` if the log has none there.
Task<Outcome<Offset>> fetch_records(Session& session, const TopicPartition& partition, Offset from,
                                    std::int32_t max_bytes, const RecordsReader::OnRecord& on_record) {
    const FetchOrder order{.partition = partition, .from = from, .max_bytes = max_bytes, .max_wait_ms = 0};
    CLI_CO_TRY(fetched, co_await fetch_from_any_tier(session, order));
    if (fetched.partitions.empty()) co_return from;
    const ByteView records = fetched.partitions.front().records;
    if (const Result<> read = RecordsReader().read(records, from, {}, on_record); !read)
        co_return std::unexpected(failure_of(read.error()));
    co_return end_of_batches(records, from);
}

std::unexpected<Failure> has_no_record(const TopicPartition& partition, Offset at) {
    return failed(FailureKind::other,
                  fmt::format("{} has no record at offset {} any more; repeat the command", to_text(partition), at));
}

std::optional<Bytes> owned(const std::optional<ByteView>& bytes) {
    return bytes.transform([](ByteView view) { return Bytes(view.begin(), view.end()); });
}

std::string_view letter_header(const protocol::RecordView& letter, std::string_view key) {
    protocol::HeaderIterator headers = letter.headers();
    for (protocol::HeaderView header; headers.next(header);)
        if (header.key == key && header.value) return text_of(*header.value);
    return {};
}

}  // namespace

Task<Outcome<>> read_letters(Session& session, TopicPartition partition, Offset end, std::string group,
                             Letters& letters) {
    const RecordsReader::OnRecord add = [&](Offset at, Timestamp, const protocol::RecordView& letter) {
        const std::string topic(letter_header(letter, "__dlq.errors.topic"));
        const auto index = parse_number<std::int32_t>(letter_header(letter, "__dlq.errors.partition"));
        const auto offset = parse_number<std::int64_t>(letter_header(letter, "__dlq.errors.offset"));
        if (at < end && letter_header(letter, "__dlq.errors.group") == group && !topic.empty() && index && offset)
            letters.by_source[{topic, *index}][Offset(*offset)] = {owned(letter.key), owned(letter.value)};
        return true;
    };
    CLI_CO_TRY(next, co_await fetch_records(session, partition, letters.next, letters_bytes, add));
    if (next == letters.next) co_return has_no_record(partition, next);
    letters.next = std::min(next, end);
    co_return Outcome<>();
}

Task<Outcome<std::vector<std::optional<RecordContent>>>> take_originals(Session& session, TopicPartition source,
                                                                        PartitionLetters& letters) {
    PartitionLetters originals;
    const RecordsReader::OnRecord add = [&](Offset at, Timestamp, const protocol::RecordView& record) {
        if (!letters.contains(at)) return true;
        RecordContent& original = originals[at] = {owned(record.key), owned(record.value)};
        protocol::HeaderIterator headers = record.headers();
        for (protocol::HeaderView header; headers.next(header);)
            original.headers.emplace_back(header.key, owned(header.value));
        return true;
    };
    CLI_CO_TRY(end, co_await fetch_records(session, source, letters.begin()->first, originals_bytes, add));
    std::vector<std::optional<RecordContent>> contents;
    while (!letters.empty() && (contents.empty() || letters.begin()->first < end)) {
        auto letter = letters.extract(letters.begin());
        RecordContent& copy = letter.mapped();
        const bool has_copy = copy.key || copy.value;
        const auto original = originals.find(letter.key());
        // A topic that was created again has other records at the same offsets.
        if (original != originals.end() &&
            (!has_copy || (original->second.key == copy.key && original->second.value == copy.value))) {
            contents.emplace_back(std::move(original->second));
        } else {
            contents.push_back(has_copy ? std::optional(std::move(copy)) : std::nullopt);
        }
    }
    co_return contents;
}

std::size_t hash_of(const RecordContent& content) {
    const auto hash = [](const std::optional<Bytes>& bytes) {
        return bytes ? std::hash<std::string_view>()(text_of(*bytes)) : 0;
    };
    return (31 * hash(content.key)) + hash(content.value);
}

Task<Outcome<SentRecords>> find_sent(Session& session, TopicPartition partition, Offset from,
                                     std::vector<ProducerId> producers, Outage& outage) {
    const TopicPartitionSet only{partition};
    CLI_CO_TRY(starts, co_await list_offsets(session, only, earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await list_offsets(session, only, latest_offset, false, outage));
    SentRecords sent{.is_complete = starts.at(partition) <= from};
    const RecordsReader::OnRecord add = [&sent](Offset, Timestamp, const protocol::RecordView& record) {
        sent.hashes.insert(hash_of({owned(record.key), owned(record.value)}));
        return true;
    };
    FetchOrder order{.partition = partition, .from = from, .max_bytes = letters_bytes};
    while (sent.is_complete && order.from < ends.at(partition)) {
        CLI_CO_TRY(fetched, co_await fetch_from_any_tier(session, order));
        const ByteView records = fetched.partitions.empty() ? ByteView() : fetched.partitions.front().records;
        if (end_of_batches(records, order.from) == order.from) co_return has_no_record(partition, order.from);
        protocol::BatchIterator batches(records);
        for (protocol::BatchView batch; batches.next(batch);) {
            // A batch that compaction has removed may be any producer's.
            if (batch.base_offset() > order.from) sent.is_complete = false;
            order.from = std::max(order.from, batch.next_offset());
            if (!std::ranges::contains(producers, batch.producer_id())) continue;
            if (batch.count() <= batch.last_offset_delta()) sent.is_complete = false;
            if (batch.producer_id() == producers.back())
                sent.next_sequence = protocol::sequence_after(batch.last_sequence(), 1);
            if (const Result<> read = RecordsReader().read(batch.bytes(), from, {}, add); !read)
                co_return std::unexpected(failure_of(read.error()));
        }
    }
    co_return sent;
}

}  // namespace moldau::cli
