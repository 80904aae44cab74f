#pragma once
// Records that a follower or a recovery had to remove from a log, saved as files of the log directory until an operator
// discards them (docs/internals/formats/saved-tails.md). All functions wait for the device.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/checkpoint_file.h>

namespace moldau::storage {

/// A DescribeLogDirs request that names this as a topic gets two more results, with these names as directories. No
/// topic can have the name, so other clients never see them, and other brokers ignore it.
inline constexpr std::string_view saved_tails_report = "moldau:saved-tails";
inline constexpr std::string_view unsaved_tails_report = "moldau:unsaved-tails";

struct SavedTail {
    TopicPartition partition;
    Offset first = no_offset;
    Offset end = no_offset;
    Offset high_watermark = no_offset;  ///< the follower knew that the records below it were committed
    Timestamp saved_at = no_timestamp;
    std::string id = {};
    std::uint64_t size_bytes = 0;  ///< of the batches
};

/// Writes one tail. A directory has at most one writer at a time.
class TailWriter {
 public:
    /// Ignores the id and the size of `tail`.
    TailWriter(runtime::Disk& disk, std::string directory, const SavedTail& tail);

    /// Copies whole batches of a segment.
    Result<> append(const runtime::File& segment, std::uint64_t position, std::uint64_t size_bytes);
    /// Makes the tail durable and returns its id. The same records get the same id, so a retry leaves one file.
    Result<std::string> finish();
    /// Removes what was written.
    Result<> abandon();

 private:
    Result<> open();

    runtime::Disk& disk_;
    std::string directory_;
    std::string header_;
    std::uint32_t range_crc_;
    std::uint32_t batches_crc_ = 0;
    std::uint64_t size_bytes_ = 0;
    std::unique_ptr<runtime::File> file_;
};

/// Removes the file of a writer that did not finish, if there is one.
Result<> remove_unfinished_tail(runtime::Disk& disk, const std::string& directory);

/// Returns the tails by partition and offset. One with a damaged header has the topic "?" and no offsets.
Result<std::vector<SavedTail>> list_saved_tails(runtime::Disk& disk, const std::string& directory);

/// Returns up to `max_bytes` of the batches, from `position` on. The piece may end within a batch.
Result<Bytes> read_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                              std::uint64_t position, std::size_t max_bytes);

/// Writes the batches to the new file `path`, durably. Errors: exists; no_space; io.
Result<> export_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                           const std::string& path);

Result<> discard_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail);

}  // namespace moldau::storage
