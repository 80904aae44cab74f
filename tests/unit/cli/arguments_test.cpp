#include <gtest/gtest.h>

#include "parsed_arguments.h"

namespace moldau::cli::parsed_arguments {
namespace {

TEST(Arguments, ShortOptionTakesValueAfterEqualsSign) {
    const auto format = plan_of<StorageFormat>("storage format -t=-id -r=4.1-IV1 -c=/a=b -g -f=group.version=0");
    EXPECT_EQ(format.cluster_id, "-id");
    EXPECT_EQ(format.release_version, "4.1-IV1");
    EXPECT_EQ(format.config, "/a=b");
    EXPECT_TRUE(format.ignore_formatted);
    EXPECT_EQ(format.features.at(0).first, "group.version");
    EXPECT_EQ(plan_of<StorageFormat>("storage format -t id -c -t=file").config, "-t=file");
    EXPECT_EQ(plan_of<StorageCheck>("storage check -- -c=file").config, "-c=file");
    expect_refusal("storage format -t= -c=file", "--cluster-id: it must not be empty");
}

TEST(Arguments, ReadsTopicCommands) {
    const auto create = plan_of<TopicCreate>("topic create a b -p 3 -r 2 -c x=1 -c y=2=3 --if-not-exists");
    EXPECT_EQ(create.names, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(create.partitions, 3);
    EXPECT_EQ(create.replication_factor, 2);
    EXPECT_EQ(create.configs, (KeyValues{{"x", "1"}, {"y", "2=3"}}));
    EXPECT_TRUE(create.if_not_exists);

    EXPECT_EQ(plan_of<TopicCreate>("topic create a").partitions, -1);
    EXPECT_FALSE(plan_of<TopicList>("topic list").exclude_internal);
    EXPECT_TRUE(plan_of<TopicList>("topic list --exclude-internal").exclude_internal);
    EXPECT_TRUE(plan_of<TopicDescribe>("topic describe --exclude-internal").exclude_internal);
    EXPECT_TRUE(plan_of<TopicDescribe>("topic describe").names.empty());
    const auto alter = plan_of<TopicAlter>("topic alter a --add k=v --delete x --delete y --partitions 9");
    EXPECT_EQ(alter.names, std::vector<std::string>{"a"});
    EXPECT_EQ(alter.partitions, 9);
    EXPECT_EQ(alter.add, (KeyValues{{"k", "v"}}));
    EXPECT_EQ(alter.remove, (std::vector<std::string>{"x", "y"}));
    EXPECT_TRUE(plan_of<TopicDelete>("topic delete a --if-exists").if_exists);
}

TEST(Arguments, ReadsTopicsAsKafkasToolsTakeThem) {
    const std::vector<std::string> names{"a", "b.*", "c"};
    EXPECT_EQ(plan_of<TopicList>("topic list --topic a,b.* --topic c").names, names);
    EXPECT_EQ(plan_of<TopicDescribe>("topic describe a,b.* c").names, names);
    EXPECT_EQ(plan_of<TopicAlter>("topic alter a,b.*,c -p 3").names, names);
    EXPECT_EQ(plan_of<TopicDelete>("topic delete a,b.*,c").names, names);
    expect_refusal("topic delete (a",
                   "--topic: '(a' is not a regular expression; for example, 'logs-.*' matches all topics that "
                   "begin with logs-");
    const auto offsets = plan_of<TopicOffsets>(
        "topic offsets --topic-partitions a:0,b:1-3 --partitions 0,2 --time earliest --exclude-internal-topics");
    EXPECT_EQ(offsets.filters, (std::vector<PartitionFilter>{{"a", {{0, 1}}}, {"b", {{1, 3}}}}));
    EXPECT_EQ(offsets.partitions, (std::vector<std::int32_t>{0, 2}));
    EXPECT_EQ(std::get<KnownOffset>(*offsets.at), KnownOffset::earliest);
    EXPECT_TRUE(offsets.exclude_internal);
    EXPECT_EQ(std::get<KnownOffset>(*plan_of<TopicOffsets>("topic offsets --time -3").at), KnownOffset::max_timestamp);
    EXPECT_EQ(std::get<Moment>(*plan_of<TopicOffsets>("topic offsets --time 2h").at), (Moment{7'200'000, true}));
    EXPECT_EQ(plan_of<TopicSizes>("topic sizes --topic-list a,b --broker-list 1,2").brokers,
              (std::vector<std::int32_t>{1, 2}));
    expect_refusal("topic offsets --partitions 0,x", "--partitions: 'x' is not a number from 0 to 2147483647");
}

TEST(Arguments, ReadsEveryFormOfTrim) {
    using Kind = TrimTarget::Kind;
    const auto before = plan_of<TopicTrim>("topic trim a:0 --before 7 --execute");
    EXPECT_EQ(before.target.kind, Kind::offset);
    EXPECT_EQ(before.target.offset, 7);
    EXPECT_TRUE(before.execute);
    EXPECT_EQ(plan_of<TopicTrim>("topic trim a --to-time 7d").target.time, (Moment{7 * 86'400'000LL, true}));
    EXPECT_EQ(plan_of<TopicTrim>("topic trim a --all").target.kind, Kind::end);
    EXPECT_EQ(plan_of<TopicTrim>("topic trim --from-file f").target.file, "f");
    EXPECT_EQ(plan_of<TopicTrim>("topic trim --offset-json-file f").target.file, "f");
    EXPECT_FALSE(plan_of<TopicTrim>("topic trim a --all --dry-run").execute);
    expect_refusal("topic trim --all", "TOPIC is required");
    expect_refusal("topic trim a --from-file f",
                   "--from-file: it cannot be combined with TOPIC, because the file names the partitions");
    refusal_of("topic trim a");
    refusal_of("topic trim a --all --before 7");
    refusal_of("topic trim a --before -1");
}

TEST(Arguments, ReadsSeveralGroups) {
    const std::vector<std::string> groups{"a", "b"};
    EXPECT_EQ(plan_of<GroupReset>("group reset-offsets --group a --group b --all-topics --to-latest").groups, groups);
    EXPECT_TRUE(plan_of<GroupReset>("group reset-offsets --all-groups --all-topics --to-latest").all_groups);
    EXPECT_EQ(plan_of<GroupDelete>("group delete --group a --group b").groups, groups);
    EXPECT_TRUE(plan_of<GroupDelete>("group delete --all-groups").all_groups);
    expect_refusal("group delete", "GROUP, or --all-groups, is required");
    expect_refusal("group delete a --all-groups", "--all-groups: it cannot be combined with group names");
}

TEST(Arguments, ReadsWhatAConfigurationBelongsTo) {
    using Kind = ConfigEntity::Kind;
    EXPECT_EQ(plan_of<ConfigDescribe>("config describe --topic t k1 k2").keys, (std::vector<std::string>{"k1", "k2"}));
    const auto broker = plan_of<ConfigAlter>("config alter --broker 3 --delete k").entity;
    EXPECT_EQ(broker.kind, Kind::broker);
    EXPECT_EQ(broker.name, "3");
    const auto brokers = plan_of<ConfigDescribe>("config describe --brokers").entity;
    EXPECT_EQ(brokers.kind, Kind::broker);
    EXPECT_EQ(brokers.name, "");
    const auto group = plan_of<ConfigAlter>("config alter --group g --add k=v").entity;
    EXPECT_EQ(group.kind, Kind::group);
    EXPECT_EQ(group.name, "g");
    refusal_of("config describe");
    refusal_of("config describe --topic t --brokers");
    refusal_of("config alter --topic t");
}

TEST(Arguments, ReadsTheFlagsOfKafkaConfigs) {
    using Kind = ConfigEntity::Kind;
    const auto entity_of = [](const std::string& flags) {
        const ConfigEntity entity = plan_of<ConfigDescribe>("config describe " + flags).entity;
        return std::pair(entity.kind, entity.name);
    };
    EXPECT_EQ(entity_of("--entity-type topics --entity-name orders"), std::pair(Kind::topic, std::string("orders")));
    EXPECT_EQ(entity_of("--entity-name 3 --entity-type brokers"), std::pair(Kind::broker, std::string("3")));
    EXPECT_EQ(entity_of("--entity-type brokers --entity-default"), std::pair(Kind::broker, std::string()));
    EXPECT_EQ(entity_of("--broker-defaults"), std::pair(Kind::broker, std::string()));
    EXPECT_EQ(entity_of("--entity-type groups --entity-name g"), std::pair(Kind::group, std::string("g")));
    expect_refusal("config describe --entity-type users --entity-name u",
                   "--entity-type: users not in {topics,brokers,broker-loggers,groups,client-metrics}");
    expect_refusal("config describe --entity-type topics", "--entity-name is required");
    expect_refusal("config describe --entity-name t --topic t", "--entity-name requires --entity-type");
    expect_refusal("config describe --entity-type brokers --entity-name x",
                   "--entity-name: 'x' is not a number from 0 to 2147483647");
    refusal_of("config describe --entity-type topics --entity-name t --topic t");
    refusal_of("config describe --entity-type topics --entity-default");

    const auto alter = plan_of<ConfigAlter>(
        "config alter --topic t --add-config retention.ms=5,cleanup.policy=[compact,delete] --delete-config a,b");
    EXPECT_EQ(alter.add, (KeyValues{{"retention.ms", "5"}, {"cleanup.policy", "compact,delete"}}));
    EXPECT_EQ(alter.remove, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(plan_of<TopicAlter>("topic alter t --add-config a=1,b=2 --add c=3").add.size(), 3U);
}

TEST(Arguments, TakeThePlacesWhereKafkasToolsHaveTheirFlags) {
    EXPECT_EQ(plan_of<TopicCreate>("topic create --topic a --bootstrap-server h:1").names,
              std::vector<std::string>{"a"});
    EXPECT_EQ(plan_of<Produce>("produce --topic a").topic, "a");
    EXPECT_EQ(plan_of<Consume>("consume --topic a").topic, "a");
}

TEST(Arguments, TopicsFromAListOfWindowsAreTheSame) {
    const std::vector<std::string> names{"a", "b"};
    for (const char* action : {"create", "list", "delete"}) {
        const Parsed parsed = parse({"topic", action, "a\r", "b\r"});
        const Command& command = std::get<Plan>(parsed).command;
        if (const auto* create = std::get_if<TopicCreate>(&command)) EXPECT_EQ(create->names, names);
        if (const auto* list = std::get_if<TopicList>(&command)) EXPECT_EQ(list->names, names);
        if (const auto* deleted = std::get_if<TopicDelete>(&command)) EXPECT_EQ(deleted->names, names);
    }
    EXPECT_EQ(std::get<Produce>(std::get<Plan>(parse({"produce", "a\r"})).command).topic, "a");
    const Parsed wrong = parse({"produce", "a", "b\r"});
    EXPECT_TRUE(std::get<Finished>(wrong).error.contains("unexpected argument 'b\\r'\n"));
}

TEST(Arguments, ReadsProduce) {
    const auto plain = plan_of<Produce>("produce t");
    EXPECT_EQ(plain.acks, -1);
    EXPECT_TRUE(plain.idempotent);
    EXPECT_FALSE(plain.partition);
    const auto full = plan_of<Produce>(
        "produce t -k \\t --header-separator | -H a=b --null NIL -p 4 -z zstd --acks 1 --batch-size 64KiB --linger "
        "20ms");
    EXPECT_EQ(full.key_separator, "\t");
    EXPECT_EQ(full.header_separator, "|");
    EXPECT_EQ(full.headers, (KeyValues{{"a", "b"}}));
    EXPECT_EQ(full.null_marker, "NIL");
    EXPECT_EQ(full.partition, 4);
    EXPECT_EQ(full.codec, protocol::Codec::zstd);
    EXPECT_EQ(full.acks, 1);
    EXPECT_FALSE(full.idempotent);
    EXPECT_EQ(full.batch_size_bytes, 65'536U);
    EXPECT_EQ(full.linger, std::chrono::milliseconds(20));
    EXPECT_FALSE(plan_of<Produce>("produce t --no-idempotent").idempotent);
    refusal_of("produce t --idempotent --acks 1");
    refusal_of("produce t --idempotent --no-idempotent");
    refusal_of("produce t -k \\q");
    EXPECT_TRUE(refusal_of("produce t --delivery-timeout 0s").contains("--delivery-timeout"));
    EXPECT_TRUE(refusal_of("produce t --timeout 0").contains("--timeout"));
    EXPECT_EQ(plan_of<Produce>("produce t --linger 0").linger, std::chrono::seconds(0));
    refusal_of("produce t -z brotli");
    refusal_of("produce");
}

TEST(Arguments, RefusesWhatAnUnsetVariableGives) {
    for (const std::string flag : {"--cluster-id", "--release-version", "--config"}) {
        std::vector<std::string> arguments{"storage", "format", "-s", flag, ""};
        if (flag != "--cluster-id") arguments.insert(arguments.end(), {"-t", "x"});
        if (flag != "--config") arguments.insert(arguments.end(), {"-c", "f"});
        const Parsed parsed = parse(arguments);
        const auto* refused = std::get_if<Finished>(&parsed);
        ASSERT_NE(refused, nullptr) << flag;
        EXPECT_EQ(refused->code, ExitCode::usage);
        EXPECT_TRUE(refused->error.contains(fmt::format("{}: it must not be empty", flag))) << refused->error;
    }
}

TEST(Arguments, ReadsConsume) {
    using Kind = StartPosition::Kind;
    EXPECT_EQ(plan_of<Consume>("consume t").start, (StartPosition{Kind::latest, 0}));
    EXPECT_EQ(plan_of<Consume>("consume t --from-beginning").start, (StartPosition{Kind::earliest, 0}));
    EXPECT_EQ(plan_of<Consume>("consume t --offset -10").start, (StartPosition{Kind::before_end, 10}));
    EXPECT_EQ(plan_of<Consume>("consume t --since 1970-01-02").start, (StartPosition{Kind::time, 86'400'000}));
    const auto full = plan_of<Consume>("consume t -p 2 -p 1 -p 2 -n 7 -e --json --read-committed");
    EXPECT_EQ(full.partitions, (std::vector<std::int32_t>{1, 2}));
    EXPECT_EQ(full.max_count, 7);
    EXPECT_TRUE(full.exit_at_end && full.json && full.read_committed);
    EXPECT_EQ(plan_of<Consume>("consume t --group g --from-beginning").group, "g");
    expect_refusal("consume t --group g --partition 1",
                   "--group: it cannot be combined with --partition, because the group assigns the partitions");
    for (const std::string where : {"--offset 3", "--offset latest", "--since 0"})
        expect_refusal(fmt::format("consume t --group g {}", where),
                       fmt::format("--group: it cannot be combined with {}, because a group starts at its committed "
                                   "offsets; change them with 'moldau group reset-offsets'",
                                   where.substr(0, where.find(' '))));
    const auto as_of_kafka = plan_of<Consume>("consume --topic t --max-messages 7 --isolation-level read_committed");
    EXPECT_EQ(as_of_kafka.max_count, 7);
    EXPECT_TRUE(as_of_kafka.read_committed);
    EXPECT_FALSE(plan_of<Consume>("consume t --isolation-level read_uncommitted").read_committed);
    refusal_of("consume t --isolation-level committed");
    refusal_of("consume t --from-beginning --offset 3");
    refusal_of("consume t --json -f %v");
    EXPECT_NE(refusal_of("consume t --offset soon").find("'soon'"), std::string::npos);
}

TEST(Arguments, ReadsGroupCommands) {
    using View = GroupDescribe::View;
    const auto list = plan_of<GroupList>("group list --state stable,empty --type classic");
    EXPECT_EQ(list.states, (std::vector<std::string>{"Stable", "Empty"}));
    EXPECT_EQ(list.types, std::vector<std::string>{"classic"});
    EXPECT_TRUE(plan_of<GroupList>("group list --state --type").states.empty());
    const auto described = plan_of<GroupDescribe>("group describe a b");
    EXPECT_EQ(described.groups, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(described.view, View::offsets);
    EXPECT_EQ(plan_of<GroupDescribe>("group describe --group a --state").view, View::state);
    EXPECT_TRUE(plan_of<GroupDescribe>("group describe --all --members --verbose").verbose);
    EXPECT_TRUE(plan_of<GroupDescribe>("group describe --all").groups.empty());
    EXPECT_EQ(plan_of<GroupDelete>("group delete a b").groups, (std::vector<std::string>{"a", "b"}));
    const auto offsets = plan_of<GroupDeleteOffsets>("group delete-offsets a --topic t --topic u:1,0");
    EXPECT_EQ(offsets.topics, (std::vector<TopicPartitions>{{"t", {}}, {"u", {0, 1}}}));
    refusal_of("group describe a --members --state");
    refusal_of("group delete-offsets a");
    expect_refusal("group describe", "GROUP, or --all, is required");
    expect_refusal("group describe a --all", "--all: it cannot be combined with group names");
}

TEST(Arguments, ReadsEveryFormOfReset) {
    using Kind = ResetTarget::Kind;
    const std::pair<const char*, ResetTarget> forms[] = {
        {"--to-earliest", {Kind::earliest, 0}},
        {"--to-latest", {Kind::latest, 0}},
        {"--to-current", {Kind::current, 0}},
        {"--to-offset 7", {Kind::offset, 7}},
        {"--to-offset -7", {Kind::offset, -7}},
        {"--shift-by 3", {Kind::shift, 3}},
        {"--shift-by -3", {Kind::shift, -3}},
        {"--to-datetime 1970-01-01T00:00:01.500", {Kind::time, 1500}},
        {"--by-duration P1DT1S", {Kind::ago, 86'401'000}},
    };
    for (const auto& [form, target] : forms) {
        const auto asked = plan_of<GroupReset>(fmt::format("group reset-offsets g --topic t:1 --topic u {}", form));
        EXPECT_EQ(asked.target, target) << form;
        EXPECT_EQ(asked.topics, (std::vector<TopicPartitions>{{"t", {1}}, {"u", {}}}));
        EXPECT_FALSE(asked.execute);
    }
    EXPECT_TRUE(plan_of<GroupReset>("group reset-offsets --group g --all-topics --to-latest --execute").execute);
    EXPECT_FALSE(plan_of<GroupReset>("group reset-offsets g --all-topics --to-latest --dry-run").execute);
    EXPECT_TRUE(plan_of<GroupReset>("group reset-offsets g --all-topics --to-latest --export").export_csv);
    const auto from_file = plan_of<GroupReset>("group reset-offsets g --from-file f");
    EXPECT_EQ(from_file.target.kind, Kind::file);
    EXPECT_EQ(from_file.file, "f");
    refusal_of("group reset-offsets g --topic t");
    refusal_of("group reset-offsets g --topic t --to-latest --to-earliest");
    refusal_of("group reset-offsets g --topic t --to-latest --execute --dry-run");
    expect_refusal("group reset-offsets g --to-latest", "--topic or --all-topics is required");
    expect_refusal("group reset-offsets g --to-latest --topic t --all-topics",
                   "--all-topics: it cannot be combined with --topic");
    expect_refusal(
        "group reset-offsets g --from-file f --topic t",
        "--from-file: it cannot be combined with --topic or --all-topics, because the file names the partitions");
    expect_refusal("group reset-offsets --to-latest --topic t", "GROUP, or --all-groups, is required");
    expect_refusal("group reset-offsets g --to-latest --topic t:",
                   "--topic: 't:' is not a topic, or a topic and its partitions such as orders:0,1,2");
    EXPECT_TRUE(refusal_of("group reset-offsets g --topic t --to-offset x").contains("--to-offset: 'x'"));
}

TEST(Arguments, ReadsStorageCommandsAsKafkaNamesTheirFlags) {
    plan_of<StorageRandomUuid>("storage random-uuid");
    EXPECT_EQ(plan_of<StorageInfo>("storage info --config f").config, "f");
    EXPECT_EQ(plan_of<StorageCheck>("storage check f").config, "f");
    EXPECT_EQ(plan_of<StorageCheck>("storage check -c f").config, "f");
    const auto format =
        plan_of<StorageFormat>("storage format -c f -t id -s -g -r 4.3 -f kraft.version=1 -f share.version=0");
    EXPECT_TRUE(format.standalone && format.ignore_formatted);
    EXPECT_EQ(format.release_version, "4.3");
    EXPECT_EQ(format.features,
              (std::vector<std::pair<std::string, std::int16_t>>{{"kraft.version", 1}, {"share.version", 0}}));
    refusal_of("storage format -c f -t id -f kraft.version=x");
    refusal_of("storage format -c f");
}

TEST(Arguments, FindsBrokersByFlagThenVariableThenDefault) {
    using Endpoints = std::vector<runtime::Endpoint>;
    EXPECT_EQ(std::get<Plan>(parse({"topic", "list", "-b", "x:1"}, "y:2")).connect.bootstrap, (Endpoints{{"x", 1}}));
    EXPECT_EQ(std::get<Plan>(parse({"topic", "list"}, "y:2")).connect.bootstrap, (Endpoints{{"y", 2}}));
    EXPECT_EQ(std::get<Plan>(parse({"topic", "list"})).connect.bootstrap, (Endpoints{{"127.0.0.1", 9092}}));
    const Parsed wrong = parse({"topic", "list"}, "y:0");
    EXPECT_NE(std::get<Finished>(wrong).error.find("MOLDAU_BOOTSTRAP"), std::string::npos);
}

TEST(Arguments, RefusesWhatNoRequestHolds) {
    const std::string longest(32'767, 'x');
    EXPECT_EQ(plan_of<GroupDelete>("group delete " + longest).groups, std::vector<std::string>{longest});
    expect_refusal("group delete " + longest + "x", "an argument is longer than 32767 bytes");
}

TEST(Arguments, ReadsTheOutputFormat) {
    EXPECT_EQ(std::get<Plan>(parse_words("cluster describe -o json")).connect.output, OutputFormat::json);
    EXPECT_EQ(std::get<Plan>(parse_words("cluster describe")).connect.output, OutputFormat::table);
    refusal_of("cluster describe -o xml");
}

TEST(Arguments, QuorumIsShownUnlessOneOfItsCommandsIsNamed) {
    plan_of<ClusterQuorum>("cluster quorum");
    plan_of<ClusterQuorum>("cluster quorum --timeout 5s -o json");
    EXPECT_EQ(plan_of<AddController>("cluster quorum add-controller -c /etc/c").config, "/etc/c");
    const auto removed = plan_of<RemoveController>("cluster quorum remove-controller 3 --dry-run");
    EXPECT_EQ(removed.node, NodeId(3));
    EXPECT_FALSE(removed.directory_id);
    EXPECT_TRUE(removed.dry_run);
    const auto as_of_kafka = plan_of<RemoveController>(
        "cluster quorum remove-controller --controller-id 3 --controller-directory-id 5CfiQGdNTkS8So5R1NmyiQ");
    EXPECT_EQ(as_of_kafka.directory_id->to_string(), "5CfiQGdNTkS8So5R1NmyiQ");
    EXPECT_TRUE(refusal_of("cluster quorum --timeout soon").contains("'soon' is not a time span"));
    EXPECT_TRUE(refusal_of("cluster quorum remove-controller").contains("NODE is required"));
    EXPECT_TRUE(refusal_of("cluster quorum remove-controller 3 -d x").contains("'x' is not the id of a directory"));
}

TEST(Arguments, PartitionsAreFilteredByTheFlagsOfKafkaTopics) {
    const ReplicationFilters only =
        plan_of<TopicDescribe>("topic describe --under-replicated-partitions --unavailable-partitions").only;
    EXPECT_TRUE(only.under_replicated && only.unavailable);
    EXPECT_FALSE(only.under_min_isr || only.at_min_isr);
    EXPECT_TRUE(plan_of<TopicDescribe>("topic describe --under-min-isr-partitions").only.under_min_isr);
    EXPECT_TRUE(plan_of<TopicDescribe>("topic describe t --at-min-isr-partitions").only.at_min_isr);
    EXPECT_FALSE(plan_of<TopicDescribe>("topic describe").only.any());
}

TEST(Arguments, ReadsClusterTails) {
    const auto tails = plan_of<MirrorCommand>("cluster tails --to rescued --discard --execute");
    EXPECT_TRUE(tails.verb == MirrorCommand::Verb::tails);
    EXPECT_EQ(tails.target, "rescued");
    EXPECT_TRUE(tails.discards);
    EXPECT_TRUE(tails.executes);
    EXPECT_TRUE(help_of("cluster tails --help").contains("moldau cluster tails --topics"));
}

TEST(Arguments, ReadsTransactionCommands) {
    const auto list = plan_of<TransactionList>("txn list --state ONGOING,dead --producer-id 7 --duration-filter 1500");
    EXPECT_EQ(list.states, (std::vector<std::string>{"Ongoing", "Dead"}));
    EXPECT_EQ(list.producer_ids, std::vector<std::int64_t>{7});
    EXPECT_EQ(list.open_for, std::chrono::milliseconds(1500));
    EXPECT_EQ(plan_of<TransactionDescribe>("txn describe a b").ids, (std::vector<std::string>{"a", "b"}));
    const auto hanging = plan_of<TransactionFindHanging>("txn find-hanging --broker-id 2 --max-transaction-timeout 30");
    EXPECT_EQ(hanging.broker, NodeId(2));
    EXPECT_EQ(hanging.max_transaction_timeout, std::chrono::minutes(30));
    const auto abort = plan_of<TransactionAbort>("txn abort orders --partition 1 --start-offset 12");
    EXPECT_EQ(std::get<std::int64_t>(abort.transaction), 12);
    EXPECT_FALSE(abort.force);
    EXPECT_TRUE(plan_of<TransactionAbort>("txn abort orders --partition 1 --start-offset 12 --force").force);
    const auto old = plan_of<TransactionAbort>(
        "txn abort --topic t --partition 0 --producer-id 9 --producer-epoch 2 --coordinator-epoch -1");
    EXPECT_EQ(std::get<TransactionOwner>(old.transaction).producer_id, 9);
    expect_refusal(
        "txn abort orders --partition 1",
        "--start-offset: give either this option, or --producer-id with --producer-epoch and --coordinator-epoch");
    const std::string incomplete = refusal_of("txn abort t --partition 0 --producer-id 9");
    EXPECT_TRUE(incomplete.contains("--producer-epoch") || incomplete.contains("--coordinator-epoch")) << incomplete;
    expect_refusal("txn find-hanging --partition 1", "--partition: it needs a topic: TOPIC or --topic");
}

TEST(Arguments, ReadsTransactionsOfProduce) {
    EXPECT_FALSE(plan_of<Produce>("produce t").transactions);
    EXPECT_EQ(plan_of<Produce>("produce t --transactional").transactions.value().id, "");
    EXPECT_EQ(plan_of<Produce>("produce t --transactional pay").transactions.value().id, "pay");
    const auto produce = plan_of<Produce>("produce t --transaction-records 10 --transaction-duration 5s");
    EXPECT_EQ(produce.transactions.value().max_records, 10);
    EXPECT_EQ(produce.transactions.value().max_age, std::chrono::seconds(5));
    EXPECT_TRUE(refusal_of("produce t --transactional --acks 1").contains("it needs --acks all"));
}

TEST(Arguments, ReadsLogDump) {
    const auto dump = plan_of<LogDump>("log dump --offsets-decoder --files a.log,b.index");
    EXPECT_EQ(dump.files, (std::vector<std::string>{"a.log", "b.index"}));
    EXPECT_EQ(dump.decoder, RecordDecoder::offsets);
    EXPECT_TRUE(dump.contents);
    EXPECT_FALSE(plan_of<LogDump>("log dump --deep-iteration a.log").contents);
    expect_refusal("log dump", "FILE is required");
}

}  // namespace
}  // namespace moldau::cli::parsed_arguments
