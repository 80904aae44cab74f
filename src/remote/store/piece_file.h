#pragma once
// A downloaded piece as a file, so that a Fetch sends it like a part of a local segment. Immutable; any thread.

#include <algorithm>

#include <moldau/runtime/disk.h>
#include <moldau/tiering/segment_index.h>

namespace moldau::remote {

class PieceFile final : public runtime::File {
 public:
    explicit PieceFile(tiering::Piece piece) : piece_(std::move(piece)) {}

    const tiering::Piece& piece() const { return piece_; }

    Result<std::size_t> read_at(MutableBytes into, std::uint64_t position) const override {
        const ByteView rest = ByteView(piece_.bytes).subspan(std::min<std::uint64_t>(position, piece_.bytes.size()));
        const std::size_t count = std::min(into.size(), rest.size());
        std::copy_n(rest.data(), count, into.data());
        return count;
    }
    Result<std::size_t> try_read_at(MutableBytes into, std::uint64_t position) const override {
        return read_at(into, position);
    }
    Result<> load(std::uint64_t /*position*/, std::uint64_t /*size*/) const override { return {}; }
    Result<std::uint64_t> size() const override { return piece_.bytes.size(); }

    Result<> write_at(std::span<const ByteView> /*parts*/, std::uint64_t /*position*/) override { return read_only(); }
    Result<> truncate(std::uint64_t /*size*/) override { return read_only(); }
    Result<> sync() override { return read_only(); }
    void async_sync(runtime::Shard& home, runtime::Handler<Result<>> handler) override {
        home.post([handler = std::move(handler)]() mutable { std::move(handler)(read_only()); });
    }
    void write_back(std::uint64_t /*position*/, std::uint64_t /*size*/) override {}

 private:
    static Result<> read_only() { return fail(Errc::unsupported, "a remote segment cannot be written"); }

    const tiering::Piece piece_;
};

}  // namespace moldau::remote
