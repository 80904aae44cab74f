#include <gtest/gtest.h>

#include <moldau/base/properties.h>
#include <moldau/base/redaction.h>

namespace moldau {
namespace {

TEST(Redaction, HidesTheLoginOfEachUrl) {
    EXPECT_EQ(redacted("at http://a:b@one,https://token@two/x: no"),
              "at http://(hidden)@one,https://(hidden)@two/x: no");
    EXPECT_EQ(redacted("http://a:b@c@host"), "http://(hidden)@host");
    EXPECT_EQ(redacted("http://a:b/c@host"), "http://(hidden)@host");
}

TEST(Redaction, KeepsAddressesWithoutALogin) {
    for (const char* text : {"", "http://", "http://host:80/a@b", "http://[::1]:80/a@b", "1@host:9093",
                             "PLAINTEXT://host:9092 of alice@example.com"})
        EXPECT_EQ(redacted(text), text);
}

TEST(Redaction, HidesPrivateKeys) {
    EXPECT_EQ(redacted("a -----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY----- b"),
              "a -----BEGIN EC PRIVATE KEY-----(hidden) b");
    EXPECT_EQ(redacted("-----BEGIN PRIVATE KEY----- AAAA"), "-----BEGIN PRIVATE KEY-----(hidden)");
}

TEST(Redaction, LinesOfAPastedKeyBecomeOnePlaceholder) {
    const std::string line(64, 'A');
    for (const std::string& pasted : {
             "-----BEGIN PRIVATE KEY-----\n" + line + "\nQg==\n-----END PRIVATE KEY-----",
             line + "\nQg",
             line + "\\n\\\nQg==\\n\\\n-----END PRIVATE KEY-----",
             line + " \\\n  Qg== \\\n  -----END PRIVATE KEY-----",
         }) {
        const auto parsed = parse_properties("a=1\n" + pasted + "\nb=n\n");
        ASSERT_TRUE(parsed);
        ASSERT_EQ(parsed->size(), 3U) << pasted;
        EXPECT_TRUE(parsed->begin()->first.contains("a pasted key")) << pasted;
    }
}

TEST(Redaction, SettingsThatHoldAKeyAreRead) {
    const std::string line(64, 'A');
    const auto parsed =
        parse_properties("key=-----BEGIN A-----\\\n" + line + "\\\n-----END A-----\nEMPTY=\nword " + line);
    EXPECT_EQ(parsed.value_or(Properties()),
              (Properties{{"key", "-----BEGIN A-----" + line + "-----END A-----"}, {"EMPTY", ""}, {"word", line}}));
}

}  // namespace
}  // namespace moldau
