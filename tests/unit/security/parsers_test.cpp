#include <random>

#include <gtest/gtest.h>

#include <moldau/base/base64.h>
#include <moldau/security/jaas.h>
#include <moldau/security/name_rules.h>
#include <moldau/security/sasl.h>

#include "fuzz/security_inputs.h"

namespace moldau::security {
namespace {

TEST(Jaas, QuotedValuesComeBackAsTheyWere) {
    const std::string value = "a \"b\" \\ ; // /* \n";
    const auto entry = parse_jaas_entry("my.Module REQUIRED /* c */ x=" + quote_for_jaas(value) + " y='z' debug=true;");
    ASSERT_TRUE(entry) << entry.error().message;
    EXPECT_EQ(entry->options, (Properties{{"x", value}, {"y", "z"}, {"debug", "true"}}));
}

TEST(Jaas, ErrorsNameThePlaceButNoValue) {
    for (const char* text :
         {R"(m required password="hush")", R"(m required password="hush;)", "m required password=“hush”;",
          R"(m password="hush";)", R"(m required password "hush";)"}) {
        const auto entry = parse_jaas_entry(text);
        ASSERT_FALSE(entry) << text;
        EXPECT_FALSE(entry.error().message.contains("hush")) << entry.error().message;
    }
    EXPECT_TRUE(parse_jaas_file("A {\n m required\n x=1\n};").error().message.ends_with("line 4"));
    EXPECT_TRUE(parse_jaas_file("// caf\xE9\nA { m required x=1; };"));
    EXPECT_TRUE(parse_jaas_file("A { m required x=\"caf\xE9\"; };").error().message.contains("UTF-8"));
    EXPECT_FALSE(parse_jaas_file("A { m required \"user_caf\xE9\"=x; };"));
}

TEST(NameRules, FirstRuleThatMatchesTheWholeSubjectWins) {
    const auto rules = parse_certificate_rules(R"(RULE:^CN=(.*?),OU=a\/b$/$1/U , RULE:CN=(\w+),.*/$1@x/,RULE:bob/no/)");
    ASSERT_TRUE(rules) << rules.error().message;
    EXPECT_EQ(map_certificate_name(*rules, "CN=al,OU=a/b").value_or(""), "AL");
    EXPECT_EQ(map_certificate_name(*rules, "CN=al,OU=c").value_or(""), "al@x");
    EXPECT_FALSE(map_certificate_name(*rules, "CN=bob"));
}

TEST(NameRules, CaseChangesBeyondAsciiAsInJava) {
    const auto rules = parse_certificate_rules("RULE:CN=(.*)/$1/L,RULE:O=(.*)/$1/U");
    ASSERT_TRUE(rules) << rules.error().message;
    EXPECT_EQ(map_certificate_name(*rules, "CN=JÜRGEN ИВАН ΟΔΥΣΣΕΥΣ İ 😀").value_or(""),
              "jürgen иван οδυσσευς i\u0307 😀");
    EXPECT_EQ(map_certificate_name(*rules, "O=größe").value_or(""), "GRÖSSE");
    EXPECT_EQ(map_certificate_name(*rules, "CN=\uFEFFAdmin").value_or(""), "\uFEFFadmin");
}

TEST(NameRules, KerberosDefaultCoversOnlyTheDefaultRealm) {
    const auto rules = parse_kerberos_rules({"RULE:[1:$1@$0](.*@FAR)s/@.*///L", "RULE:[2:$1/$2](x/.*)", "DEFAULT"});
    ASSERT_TRUE(rules) << rules.error().message;
    EXPECT_EQ(map_kerberos_name(*rules, "Al@FAR", "HOME").value_or(""), "al");
    EXPECT_EQ(map_kerberos_name(*rules, "kafka/host@HOME", "HOME").value_or(""), "kafka");
    EXPECT_FALSE(map_kerberos_name(*rules, "al@OTHER", "HOME"));
    EXPECT_FALSE(map_kerberos_name(*rules, "x/host@HOME", "HOME"));
}

TEST(Scram, ClientRejectsAServerWithoutThePassword) {
    const auto mechanism = scram_client(ScramMechanism::sha256, "alice", "secret", false);
    const auto respond_to = [&mechanism](const std::string& rest) {
        const auto login = mechanism->begin("");
        const std::string first = **login->respond("");
        const auto proof = login->respond(first.substr(first.find("r=")) + rest);
        return proof ? login->respond("v=" + base64(Bytes(32))).error().message : proof.error().message;
    };
    EXPECT_TRUE(respond_to("x,s=c2FsdA==,i=4096").contains("has not proven"));
    EXPECT_TRUE(respond_to("x,s=c2FsdA==,i=1").contains("iterations"));
    EXPECT_TRUE(respond_to("x,s=c2FsdA==,i=2000000000").contains("iterations"));
}

TEST(SecurityParsers, DamagedInputsNeitherCrashNorLogIn) {
    std::mt19937 random(1);
    for (const std::string& sample : security_samples()) {
        for (int round = 0; round < 100; ++round) {
            std::string input = sample.substr(0, round % 4 == 0 ? random() % sample.size() : sample.size());
            if (!input.empty()) input[random() % input.size()] = static_cast<char>(random());
            ASSERT_FALSE(parse_as_everything(input)) << input;
        }
    }
}

}  // namespace
}  // namespace moldau::security
