#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/storage/journal_bytes.h>

namespace moldau::storage {

ByteView JournalBytes::from(std::uint64_t position, std::size_t least) {
    MOLDAU_ASSERT(position <= size_);
    if (position < window_position_ || std::min(position + least, size_) > window_position_ + window_.size()) {
        buffer_.resize(std::min<std::uint64_t>(std::max(least, window_bytes_), size_ - position));
        const Result<std::size_t> count = status_ ? file_->read_at(buffer_, position) : 0;
        if (!count) status_ = std::unexpected(count.error());
        if (status_ && *count < buffer_.size()) status_ = fail(Errc::io, "the journal has shrunk while it was read");
        if (!status_) std::ranges::fill(buffer_, 0);
        window_ = buffer_;
        window_position_ = position;
    }
    return window_.subspan(position - window_position_);
}

}  // namespace moldau::storage
