#include <algorithm>

#include <moldau/base/number.h>

#include "arguments/definitions.h"
#include "arguments/times.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

void add_record_options(CLI::App& command, Produce& asked) {
    const auto optional_text = [&command](const char* flag, std::optional<std::string>& target, const char* help) {
        command.add_option_function<std::string>(
            flag,
            [flag, &target](const std::string& text) {
                if (text.empty()) throw_wrong_value(flag, "it must not be empty");
                target = or_throw(flag, unescape(text));
            },
            help);
    };
    optional_text("-k,--key-separator", asked.key_separator, "The separator between key and value, such as : or \\t");
    optional_text("--header-separator", asked.header_separator,
                  "The separator after the headers (name=value,name=value) at the start of a line");
    optional_text("--null", asked.null_marker, "Send a key or value that equals this text as null");
    command.add_flag("--raw", asked.raw,
                     "Send the bytes of each line unchanged. Without this flag, Windows carriage returns and a byte "
                     "order mark are removed, and input with the mark of UTF-16 is rejected");
    add_repeated(command, "-H,--header", asked.headers, parse_key_value,
                 "A header of every record, name=value; may be repeated");
}

/// Flags of Kafka's console tools that others stand for here.
void add_replaced(CLI::App& command, std::initializer_list<const char*> flags, const char* replacement) {
    for (const char* flag : flags)
        command
            .add_option_function<std::vector<std::string>>(
                flag, [flag, replacement](const std::vector<std::string>&) { throw_wrong_value(flag, replacement); },
                replacement)
            ->allow_extra_args(false)
            ->group("");  // neither help nor completion names it
}

/// The flags of transactions. Any of them has `produce` use transactions.
void add_transaction_options(CLI::App& command, Produce& asked) {
    const auto options = [&asked]() -> TransactionOptions& {
        if (!asked.transactions) asked.transactions.emplace();
        return *asked.transactions;
    };
    auto* group = command.add_option_group("Transactions",
                                           "Readers with --read-committed see all records of a transaction, or none");
    group
        ->add_option_function<std::string>(
            "--transactional,--transactional-id",
            [options](const std::string& text) {
                // CLI11 versions differ in what they give for a flag alone.
                options().id = text == "true" ? "" : text;
            },
            "Send all records in one transaction, or in several with the flags below. A later producer with the same "
            "ID aborts a transaction that this one leaves open (default: a unique ID)")
        ->type_name("[ID]")
        ->expected(0, 1);
    group
        ->add_option_function<std::int64_t>(
            "--transaction-records", [options](std::int64_t count) { options().max_records = count; },
            "Commit after every N records")
        ->check(whole_number(1, std::numeric_limits<std::int64_t>::max()))
        ->type_name("N");
    group
        ->add_option_function<std::string>(
            "--transaction-duration,--transaction-duration-ms",
            [options](const std::string& text) {
                const runtime::Duration age = or_throw("--transaction-duration", parse_milliseconds(text));
                if (age == runtime::Duration(0)) throw_wrong_value("--transaction-duration", "it must not be 0");
                options().max_age = age;
            },
            "Commit this long after a transaction's first record, such as 5s; a number alone is in ms")
        ->type_name("N(ms|s|m|h|d)");
    group
        ->add_option_function<std::string>(
            "--transaction-timeout",
            [options](const std::string& text) {
                const runtime::Duration timeout = or_throw("--transaction-timeout", parse_timeout(text));
                if (timeout > std::chrono::milliseconds(std::numeric_limits<std::int32_t>::max()))
                    throw_wrong_value("--transaction-timeout", fmt::format("'{}' is longer than 24d", text));
                options().timeout = timeout;
            },
            "The cluster aborts a transaction that stays open for this long (default 60s)")
        ->type_name("N(ms|s|m|h|d)");
}

