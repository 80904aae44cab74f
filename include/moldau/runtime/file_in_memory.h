#pragma once
// Lets bytes in memory take the place of a file in a response. Read-only; any thread.

#include <algorithm>

#include <moldau/runtime/disk.h>

namespace moldau::runtime {

class FileInMemory : public File {
 public:
    Result<std::size_t> read_at(MutableBytes into, std::uint64_t position) const override {
        const ByteView rest = bytes().subspan(std::min<std::uint64_t>(position, bytes().size()));
        const std::size_t count = std::min(into.size(), rest.size());
        std::copy_n(rest.data(), count, into.data());
        return count;
    }
    Result<std::size_t> try_read_at(MutableBytes into, std::uint64_t position) const override {
        return read_at(into, position);
    }
    Result<> load(std::uint64_t /*position*/, std::uint64_t /*size*/) const override { return {}; }
    Result<std::uint64_t> size() const override { return bytes().size(); }

    Result<> write_at(std::span<const ByteView> /*parts*/, std::uint64_t /*position*/) override { return read_only(); }
    Result<> truncate(std::uint64_t /*size*/) override { return read_only(); }
    Result<> sync() override { return read_only(); }
    void async_sync(Shard& home, Handler<Result<>> handler) override {
        home.post([handler = std::move(handler)]() mutable { std::move(handler)(read_only()); });
    }
    void write_back(std::uint64_t /*position*/, std::uint64_t /*size*/) override {}

 private:
    static Result<> read_only() { return fail(Errc::unsupported, "a file in memory cannot be written"); }

    virtual ByteView bytes() const = 0;
};

}  // namespace moldau::runtime
