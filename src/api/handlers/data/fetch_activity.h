#pragma once
// Notes the topics and bytes of a consumer's Fetch in the activity of its connection.

#include <moldau/protocol/messages/fetch.h>

#include "call.h"

namespace moldau::api {

inline void note_fetch(Call& call, const protocol::FetchRequest& request, const protocol::FetchResponse& response) {
    net::Peer& peer = *call.request.peer;
    for (const auto& topic : response.responses) {
        std::uint64_t bytes = 0;
        std::uint64_t partitions = 0;
        bool is_readable = false;
        for (const auto& partition : topic.partitions) {
            is_readable |= partition.error_code == protocol::ErrorCode::none;
            bytes += partition.records.size_bytes();
            if (partition.records.size_bytes() > 0) partitions |= net::TopicUse::bit_of(partition.partition_index);
        }
        if (!is_readable) continue;
        const metadata::TopicPtr named =
            topic.topic_id.is_zero() ? call.image().find_topic(topic.topic.view()) : nullptr;
        peer.activity.on_read(named ? named->id : topic.topic_id, partitions, bytes, peer.fetch_answered_at,
                              request.isolation_level != 0);
    }
}

}  // namespace moldau::api
