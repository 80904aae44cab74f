#include "arguments/definitions.h"
#include "arguments/times.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

constexpr const char* partition_forms =
    "To choose partitions, add them after a colon: orders:0 or orders:0,2. Ranges work as in kafka-get-offsets:\n"
    "orders:2-4 means 2 and 3, and orders:5- means 5 and above.\n";

void add_exclude_internal_topics(CLI::App& command, bool& target) {
    command.add_flag("--exclude-internal,--exclude-internal-topics", target,
                     "Leave out internal topics, such as __consumer_offsets");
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
    add_ids(command, "--partitions", asked->partitions, "Only these partitions of each topic, separated by commas");
    command
        .add_option_function<std::string>(
            "--time", [asked](const std::string& text) { asked->at = parse_offset_time(text); },
            "Show one offset instead: earliest, latest, max-timestamp (the record with the highest timestamp), or the "
            "first record at or after a time such as 2026-01-31T10:20:30Z, or 2h for two hours ago")
        ->type_name("TIME");
    add_exclude_internal_topics(command, asked->exclude_internal);
    finish_online(
        command, plan, asked,
        fmt::format(
            "LOG START is the offset of the first record. LOG END is the offset that the next record will get.\n"
            "If a partition has no record at or after --time, its offset is shown as '-'.\n"
            "{}\n"
            "Examples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
            "  moldau topic offsets orders\n  moldau topic offsets 'ord.*:0' --time 2h -o json\n  moldau topic "
            "offsets --time latest",
            partition_forms));
}

void define_sizes(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicSizes>();
    CLI::App& command = *topic.add_subcommand("sizes", "Show how many bytes partitions take on disk");
    add_topics(command, "TOPIC,--topic,--topic-list", asked->filters, parse_partition_filters,
               "The topics (default: all)");
    add_ids(command, "--brokers,--broker-list", asked->brokers, "Only these brokers, separated by commas");
    add_exclude_internal_topics(command, asked->exclude_internal);
    finish_online(command, plan, asked,
                  fmt::format("A topic's total includes all its replicas.\n"
                              "{}\n"
                              "Examples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                              "  moldau topic sizes\n  moldau topic sizes orders -o json",
                              partition_forms));
}

void add_trim_targets(CLI::App& command, TrimTarget& target) {
    using Kind = TrimTarget::Kind;
    auto* group = command.add_option_group("Target", "Which records to delete; choose one");
    group
        ->add_option_function<std::int64_t>(
            "--before",
            [&target](std::int64_t offset) {
                target.kind = Kind::offset;
                target.offset = offset;
            },
            "Records before this offset. A partition that ends before this offset is left unchanged")
        ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()));
    group
        ->add_option_function<std::string>(
            "--to-time",
            [&target](const std::string& text) {
                target.kind = Kind::time;
                target.time = or_throw("--to-time", parse_moment(text));
            },
            "Records before the first record at or after this time: 2026-01-31, 2026-01-31T10:20:30 (UTC unless you "
            "add a zone such as +01:00), seconds or milliseconds since 1970, or a time span before now such as 7d")
        ->type_name("TIME");
    group->add_flag_callback("--all", [&target] { target.kind = Kind::end; }, "All records");
    group
        ->add_option_function<std::string>(
            "--from-file,--offset-json-file",
            [&target](const std::string& path) {
                target.kind = Kind::file;
                target.file = path;
            },
            "Records before the offsets in a file: rows of topic,partition,offset, or the JSON of "
            "kafka-delete-records. The offset -1 means the partition's end")
        ->type_name("FILE");
    group->require_option(1);
}

void define_trim(CLI::App& topic, Plan& plan) {
    auto asked = std::make_shared<TopicTrim>();
    CLI::App& command = *topic.add_subcommand(
        "trim", "Delete the oldest records of partitions; without --execute they are only counted");
    add_topics(command, "TOPIC,--topic", asked->filters, parse_partition_filters, "The topics");
    add_trim_targets(command, asked->target);
    add_accept_loss(command, plan, "Delete records even if they are not in the topic's Iceberg table yet");
    auto* execute =
        command.add_flag("--execute", asked->execute, "Delete the records; without it they are only counted");
    command
        .add_flag_callback(
            "--dry-run", [asked] { asked->execute = false; }, "Only show what would be deleted (default)")
        ->excludes(execute);
    add_connect_options(command, plan);
    command.footer(
        fmt::format("Deleted records can be recovered only from remote storage, with 'moldau remote restore'.\n"
                    "{}\n"
                    "Examples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                    "  moldau topic trim orders --before 500\n  moldau topic trim orders:0 --before 500 --execute\n"
                    "  moldau topic trim orders --to-time 7d\n  moldau topic trim orders --all --execute",
                    partition_forms));
    command.callback([asked, &plan] {
        const bool from_file = asked->target.kind == TrimTarget::Kind::file;
        if (from_file && !asked->filters.empty())
            throw_wrong_value("--from-file", "it cannot be combined with TOPIC, because the file names the partitions");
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
