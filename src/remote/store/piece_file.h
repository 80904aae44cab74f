#pragma once
// A downloaded piece as a file, so that a Fetch sends it like a part of a local segment. Immutable; any thread.

#include <algorithm>

#include <moldau/runtime/file_in_memory.h>
#include <moldau/tiering/segment_index.h>

namespace moldau::remote {

class PieceFile final : public runtime::FileInMemory {
 public:
    explicit PieceFile(tiering::Piece piece) : piece_(std::move(piece)) {}

    const tiering::Piece& piece() const { return piece_; }

 private:
    ByteView bytes() const override { return piece_.bytes; }

    const tiering::Piece piece_;
};

}  // namespace moldau::remote
