#include <gtest/gtest.h>

#include <moldau/config/config_def.h>
#include <moldau/security/jaas.h>

#include "container/settings.h"

namespace moldau::cli {
namespace {

Result<ContainerSettings> settings_of(std::map<std::string, std::string> variables) {
    return read_container_settings({.variables = std::move(variables),
                                    .base = {{"num.partitions", "2"}, {"log.retention.hours", "1"}},
                                    .default_data = "/data",
                                    .read_secret = [](const std::string& path) { return "content of " + path; },
                                    .has_file = [](const std::string&) { return false; },
                                    .own_login = {"own", "random"}});
}

/// Returns the settings of a broker whose three listeners have SASL. `changes` override its variables.
Result<ContainerSettings> bitnami_settings_of(std::map<std::string, std::string> changes) {
    changes.insert({{"KAFKA_CFG_PROCESS_ROLES", "broker"},
                    {"KAFKA_CFG_LISTENERS", "CLIENT://:9092,INTERNAL://:9094"},
                    {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
                     "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
                    {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL"},
                    {"KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL", "PLAIN"},
                    {"KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN"},
                    {"KAFKA_CLIENT_USERS", "alice; bob"},
                    {"KAFKA_CLIENT_PASSWORDS", "a,b\r"},
                    {"KAFKA_INTER_BROKER_PASSWORD", "i"},
                    {"KAFKA_CONTROLLER_PASSWORD", "c"}});
    return settings_of(std::move(changes));
}

Properties plain_options_of(const ContainerSettings& settings, const std::string& listener) {
    return security::parse_jaas_entry(settings.properties.at("listener.name." + listener + ".plain.sasl.jaas.config"))
        .value()
        .options;
}

TEST(ContainerSettingsTest, VariablesNameSettingsAndOverrideTheFile) {
    const auto settings = settings_of({{"KAFKA_NUM_PARTITIONS", "3"},
                                       {"KAFKA_CFG_NODE_ID", "0"},
                                       {"KAFKA_LISTENER_NAME_A__B_SCRAM___SHA___256_SASL_JAAS_CONFIG", "x;"},
                                       {"KAFKA_SSL_KEYSTORE_FILENAME", "node.jks"},
                                       {"KAFKA_SSL_KEY_CREDENTIALS", "key"},
                                       {"CLUSTER_ID", "abc\r"}})
                              .value();
    const Properties& file = settings.properties;
    EXPECT_EQ(file.at("num.partitions"), "3");
    EXPECT_EQ(file.at("log.retention.hours"), "1");
    EXPECT_EQ(file.at("node.id"), "0");
    EXPECT_EQ(file.at("log.dirs"), "/data");
    EXPECT_EQ(file.at("listener.name.a_b.scram-sha-256.sasl.jaas.config"), "x;");
    EXPECT_EQ(file.at("ssl.keystore.location"), "/etc/kafka/secrets/node.jks");
    EXPECT_EQ(file.at("ssl.key.password"), "content of /etc/kafka/secrets/key");
    EXPECT_EQ(settings.format.cluster_id, "abc");
    EXPECT_TRUE(settings.warnings.empty());
}

TEST(ContainerSettingsTest, VariablesOfJvmAndKubernetesAreSkippedAndTypingErrorsNamed) {
    const auto settings = settings_of({{"KAFKA_HEAP_OPTS", "-Xmx1g"},
                                       {"KAFKA_JMX_PORT", "9101"},
                                       {"KAFKA_PORT", "tcp://10.0.0.1:9092"},
                                       {"KAFKA_PORT_9092_TCP_ADDR", "10.0.0.1"},
                                       {"KAFKA_SERVICE_PORT", "9092"},
                                       {"KAFKA_NUM_PARTITION", "3"}})
                              .value();
    EXPECT_EQ(settings.properties, settings_of({})->properties);
    EXPECT_EQ(settings.warnings,
              std::vector<std::string>{"these variables name no setting and are ignored: KAFKA_NUM_PARTITION"});
}

TEST(ContainerSettingsTest, SingleZooKeeperBrokerBecomesItsOwnControllerAndSeveralAreRejected) {
    std::map<std::string, std::string> variables{{"KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"},
                                                 {"KAFKA_BROKER_ID", "1"},
                                                 {"KAFKA_ADVERTISED_LISTENERS", "A://kafka:9092,B://localhost:9093"},
                                                 {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT,B:PLAINTEXT"}};
    const auto settings = settings_of(variables).value();
    EXPECT_EQ(settings.properties.at("listeners"), "A://:9092,B://:9093,CONTROLLER://127.0.0.1:9094");
    EXPECT_TRUE(settings.properties.at("listener.security.protocol.map").ends_with(",CONTROLLER:PLAINTEXT"));
    EXPECT_TRUE(settings.format.standalone);
    variables["KAFKA_BROKER_ID"] = "2";
    EXPECT_TRUE(settings_of(variables).error().message.contains("broker.id=2 suggests several brokers"));
}

std::string variable_for(std::string variable, std::string_view key) {
    for (const char c : key)
        variable += c == '.'   ? "_"
                    : c == '_' ? "__"
                    : c == '-' ? "___"
                               : std::string(1, static_cast<char>(std::toupper(c)));
    return variable;
}

TEST(ContainerSettingsTest, EverySettingHasAVariableInEachImagesSpelling) {
    std::vector<std::string> keys{"rsm.config.storage.s3.bucket.name",
                                  "rlmm.config.remote.log.metadata.topic.num.partitions"};
    for (const metadata::ConfigDef& def : metadata::broker_configs())
        if (!def.name.starts_with("zookeeper.")) keys.emplace_back(def.name);
    for (const std::string& key : keys)
        for (const char* prefix : {"KAFKA_", "KAFKA_CFG_"})
            EXPECT_TRUE(settings_of({{variable_for(prefix, key), "77"}}).value().properties[key].starts_with("77"))
                << prefix << key;
}

TEST(ContainerSettingsTest, HostAndPortOfKafka2AreAdvertised) {
    const auto settings = settings_of({{"KAFKA_ADVERTISED_HOST_NAME", "queue"},
                                       {"KAFKA_ADVERTISED_PORT", "19092"},
                                       {"KAFKA_CREATE_TOPICS", "prices:3:1:compact"}})
                              .value();
    EXPECT_EQ(settings.properties.at("advertised.listeners"), "PLAINTEXT://queue:19092");
    EXPECT_TRUE(settings.properties.at("listeners").starts_with("PLAINTEXT://:9092,"));
    ASSERT_EQ(settings.warnings.size(), 1U);
    EXPECT_TRUE(
        settings.warnings[0].ends_with("prices --partitions 3 --replication-factor 1 --config cleanup.policy=compact"));
}

TEST(ContainerSettingsTest, AdvisedVariablesMakeZooKeeperBrokerAVoter) {
    std::map<std::string, std::string> variables{{"KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"},
                                                 {"KAFKA_BROKER_ID", "2"},
                                                 {"KAFKA_ADVERTISED_LISTENERS", "A://broker-2:9092"},
                                                 {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT"}};
    const std::string voters = "1@broker-1:9190,2@broker-2:9190,3@broker-3:9190";
    EXPECT_TRUE(settings_of(variables).error().message.contains(voters));
    variables.insert({{"KAFKA_PROCESS_ROLES", "broker,controller"}, {"KAFKA_CONTROLLER_QUORUM_VOTERS", voters}});
    const Properties file = settings_of(variables).value().properties;
    EXPECT_EQ(file.at("listeners"), "A://:9092,CONTROLLER://:9190");
    EXPECT_EQ(file.at("listener.security.protocol.map"), "A:PLAINTEXT,CONTROLLER:PLAINTEXT");
    variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = "A:SSL";
    EXPECT_EQ(settings_of(variables).value().properties.at("listener.security.protocol.map"), "A:SSL");
}

TEST(ContainerSettingsTest, ControllerBeginsQuorumOnlyIfItNamesNoOther) {
    const auto is_standalone = [](const std::string& servers) {
        return settings_of({{"HOSTNAME", "one"},
                            {"KAFKA_PROCESS_ROLES", "controller"},
                            {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", servers}})
            ->format.standalone;
    };
    EXPECT_TRUE(is_standalone("one:9093"));
    EXPECT_FALSE(is_standalone("two:9093"));
    EXPECT_FALSE(is_standalone("one:9093,two:9093"));
}

TEST(ContainerSettingsTest, EachListenerAcceptsOnlyItsBitnamiUsers) {
    const auto settings = bitnami_settings_of({}).value();
    EXPECT_EQ(plain_options_of(settings, "client"), (Properties{{"user_alice", "a"}, {"user_bob", "b"}}));
    EXPECT_EQ(
        plain_options_of(settings, "internal"),
        (Properties{
            {"username", "user"}, {"password", "i"}, {"user_user", "i"}, {"user_alice", "a"}, {"user_bob", "b"}}));
    EXPECT_EQ(plain_options_of(settings, "controller"),
              (Properties{{"username", "controller_user"}, {"password", "c"}, {"user_controller_user", "c"}}));
    EXPECT_EQ(settings.properties.at("listener.name.controller.sasl.enabled.mechanisms"), "PLAIN");
    EXPECT_EQ(settings.scram_users.at("SCRAM-SHA-512").size(), 2U);
    EXPECT_TRUE(settings.warnings.empty());
}

TEST(ContainerSettingsTest, MissingOrAmbiguousBitnamiPasswordIsRejected) {
    for (const std::string name :
         {"KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_PASSWORD", "KAFKA_CONTROLLER_PASSWORD"})
        EXPECT_TRUE(bitnami_settings_of({{name, ""}}).error().message.contains(name)) << name;
    EXPECT_TRUE(bitnami_settings_of({{"KAFKA_INTER_BROKER_USER", "bob"}}).error().message.contains("two passwords"));
}

TEST(ContainerSettingsTest, JaasSettingOrFileOverridesBitnamiUsers) {
    const auto with_setting = bitnami_settings_of({{"KAFKA_CFG_LISTENER_NAME_CLIENT_PLAIN_SASL_JAAS_CONFIG", "x;"}});
    EXPECT_EQ(with_setting->properties.at("listener.name.client.plain.sasl.jaas.config"), "x;");
    const auto with_file = bitnami_settings_of({{"KAFKA_OPTS", "-Djava.security.auth.login.config=/jaas"}});
    EXPECT_FALSE(with_file->properties.contains("listener.name.client.plain.sasl.jaas.config"));
    EXPECT_TRUE(with_file->warnings.at(0).contains("JAAS file"));
}

TEST(ContainerSettingsTest, BitnamiUsersWithoutSaslListenerGetWarning) {
    const auto settings = settings_of({{"KAFKA_CLIENT_USERS", "alice"}, {"KAFKA_CLIENT_PASSWORDS", "a"}}).value();
    EXPECT_TRUE(settings.warnings.at(0).contains("clients need no password"));
    EXPECT_TRUE(settings.scram_users.empty());
}

TEST(ContainerSettingsTest, BitnamiVariablesRequireClientCertificates) {
    const auto settings =
        settings_of({{"KAFKA_TLS_CLIENT_AUTH", "requested"}, {"KAFKA_TLS_SASL_SSL_CLIENT_AUTH", "required"}}).value();
    EXPECT_EQ(settings.properties.at("ssl.client.auth"), "requested");
    EXPECT_EQ(settings.properties.at("listener.name.sasl_ssl.ssl.client.auth"), "required");
}

TEST(ContainerSettingsTest, ZooKeeperAuthorizerMakesOnlyTheNodeASuperUser) {
    const auto settings = settings_of({{"KAFKA_AUTHORIZER_CLASS_NAME", "kafka.security.authorizer.AclAuthorizer"},
                                       {"KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND", "true"},
                                       {"KAFKA_SUPER_USERS", "User:admin"}})
                              .value();
    EXPECT_TRUE(settings.properties.at("authorizer.class.name").ends_with(".StandardAuthorizer"));
    EXPECT_EQ(settings.properties.at("super.users"), "User:admin;User:own");
    EXPECT_EQ(settings.properties.at("listener.security.protocol.map"), "CONTROLLER:SASL_PLAINTEXT");
    EXPECT_TRUE(settings.warnings.at(0).contains("opens every resource"));
}

}  // namespace
}  // namespace moldau::cli
