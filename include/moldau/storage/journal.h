#pragma once
// The journal of a log directory: one sync makes small appends to many logs durable (ADR 0013). It fills two files in
// turn. The node owns it, all shards use it, and it writes on one thread at a time.
//
// It writes whole blocks, past the page cache (ADR 0018). A power cut may keep any sectors of such a write. So wherever
// a block holds bytes that still count, the write repeats them unchanged.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/runtime/guarded.h>
#include <moldau/runtime/wakeup.h>
#include <moldau/storage/journal_entries.h>
#include <moldau/storage/journal_format.h>
#include <moldau/storage/journal_linger.h>

namespace moldau::storage {

struct JournalOptions {
    std::string directory;
    std::uint64_t max_bytes = 0;  ///< of both files together
    std::uint64_t random = 0;     ///< for the first generation
    /// Returns true if the disk has room for that many more bytes. Called by the writer.
    std::function<bool(std::size_t)> reserve = [](std::size_t) { return true; };
    /// The journal grows beyond this size only in proportion to the logs that use it.
    std::uint64_t base_bytes = max_bytes;
    runtime::Duration max_linger{};  ///< moldau.journal.linger.max.us
};

class Journal : public std::enable_shared_from_this<Journal> {
 public:
    /// Points to a generation, whose file is not reused while a copy of the pointer exists.
    using Pin = std::shared_ptr<const std::uint64_t>;
    /// Gets a pin once the entries are durable. Errors: no_space or no_descriptors if they were not taken; io.
    using Done = std::move_only_function<void(Result<Pin>)>;
    /// Gets the new generation: the logs that pin earlier ones should sync their segments.
    using OnSwitch = std::function<void(std::uint64_t generation)>;

    /// Creates files when it needs them. Requires: the directory has no journal files; owned by a shared_ptr.
    Journal(runtime::Disk& disk, JournalOptions options);

    /// Returns the size up to which a log's new bytes go to the journal. More are worth a sync of their own.
    std::size_t max_entry_bytes() const;
    /// Returns the limit for the bytes that one shard has submitted and that are not durable yet.
    std::size_t max_pending_bytes() const;

    /// Returns whether most of the recent writes were slow and followed each other closely.
    bool is_slow() const;

    /// `on_switch` is called on `home`.
    void subscribe(runtime::Shard& home, OnSwitch on_switch);
    /// Makes the encoded entries of so many `appends` durable, together with all others that wait. `done` is called on
    /// `home`, in the order of the submissions.
    void submit(JournalEntries entries, std::size_t appends, runtime::Shard& home, Done done);

 private:
    struct Submission {
        JournalEntries entries;
        std::size_t appends;
        runtime::Shard* home;
        Done done;
    };
    struct Subscriber {
        runtime::Shard* home;
        OnSwitch on_switch;
    };
    struct Shared {
        std::vector<Submission> pending;
        std::vector<Subscriber> subscribers;
        std::size_t pending_appends = 0;
        std::size_t awaited_appends = 0;  ///< that end the pause of the writer; 0 if it does not pause
        bool has_writer = false;
    };
    struct File {
        std::unique_ptr<runtime::File> handle;
        bool is_direct = false;
        bool has_durable_name = false;
        Bytes first_block;  ///< as the file has it
        std::uint64_t size_bytes = 0;
        std::weak_ptr<const std::uint64_t> pins;
    };

    std::uint64_t max_file_bytes() const { return options_.max_bytes / files_.size(); }
    /// Returns the size to which a file may grow now.
    std::uint64_t allowed_file_bytes() const;
    void write_pending();
    /// Moves the submissions of the next group into `group_`. Returns false when the writer is to end.
    bool take_group();
    void linger(const JournalLinger::Wait& wait);
    Result<Pin> write_group();
    /// Writes `last_block_` and `parts_` as whole blocks, and syncs them.
    Result<> append_parts(File& file);
    std::uint64_t whole_blocks(std::uint64_t bytes) const {
        return (bytes + block_bytes_ - 1) / block_bytes_ * block_bytes_;
    }
    /// Writes zeros until the file has at least `size_bytes`, because a sync of overwritten blocks changes no metadata.
    Result<> grow(File& file, std::uint64_t size_bytes);
    /// Begins the next generation in the other file, with room for a group of `group_bytes`.
    Result<> switch_file(std::uint64_t group_bytes);

    runtime::Disk& disk_;
    const JournalOptions options_;
    const std::size_t block_bytes_;  // 1 if the journal is too small for direct writes

    runtime::Guarded<Shared> shared_;
    runtime::Wakeup gathered_;
    std::atomic<std::uint32_t> slow_writes_ = 0;  // a bit for each of the last ones

    // Only the writer uses the rest.
    std::array<File, journal_file_names.size()> files_;  // by generation modulo 2
    std::vector<Submission> group_;                      // a member, so that its memory is reused
    std::vector<ByteView> parts_;                        // of the group's write; likewise
    JournalLinger linger_{options_.max_linger};
    runtime::TimePoint written_at_{};
    JournalGroupId next_;
    Pin current_;  // null before the first group
    std::uint64_t position_ = 0;
    Bytes last_block_;  // the bytes from the last boundary of blocks to `position_`
    std::optional<Error> failure_;
};

}  // namespace moldau::storage
