#pragma once
// A stream whose first byte has already been read, and is returned once more.

#include <memory>
#include <optional>
#include <utility>

#include <moldau/runtime/transport.h>

namespace moldau::http {

class PeekedStream final : public runtime::Stream {
 public:
    PeekedStream(std::uint8_t first, std::unique_ptr<runtime::Stream> inner)
        : first_(first), inner_(std::move(inner)) {}

    Result<std::size_t> try_read_some(MutableBytes into) override {
        if (!first_ || into.empty()) return inner_->try_read_some(into);
        into[0] = *first_;
        first_.reset();
        // Readers take a short read for the end of the available input. A failure comes again with the next read.
        return 1 + (into.size() > 1 ? inner_->try_read_some(into.subspan(1)).value_or(0) : 0);
    }

    /// Requires: the first byte has been read again.
    void async_wait_readable(runtime::Handler<Result<>> handler) override {
        inner_->async_wait_readable(std::move(handler));
    }
    Result<std::size_t> try_write(std::span<const ByteView> parts) override { return inner_->try_write(parts); }
    void async_wait_writable(runtime::Handler<Result<>> handler) override {
        inner_->async_wait_writable(std::move(handler));
    }
    Result<std::size_t> try_send_file(const runtime::File& file, std::uint64_t position, std::size_t size) override {
        return inner_->try_send_file(file, position, size);
    }
    void close() override { inner_->close(); }
    const runtime::Endpoint& peer() const override { return inner_->peer(); }
    const runtime::Endpoint& local() const override { return inner_->local(); }

 private:
    std::optional<std::uint8_t> first_;
    std::unique_ptr<runtime::Stream> inner_;
};

}  // namespace moldau::http
