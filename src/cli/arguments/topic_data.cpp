#include "arguments/definitions.h"
#include "arguments/times.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

constexpr const char* partition_forms =
    "Behind a colon stand partitions: orders:0, orders:0,2 or, as kafka-get-offsets takes them, orders:2-4 for 2 and 3 "
    "and\n"
    "orders:5- for 5 and all above.\n";

void add_exclude_internal_topics(CLI::App& command, bool& target) {
    command.add_flag("--exclude-internal,--exclude-internal-topics", target,
                     "Without topics that the cluster keeps for itself");
}

/// "0,2" as Kafka's tools take partitions and brokers.
std::vector<std::int32_t> parse_ids(const char* flag, const std::string& text) {
    std::vector<std::int32_t> ids;
    for (const CLI::Validator is_id = whole_number(0); const std::string& part : CLI::detail::split(text, ',')) {
        if (const std::string wrong = is_id(part); !wrong.empty()) throw_wrong_value(flag, wrong);
        ids.push_back(std::stoi(part));
    }
    return ids;
}

void add_ids(CLI::App& command, const char* flag, std::vector<std::int32_t>& target, const char* help) {
    command
        .add_option_function<std::string>(
            flag, [flag, &target](const std::string& text) { target = parse_ids(flag, text); }, help)
        ->type_name("N,N");
}

std::variant<KnownOffset, Moment> parse_offset_time(const std::string& text) {
    if (const auto known = parse_known_offset(text)) return *known;
    return or_throw("--time", parse_moment(text));
}

void define_offsets(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicOffsets>();
    CLI::App& command =
        *topic.add_subcommand("offsets", "Show where partitions begin and end, or their offsets at a time");
    add_topics(command, "TOPIC,--topic,--topic-partitions", asked->filters, parse_partition_filters,
               "The topics (default: all)");
    add_ids(command, "--partitions", asked->partitions, "Only these partitions of each topic, commas between");
    command
        .add_option_function<std::string>(
            "--time", [asked](const std::string& text) { asked->at = parse_offset_time(text); },
            "Show one offset instead: earliest, latest, max-timestamp (of the record with the latest time), or that of "
            "the "
            "first record of a time such as 2026-01-31T10:20:30Z, or 2h for two hours ago")
        ->type_name("TIME");
    add_exclude_internal_topics(command, asked->exclude_internal);
    add_connect_options(command, plan);
    command.footer(
        fmt::format("LOG START is the offset of the first record, LOG END the one that the next record will get. Where "
                    "no record is as\n"
                    "late as --time, there is no offset: -.\n{}"
                    "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                    "  moldau topic offsets orders\n  moldau topic offsets 'ord.*:0' --time 2h -o json\n  moldau topic "
                    "offsets --time latest",
                    partition_forms));
    command.callback([asked, &plan] { plan.command = *asked; });
}

void define_sizes(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicSizes>();
    CLI::App& command = *topic.add_subcommand("sizes", "Show how many bytes partitions take on disk");
    add_topics(command, "TOPIC,--topic,--topic-list", asked->filters, parse_partition_filters,
               "The topics (default: all)");
    add_ids(command, "--brokers,--broker-list", asked->brokers, "Only these brokers, commas between");
    add_exclude_internal_topics(command, asked->exclude_internal);
    add_connect_options(command, plan);
    command.footer(
        fmt::format("The sum of a topic is that of all its replicas.\n{}"
                    "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                    "  moldau topic sizes\n  moldau topic sizes orders -o json",
                    partition_forms));
    command.callback([asked, &plan] { plan.command = *asked; });
}

void add_trim_targets(CLI::App& command, TrimTarget& target) {
    using Kind = TrimTarget::Kind;
    auto* group = command.add_option_group("Target", "Which records go, one of");
    group
        ->add_option_function<std::int64_t>(
            "--before",
            [&target](std::int64_t offset) {
                target.kind = Kind::offset;
                target.offset = offset;
            },
            "Those before this offset; partitions that end earlier keep all of theirs")
        ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()));
    group
        ->add_option_function<std::string>(
            "--to-time",
            [&target](const std::string& text) {
                target.kind = Kind::time;
                target.time = or_throw("--to-time", parse_moment(text));
            },
            "Those before the first record of that time: 2026-01-31, 2026-01-31T10:20:30 (UTC without a zone such as "
            "+01:00), seconds or milliseconds since 1970, or a time span before now such as 7d")
        ->type_name("TIME");
    group->add_flag_callback("--all", [&target] { target.kind = Kind::end; }, "All of them");
    group
        ->add_option_function<std::string>(
            "--from-file,--offset-json-file",
            [&target](const std::string& path) {
                target.kind = Kind::file;
                target.file = path;
            },
            "Those before the offsets of a file with rows of topic,partition,offset, or of the JSON file of "
            "kafka-delete-records; -1 is the end")
        ->type_name("FILE");
    group->require_option(1);
}

void define_trim(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicTrim>();
    CLI::App& command = *topic.add_subcommand("trim", "Show or delete the first records of partitions");
    add_topics(command, "TOPIC,--topic", asked->filters, parse_partition_filters, "The topics");
    add_trim_targets(command, asked->target);
    auto* execute =
        command.add_flag("--execute", asked->execute, "Delete the records; without it they are only counted");
    command.add_flag_callback(
               "--dry-run", [asked] { asked->execute = false; }, "Only show what would go (default)")
        ->excludes(execute);
    add_connect_options(command, plan);
    command.footer(
        fmt::format("Deleted records come back only from remote storage, by 'moldau remote restore'.\n{}"
                    "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                    "  moldau topic trim orders --before 500\n  moldau topic trim orders:0 --before 500 --execute\n"
                    "  moldau topic trim orders --to-time 7d\n  moldau topic trim orders --all --execute",
                    partition_forms));
    command.callback([asked, &plan] {
        const bool from_file = asked->target.kind == TrimTarget::Kind::file;
        if (from_file && !asked->filters.empty())
            throw_wrong_value("--from-file", "the file names the partitions: no TOPIC goes with it");
        if (!from_file && asked->filters.empty()) throw CLI::RequiredError("TOPIC");
        plan.command = *asked;
    });
}

}  // namespace

void define_topic_data(CLI::App& topic, Plan& plan) {
    define_offsets(topic, plan);
    define_sizes(topic, plan);
    define_trim(topic, plan);
}

}  // namespace moldau::cli