void add_filter_options(CLI::App& command, Consume& asked) {
    auto* group = command.add_option_group("Filter", "Print only matching records; choose one");
    const auto add = [group, &asked](const char* flag, FilterKind kind, const char* help) {
        const auto parse = [kind](std::string_view text) { return parse_filter(kind, text, parse_time_ms); };
        add_parsed<std::shared_ptr<const RecordFilter>>(*group, flag, asked.filter, parse, help);
    };
    add("--grep", FilterKind::text, "The key, the value or a header contains this text, ignoring case");
    add("--regex", FilterKind::regex, "Like --grep, but with a regular expression");
    add("--where", FilterKind::fields,
        "Compare fields of JSON or of decoded records, headers, or the timestamp: 'value.total >= 10 and "
        "value.items[*].sku = tea and header.origin = web and timestamp < 2026-01-31'");
    group->require_option(0, 1);
}

/// Rejects the options that the settings of a share group replace.
void check_share_group(const CLI::App& command, const std::string& group) {
    constexpr const char* by_start = "the group's setting share.auto.offset.reset says where a new group begins";
    constexpr const char* by_isolation = "the group's setting share.isolation.level says which records are read";
    constexpr const char* by_loss = "no other member would get the records that are not printed";
    const std::initializer_list<std::pair<const char*, const char*>> replaced{
        {"--group", "a member belongs to one group"},
        {"--partition", "the group assigns the partitions"},
        {"--exit-at-end", "use --idle-timeout or --max-count to end the command"},
        {"--until", "use --idle-timeout or --max-count to end the command"},
        {"--grep", by_loss},
        {"--regex", by_loss},
        {"--where", by_loss},
        {"--from-beginning", by_start},
        {"--offset", by_start},
        {"--since", by_start},
        {"--read-committed", by_isolation},
        {"--isolation-level", by_isolation}};
    if (group.empty()) throw_wrong_value("--share-group", "it must not be empty");
    for (const auto& [option, reason] : replaced)
        if (command.count(option) > 0)
            throw_wrong_value("--share-group", fmt::format("it excludes {}: {}", option, reason));
}

}  // namespace

void define_produce(CLI::App& root, Plan& plan) {
    auto asked = std::make_shared<Produce>();
    CLI::App& command = *root.add_subcommand("produce", "Send the lines of standard input as records");
    add_topic(command, "TOPIC", asked->topic, "The topic")->required();
    command
        .add_option(
            "-p,--partition", asked->partition,
            "Send to this partition only (default: chosen by the key, as in Java clients; records without a key go to "
            "each partition in turn, one batch at a time)")
        ->check(whole_number(0));
    add_record_options(command, *asked);
    auto* json =
        command
            .add_flag(
                "--json", asked->json,
                "Each line is a record as 'consume --json' prints it, with its key, headers, timestamp and partition")
            ->excludes("--key-separator", "--header-separator", "--null", "--raw");
    command
        .add_flag("--repartition", asked->repartitions,
                  "With --json: ignore each line's partition, and choose the partition by the key")
        ->needs(json)
        ->excludes("--partition");
    command
        .add_option_function<std::string>(
            "-z,--compression", [asked](const std::string& name) { asked->codec = *protocol::codec_named(name); },
            "none, gzip, snappy, lz4 or zstd")
        ->check(CLI::IsMember({"none", "gzip", "snappy", "lz4", "zstd"}));
    auto idempotence = std::make_shared<std::optional<bool>>();
    command
        .add_option_function<std::string>(
            "-a,--acks",
            [asked](const std::string& text) { asked->acks = parse_number<std::int16_t>(text).value_or(-1); },
            "all: acknowledged by all in-sync replicas (default), 1: by the leader, 0: not at all")
        ->check(CLI::IsMember({"all", "-1", "1", "0"}));
    auto* idempotent = command.add_flag_callback(
        "--idempotent", [idempotence] { *idempotence = true; },
        "A retry never sends a record twice (default with --acks all)");
    command
        .add_flag_callback(
            "--no-idempotent", [idempotence] { *idempotence = false; }, "A retry may send a record twice")
        ->excludes(idempotent);
    add_parsed<std::size_t>(command, "--batch-size", asked->batch_size_bytes, parse_size,
                            "Size of a batch before compression (default 512KiB)")
        ->type_name("N(B|KiB|MiB)");
    add_duration(command, "--linger", asked->linger, parse_duration,
                 "How long a batch waits to be filled (default 5ms)");
    add_duration(command, "--delivery-timeout", asked->delivery_timeout, parse_timeout,
                 "How long to try to deliver a record (default 120s)");
    add_schema_options(command, plan, *asked);
    add_transaction_options(command, *asked);
    add_replaced(command, {"--property", "--reader-property"},
                 "--key-separator, --header-separator and --null say how a line is read, such as --key-separator :");
    add_connect_options(command, plan, false);
    command.footer(
        "Each line becomes one record, without its line feed. A carriage return before the line feed is removed too,\n"
        "unless you give --raw. A line is split at its first --key-separator, so the value may contain the separator.\n"
        "The topic must exist; create it with 'moldau topic create'. If records are not acknowledged, the command\n"
        "reports their number and exits with 1.\n"
        "\nExamples:\n  moldau topic create numbers words listing\n"
        "  seq 1000000 | moldau produce numbers\n"
        "  echo 'user-1:hello' | moldau produce words --key-separator :\n"
        "  echo 'user-1:NULL' | moldau produce words --key-separator : --null NULL   # a tombstone\n"
        "  moldau consume words --from-beginning --exit-at-end --json | moldau produce listing --json   # a copy\n"
        "  ls -l /usr/bin | moldau produce listing --compression zstd --acks 1\n"
        "  seq 1000 | moldau produce numbers --transactional\n"
        "  seq 1000 | moldau produce numbers --transactional import-1 --transaction-records 100");
    command.callback([asked, idempotence, &plan] {
        if (idempotence->value_or(false) && asked->acks != -1)
            throw CLI::ValidationError("--idempotent", "it needs --acks all");
        asked->idempotent = idempotence->value_or(asked->acks == -1);
        if (asked->key_schema && !asked->key_separator && !asked->json)
            throw_wrong_value("--key-schema", "it needs --key-separator, such as --key-separator '\\t'");
        if (asked->transactions && !asked->idempotent)
            throw_wrong_value("--transactional", "it needs --acks all and --idempotent, which are the defaults");
        plan.command = *asked;
    });
}

