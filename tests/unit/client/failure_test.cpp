#include <gtest/gtest.h>

#include <moldau/client/failure.h>

#include "fake_advice.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;

TEST(Failure, GivesEachErrorItsKind) {
    EXPECT_EQ(failure_kind_of(ErrorCode::none), FailureKind::none);
    EXPECT_EQ(failure_kind_of(ErrorCode::unknown_topic_or_partition), FailureKind::not_found);
    EXPECT_EQ(failure_kind_of(ErrorCode::topic_already_exists), FailureKind::exists);
    EXPECT_EQ(failure_kind_of(ErrorCode::topic_authorization_failed), FailureKind::denied);
    EXPECT_EQ(failure_kind_of(ErrorCode::request_timed_out), FailureKind::timed_out);
    EXPECT_EQ(failure_kind_of(ErrorCode::invalid_config), FailureKind::other);
}

TEST(Failure, NamesTheThingTheReasonAndTheCode) {
    const Failure failure = failure_of(ErrorCode::invalid_config, "topic 'a'", protocol::Text("no such key"));
    EXPECT_EQ(failure.message, "topic 'a': no such key (INVALID_CONFIG)");
    EXPECT_FALSE(failure.retriable);
}

TEST(Failure, SaysWhatToDoWhereItKnows) {
    const Failure failure = failure_of(ErrorCode::topic_already_exists, "topic 'a'", std::nullopt, fake_advice);
    EXPECT_NE(failure.message.find(fake_advice(Cause::topic_exists)), std::string::npos) << failure.message;
}

TEST(Failure, HasItsOwnWordsForWhatDoesNotExist) {
    const Failure failure = failure_of(ErrorCode::unknown_topic_or_partition, "topic 'a'",
                                       protocol::Text("This server does not host this topic-partition."));
    EXPECT_TRUE(failure.message.starts_with("topic 'a': it does not exist (UNKNOWN_TOPIC_OR_PARTITION); "))
        << failure.message;
}

TEST(Failure, OfFilesThatCannotBeUsedSendsTheUserToTheLog) {
    const Failure failure = failure_of(ErrorCode::kafka_storage_error, "partition 0 of topic 'a'");
    EXPECT_EQ(failure.message,
              "partition 0 of topic 'a': the partition's files cannot be used: the disk failed or is full, or what it "
              "holds is damaged (KAFKA_STORAGE_ERROR); the broker's log names the cause");
    EXPECT_TRUE(failure.retriable) << "the disk may have room again";
}

TEST(Failure, KeepsWhatMayBeTriedAgain) {
    EXPECT_TRUE(failure_of(ErrorCode::not_leader_or_follower, "x").retriable);
    EXPECT_TRUE(failure_of(Error{Errc::closed, "gone"}).retriable);
    EXPECT_FALSE(failure_of(Error{Errc::invalid, "wrong"}).retriable);
}

TEST(Failure, ShowsControlCharacters) {
    EXPECT_EQ(visible("group 'g\r\x1B[2J\x7F\t': ü\nnext"), "group 'g\\r\\x1B[2J\\x7F\\t': ü\nnext");
}

}  // namespace
}  // namespace moldau::cli
