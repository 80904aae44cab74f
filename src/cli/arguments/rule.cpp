// The commands for the rules of topics.

#include <moldau/client/admin/setting_units.h>
#include <moldau/metadata/topic_rules.h>

#include "arguments/definitions.h"

namespace moldau::cli {
namespace {

Result<std::string> range_with_units(const std::string& key, const std::string& range) {
    const std::size_t dots = range.find("..");
    MOLDAU_TRY(first, apply_unit(key, range.substr(0, dots)));
    if (dots == std::string::npos) return first;
    MOLDAU_TRY(last, apply_unit(key, range.substr(dots + 2)));
    return first + ".." + last;
}

void add_rule_parts(CLI::App& command, RuleCommand& asked) {
    namespace part = metadata::rule_part;
    const auto add = [&](std::string_view name, const char* type, const char* help) {
        const auto take = [&asked, name](const std::string& value) { asked.parts[std::string(name)] = value; };
        command.add_option_function<std::string>(fmt::format("--{}", name), take, help)->type_name(type);
    };
    add(part::prefix, "TEXT", "Apply the rule to topics whose names start with this text (default: all)");
    add(part::pattern, "REGEX",
        "Allowed topic names, as a regular expression for the whole name; --prefix selects the topics that the rule "
        "applies to");
    add(part::partitions, "RANGE", "Allowed numbers of partitions per topic, such as 1..12");
    add(part::replicas, "RANGE", "Allowed replication factors, such as 3.. for at least 3");
    const auto take_settings = [&asked](const std::vector<std::string>& texts) {
        for (const std::string& text : texts) {
            const auto [key, value] = or_throw("--config", parse_key_value(text));
            asked.parts[fmt::format("{}{}", part::config, key)] = or_throw("--config", range_with_units(key, value));
        }
    };
    command
        .add_option_function<std::vector<std::string>>(
            "-c,--config", take_settings,
            "A setting's allowed range (key=MIN..MAX) or values (key=A|B); may be repeated")
        ->type_name("KEY=ALLOWED")
        ->allow_extra_args(false);
    command.add_flag("--dry-run", asked.is_dry_run, "Only list the existing topics that would break the rule");
}

}  // namespace

void define_rules(CLI::App& root, Plan& plan) {
    using enum RuleCommand::Verb;
    CLI::App& group = add_command_group(
        root, "rule", "Limit the names, partition counts, replication factors and settings of topics");
    const auto define = [&](RuleCommand::Verb verb, const char* name, const char* help, const char* notes) {
        const auto asked = std::make_shared<RuleCommand>(verb);
        CLI::App& command = *group.add_subcommand(name, help);
        if (verb == set || verb == remove)
            command.add_option("NAME", asked->name, "The rule's name")->required()->option_text(" ");
        if (verb == set) add_rule_parts(command, *asked);
        add_connect_options(command, plan);
        command.footer(notes);
        command.callback([asked, &plan] {
            if (asked->verb == set &&
                asked->parts.size() == asked->parts.count(std::string(metadata::rule_part::prefix)))
                throw CLI::RequiredError("--pattern, --partitions, --replicas or --config");
            for (const auto& [part, value] : asked->parts)
                if (auto valid = metadata::check_rule_setting(metadata::RuleKey{asked->name, part}.text(), value);
                    !valid)
                    throw_wrong_value("--" + part.substr(0, part.find('.')), valid.error().message);
            plan.command = *asked;
        });
    };
    define(set, "set", "Create a rule, or replace an existing rule completely",
           "Examples:\n  moldau rule set all --partitions 1..24 --replicas 3 -c retention.ms=..604800000\n"
           "  moldau rule set billing --prefix billing. --partitions 1..200 -c 'cleanup.policy=delete|compact'");
    define(remove, "delete", "Delete a rule", "Examples:\n  moldau rule delete billing");
    define(list, "list", "List the rules", "Examples:\n  moldau rule list");
    define(check, "check", "List the existing topics that break a rule",
           "The exit code is 1 if there are any.\n\nExamples:\n  moldau rule check");
}

}  // namespace moldau::cli
