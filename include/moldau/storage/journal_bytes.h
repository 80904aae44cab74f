#pragma once
// The content of a journal file, of which only a window is in memory. Waits for the device.

#include <cstddef>
#include <cstdint>
#include <memory>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/runtime/disk.h>

namespace moldau::storage {

class JournalBytes {
 public:
    /// `content` must outlive it.
    explicit JournalBytes(ByteView content) : size_(content.size()), window_(content) {}
    JournalBytes(std::unique_ptr<runtime::File> file, std::uint64_t size, std::size_t window_bytes = 1 << 20)
        : file_(std::move(file)), size_(size), window_bytes_(window_bytes) {}

    std::uint64_t size() const { return size_; }
    /// Returns at least `least` bytes, unless the file ends before. They are valid until the next call. After a failed
    /// read they are zeros, so check status() before any conclusion. Requires: `position` is at most size().
    ByteView from(std::uint64_t position, std::size_t least);
    Result<> status() const { return status_; }

 private:
    std::unique_ptr<runtime::File> file_;
    std::uint64_t size_;
    std::size_t window_bytes_ = 0;
    Bytes buffer_;
    ByteView window_;
    std::uint64_t window_position_ = 0;
    Result<> status_;
};

}  // namespace moldau::storage
