// The commands for mirrors.

#include <fmt/ranges.h>
#include <re2/re2.h>

#include <moldau/runtime/endpoint_text.h>

#include "arguments/definitions.h"
#include "arguments/times.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {
namespace {

using MirrorVerb = MirrorCommand::Verb;
using AskedMirror = std::shared_ptr<MirrorCommand>;

/// Turns names and patterns as other commands take them into the regular expressions of a mirror's setting.
Result<std::string> mirror_patterns(std::string_view text) {
    if (text.empty()) return "";
    MOLDAU_TRY(entries, split_topics(text));
    std::vector<std::string> expressions;
    for (const std::string& entry : entries) {
        if (entry.contains(','))
            return fail(Errc::invalid, fmt::format("'{}': a mirror's patterns cannot contain commas", entry));
        if (const re2::RE2 pattern(entry, re2::RE2::Quiet); !pattern.ok())
            return fail(Errc::invalid,
                        fmt::format("'{}' is not a regular expression in RE2 syntax ({}); a valid example is 'logs-.*'",
                                    entry, pattern.error()));
        std::string& expression = expressions.emplace_back();
        for (const char character : entry)
            expression += character == '.' && !is_pattern(entry) ? "\\." : std::string(1, character);
    }
    return fmt::format("{}", fmt::join(expressions, ","));
}

Result<std::string> mirror_servers(std::string_view text) {
    MOLDAU_TRY(endpoints, parse_endpoints(text));
    std::vector<std::string> servers;
    for (const runtime::Endpoint& endpoint : endpoints) servers.push_back(to_text(endpoint));
    return fmt::format("{}", fmt::join(servers, ","));
}

Result<std::string> mirror_rate(std::string_view text) {
    if (text == "0") return "";
    MOLDAU_TRY(bytes, parse_rate(text));
    return std::to_string(bytes);
}

void add_mirror_settings(CLI::App& command, const AskedMirror& asked) {
    const auto add = [&](const char* flag, const char* key, Result<std::string> (*parse)(std::string_view),
                         const char* help) {
        const auto set = [=](const std::vector<std::string>& texts) {
            const std::string value = or_throw(flag, parse(fmt::format("{}", fmt::join(texts, ","))));
            const bool is_default = value.empty() && parse == mirror_rate;
            asked->settings[key] = is_default ? std::nullopt : std::optional(value);
        };
        return command.add_option_function<std::vector<std::string>>(flag, set, help)
            ->transform(without_carriage_return)
            ->allow_extra_args(false)
            ->type_name("");
    };
    const auto as_typed = [](std::string_view text) -> Result<std::string> { return std::string(text); };
    add("--source", "bootstrap.servers", mirror_servers,
        "Brokers of the source cluster, as host:port; not needed if this cluster's brokers read them from the mirror's "
        "properties file");
    add("--topics", "topics.include", mirror_patterns,
        "Topics to copy: names or patterns such as 'logs-.*', separated by commas")
        ->required(asked->verb == MirrorVerb::create);
    add("--exclude-topics", "topics.exclude", mirror_patterns, "Topics to leave out (default '__.*')");
    add("--groups", "groups.include", mirror_patterns, "Groups whose offsets are copied (default: all)");
    add("--exclude-groups", "groups.exclude", mirror_patterns, "Groups to leave out");
    add("--exclude-settings", "topic.properties.exclude", mirror_patterns,
        "Topic settings that are not copied from the source");
    add("--without-schemas", "schemas.exclude", mirror_patterns,
        "Topics whose records have no ids of the source's schema registry, so that they need none of its schemas");
    add("--acls", "acls.principals", mirror_patterns,
        "Principals whose ACLs are copied, such as 'User:app-.*' (default: none)");
    add("--throttle", "throttle.bytes", mirror_rate,
        "Bytes per second that each broker may copy, such as 50MiB; 0 means no limit");
    add("--connections", "connections", as_typed,
        "Connections from each shard (a broker's thread) to each broker of the source (default 1)");
}

void add_switch_options(CLI::App& command, const AskedMirror& asked) {
    add_parsed<std::vector<runtime::Endpoint>>(
        command, "--source", asked->source_bootstrap, parse_endpoints,
        "Brokers of the source (default: from --source-command-config, or else from the mirror's settings)");
    command
        .add_option("--source-command-config", asked->source_config,
                    "A properties file with TLS and login settings for the source")
        ->type_name("FILE");
    command.add_option("--back", asked->back,
                       "The mirror on the source that copies from this cluster; needed if there are several");
    command.add_flag("--cancel", asked->cancels,
                     "Cancel an unfinished switch: the source's topics become writable again, unless they are already "
                     "promoted here");
}

struct MirrorVerbRow {
    MirrorVerb verb;
    const char* name;
    const char* help;
    const char* example;
};

constexpr MirrorVerbRow tails_verb{
    MirrorVerb::tails, "tails", "List, produce again or discard saved tails (records that brokers cut from their logs)",
    "--topics orders --to orders --discard --execute"};

constexpr std::array<MirrorVerbRow, 14> mirror_verbs{{
    {MirrorVerb::create, "create",
     "Create a mirror, which continuously copies topics and group offsets from another cluster into this one",
     "dr --source old1:9092 --topics '.*' --execute"},
    {MirrorVerb::list, "list", "List the mirrors with their lag", ""},
    {MirrorVerb::describe, "describe", "Show a mirror's topics, lag and problems", "dr --partitions"},
    {MirrorVerb::verify, "verify", "Compare the topics, groups, settings and ACLs with the source's", "dr --records"},
    {MirrorVerb::alter, "alter", "Change the settings of a mirror", "dr --throttle 50MiB --execute"},
    {MirrorVerb::pause, "pause", "Pause copying", "dr --topics 'logs-.*' --execute"},
    {MirrorVerb::resume, "resume", "Resume copying", "dr --execute"},
    {MirrorVerb::promote, "promote",
     "Make mirrored topics writable once they have caught up. The source must be reachable; stop its clients first",
     "dr --execute"},
    {MirrorVerb::failover, "failover",
     "Make mirrored topics writable at once, without catching up; use it if the source is lost", "dr --execute"},
    {MirrorVerb::switch_roles, "switch",
     "Swap source and mirror between two running Moldau clusters, without losing records. Run it against the mirroring "
     "cluster; the source needs a mirror in the opposite direction",
     "dr --source a1:9092 --execute"},
    {MirrorVerb::rejoin, "rejoin",
     "After a failover or a drill, make this cluster mirror the other one again. Records that only this cluster has "
     "are removed from its topics, and saved for 'cluster tails'",
     "back --source b1:9092 --execute"},
    {MirrorVerb::attach, "attach", "Make the former source mirror the promoted topics; one step of 'mirror rejoin'",
     "back --execute"},
    {MirrorVerb::restore, "restore",
     "Save and remove this cluster's records that the source lacks, then resume copying; one step of 'mirror rejoin'",
     "back --execute"},
    {MirrorVerb::remove, "delete", "Delete a mirror whose topics are all promoted; the topics are kept",
     "dr --execute"},
}};

void define_mirror_verb(CLI::App& group, Plan& plan, const MirrorVerbRow& row) {
    const auto asked = std::make_shared<MirrorCommand>(row.verb);
    CLI::App& command = *group.add_subcommand(row.name, row.help);
    const bool defines =
        row.verb == MirrorVerb::create || row.verb == MirrorVerb::alter || row.verb == MirrorVerb::rejoin;
    const bool shows =
        row.verb == MirrorVerb::list || row.verb == MirrorVerb::describe || row.verb == MirrorVerb::verify;
    const bool is_for_topics = !defines && row.verb != MirrorVerb::list && row.verb != MirrorVerb::remove;
    if (row.verb != MirrorVerb::list && row.verb != MirrorVerb::tails)
        command.add_option("NAME", asked->name, "The mirror")
            ->required()
            ->transform(without_carriage_return)
            ->option_text(" ");
    if (defines) add_mirror_settings(command, asked);
    if (is_for_topics)
        add_repeated(command, "--topics", asked->topics, parse_topics,
                     "Only these topics: names or regular expressions such as 'logs-.*', separated by commas");
    if (row.verb == MirrorVerb::describe)
        command.add_flag("--partitions", asked->shows_partitions, "Show every partition");
    if (row.verb == MirrorVerb::restore)
        command.add_flag("--discard-remote", asked->discards_remote,
                         "Also remove records that are only in remote storage, although no copy of them is saved");
    if (row.verb == MirrorVerb::verify)
        command.add_flag("--records", asked->compares_records,
                         "Also compare the records, which reads all of them in both clusters");
    if (row.verb == MirrorVerb::promote || row.verb == MirrorVerb::switch_roles || row.verb == MirrorVerb::restore ||
        row.verb == MirrorVerb::rejoin)
        command.add_flag(
            "--accept-loss", asked->accepts_loss,
            row.verb == MirrorVerb::promote ? "Promote even if differences from the source would remain. The source "
                                              "must still be reachable; if it is lost, use 'mirror failover'"
            : row.verb == MirrorVerb::switch_roles
                ? "Switch even if differences between the clusters would remain. Both must still be reachable; if the "
                  "source is lost, use 'mirror failover'"
            : row.verb == MirrorVerb::rejoin ? "Rejoin even if differences from the source would remain, or if records "
                                               "that are only in remote storage would be removed without being saved"
                                             : "Resume copying even if differences from the source would remain");
    if (row.verb == MirrorVerb::switch_roles) add_switch_options(command, asked);
    if (row.verb == MirrorVerb::tails) {
        command.add_option("--to", asked->target, "Produce each committed record of the tails once into this topic")
            ->type_name("TOPIC");
        command.add_flag("--discard", asked->discards,
                         "Delete the tails on all brokers. Their records are lost unless --to produces them first");
        add_parsed<Moment>(
            command, "--since", asked->since, parse_moment,
            "Only tails saved since this time (UTC unless you add a zone), or within a time span such as 2h")
            ->type_name("TIME");
        command.add_flag("--accept-repeats", asked->accepts_repeats,
                         "Produce a tail into its original topic even if consumers may get some records twice");
        command.add_flag("--accept-loss", asked->accepts_loss,
                         "Produce a tail into its original topic even if it may bring back deleted keys, or may have "
                         "the ids of lost schemas");
    } else if ((is_for_topics && !shows) || row.verb == MirrorVerb::rejoin) {
        add_duration(command, "--wait", asked->wait, parse_timeout,
                     "How long to wait for the change to complete (default 10m)");
    }
    if (!shows) command.add_flag("--execute", asked->executes, "Make the change; otherwise it is only shown");
    finish_online(command, plan, asked,
                  fmt::format("Examples:\n  moldau {} {}{}{}", group.get_name(), row.name,
                              *row.example == '\0' ? "" : " ", row.example));
}

}  // namespace

void define_cluster_tails(CLI::App& cluster, Plan& plan) {
    define_mirror_verb(cluster, plan, tails_verb);
}

void define_mirrors(CLI::App& root, Plan& plan) {
    CLI::App& group = add_command_group(
        root, "mirror", "Copy topics from another cluster with the same offsets, and fail over from it");
    for (const MirrorVerbRow& row : mirror_verbs) define_mirror_verb(group, plan, row);
}

}  // namespace moldau::cli
