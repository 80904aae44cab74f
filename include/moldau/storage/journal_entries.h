#pragma once
// Encoded entries on their way to the journal. The records of some stay in the buffers of their requests.

#include <memory>
#include <vector>

#include <moldau/base/bytes.h>

namespace moldau::storage {

/// Keeps a buffer alive and unchanged. Any thread may drop the last copy.
using BufferOwner = std::shared_ptr<const void>;

class JournalEntries {
 public:
    /// All but the borrowed bytes. It may only grow, except for what was added after the last borrow().
    Bytes copied;

    /// Appends `bytes` without a copy.
    void borrow(ByteView bytes, BufferOwner owner) {
        borrowed_.push_back({copied.size(), bytes, std::move(owner)});
        borrowed_bytes_ += bytes.size();
    }

    std::size_t size() const { return copied.size() + borrowed_bytes_; }

    /// Appends views of all bytes, in their order.
    void add_parts_to(std::vector<ByteView>& parts) const {
        std::size_t begin = 0;
        for (const Borrowed& each : borrowed_) {
            parts.push_back(ByteView(copied).subspan(begin, each.place - begin));
            parts.push_back(each.bytes);
            begin = each.place;
        }
        parts.push_back(ByteView(copied).subspan(begin));
    }

 private:
    struct Borrowed {
        std::size_t place;  ///< so many copied bytes precede it
        ByteView bytes;
        BufferOwner owner;
    };

    std::vector<Borrowed> borrowed_;
    std::size_t borrowed_bytes_ = 0;
};

}  // namespace moldau::storage
