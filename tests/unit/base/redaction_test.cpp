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

TEST(Redaction, HidesTheLoginOfASettingWhoseUrlLacksAScheme) {
    EXPECT_EQ(redacted("a.url=user:secret@host/x: no"), "a.url=(hidden)@host/x: no");
    EXPECT_EQ(redacted("a.uri=https:/user:secret@host"), "a.uri=(hidden)@host");
    EXPECT_EQ(redacted("bootstrap.servers=token@host:9092"), "bootstrap.servers=(hidden)@host:9092");
    EXPECT_EQ(redacted("a.url=http://user:secret@host"), "a.url=http://(hidden)@host");
}

TEST(Redaction, HidesTheQueryOfEachUrl) {
    EXPECT_EQ(redacted("at http://a:b@host/x?token=secret: no"), "at http://(hidden)@host/x?(hidden): no");
    EXPECT_EQ(redacted("a.url=host?next=http://other&token=secret"), "a.url=host?(hidden)");
    EXPECT_EQ(redacted("http://host?user=a@b&token=secret"), "http://(hidden)");
    EXPECT_EQ(redacted("http://one,http://a:b?c@two"), "http://one,http://(hidden)");
}

TEST(Redaction, KeepsAddressesWithoutALogin) {
    for (const char* text : {"", "http://", "http://[::1]:80/a", "is it http://host?", "voters=1@a:9093,2@b:9093",
                             "super.users=User:alice@example.com", "rules=RULE:^CN=(.*?),OU=.*$/$1/",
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
