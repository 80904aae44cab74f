#include "arguments/definitions.h"
#include "arguments/group_values.h"
#include "arguments/times.h"

namespace moldau::cli {

namespace {

/// The group or groups that a command is for: by place, or as Kafka's tools take them.
template <class Target>
CLI::Option* add_group(CLI::App& command, Target& target, const std::string& help) {
    return command.add_option("GROUP,--group", target, fmt::format("{}, as an argument or with --group", help))
        ->option_text(" ");
}

/// Either groups are named, or `all_flag` was given.
void check_groups(const std::vector<std::string>& groups, bool all, const char* all_flag) {
    if (all && !groups.empty()) throw_wrong_value(all_flag, "it cannot be combined with group names");
    if (!all && groups.empty()) throw CLI::RequiredError(fmt::format("GROUP, or {},", all_flag));
}

CLI::Option* add_topic_partitions(CLI::App& command, std::vector<TopicPartitions>& target, const char* help) {
    return add_list(command, "-t,--topic", "--topic", target, parse_topic_partitions, help)
        ->type_name("TOPIC[:N,N]")
        ->allow_extra_args(false);
}

using ParseWords = Result<std::vector<std::string>> (*)(std::string_view);

/// Without words the flag filters nothing: it asks kafka-consumer-groups for a column that is always there here.
void add_filter(CLI::App& command, const char* flag, std::vector<std::string>& target, ParseWords parse,
                const char* help) {
    const auto parse_if_given = [parse](std::string_view text) {
        // CLI11 versions differ in what they give for a flag alone.
        return text.empty() || text == "true" ? std::vector<std::string>() : parse(text);
    };
    add_parsed<std::vector<std::string>>(command, flag, target, parse_if_given, help)->expected(0, 1);
}

void define_group_list(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<GroupList>();
    CLI::App& command = *group.add_subcommand("list", "List groups");
    add_filter(command, "--state", asked->states, parse_group_states,
               "Only groups in these states, separated by commas, such as stable,empty");
    add_filter(command, "--type", asked->types, parse_group_types,
               "Only groups of these types, separated by commas, such as classic");
    finish_online(
        command, plan, asked,
        "Examples:\n  moldau group list\n  moldau group list --state stable,empty\n  moldau group list -o json");
}

constexpr const char* after_a_commit =
    "Examples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
    "  moldau consume orders --group readers --from-beginning --exit-at-end\n";

void define_group_describe(CLI::App& group, Plan& plan) {
    using View = GroupDescribe::View;
    auto asked = std::make_shared<GroupDescribe>();
    auto all = std::make_shared<bool>(false);
    CLI::App& command = *group.add_subcommand(
        "describe", "Show a group's lag in records and in time, the cause of the lag, and the members");
    add_group(command, asked->groups, "Names of the groups");
    command.add_flag("-a,--all,--all-groups", *all, "All groups");
    auto* view = command.add_option_group("View", "What to show; choose one");
    view->add_flag_callback(
        "--offsets", [asked] { asked->view = View::offsets; },
        "Offsets, lag and the member that reads each partition (default)");
    view->add_flag_callback("--members", [asked] { asked->view = View::members; }, "The members");
    view->add_flag_callback("--state", [asked] { asked->view = View::state; }, "The state of each group");
    view->require_option(0, 1);
    command.add_flag("--verbose", asked->verbose, "With --members, also show each member's partitions and epoch");
    add_connect_options(command, plan);
    command.footer(fmt::format(
        "LAG is the number of records between the committed offset and the end of the partition, not counting deleted\n"
        "records. A * marks a partition without a committed offset; its lag counts from the first record. TIME LAG is\n"
        "the age of the oldest unread record. If records have waited for 45s, the cause is shown above the table.\n\n"
        "{}  moldau group describe readers\n  moldau group describe readers --members --verbose\n"
        "  moldau group describe --all --state -o json",
        after_a_commit));
    command.callback([asked, all, &plan] {
        check_groups(asked->groups, *all, "--all");
        plan.command = *asked;
    });
}

void add_reset_targets(CLI::App& command, GroupReset& asked) {
    using Kind = ResetTarget::Kind;
    ResetTarget& target = asked.target;
    auto* group = command.add_option_group("Target", "Where to set the offsets; choose one");
    const auto flag = [&](const char* name, Kind kind, const char* help) {
        group->add_flag_callback(name, [&target, kind] { target = {kind, 0}; }, help);
    };
    const auto number = [&](const char* name, Kind kind, const char* help) {
        group
            ->add_option_function<std::int64_t>(
                name, [&target, kind](std::int64_t value) { target = {kind, value}; }, help)
            ->check(whole_number(std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max()));
    };
    flag("--to-earliest", Kind::earliest, "At the first record");
    flag("--to-latest", Kind::latest, "At the end, after the last record");
    flag("--to-current", Kind::current, "At the committed offset; at the end if the partition has none");
    number("--to-offset", Kind::offset,
           "At this offset; if it is out of range, at the start or end of the log, whichever is nearer");
    number("--shift-by", Kind::shift, "Move forward by this many offsets, or back if the number is negative");
    group->add_option_function<std::string>(
        "--to-datetime",
        [&target](const std::string& text) {
            const Moment moment = or_throw("--to-datetime", parse_moment(text));
            target = {moment.is_before_now ? Kind::ago : Kind::time, moment.ms};
        },
        "At the first record at or after this time: 2026-01-31, 2026-01-31T10:20:30 (UTC unless you add a zone such as "
        "+01:00), seconds or milliseconds since 1970");
    group->add_option_function<std::string>(
        "--by-duration",
        [&target](const std::string& text) { target = {Kind::ago, or_throw("--by-duration", parse_age_ms(text))}; },
        "At the first record within this time span before now, such as 90m, 7d, P7D or PT1H30M");
    group
        ->add_option_function<std::string>(
            "--from-file",
            [&asked](const std::string& path) {
                asked.target = {Kind::file, 0};
                asked.file = path;
            },
            "At the offsets in a CSV file, such as the output of --export. Its rows are topic,partition,offset or "
            "group,topic,partition,offset")
        ->type_name("FILE");
    group->require_option(1);
}

void define_group_reset(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<GroupReset>();
    auto all = std::make_shared<bool>(false);
    CLI::App& command = *group.add_subcommand("reset-offsets", "Preview or reset the committed offsets of groups");
    add_group(command, asked->groups, "Names of the groups");
    command.add_flag("--all-groups", asked->all_groups,
                     "All consumer, share and streams groups; with --from-file, all groups in the file");
    add_topic_partitions(command, asked->topics, "A topic, or some of its partitions; may be repeated");
    command.add_flag("--all-topics", *all, "All partitions for which the group has committed offsets");
    add_reset_targets(command, *asked);
    auto* execute = command.add_flag("--execute", asked->execute, "Set the offsets; without it they are only shown");
    command.add_flag_callback(
               "--dry-run", [asked] { asked->execute = false; }, "Only show the new offsets (default)")
        ->excludes(execute);
    command.add_flag(
        "--export", asked->export_csv,
        "Print only CSV rows of topic,partition,offset. With several groups, each row starts with the group");
    add_connect_options(command, plan);
    command.footer(
        "Stop the group's members first. Only --export without --execute works while they run.\n"
        "A group that does not exist is created.\n"
        "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
        "  moldau group reset-offsets readers --topic orders --to-earliest\n"
        "  moldau group reset-offsets readers --topic orders:0 --to-offset 500 --execute\n"
        "  moldau group reset-offsets readers --all-topics --to-earliest\n"
        "  moldau group reset-offsets readers --all-topics --shift-by -10 --execute\n"
        "  moldau group reset-offsets readers --all-topics --by-duration PT30M --execute\n"
        "  moldau group reset-offsets readers --all-topics --to-current --export > /tmp/readers.csv\n"
        "  moldau group reset-offsets readers --from-file /tmp/readers.csv --execute\n"
        "  moldau group reset-offsets --all-groups --all-topics --to-datetime 2026-01-31T10:00:00+01:00");
    command.callback([asked, all, &plan] {
        check_groups(asked->groups, asked->all_groups, "--all-groups");
        const bool from_file = asked->target.kind == ResetTarget::Kind::file;
        if (from_file && (*all || !asked->topics.empty()))
            throw_wrong_value(
                "--from-file",
                "it cannot be combined with --topic or --all-topics, because the file names the partitions");
        if (*all && !asked->topics.empty()) throw_wrong_value("--all-topics", "it cannot be combined with --topic");
        if (!*all && !from_file && asked->topics.empty()) throw CLI::RequiredError("--topic or --all-topics");
        plan.command = *asked;
    });
}

void define_group_delete(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<GroupDelete>();
    CLI::App& command = *group.add_subcommand("delete", "Delete groups with all their offsets");
    add_group(command, asked->groups, "Names of the groups");
    command.add_flag("--all-groups", asked->all_groups, "Delete all consumer, share and streams groups");
    add_connect_options(command, plan);
    command.footer(fmt::format("{}  moldau group delete readers", after_a_commit));
    command.callback([asked, &plan] {
        check_groups(asked->groups, asked->all_groups, "--all-groups");
        plan.command = *asked;
    });
}

void define_group_delete_offsets(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<GroupDeleteOffsets>();
    CLI::App& command =
        *group.add_subcommand("delete-offsets", "Delete a group's committed offsets for the named topics");
    add_group(command, asked->group, "Name of the group")->required();
    add_topic_partitions(command, asked->topics, "A topic, or some of its partitions; may be repeated")->required();
    finish_online(command, plan, asked,
                  fmt::format("{}  moldau group delete-offsets readers --topic orders:0", after_a_commit));
}

void define_group_redrive(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<GroupRedrive>();
    CLI::App& command = *group.add_subcommand(
        "redrive", "Send the dead letters of a share group back to their topics, where all groups read them again");
    add_group(command, asked->group, "Name of the share group")->required();
    command.add_option("--from", asked->from, "The dead-letter topic (default: the one in the group's settings)")
        ->type_name("TOPIC");
    command.add_flag("--execute", asked->execute, "Send the records; without it they are only counted");
    finish_online(
        command, plan, asked,
        "Each record is appended to its partition again, so all groups of the topic read it once more. The command\n"
        "stores its progress as the offsets of the consumer group GROUP.redrive.");
}

}  // namespace

void define_group(CLI::App& root, Plan& plan) {
    CLI::App& group = add_command_group(root, "group", "List, describe, reset and delete groups of every kind");
    define_group_list(group, plan);
    define_group_describe(group, plan);
    define_group_reset(group, plan);
    define_group_delete(group, plan);
    define_group_delete_offsets(group, plan);
    define_group_redrive(group, plan);
}

}  // namespace moldau::cli
