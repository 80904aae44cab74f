#include <gtest/gtest.h>

#include "container/settings.h"

namespace moldau::cli {
namespace {

Result<ContainerSettings> settings_of(std::map<std::string, std::string> variables) {
    return read_container_settings({.variables = std::move(variables),
                                    .base = {{"num.partitions", "2"}, {"log.retention.hours", "1"}},
                                    .default_data = "/data",
                                    .read_secret = [](const std::string& path) { return "content of " + path; }});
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

}  // namespace
}  // namespace moldau::cli
