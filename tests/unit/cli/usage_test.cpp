// Tests the help texts, and the error messages for a wrong command line.

#include <gtest/gtest.h>

#include "parsed_arguments.h"

namespace moldau::cli::parsed_arguments {
namespace {

TEST(Arguments, NameTheWordThatIsNoCommand) {
    for (const auto* line : {"topics list", "helper", "topic purge", "storage version-mapping -b"})
        EXPECT_NE(refusal_of(line).find("there is no command '"), std::string::npos) << line;
    EXPECT_NE(refusal_of("topic lst").find("'moldau topic lst'; did you mean 'list'?"), std::string::npos);
    EXPECT_NE(refusal_of("producer t").find("did you mean 'produce'?"), std::string::npos);
}

TEST(Arguments, NameTheOptionThatThereIsNot) {
    expect_refusal("produce --broker-list localhost:9092 --topic t", "there is no option --broker-list");
    expect_refusal("produce --bootstrap-sever localhost:9092 --topic t",
                   "there is no option --bootstrap-sever; did you mean --bootstrap-server?");
    expect_refusal("consume t --max-mesages 1", "there is no option --max-mesages; did you mean --max-messages?");
    expect_refusal("consume t --from-begining", "there is no option --from-begining; did you mean --from-beginning?");
    expect_refusal("consume --ofset=3 t", "there is no option --ofset; did you mean --offset?");
    expect_refusal("topic list --bootstap h:1", "there is no option --bootstap; did you mean --bootstrap?");
    expect_refusal("config describe --topc t", "there is no option --topc; did you mean --topic?");
    expect_refusal("produce t -o json", "there is no option -o");
    expect_refusal("--bootstrap h:1 topic list", "there is no option --bootstrap");
    expect_refusal("produce t u", "unexpected argument 'u'");
    expect_refusal("cluster id ---", "unexpected argument '---'");
}

TEST(Arguments, NameWhatStandsForThePropertiesOfKafka) {
    for (const char* flag : {"--property", "--formatter-property"}) {
        const std::string refusal = refusal_of(fmt::format("consume t {0} print.key=true {0} print.value=true", flag));
        EXPECT_TRUE(refusal.contains("--format '%k\\t%v\\n'")) << refusal;
        EXPECT_FALSE(help_of("consume --help").contains(flag));
        EXPECT_FALSE(help_of("completion bash").contains(flag));
    }
    EXPECT_TRUE(refusal_of("produce --topic t --property parse.key=true").contains("--key-separator :"));
}

TEST(Arguments, NameWhatIsNoNumber) {
    expect_refusal("topic create a -p 0", "--partitions: '0' is not a number from 1 to 2147483647");
    expect_refusal("topic create a -p many", "--partitions: 'many' is not a number from 1 to 2147483647");
    expect_refusal("topic create a -r 40000", "--replication-factor: '40000' is not a number from 1 to 32767");
    expect_refusal("topic alter a -p 1.5", "--partitions: '1.5' is not a number from 1 to 2147483647");
    expect_refusal("consume t -p x", "--partition: 'x' is not a number from 0 to 2147483647");
    expect_refusal("produce t -p -1", "--partition: '-1' is not a number from 0 to 2147483647");
    expect_refusal("consume t -n x", "--max-count: 'x' is not a number from 0 to 9223372036854775807");
    expect_refusal("config describe --broker x", "--broker: 'x' is not a number from 0 to 2147483647");
}

TEST(Arguments, NameWhatIsMissingAsTheUsageDoes) {
    expect_refusal("produce", "TOPIC is required");
    expect_refusal("produce --transactional", "TOPIC is required");
    expect_refusal("produce --transactional tx",
                   "TOPIC is required: 'tx' was read as the value of --transactional; write TOPIC before "
                   "--transactional");
    expect_refusal("consume -e", "TOPIC is required");
    expect_refusal("topic create", "NAME is required");
    expect_refusal("storage info", "--config is required");
}

TEST(Arguments, HelpShowsTheBrokerAmongTheCommands) {
    EXPECT_TRUE(help_of("--help").contains("\n  broker "));
    EXPECT_EQ(help_of("help"), help_of("--help"));
    EXPECT_EQ(help_of("help topic list"), help_of("topic list --help"));
    EXPECT_EQ(help_of("version"), help_of("--version"));
    EXPECT_TRUE(help_of("--version").starts_with("moldau "));
    refusal_of("-- broker");
}

TEST(Arguments, ACommandThatIsMissingIsToldWithThoseThereAre) {
    EXPECT_TRUE(refusal_of("topic").starts_with("moldau: 'moldau topic' needs a command: create, "));
    EXPECT_TRUE(refusal_of("").contains("'moldau' needs a command: "));
}

TEST(Arguments, HelpAsksForATopicOnceAndNamesUnits) {
    const std::string help = help_of("produce --help");
    EXPECT_TRUE(help.contains("produce [OPTIONS] TOPIC\n"));
    EXPECT_FALSE(help.contains("REQUIRED"));
    EXPECT_TRUE(help.contains("--timeout N(ms|s|m|h|d)"));
    EXPECT_TRUE(help.contains("--batch-size N(B|KiB|MiB)"));
}

TEST(Arguments, NamesTheCommandWhoseHelpWouldTell) {
    EXPECT_NE(refusal_of("topic create").find("moldau topic create --help"), std::string::npos);
    EXPECT_NE(refusal_of("nonsense").find("moldau --help"), std::string::npos);
    EXPECT_NE(refusal_of("topic lst").find("did you mean 'list'?\nSee 'moldau topic --help'"), std::string::npos);
}

TEST(Arguments, EveryCommandHelpsWithExamples) {
    for (const char* command : {"",
                                "topic create",
                                "topic list",
                                "topic describe",
                                "topic alter",
                                "topic delete",
                                "topic offsets",
                                "topic sizes",
                                "topic trim",
                                "config describe",
                                "config alter",
                                "group list",
                                "group describe",
                                "group reset-offsets",
                                "group delete",
                                "group delete-offsets",
                                "cluster id",
                                "cluster describe",
                                "cluster health",
                                "cluster quorum",
                                "cluster quorum add-controller",
                                "cluster quorum remove-controller",
                                "cluster features",
                                "cluster unregister",
                                "cluster tails",
                                "txn list",
                                "txn describe",
                                "txn describe-producers",
                                "txn find-hanging",
                                "txn abort",
                                "txn force-terminate",
                                "schema list",
                                "schema get",
                                "schema register",
                                "schema check",
                                "schema delete",
                                "schema set-highest-id",
                                "log dump",
                                "produce",
                                "consume",
                                "storage check",
                                "storage format",
                                "storage info",
                                "storage random-uuid"}) {
        const Parsed parsed = parse_words(std::string(command) + " --help");
        const auto* help = std::get_if<Finished>(&parsed);
        ASSERT_NE(help, nullptr) << command;
        EXPECT_EQ(help->code, ExitCode::ok) << command;
        EXPECT_NE(help->output.find("\nExamples"), std::string::npos) << command << help->output;
    }
}

TEST(Arguments, HelpOfAGroupIsItsOwn) {
    for (const auto* group : {"topic", "config", "group", "cluster", "txn", "log", "storage"}) {
        const Parsed parsed = parse_words(std::string(group) + " --help");
        const std::string& help = std::get<Finished>(parsed).output;
        EXPECT_EQ(help.find("Exit codes"), std::string::npos) << help;
        EXPECT_EQ(help.find("\n\n\n"), std::string::npos) << help;
    }
}

}  // namespace
}  // namespace moldau::cli::parsed_arguments
