#include <gtest/gtest.h>

#include <moldau/share/sessions.h>

namespace moldau::share {
namespace {

using protocol::ErrorCode;

class ShareSessions : public testing::Test {
 protected:
    static SessionKey key(std::string_view member) { return {"g", MemberId(member)}; }
    static std::vector<TopicPartition> named(const std::vector<int>& indexes) {
        std::vector<TopicPartition> names;
        for (const int index : indexes) names.emplace_back(TopicId(), PartitionIndex(index));
        return names;
    }
    /// Returns the partitions, with a plus after new ones, or the error.
    std::string fetch(std::string_view member, std::int32_t epoch, const std::vector<int>& added = {},
                      const std::vector<int>& forgotten = {}, std::uint64_t connection = 1) {
        const auto partitions = sessions_.fetch(key(member), {epoch, connection, named(added), named(forgotten)});
        if (!partitions) return std::string(name_of(partitions.error()));
        std::string text;
        for (const SessionPartition& each : *partitions)
            text += fmt::format("{}{}", each.name.second, each.is_new ? "+" : "");
        return text;
    }

    Sessions sessions_{2};
};

TEST_F(ShareSessions, PartitionsRotateAndFollowTheRequests) {
    EXPECT_EQ(fetch("a", 0, {0, 1, 2}), "0+1+2+");
    EXPECT_EQ(fetch("a", 1, {1}), "120");
    EXPECT_EQ(fetch("a", 2, {3}, {0}), "3+12");
    EXPECT_EQ(fetch("a", closing_epoch), "123");
    EXPECT_EQ(fetch("a", 3), "SHARE_SESSION_NOT_FOUND");
}

TEST_F(ShareSessions, BothRequestsShareOneEpoch) {
    fetch("a", 0, {0});
    EXPECT_EQ(sessions_.acknowledge(key("a"), 0).error(), ErrorCode::invalid_share_session_epoch);
    EXPECT_TRUE(sessions_.acknowledge(key("a"), 1));
    EXPECT_EQ(fetch("a", 1), "INVALID_SHARE_SESSION_EPOCH");
    EXPECT_EQ(fetch("a", 2), "0");
}

TEST_F(ShareSessions, LimitRejectsNewSessionsButNotReplacements) {
    fetch("a", 0);
    fetch("b", 0);
    EXPECT_EQ(fetch("c", 0), "SHARE_SESSION_LIMIT_REACHED");
    EXPECT_EQ(fetch("b", 0, {4}), "4+");
}

TEST_F(ShareSessions, LateEndOfAReplacedConnectionLeavesTheSession) {
    fetch("a", 0, {0}, {}, 1);
    fetch("a", 0, {0}, {}, 2);
    EXPECT_TRUE(sessions_.close_all_of(1).empty());
    const auto closed = sessions_.close_all_of(2);
    ASSERT_EQ(closed.size(), 1U);
    EXPECT_EQ(closed.front().partitions.size(), 1U);
    EXPECT_EQ(sessions_.size(), 0U);
}

}  // namespace
}  // namespace moldau::share
