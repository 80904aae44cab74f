#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/topics.h>

#include "../commands.h"
#include "topics/selection.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

/// All changes to one topic, or none.
runtime::Task<Outcome<>> alter_one(Session& session, const TopicAlter& asked, std::string name) {
    const bool changes_settings = !asked.add.empty() || !asked.remove.empty();
    // What is refused then leaves the settings as they are.
    if (changes_settings && asked.partitions)
        CLI_CO_CHECK(co_await add_partitions(session, name, *asked.partitions, true));
    if (changes_settings)
        CLI_CO_CHECK(co_await change_configs(session, {ConfigEntity::Kind::topic, name}, asked.add, asked.remove,
                                             asked.dry_run));
    if (!asked.partitions) co_return Outcome<>();
    Outcome<> added = co_await add_partitions(session, name, *asked.partitions, asked.dry_run);
    if (!added && changes_settings && !asked.dry_run)
        added.error().message += "; its settings are altered, its partitions are not";
    co_return added;
}

}  // namespace

CommandTask run_command(const Context& context, const TopicAlter& asked) {
    const auto names = co_await find_topics(context.session, asked.names, InternalTopics::excluded, Purpose::change);
    if (!names && asked.if_exists && names.error().code == FailureKind::not_found) co_return ExitCode::ok;
    if (!names) co_return context.report(names.error());
    const bool is_one = asked.names.size() == 1 && !is_pattern(asked.names.front());
    ExitCode code = ExitCode::ok;
    bool has_grown = false;
    Json json;
    if (!is_one) json.begin_array();
    for (const std::string& name : *names) {
        const Outcome<> altered = co_await alter_one(context.session, asked, name);
        if (!altered && asked.if_exists && altered.error().code == FailureKind::not_found) continue;
        has_grown |= altered && asked.partitions;
        if (!altered) {
            code = first_failure(code, context.report(altered.error()));
        } else if (context.json()) {
            json.begin_object().field("name", name).field("altered", !asked.dry_run).end_object();
        } else if (!context.is_kafka_tool()) {
            context.print(fmt::format("{} topic {}.\n", asked.dry_run ? "Could alter" : "Altered", name));
        }
    }
    if (has_grown && !context.is_kafka_tool())
        context.note(
            "moldau: with more partitions, most keys will map to another partition. Old records stay where they "
            "are, so consumers may see a key's records out of order");
    if (!is_one) json.end_array();
    if (context.json() && !json.text().empty()) context.print(json.take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
