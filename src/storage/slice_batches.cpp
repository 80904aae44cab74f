#include <algorithm>

#include <moldau/storage/slice_batches.h>

#include "batch_scanner.h"

namespace moldau::storage {

Result<std::vector<SliceBatch>> list_batches(const LogSlice& slice, Offset from, std::int64_t min_offsets) {
    Bytes buffer;
    BatchScanner scanner(*slice.file, slice.position, slice.position + slice.size_bytes, BatchScanner::Depth::headers,
                         buffer);
    std::vector<SliceBatch> batches;
    for (Offset next = from; min_offsets > 0 && scanner.next();) {
        const protocol::BatchView& batch = scanner.batch();
        const bool is_old = batch.magic() != protocol::current_magic;
        const Offset first = is_old ? next : batch.base_offset();
        if (batch.next_offset() <= std::max(first, next)) break;
        batches.push_back({.first = first,
                           .end = batch.next_offset(),
                           .position = scanner.position(),
                           .size_bytes = scanner.size_bytes(),
                           .transaction = batch.is_transactional() ? batch.producer_id() : no_producer_id,
                           .is_control = batch.is_control(),
                           .is_empty = batch.count() == 0});
        if (!batch.is_control()) min_offsets -= batch.next_offset() - std::max(first, next);
        next = batch.next_offset();
    }
    if (!batches.empty()) return batches;
    MOLDAU_CHECK(scanner.status());
    return fail(Errc::corrupt,
                fmt::format("the log or its index is damaged: the batch at position {} ends before offset {}",
                            slice.position, from));
}

}  // namespace moldau::storage
