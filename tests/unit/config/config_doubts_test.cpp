// What a review of server.properties says about values that are probably not meant as they stand.

#include <gtest/gtest.h>

#include <moldau/config/directory_path.h>
#include <moldau/metadata/configs.h>

namespace moldau::metadata {
namespace {

std::vector<std::string> warnings_on(const std::string& key, const std::string& value) {
    return review_properties({{key, value}}).warnings;
}

TEST(DirectoryPath, IsTheSameAsInKafkaAndDoubtfulUnlessPlain) {
    EXPECT_EQ(absolute_path("/data", "/here"), "/data");
    EXPECT_EQ(absolute_path("data", "/here"), "/here/data");
    EXPECT_EQ(absolute_path("data", "/"), "/data");
    EXPECT_EQ(doubt_about_path("/data", "/here"), "");
    EXPECT_EQ(doubt_about_path("/data #1", "/here"),
              "log directory /data #1: a comment needs a line of its own. The directory is now /data #1");
    EXPECT_EQ(doubt_about_path("~/data", "/here"),
              "log directory ~/data: '~' is not expanded; write the whole path. The directory is now /here/~/data");
    EXPECT_TRUE(doubt_about_path("/tmp/kraft-combined-logs", "/here").contains("many systems clear /tmp"));
    EXPECT_TRUE(doubt_about_path("\"/data\"", "/here").contains("quotes become part of the name"));
    EXPECT_TRUE(doubt_about_path("$HOME/data", "/here").contains("shell variables are not expanded"));
    EXPECT_TRUE(doubt_about_path("data", "/here").contains("relative to where the process starts"));
}

TEST(ConfigReview, Utf8ThatReadsAsLatin1IsNamedWithTheEscapesToWrite) {
    EXPECT_EQ(
        warnings_on("broker.rack", "Ã©"),
        std::vector<std::string>{"broker.rack=Ã© is read as ISO-8859-1, as Apache Kafka reads it; if 'é' is meant, "
                                 "write broker.rack=\\u00e9"});
    EXPECT_TRUE(warnings_on("broker.rack", "é").empty());
    const auto secret = warnings_on("ssl.key.password", "Ã©");
    ASSERT_EQ(secret.size(), 1U);
    EXPECT_FALSE(secret.front().contains("Ã©")) << secret.front();
}

TEST(ConfigReview, InvisibleCharactersAreNamed) {
    const std::string told =
        "broker.rack has the invisible character U+00A0, which is not a space; remove it or type it again";
    EXPECT_EQ(warnings_on("broker.rack", "\u00a0a"), std::vector<std::string>{told});
    EXPECT_EQ(warnings_on("broker.rack", "\u00c2\u00a0a"), std::vector<std::string>{told});  // of UTF-8, as Latin-1
    EXPECT_TRUE(warnings_on("broker.rack\u00a0", "a").front().contains("U+00A0"));
}

TEST(ConfigReview, QuotesAndCommentsBehindAValueAreNamed) {
    EXPECT_TRUE(warnings_on("process.roles", "\"broker\"").front().contains("quotes become part of the value"));
    EXPECT_TRUE(warnings_on("node.id", "1 # the first").front().contains("a comment needs a line of its own"));
    EXPECT_TRUE(warnings_on("broker.rack", "a#b").empty());
}

TEST(ConfigReview, KeysOfConfigProvidersAreKnown) {
    EXPECT_TRUE(warnings_on("config.providers", "env").empty());
    EXPECT_TRUE(warnings_on("config.providers.env.class", "X").empty());
}

}  // namespace
}  // namespace moldau::metadata
