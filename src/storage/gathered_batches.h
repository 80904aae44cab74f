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

    bool has_room(std::uint64_t position, std::size_t size) const { return position + size <= reserved_end_; }
    /// Tries to reserve room for a batch of `size` at `position`, and for some more.
    void reserve(runtime::File& file, std::uint64_t position, std::size_t size, std::uint64_t max_file_bytes);
    /// Takes the batch that belongs at `position`. Returns false if the caller has to write it now.
    bool add(std::uint64_t position, ByteView batch, const BufferOwner& owner);

    /// Returns the number of the last batches that have exactly `bytes` together; 0 if there are none such.
    std::size_t count_last(std::uint64_t bytes) const;
    std::span<const ByteView> batches() const { return batches_; }
    std::span<const BufferOwner> owners() const { return owners_; }

    /// Writes all, so that the file ends at `end`. A failure is final, and each later call repeats it. Errors: io.
    Result<> write(runtime::File& file, std::uint64_t end);
    void on_truncation() { reserved_end_ = 0; }

 private:
    std::vector<ByteView> batches_;
    std::vector<BufferOwner> owners_;  // of each
    std::uint64_t size_bytes_ = 0;     // stays after a failure
    std::uint64_t reserved_end_ = 0;
    bool can_reserve_ = true;
    std::optional<Error> failure_;
};

}  // namespace moldau::storage
