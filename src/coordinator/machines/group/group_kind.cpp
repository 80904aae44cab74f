#include "group_kind.h"

#include <moldau/base/assert.h>

#include "consumer/consumer_group.h"
#include "share/share_group.h"
#include "streams/streams_group.h"

namespace moldau::coordinator {

std::string_view name_of(GroupType type) {
    switch (type) {
        case GroupType::classic:
            return "classic";
        case GroupType::consumer:
            return "consumer";
        case GroupType::share:
            return "share";
        case GroupType::streams:
            return "streams";
    }
    return {};
}

std::unique_ptr<ManagedGroup> make_managed_group(GroupType type) {
    MOLDAU_ASSERT(type != GroupType::classic);
    if (type == GroupType::share) return std::make_unique<ShareGroup>();
    if (type == GroupType::consumer) return std::make_unique<ConsumerGroup>();
    return std::make_unique<streams::StreamsGroup>();
}

protocol::ErrorCode unknown_group_error(const protocol::OffsetCommitRequest& /*request*/, std::int16_t version) {
    constexpr std::int16_t first_version = 9;
    return version >= first_version ? protocol::ErrorCode::group_id_not_found : protocol::ErrorCode::illegal_generation;
}

protocol::ErrorCode unknown_group_error(const protocol::TxnOffsetCommitRequest& /*request*/, std::int16_t version) {
    constexpr std::int16_t first_version = 6;
    return version >= first_version ? protocol::ErrorCode::group_id_not_found : protocol::ErrorCode::illegal_generation;
}

}  // namespace moldau::coordinator
