// Which decisions of a remote controller a broker waits for.

#include <gtest/gtest.h>

#include <moldau/metadata/image_builder.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/node/decision_shown.h>
#include <moldau/security/scram.h>

namespace moldau::node {
namespace {

bool is_existing_topic_shown(const metadata::Image& image, std::string_view name) {
    protocol::CreateTopicsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = protocol::Text(std::string(name));
    topic.error_code = protocol::ErrorCode::topic_already_exists;
    return is_shown(image, protocol::CreateTopicsRequest(), response);
}

metadata::Image image_with_password(std::string_view salted_password, std::int32_t iterations) {
    const auto mechanism = static_cast<security::ScramMechanism>(1);
    metadata::ImageBuilder builder;
    EXPECT_TRUE(builder.replay(security::to_record(
        "alice", mechanism, security::make_credential(mechanism, salted_password, "salt", iterations))));
    return builder.stable_image();
}

TEST(DecisionShownTest, InternalTopicThatAnotherBrokerCreatedIsAwaited) {
    metadata::Image image;
    EXPECT_FALSE(is_existing_topic_shown(image, metadata::consumer_offsets_topic));
    EXPECT_TRUE(is_existing_topic_shown(image, "orders"));
    image.topics_by_name.set(std::string(metadata::consumer_offsets_topic), std::make_shared<metadata::Topic>());
    EXPECT_TRUE(is_existing_topic_shown(image, metadata::consumer_offsets_topic));
}

TEST(DecisionShownTest, ScramChangeWithTheSameSaltIsAwaited) {
    protocol::AlterUserScramCredentialsRequest request;
    auto& change = request.upsertions.emplace_back();
    change.name = protocol::Text(std::string("alice"));
    change.mechanism = 1;
    change.iterations = 4096;
    change.salt = protocol::Blob::borrow(bytes_of("salt"));
    change.salted_password = protocol::Blob::borrow(bytes_of("new"));
    protocol::AlterUserScramCredentialsResponse response;
    response.results.emplace_back().user = protocol::Text(std::string("alice"));

    EXPECT_FALSE(is_shown(image_with_password("old", 4096), request, response));
    EXPECT_FALSE(is_shown(image_with_password("new", 8192), request, response));
    EXPECT_TRUE(is_shown(image_with_password("new", 4096), request, response));
}

}  // namespace
}  // namespace moldau::node
