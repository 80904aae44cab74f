#pragma once
// The request that writes one batch with acks=all. Pure.

#include <moldau/protocol/messages/produce.h>

namespace moldau::protocol {

/// It borrows `topic` and `batch`. The version decides whether the name or the id is sent.
inline ProduceRequest produce_request_for(std::string_view topic, TopicId id, PartitionIndex index, ByteView batch,
                                          std::int64_t timeout_ms) {
    ProduceRequest request{.acks = -1, .timeout_ms = static_cast<std::int32_t>(timeout_ms)};
    request.topic_data.push_back({.name = Text::borrow(topic), .topic_id = id});
    request.topic_data[0].partition_data.push_back({.index = index, .records = Records::borrow(batch)});
    return request;
}

}  // namespace moldau::protocol
