#pragma once
// Batches that belong to the end of a segment and wait for one write together (ADR 0018). They lie in the buffers of
// their requests. The file has reserved room for them, so that a full disk is noticed when a batch arrives.

#include <optional>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/journal_entries.h>

namespace moldau::storage {

class GatheredBatches {
 public:
    std::uint64_t size_bytes() const { return size_bytes_; }
    bool is_full() const;

    /// Takes the batch that belongs at `position`. Returns false if the caller has to write it now.
    bool add(runtime::File& file, std::uint64_t position, ByteView batch, const BufferOwner& owner,
             std::uint64_t max_file_bytes);
    /// Returns null unless `batch` is the last one.
    const BufferOwner* owner_of(ByteView batch) const {
        return !batches_.empty() && batches_.back().data() == batch.data() ? &owners_.back() : nullptr;
    }

    /// Writes all, so that the file ends at `end`. A failure is final, and each later call repeats it. Errors: io.
    Result<> write(runtime::File& file, std::uint64_t end);
    void on_truncation() { reserved_end_ = 0; }

 private:
    bool reserve(runtime::File& file, std::uint64_t position, std::size_t size, std::uint64_t max_file_bytes);

    std::vector<ByteView> batches_;
    std::vector<BufferOwner> owners_;  // of each
    std::uint64_t size_bytes_ = 0;     // stays after a failure
    std::uint64_t reserved_end_ = 0;
    bool can_reserve_ = true;
    std::optional<Error> failure_;
};

}  // namespace moldau::storage
