// What becomes of settings: a table of server.properties and options. Each row is what a user may write.

#include "broker_options.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include <moldau/config/supported.h>
#include <moldau/metadata/configs.h>

#include "broker_command.h"
#include "support/localhost.h"

namespace moldau::app {
namespace {

using runtime::Duration;

const std::string longest = std::to_string(INT64_MAX);

Result<BrokerOptions> resolved(std::vector<std::string> settings) {
    return resolve({.config_file = std::nullopt, .overrides = std::move(settings)});
}

BrokerOptions options(std::vector<std::string> settings) {
    auto result = resolved(std::move(settings));
    EXPECT_TRUE(result) << result.error().message;
    return result.value_or(BrokerOptions{});
}

std::string refusal(std::vector<std::string> settings) {
    const auto result = resolved(std::move(settings));
    return result ? "" : result.error().message;
}

metadata::TopicConfig topic(const std::vector<std::string>& settings) {
    const metadata::Image empty;
    const BrokerOptions from = options(settings);
    return metadata::ConfigView(empty, from.node.id, from.node.file).topic("events");
}

TEST(BrokerOptions, WithoutAnythingItIsOneNodeThatFormatsItsDirectory) {
    const BrokerOptions embedded = options({});
    EXPECT_EQ(embedded.node.id, NodeId(1));
    EXPECT_TRUE(embedded.node.format_if_empty);
    ASSERT_EQ(embedded.listeners.all.size(), 2U);
    EXPECT_EQ(embedded.node.advertised.front().host, "127.0.0.1");
    EXPECT_EQ(embedded.node.controller_endpoints.front().name, "CONTROLLER");
    EXPECT_TRUE(embedded.warnings.empty()) << embedded.warnings.front();
}

TEST(BrokerOptions, IdleConnectionsAreClosedAfterTheTimeThatIsToldOrNever) {
    const auto max_idle = [](const std::string& ms) {
        return options({"connections.max.idle.ms=" + ms}).server.max_idle;
    };
    EXPECT_EQ(max_idle("600000"), std::chrono::minutes(10));
    EXPECT_EQ(max_idle("-1"), Duration::max());
    EXPECT_EQ(max_idle("-7"), Duration::max());
    EXPECT_EQ(max_idle(longest), Duration::max());
    EXPECT_EQ(max_idle(" 101 "), std::chrono::milliseconds(101));
    EXPECT_NE(refusal({"connections.max.idle.ms=0"}), "");
}

TEST(BrokerOptions, MonitoringIsOnByDefaultOnlyWithoutAConfiguration) {
    const HttpOptions embedded = options({}).http;
    EXPECT_EQ(embedded.listener, (runtime::Endpoint{"127.0.0.1", 9644}));
    EXPECT_TRUE(embedded.is_optional);
    EXPECT_FALSE(options({"moldau.http.listener="}).http.listener);
}

TEST(BrokerOptions, RegistryAndConsoleAreOptionalOnLoopbackWithoutAConfiguration) {
    const BrokerOptions embedded = options({});
    EXPECT_EQ(embedded.registry.listener, (runtime::Endpoint{"127.0.0.1", 8081}));
    EXPECT_EQ(embedded.console.listener, (runtime::Endpoint{"127.0.0.1", 8080}));
    EXPECT_TRUE(embedded.registry.is_optional && embedded.console.is_optional);
    EXPECT_FALSE(options({"moldau.registry.listener=:1"}).registry.is_optional);
    EXPECT_FALSE(options({"moldau.console.listener="}).console.listener);
    EXPECT_TRUE(refusal({"moldau.registry.listener=8081"}).contains("moldau.registry.listener=8081"));
    EXPECT_TRUE(refusal({"moldau.console.security=CONTROLLER"}).contains("no such listener for clients"));
}

TEST(BrokerOptions, TheAddressForMonitoringIsHostAndPort) {
    const auto listener = [](const std::string& value) { return options({"moldau.http.listener=" + value}).http; };
    EXPECT_EQ(listener("10.0.0.1:80").listener, (runtime::Endpoint{"10.0.0.1", 80}));
    EXPECT_FALSE(listener("10.0.0.1:80").is_optional);
    EXPECT_EQ(listener(" :9644 ").listener, (runtime::Endpoint{"", 9644}));
    EXPECT_EQ(listener("[::1]:9644").listener, (runtime::Endpoint{"::1", 9644}));
    for (const std::string wrong : {"9644", "localhost", "::1:9644", "127.0.0.1:70000", "http://127.0.0.1:9644"})
        EXPECT_NE(refusal({"moldau.http.listener=" + wrong}).find("moldau.http.listener=" + wrong), std::string::npos)
            << wrong;
}

TEST(BrokerOptions, BlanksAroundAValueMeanNothing) {
    const BrokerOptions told = options({"broker.rack=a ", "node.id= 7 ", "log.dirs=/data ", "moldau.shards=2 ",
                                        "process.roles=broker, controller ", "metadata.log.dir=/data "});
    EXPECT_EQ(told.node.rack, "a");
    EXPECT_EQ(told.node.id, NodeId(7));
    EXPECT_EQ(told.node.metadata_dir, "/data");
    EXPECT_EQ(told.shards, 2U);
    EXPECT_EQ(topic({"moldau.durability=disk "}).durability, metadata::Durability::disk);
    EXPECT_EQ(topic({"moldau.durability=page-cache "}).durability, metadata::Durability::page_cache);
    EXPECT_EQ(topic({"compression.type=zstd "}).compression_type, "zstd");
}

TEST(BrokerOptions, AgesMayBeTheLongestOrUnlimited) {
    EXPECT_EQ(topic({"log.retention.ms=-1"}).retention_ms, -1);
    EXPECT_EQ(topic({"log.retention.hours=-1"}).retention_ms, -1);
    EXPECT_EQ(topic({"log.retention.ms=" + longest}).retention_ms, INT64_MAX);
    EXPECT_EQ(topic({"log.roll.ms=" + longest}).segment_ms, INT64_MAX);
    EXPECT_EQ(topic({"log.segment.delete.delay.ms=" + longest}).file_delete_delay_ms, INT64_MAX);
}

TEST(BrokerOptions, WhatKafkaRefusesIsRefusedByName) {
    for (const char* setting : {"log.roll.ms=0", "log.roll.jitter.ms=-1", "log.retention.ms=0", "log.segment.bytes=-1",
                                "log.segment.delete.delay.ms=-1", "log.retention.check.interval.ms=0",
                                "moldau.durability=tape", "max.connections.per.ip=0"}) {
        const std::string key(setting, std::string_view(setting).find('='));
        EXPECT_NE(refusal({setting}).find(key), std::string::npos) << setting << ": " << refusal({setting});
    }
}

TEST(BrokerOptions, WhatCouldNotBeToldToWhoeverAsksIsRefused) {
    const std::string long_text(32'768, '1');
    EXPECT_EQ(refusal({"max.connections.per.ip.overrides=" + long_text}),
              "max.connections.per.ip.overrides: it has 32768 bytes; the limit for a key and for its value is 32767");
    EXPECT_NE(refusal({long_text + "=1"}).find("it has 32768 bytes"), std::string::npos);
}

TEST(BrokerOptions, AnAuthorizerIsNotReplacedByNone) {
    const std::string standard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    EXPECT_EQ(refusal({"authorizer.class.name=" + standard}), "");
    const auto refused = resolved({"authorizer.class.name=my.Authorizer"});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Errc::unsupported);
    EXPECT_NE(refused.error().message.find("authorizer.class.name=my.Authorizer"), std::string::npos);
    EXPECT_EQ(refusal({"authorizer.class.name="}), "");
    EXPECT_EQ(refusal({"authorizer.class.name= "}), "");
}

TEST(BrokerOptions, APolicyIsNotPassedOver) {
    for (const char* policy : {"create.topic.policy.class.name", "alter.config.policy.class.name"}) {
        EXPECT_NE(refusal({std::string(policy) + "=some.Policy"}).find(policy), std::string::npos);
        EXPECT_EQ(refusal({std::string(policy) + "="}), "");
    }
}

TEST(BrokerOptions, LimitsOfAddressesAreOfWhatTheirNamesStandForAtTheStart) {
    const auto limits = [](const std::string& overrides) {
        return options({"max.connections.per.ip=0", "max.connections.per.ip.overrides=" + overrides})
            .server.max_connections_of;
    };
    using Limits = std::map<std::string, std::size_t>;
    EXPECT_EQ(limits("192.0.2.1:5,0:0:0:0:0:0:0:1:6, ::ffff:192.0.2.2:-7"),
              (Limits{{"192.0.2.1", 5}, {"192.0.2.2", 0}, {"::1", 6}}));
    if (knows_localhost()) EXPECT_EQ(limits("localhost:3"), (Limits{{"127.0.0.1", 3}}));
    const std::string unknown = refusal({"max.connections.per.ip.overrides=moldau-no-such-host.invalid:3"});
    EXPECT_NE(unknown.find("max.connections.per.ip.overrides"), std::string::npos) << unknown;
    EXPECT_NE(unknown.find("moldau-no-such-host.invalid"), std::string::npos) << unknown;
}

TEST(BrokerOptions, StaticVotersIncludeThisController) {
    EXPECT_TRUE(options({}).node.static_voters.empty());
    EXPECT_TRUE(options({"controller.quorum.voters=1@localhost:9093"}).node.static_voters.contains(NodeId(1)));
    const auto voters = options({"controller.quorum.voters=1@a:9093,2@[::1]:9094"}).node.static_voters;
    EXPECT_EQ(voters.at(NodeId(2)), (metadata::Endpoint{"CONTROLLER", "::1", 9094, 0}));
    for (const char* others : {"2@localhost:9093", "11@localhost:9093"})
        EXPECT_NE(refusal({std::string("controller.quorum.voters=") + others}).find("must be one of them"),
                  std::string::npos)
            << others;
}

TEST(BrokerOptions, ControllerWithoutHostAdvertisesItsNameAmongVoters) {
    const BrokerOptions voter = options({"node.id=2", "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
                                         "controller.quorum.voters=1@first:9093,2@second:9093"});
    EXPECT_EQ(voter.node.controller_endpoints.front().host, "second");
}

TEST(BrokerOptions, NamesOfListenersAreTheSameInUpperAndLowerCase) {
    const BrokerOptions told =
        options({"listeners=plaintext://:9092,controller://here:9093", "advertised.listeners=Plaintext://there:19092",
                 "controller.listener.names=Controller"});
    ASSERT_EQ(told.node.advertised.size(), 1U);
    EXPECT_EQ(told.node.advertised.front(), (metadata::Endpoint{"PLAINTEXT", "there", 19092, 0}));
    ASSERT_EQ(told.node.controller_endpoints.size(), 1U);
    EXPECT_EQ(told.node.controller_endpoints.front(), (metadata::Endpoint{"CONTROLLER", "here", 9093, 0}));
}

TEST(BrokerOptions, KeysWithoutEffectAreToldOnceByName) {
    const BrokerOptions told = options({"num.io.threads=8", "offsets.load.buffer.size=1", "log.cleaner.io.buffer.size=2",
                                        "log.retention.hour=1", "num.partitions=3"});
    ASSERT_EQ(told.warnings.size(), 1U);
    EXPECT_NE(told.warnings[0].find("log.retention.hours"), std::string::npos) << told.warnings[0];
    ASSERT_EQ(told.notes.size(), 2U);
    EXPECT_NE(told.notes[0].find("ignored: num.io.threads"), std::string::npos) << told.notes[0];
    EXPECT_NE(told.notes[1].find("yet: log.cleaner.io.buffer.size, offsets.load.buffer.size"), std::string::npos)
        << told.notes[1];
}

TEST(BrokerOptions, ARefusalTellsOfKeysThatMayBeWhy) {
    const std::string told = refusal({"proces.roles=broker,controller", "process.roles=broker"});
    EXPECT_NE(told.find("controller.quorum.bootstrap.servers is not set"), std::string::npos) << told;
    EXPECT_TRUE(told.ends_with("\nwarning: Unknown setting proces.roles; did you mean process.roles?")) << told;
}

TEST(BrokerOptions, DataNeedsAPlaceThatIsNamed) {
    EXPECT_NE(refusal({"log.dirs="}).find("'log.dirs' must not be empty"), std::string::npos);
    const auto without_home = [](std::vector<std::string> settings) {
        return resolve({.config_file = std::nullopt, .overrides = std::move(settings)}, "");
    };
    const auto refused = without_home({});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().message,
              "neither XDG_DATA_HOME nor HOME is set, so there is no default data directory; add --override "
              "log.dirs=<directory>");
    EXPECT_TRUE(without_home({"log.dirs=/data"}));
    EXPECT_TRUE(without_home({"log.dir=/data"}));
}

TEST(BrokerOptions, ADefaultGivesWayToAKeyThatMeansTheSame) {
    const BrokerOptions told = options({"log.dir=/data", "broker.id=2"});
    EXPECT_EQ(told.node.metadata_dir, "/data");
    EXPECT_EQ(told.node.id, NodeId(2));
    EXPECT_TRUE(told.warnings.empty()) << told.warnings.front();
    EXPECT_NE(refusal({"node.id=1", "broker.id=2"}).find("broker.id"), std::string::npos);
}

TEST(BrokerOptions, OfTwoKeysForTheDirectoryTheOneThatIsPassedOverIsTold) {
    const BrokerOptions told = options({"log.dir=/one", "log.dirs=/data"});
    EXPECT_EQ(told.node.metadata_dir, "/data");
    EXPECT_EQ(told.warnings, (std::vector<std::string>{"log.dir=/one is ignored, because log.dirs=/data is set"}));
}

// As the container's ENTRYPOINT and what a user adds to it.
TEST(BrokerOptions, TheLaterOverrideOfAKeyCountsAndTheOthersStay) {
    const BrokerOptions told =
        options({"log.dirs=/data", "listeners=PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093",
                 "advertised.listeners=PLAINTEXT://localhost:9092", "advertised.listeners=PLAINTEXT://outside:19092"});
    EXPECT_EQ(told.node.advertised.front(), (metadata::Endpoint{"PLAINTEXT", "outside", 19092, 0}));
    EXPECT_EQ(told.listeners.all.front().bind.host, "");
    EXPECT_EQ(told.node.metadata_dir, "/data");
}

struct ConfigFile : testing::Test {
    std::pair<int, std::string> start(const std::string& path) {
        std::vector<std::string> words{"broker", "--config", path};
        std::vector<char*> arguments;
        for (std::string& word : words) arguments.push_back(word.data());
        testing::internal::CaptureStderr();
        const int status = broker_command(static_cast<int>(arguments.size()), arguments.data());
        return {status, testing::internal::GetCapturedStderr()};
    }
    std::filesystem::path directory = testing::TempDir();
};

TEST_F(ConfigFile, ThatCannotBeReadIsToldWithTheReason) {
    const std::string missing = directory / "there-is-none.properties";
    EXPECT_EQ(start(missing),
              std::pair(4, "moldau: " + missing + ": No such file or directory; --config names a server.properties\n"));
    EXPECT_EQ(start(directory),
              std::pair(1, "moldau: " + directory.string() + ": Is a directory; --config names a server.properties\n"));
}

TEST_F(ConfigFile, OfWindowsHasTheDirectoryOfACleanOne) {
    const auto options_of = [this](const std::string& content) {
        const std::string path = directory / "windows.properties";
        std::ofstream(path, std::ios::binary) << content;
        const auto result = resolve({.config_file = path, .overrides = {}});
        EXPECT_TRUE(result) << result.error().message;
        return result.value_or(BrokerOptions{});
    };
    const std::string rest =
        "process.roles=broker,controller\r\nnode.id=7 \r\nlisteners=PLAINTEXT://127.0.0.1:9092,C://127.0.0.1:9093\r\n"
        "controller.listener.names=C\r\n";
    const BrokerOptions marked = options_of("\xEF\xBB\xBFlog.dirs=/data\r\n" + rest);
    EXPECT_EQ(marked.node.metadata_dir, "/data");
    EXPECT_EQ(marked.node.id, NodeId(7));
    EXPECT_TRUE(marked.warnings.empty()) << marked.warnings.front();
}

TEST(BrokerOptions, ARelativeDirectoryIsMadeAbsoluteWithAWarning) {
    const std::string here = std::filesystem::current_path();
    const BrokerOptions told = options({"log.dirs=~/data"});
    EXPECT_EQ(told.node.metadata_dir, here + "/~/data");
    ASSERT_EQ(told.warnings.size(), 1U);
    EXPECT_TRUE(told.warnings.front().ends_with("The directory is now " + here + "/~/data")) << told.warnings.front();
}

TEST(BrokerOptions, ConfigProvidersReadTheEnvironmentAndFiles) {
    const std::string path = testing::TempDir() + "/provided.properties";
    std::ofstream(path) << "rack=a\n";
    ::setenv("MOLDAU_TEST_DIRECTORY", "/provided", 1);
    const std::string package = "org.apache.kafka.common.config.provider.";
    const std::vector<std::string> providers{"config.providers=env,file",
                                             "config.providers.env.class=" + package + "EnvVarConfigProvider",
                                             "config.providers.file.class=" + package + "FileConfigProvider"};
    std::vector<std::string> settings = providers;
    settings.insert(settings.end(), {"log.dirs=${env:MOLDAU_TEST_DIRECTORY}", "broker.rack=${file:" + path + ":rack}"});
    const BrokerOptions told = options(settings);
    EXPECT_EQ(told.node.metadata_dir, "/provided");
    EXPECT_EQ(told.node.rack, "a");
    EXPECT_TRUE(told.warnings.empty()) << told.warnings.front();
    settings = providers;
    settings.emplace_back("log.dirs=${env:MOLDAU_TEST_NONE}");
    EXPECT_EQ(refusal(settings), "log.dirs: ${env:MOLDAU_TEST_NONE}: the environment has no variable MOLDAU_TEST_NONE");
}

TEST(BrokerOptions, AnAdvertisedPortThatDiffersIsTold) {
    const auto warnings = [](const std::string& advertised) {
        return options({"listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
                        "advertised.listeners=PLAINTEXT://" + advertised})
            .warnings;
    };
    EXPECT_TRUE(warnings("kafka:9092").empty());
    ASSERT_EQ(warnings("kafka:9094").size(), 1U);
    EXPECT_TRUE(warnings("kafka:9094")
                    .front()
                    .starts_with("listener PLAINTEXT is on port 9092, but clients are told to connect to kafka:9094"));
    const auto in_container = options(
        {"listeners=PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093", "advertised.listeners=PLAINTEXT://localhost:9099"});
    ASSERT_EQ(in_container.warnings.size(), 2U);
    EXPECT_TRUE(in_container.warnings.back().starts_with("listener PLAINTEXT is on port 9092"));
}

TEST_F(ConfigFile, OfTheTimeOfZooKeeperIsToldWhatToAdd) {
    const std::string path = directory / "zookeeper.properties";
    std::ofstream(path) << "zookeeper.connect=zk:2181\nbroker.id=3\nlisteners=PLAINTEXT://:9094\n";
    const auto refused = resolve({.config_file = path, .overrides = {}});
    ASSERT_FALSE(refused);
    const std::string& told = refused.error().message;
    EXPECT_TRUE(told.contains("zookeeper.connect=zk:2181")) << told;
    EXPECT_TRUE(
        told.contains("\n  process.roles=broker,controller\n  node.id=3\n"
                      "  listeners=PLAINTEXT://:9094,CONTROLLER://:9093\n  controller.listener.names=CONTROLLER"))
        << told;
}

TEST(BrokerOptions, ListenersThatCannotWorkAreRefused) {
    const auto refused = [](const char* listeners, const char* more) {
        return refusal({fmt::format("listeners={}", listeners), more});
    };
    const char* const usual = "PLAINTEXT://:9092,CONTROLLER://:9093";
    EXPECT_EQ(refused(usual, "num.partitions=1"), "");
    EXPECT_NE(refused(usual, "controller.listener.names=OTHER").find("OTHER"), std::string::npos);
    EXPECT_NE(refused(usual, "advertised.listeners=OTHER://a:1").find("OTHER"), std::string::npos);
    EXPECT_NE(refused(usual, "advertised.listeners=PLAINTEXT://0.0.0.0:1").find("0.0.0.0"), std::string::npos);
    EXPECT_NE(refused("CONTROLLER://:9093", "num.partitions=1").find("for clients"), std::string::npos);
    EXPECT_NE(refused("PLAINTEXT://:9092,plaintext://:9094,CONTROLLER://:9093", "num.partitions=1").find("twice"),
              std::string::npos);
    EXPECT_NE(refused("PLAINTEXT:9092,CONTROLLER://:9093", "num.partitions=1").find("PLAINTEXT:9092"),
              std::string::npos);
    EXPECT_NE(refused("SASL_SSL://:9092,CONTROLLER://:9093", "num.partitions=1").find("map=CONTROLLER:SASL_SSL"),
              std::string::npos);
}

TEST(DirectorySettings, OtherSpellingsOfADirectoryCountOnce) {
    const auto settings =
        metadata::directory_settings({{"log.dirs", "/a, /b/,/a/"}, {"metadata.log.dir", "/x/../b"}}, true);
    EXPECT_EQ(settings.log_dirs, (std::vector<std::string>{"/a", "/b/"}));
    EXPECT_EQ(settings.metadata_dir, "/b/");
}

TEST(DirectorySettings, ControllerUsesOnlyTheMetadataDirectory) {
    const metadata::Properties file{{"log.dirs", "/a,/b"}, {"metadata.log.dir", "/m"}};
    EXPECT_EQ(metadata::directory_settings(file, false).log_dirs, std::vector<std::string>{"/m"});
    EXPECT_EQ(metadata::directory_settings(file, true).log_dirs, (std::vector<std::string>{"/a", "/b"}));
}

}  // namespace
}  // namespace moldau::app
