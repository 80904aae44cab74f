#include "newer_keys.h"

#include <algorithm>

#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>

namespace moldau::client {

using runtime::Task;

namespace {

constexpr std::int32_t key_page_bytes = 4 << 20;

}  // namespace

Task<Outcome<>> NewerKeys::begin(Offset divergence) {
    Outage outage(session_.shard());
    const TopicPartitionSet partitions{partition_};
    CLI_CO_TRY(starts, co_await list_offsets(session_, partitions, earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await list_offsets(session_, partitions, latest_offset, false, outage));
    // Otherwise the topic was created again.
    is_origin_ = is_origin_ && divergence <= ends.at(partition_);
    next_ = is_origin_ ? std::max(divergence, starts.at(partition_)) : starts.at(partition_);
    lacks_start_ = is_origin_ && next_ > divergence;
    co_return co_await catch_up();
}

Task<Outcome<>> NewerKeys::catch_up() {
    for (bool reads_committed = true;;) {
        CLI_CO_TRY(page, co_await fetch_once(session_, {partition_, next_, key_page_bytes, reads_committed, 0}));
        if (page.partitions.empty())
            co_return failed(FailureKind::other,
                             fmt::format("{} has lost offset {} meanwhile", to_text(partition_), next_));
        const Offset before = next_;
        const Offset end = page.answer->responses.front().partitions.front().high_watermark;
        CLI_CO_CHECK(take(page.partitions.front()));
        if (next_ >= end) co_return Outcome<>();
        if (next_ == before && !reads_committed)
            co_return failed(FailureKind::other,
                             fmt::format("{} does not serve offset {} now", to_text(partition_), next_));
        // An open transaction may still commit, so its records count.
        reads_committed = next_ > before;
    }
}

Outcome<> NewerKeys::take(const FetchedPartition& page) {
    std::map<Offset, Offset> own_firsts;  // by the batches' last offsets
    protocol::BatchIterator batches(page.records);
    for (protocol::BatchView batch; batches.next(batch);) {
        if (ignored_.contains(batch.producer_id())) own_firsts[batch.last_offset()] = batch.base_offset();
        const bool is_whole = batch.count() == batch.next_offset() - batch.base_offset();
        has_gaps_ = has_gaps_ || (is_origin_ && (batch.base_offset() > next_ || !is_whole));
        next_ = std::max(next_, batch.next_offset());
    }
    const auto note = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
        const auto own = own_firsts.lower_bound(offset);
        if (!record.key || (own != own_firsts.end() && own->second <= offset)) return true;
        if (const auto latest = latest_.find(text_of(*record.key)); latest != latest_.end())
            latest->second = {offset, std::max(timestamp, latest->second.timestamp)};
        return true;
    };
    const Result<> read = reader_.read(page.records, page.from, page.aborted, note);
    if (!read) return std::unexpected(failure_of(read.error()));
    return {};
}

bool NewerKeys::has_newer(ByteView key, Offset divergence, Timestamp timestamp) const {
    const auto latest = latest_.find(text_of(key));
    if (latest == latest_.end() || latest->second.offset == no_offset) return false;
    return is_origin_ ? latest->second.offset >= divergence : latest->second.timestamp > timestamp;
}

}  // namespace moldau::client
