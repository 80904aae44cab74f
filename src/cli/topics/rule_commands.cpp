// `moldau rule`.

#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/rules.h>
#include <moldau/metadata/topic_rules.h>

#include "commands.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

void print_rules(const Context& context, const Rules& rules) {
    Table table({{"RULE"}, {"PREFIX"}, {"PART"}, {"ALLOWED"}});
    for (auto [rule, parts] : rules) {
        const auto prefix = parts.extract(std::string(metadata::rule_part::prefix));
        for (const auto& [part, value] : parts) table.add({rule, prefix ? prefix.mapped() : "-", part, value});
    }
    Json json;
    if (rules.empty()) context.note("moldau: there are no rules");
    context.print(context.json() ? write_rules(json, rules).take() + "\n" : table.empty() ? "" : table.text());
}

void print_broken_rules(const Context& context, const std::vector<BrokenRule>& broken) {
    Table table({{"TOPIC"}, {"BREAKS RULE"}, {"REASON"}});
    for (const auto& [topic, rule, reason] : broken) table.add({topic, rule, reason});
    Json json;
    context.print(context.json() ? write_broken_rules(json, broken).take() + "\n" : table.empty() ? "" : table.text());
}

/// One request replaces all parts, so that no half of a rule is ever in force.
runtime::Task<Outcome<>> replace_rule(Session& session, const RuleCommand& asked, const RuleParts& former) {
    KeyValues added;
    std::vector<std::string> removed;
    for (const auto& [part, value] : asked.parts) added.emplace_back(metadata::RuleKey{asked.name, part}.text(), value);
    for (const auto& [part, value] : former)
        if (!asked.parts.contains(part)) removed.push_back(metadata::RuleKey{asked.name, part}.text());
    return change_configs(session, {ConfigEntity::Kind::broker, ""}, added, removed, asked.is_dry_run);
}

}  // namespace

CommandTask run_command(const Context& context, const RuleCommand& asked) {
    using Verb = RuleCommand::Verb;
    CLI_CO_TRY(rules, co_await fetch_rules(context.session));
    if (asked.verb == Verb::list) {
        print_rules(context, rules);
        co_return ExitCode::ok;
    }
    if (asked.verb == Verb::check) {
        CLI_CO_TRY(broken, co_await find_broken_rules(context.session, rules));
        if (broken.empty() && !rules.empty()) CLI_CO_CHECK(co_await check_no_topic_is_hidden(context.session));
        print_broken_rules(context, broken);
        if (broken.empty()) context.note("No topic breaks a rule.");
        co_return broken.empty() ? ExitCode::ok : ExitCode::failed;
    }
    if (asked.verb == Verb::remove && !rules.contains(asked.name))
        co_return failed(FailureKind::not_found,
                         fmt::format("there is no rule '{}'; 'moldau rule list' shows all", asked.name));
    CLI_CO_CHECK(co_await replace_rule(context.session, asked, rules[asked.name]));
    context.note("{} rule '{}'.",
                 asked.verb == Verb::remove ? "Deleted"
                 : asked.is_dry_run         ? "Would set"
                                            : "Set",
                 asked.name);
    if (asked.verb == Verb::remove) {
        if (context.json())
            context.print(Json().begin_object().field("deleted", asked.name).end_object().take() + "\n");
        co_return ExitCode::ok;
    }
    for (const auto& [part, value] : asked.parts)
        if (part.starts_with("config.confluent.") && part.ends_with(".validation") && value == "true")
            context.note(
                "moldau: a dead-letter topic cannot have schema validation, so it cannot be created under this rule. "
                "To exempt it, add a rule with a longer --prefix and --config {}=false",
                part.substr(metadata::rule_part::config.size()));
    rules[asked.name] = asked.parts;
    CLI_CO_TRY(broken, co_await find_broken_rules(context.session, rules));
    std::erase_if(broken, [&asked](const BrokenRule& each) { return each.rule != asked.name; });
    print_broken_rules(context, broken);
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
