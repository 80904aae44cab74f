#pragma once
// Serves BackUpRecords: reports the partitions that this broker leads, and writes their batches into one pack
// (ADR 0023). It keeps nothing between two requests. Owned by RemoteStorage; on the first shard.

#include <moldau/protocol/messages/back_up_records.h>

#include "store/bucket.h"

namespace moldau::remote {

class Packer {
 public:
    Packer(runtime::Shard& shard, node::Node& node, Bucket& bucket) : shard_(shard), node_(node), bucket_(bucket) {}

    runtime::Task<protocol::BackUpRecordsResponse> serve(const protocol::BackUpRecordsRequest& request);
    runtime::Task<void> close() { co_await requests_.close(); }

 private:
    /// Waits a while for the throttle of uploads. Returns false if it still forbids a pack.
    runtime::Task<bool> await_throttle();
    runtime::Task<Result<>> upload(const protocol::BackUpRecordsRequest& request, const Bytes& pack);

    runtime::Shard& shard_;
    node::Node& node_;
    Bucket& bucket_;
    bool is_packing_ = false;  ///< bounds the memory after the writer has given up a request
    runtime::Gate requests_{shard_};
};

}  // namespace moldau::remote
