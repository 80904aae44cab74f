#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/client/admin/resumed_production.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// The ranges of the controllers end here.
constexpr ProducerId first_unassigned_producer_id{std::int64_t{1} << 62};
constexpr std::int32_t searched_page_bytes = 4 << 20;

}  // namespace

ProducerId producer_id_of_digest(std::uint64_t digest) {
    return first_unassigned_producer_id + static_cast<std::int64_t>(digest >> 2);
}

Task<Outcome<>> ResumedProduction::begin_partition(std::int32_t index, Timestamp oldest) {
    CLI_CO_TRY(indexes, co_await find_partition_indexes(session_, topic_, std::nullopt));
    if (indexes.empty()) co_return no_such_partition(topic_, 0, 0);
    partition_ = {topic_, index % static_cast<std::int32_t>(indexes.size())};
    TopicPartitionSet candidates;
    for (std::int32_t count = 1; count <= std::ssize(indexes); ++count) candidates.insert({topic_, index % count});
    Outage outage(session_.shard());
    CLI_CO_TRY(ends, co_await list_offsets(session_, candidates, latest_offset, false, outage));
    const Timestamp time = oldest < Timestamp(0) ? earliest_offset : oldest;
    CLI_CO_TRY(starts, co_await list_offsets(session_, candidates, time, false, outage));
    end_at_begin_ = ends.at(partition_);
    for (const auto& [name, start] : starts) {
        Offset& searched_start = searched_starts_.try_emplace(name, ends.at(name)).first->second;
        if (start == no_offset || start >= searched_start) continue;
        CLI_CO_CHECK(co_await search(name, start, searched_start));
        searched_start = start;
    }
    co_return Outcome<>();
}

Task<Outcome<>> ResumedProduction::search(TopicPartition partition, Offset next, Offset end) {
    while (next < end) {
        CLI_CO_TRY(page, co_await fetch_once(session_, {partition, next, searched_page_bytes, false}));
        const ByteView records = page.partitions.empty() ? ByteView() : page.partitions.front().records;
        if (end_of_batches(records, next) <= next)
            co_return failed(FailureKind::other,
                             fmt::format("{} does not serve offset {} now", to_text(partition), next));
        next = end_of_batches(records, next);
        protocol::BatchIterator batches(records);
        for (protocol::BatchView batch; batches.next(batch);) {
            if (batch.producer_id() < first_unassigned_producer_id) continue;
            const std::pair place(batch.producer_epoch(), batch.base_sequence());
            auto& last = last_batches_.try_emplace(batch.producer_id(), place).first->second;
            last = std::max(last, place);
        }
    }
    co_return Outcome<>();
}

Task<Outcome<ResumedProduction::Appended>> ResumedProduction::append(protocol::BatchView batch, Offset expected_end) {
    MOLDAU_ASSERT(batch.producer_id() >= first_unassigned_producer_id);
    const auto last = last_batches_.find(batch.producer_id());
    if (last != last_batches_.end() && std::pair(batch.producer_epoch(), batch.base_sequence()) <= last->second)
        co_return Appended::earlier;
    const ProduceBatchOptions options{.expected_end = expected_end};
    const Outcome<Offset> offset = co_await produce_batch(session_, partition_, batch.bytes(), options);
    if (offset && *offset == no_offset) co_return Appended::not_at_end;
    // The broker may remember a producer whose records are deleted. It then appends nothing.
    if (offset ? *offset < end_at_begin_ : offset.error().message.contains("OUT_OF_ORDER_SEQUENCE_NUMBER"))
        co_return failed(FailureKind::other,
                         to_text(partition_) +
                             " has already received these records and has deleted them since; choose another topic");
    CLI_CO_CHECK(offset);
    co_return Appended::now;
}

}  // namespace moldau::client
