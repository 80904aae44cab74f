#include <gtest/gtest.h>

#include <moldau/security/client_settings.h>
#include <moldau/security/node_settings.h>

namespace moldau::security {
namespace {

Host host_without_files() {
    return {.read_file = [](const std::string& path) -> Result<std::string> { return fail(Errc::not_found, path); },
            .variable = [](const std::string&) { return std::nullopt; },
            .wall_time = [] { return Timestamp(0); }};
}

Result<NodeSettings> node_with(Properties file) {
    file.merge(Properties{
        {"listeners", "SASL_SSL://:9092,CONTROLLER://:9093"},
        {"controller.listener.names", "CONTROLLER"},
        {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
        {"listener.name.sasl_ssl.plain.sasl.jaas.config",
         "org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b user_a=b;"}});
    return read_node_settings(file, "SASL_SSL", "CONTROLLER", host_without_files());
}

TEST(NodeSettings, SettingThatCannotBeHonouredIsNamed) {
    ASSERT_TRUE(node_with({}));
    for (const auto& [key, value] :
         Properties{{"listener.name.sasl_ssl.plain.sasl.server.callback.handler.class", "my.Ldap"},
                    {"listener.name.sasl_ssl.plain.sasl.jaas.config", "my.LoginModule required;"},
                    {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-256"},
                    {"principal.builder.class", "my.Builder"},
                    {"client.quota.callback.class", "my.Quotas"}}) {
        const auto settings = node_with({{key, value}});
        ASSERT_FALSE(settings) << key;
        EXPECT_TRUE(settings.error().message.contains(key)) << settings.error().message;
    }
    EXPECT_FALSE(node_with({{"authorizer.class.name", "x"}, {"super.users", "User:a,User:b"}}));
}

TEST(NodeSettings, MechanismHasItsOwnSessionLimit) {
    const auto settings = node_with({{"listener.name.sasl_ssl.plain.connections.max.reauth.ms", "7000"}});
    ASSERT_TRUE(settings);
    EXPECT_EQ(settings->find("SASL_SSL")->max_session_ms.at("PLAIN"), 7000);
}

TEST(NodeSettings, ClientAuthOfASaslListenerNeedsItsPrefix) {
    const ListenerSecurity listener{.protocol = SecurityProtocol::sasl_ssl, .is_served = false};
    EXPECT_EQ(read_listener_tls({{"ssl.client.auth", "required"}}, "A", listener)->client_auth, ClientAuth::none);
    EXPECT_EQ(read_listener_tls({{"listener.name.a.ssl.client.auth", "required"}}, "A", listener)->client_auth,
              ClientAuth::required);
}

TEST(ClientSettings, DoubtfulFileIsRejected) {
    for (const char* text : {"sasl.username=a\nsasl.password=b", "security.protocol=TLS",
                             "security.protocol=SSL\nssl.truststore.locaton=a",
                             "security.protocol=SSL\nssl.truststore.location=a\nssl.ca.location=b",
                             "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN"})
        EXPECT_FALSE(read_client_settings(text, host_without_files())) << text;
}

TEST(ClientSettings, FileOfWindowsGivesTheSameUser) {
    const auto settings = read_client_settings(
        "\xEF\xBB\xBFsecurity.protocol = sasl_ssl \r\n\r\nacks=all\r\n"
        "sasl.mechanisms=plain\r\nsasl.username=jürgen\r\nsasl.password=b\r\n",
        host_without_files());
    ASSERT_TRUE(settings) << settings.error().message;
    EXPECT_EQ(settings->user, "jürgen");
    EXPECT_TRUE(settings->tls && settings->tls->verifies_host);
}

}  // namespace
}  // namespace moldau::security
