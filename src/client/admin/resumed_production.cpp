#include "resumed_production.h"

#include <algorithm>

#include <moldau/base/assert.h>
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

Task<Outcome<Offset>> ResumedProduction::offset_at(Timestamp time) {
    Outage outage(session_.shard());
    CLI_CO_TRY(offsets, co_await list_offsets(session_, TopicPartitionSet{partition_}, time, false, outage));
    co_return offsets.at(partition_);
}

Task<Outcome<>> ResumedProduction::find_earlier_batches(Timestamp oldest) {
    CLI_CO_TRY(end, co_await offset_at(latest_offset));
    searched_end_ = end;
    CLI_CO_TRY(next, co_await offset_at(oldest < Timestamp(0) ? earliest_offset : oldest));
    while (next != no_offset && next < end) {
        CLI_CO_TRY(page, co_await fetch_once(session_, {partition_, next, searched_page_bytes, false}));
        const ByteView records = page.partitions.empty() ? ByteView() : page.partitions.front().records;
        if (end_of_batches(records, next) <= next)
            co_return failed(FailureKind::other,
                             fmt::format("{} does not serve offset {} now", to_text(partition_), next));
        next = end_of_batches(records, next);
        protocol::BatchIterator batches(records);
        for (protocol::BatchView batch; batches.next(batch);)
            if (batch.producer_id() >= first_unassigned_producer_id)
                last_base_sequences_[batch.producer_id()] = batch.base_sequence();
    }
    co_return Outcome<>();
}

Task<Outcome<bool>> ResumedProduction::append(protocol::BatchView batch) {
    MOLDAU_ASSERT(batch.producer_id() >= first_unassigned_producer_id);
    const auto last = last_base_sequences_.find(batch.producer_id());
    if (last != last_base_sequences_.end() && batch.base_sequence() <= last->second) co_return false;
    const Outcome<Offset> offset = co_await produce_batch(session_, partition_, batch.bytes());
    // The broker may remember a producer whose records are deleted. It then appends nothing.
    if (offset ? *offset < searched_end_ : offset.error().message.contains("OUT_OF_ORDER_SEQUENCE_NUMBER"))
        co_return failed(FailureKind::other,
                         to_text(partition_) + " got these records before and has deleted them; choose another topic");
    CLI_CO_CHECK(offset);
    co_return true;
}

}  // namespace moldau::client