void define_consume(CLI::App& root, Plan& plan) {
    using Kind = StartPosition::Kind;
    auto asked = std::make_shared<Consume>();
    CLI::App& command = *root.add_subcommand("consume", "Print or search the records of topics");
    add_topics(command, "TOPIC,--topic", asked->more_topics, parse_topics, "The topics")->required();

    auto* start = command.add_option_group("Start", "Where to begin (default: latest); choose one");
    start->add_flag_callback(
        "--from-beginning", [asked] { asked->start = {Kind::earliest, 0}; }, "At the first record");
    auto* offset =
        add_parsed<StartPosition>(*start, "--offset", asked->start, parse_start_offset,
                                  "latest, earliest, an offset, or -N for the last N records of each partition");
    auto* since = start->add_option_function<std::string>(
        "--since,--time",
        [asked](const std::string& text) {
            const Moment moment = or_throw("--since", parse_moment(text));
            asked->start = {moment.is_before_now ? Kind::ago : Kind::time, moment.ms};
        },
        "At the first record at or after this time: 2026-01-31, 2026-01-31T10:20:30 (UTC unless you add a zone such as "
        "+01:00), seconds or milliseconds since 1970, or a time span before now such as 2h or 7d");
    start->require_option(0, 1);

    auto* partition = command.add_option("-p,--partition", asked->partitions, "Only this partition; may be repeated")
                          ->check(whole_number(0))
                          ->allow_extra_args(false);
    command
        .add_option("-n,--max-count,--max-messages", asked->max_count,
                    "Exit after this many records, counted across all partitions")
        ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()));
    command.add_flag("-e,--exit-at-end", asked->exit_at_end,
                     "Exit at the end offsets that the partitions had when the command started");
    add_parsed<Moment>(command, "--until", asked->until, parse_moment,
                       "Stop reading each partition before its first record at or after this time, or else at its end. "
                       "Takes the same formats as --since. With --until, reading starts at the first record by default")
        ->type_name("TIME");
    add_filter_options(command, *asked);
    add_parsed<runtime::Duration>(command, "--idle-timeout", asked->idle_timeout, parse_timeout,
                                  "Exit when no record has arrived for this long")
        ->type_name("N(ms|s|m|h|d)");
    auto* format = command.add_option(
        "-f,--format", asked->format,
        "How to print a record: %k key, %v value, %h headers, %t topic, %p partition, %o offset, %T time in ms, %K key "
        "size, %V value size, %%; \\n, \\t, \\0, \\xHH");
    command.add_flag("--json", asked->json, "Print each record as one line of JSON")->excludes(format);
    auto* decode = command.add_flag(
        "--decode", asked->decode,
        "Decode keys and values with the schema registry (Avro, Protobuf, JSON Schema), and print them as JSON");
    add_registry_option(command, plan)->needs(decode);
    command.add_option("--null", asked->null_text, "The text to print for a null key or value (default: nothing)");
    auto* committed = command.add_flag("--read-committed", asked->read_committed,
                                       "Leave out records of open and aborted transactions");
    command
        .add_option_function<std::string>(
            "--isolation-level",
            [asked](const std::string& level) { asked->read_committed = level == "read_committed"; },
            "read_committed is the same as --read-committed")
        ->check(CLI::IsMember({"read_committed", "read_uncommitted"}))
        ->excludes(committed);
    add_replaced(command, {"--property", "--formatter-property"},
                 "--format says what is printed, such as --format '%k\\t%v\\n' for keys and values; or --json");
    auto* group = command.add_option("-g,--group", asked->group,
                                     "Read one topic as a member of this consumer group. Starts at the group's "
                                     "committed offsets and commits new ones, also past records that a filter skips");
    auto* share_group = command.add_option(
        "--share-group", asked->share_group,
        "Use the topic as a queue: each record goes to one member of this share group, and is accepted once printed");
    add_connect_options(command, plan, false);
    command.footer(
        "Without --exit-at-end or --max-count, the command runs until you interrupt it.\n"
        "With --group, the offsets of printed records are committed every few seconds and at exit. A partition\n"
        "without a committed offset is read from its end, or with --from-beginning from its first record.\n"
        "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
        "  moldau consume orders --from-beginning --exit-at-end\n"
        "  moldau consume orders --offset -10 --exit-at-end --format '%p@%o %k=%v\\n'\n"
        "  moldau consume orders --since 2026-01-31T10:20:30Z --exit-at-end --json\n"
        "  moldau consume orders --since 2h --until 1h --grep 42\n"
        "  moldau consume orders --group readers --from-beginning --exit-at-end");
    command.callback([asked, group, share_group, start, offset, since, partition, &command, &plan] {
        asked->topic = asked->more_topics.front();
        asked->more_topics.erase(asked->more_topics.begin());
        if ((!group->empty() || !share_group->empty()) && (!asked->more_topics.empty() || is_pattern(asked->topic)))
            throw_wrong_value(group->empty() ? "--share-group" : "--group",
                              "this option needs exactly one topic, and no pattern");
        if (!group->empty() && asked->until) throw_wrong_value("--group", "it excludes --until");
        if (asked->until && start->count_all() == 0) asked->start = {Kind::earliest, 0};
        if (!share_group->empty()) check_share_group(command, asked->share_group);
        if (!group->empty() && asked->group.empty()) throw_wrong_value("--group", "it must not be empty");
        for (const CLI::Option* other : {offset, since})
            if (!group->empty() && !other->empty())
                throw_wrong_value("--group",
                                  fmt::format("it cannot be combined with {}, because a group starts at its committed "
                                              "offsets; change them with 'moldau group reset-offsets'",
                                              other->get_name()));
        if (!group->empty() && !partition->empty())
            throw_wrong_value("--group",
                              "it cannot be combined with --partition, because the group assigns the partitions");
        std::ranges::sort(asked->partitions);
        const auto twice = std::ranges::unique(asked->partitions);
        asked->partitions.erase(twice.begin(), twice.end());
        plan.command = *asked;
    });
}

}  // namespace moldau::cli
