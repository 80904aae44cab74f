// Share groups, which Apache Kafka left in __consumer_offsets.

#include <moldau/protocol/records/share_group_metadata_key.h>

#include "group_world.h"
#include "machines/group/record_codec.h"

namespace moldau::coordinator {
namespace {

class KeptGroups : public testing::Test {
 protected:
    KeptGroups() {
        record_.key = encode_key(key());
        record_.value = Bytes{0, 0, 0, 0, 0, 1};
        world_.log.push_back(record_);
        world_.restart();
    }
    protocol::ShareGroupMetadataKey key() const {
        protocol::ShareGroupMetadataKey key;
        key.group_id = Text(world_.group);
        return key;
    }
    ErrorCode heartbeat() {
        protocol::ConsumerGroupHeartbeatRequest request;
        request.group_id = Text(world_.group);
        request.member_id = Text(std::string("member"));
        return world_.call<protocol::ConsumerGroupHeartbeatResponse>(request, 1).error_code;
    }

    GroupWorld world_;
    Record record_;
};

TEST_F(KeptGroups, TheirIdsCannotBeUsedByOtherGroups) {
    const auto* joined = world_.joined(world_.ask_to_join({}));
    ASSERT_NE(joined, nullptr);
    EXPECT_EQ(joined->error_code, ErrorCode::inconsistent_group_protocol);
    EXPECT_EQ(heartbeat(), ErrorCode::group_id_not_found);
    EXPECT_EQ(world_.commit("topic", 0, 5), ErrorCode::illegal_generation);
    EXPECT_EQ(world_.call<DeletedGroup>(DeleteGroup{.group_id = world_.group}).error_code,
              ErrorCode::group_id_not_found);
    EXPECT_EQ(world_.log.size(), 1U);
}

TEST_F(KeptGroups, TheIdIsFreeOnceTheGroupIsDeleted) {
    record_.value.reset();
    world_.log.push_back(record_);
    world_.restart();
    EXPECT_EQ(world_.commit("topic", 0, 5), ErrorCode::none);
}

}  // namespace
}  // namespace moldau::coordinator
