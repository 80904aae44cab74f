#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/config/config_def.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"

namespace moldau::cli {

namespace {

/// Of what brokers take all the same; topics refuse it. Asked before they have it.
runtime::Task<Outcome<std::vector<UnknownKey>>> find_doubtful_keys(Session& session, const ConfigAlter& asked) {
    std::vector<std::string> keys;
    for (const auto& [key, value] : asked.add)
        if (!key.starts_with("listener.name.")) keys.push_back(key);  // told only where they are set
    if (keys.empty() || asked.entity.kind != ConfigEntity::Kind::broker) co_return std::vector<UnknownKey>();
    co_return co_await find_unknown_keys(session, asked.entity, std::move(keys));
}

/// Brokers accept any name for a group's dead-letter topic, and then finish records without letters.
runtime::Task<void> check_dead_letter_topic(const Context& context, const std::string& name) {
    const ConfigEntity topic{ConfigEntity::Kind::topic, name};
    const std::vector<std::string> keys{"errors.deadletterqueue.group.enable"};
    const auto settings = co_await fetch_configs(context.session, topic, keys);
    const bool is_missing = !settings && settings.error().code == FailureKind::not_found;
    if (is_missing || (settings && !settings->empty() && settings->front().value == "false"))
        context.note("moldau: dead letters are lost until topic '{}' {} {}=true{}", name,
                     is_missing ? "exists with" : "has", keys.front(), is_missing ? ", unless brokers create it" : "");
    if (!name.starts_with("dlq."))
        context.note("moldau: dead letters are lost unless '{}' begins with the brokers' {}, by default 'dlq.'", name,
                     "errors.deadletterqueue.topic.name.prefix");
}

}  // namespace

CommandTask run_command(const Context& context, const ConfigAlter& asked) {
    CLI_CO_TRY(doubtful, co_await find_doubtful_keys(context.session, asked));
    CLI_CO_CHECK(co_await change_configs(context.session, asked.entity, asked.add, asked.remove, asked.dry_run));
    for (const UnknownKey& key : doubtful)
        context.note("moldau: the brokers do not know the configuration '{}', but store it anyway{}", key.name,
                     suggested(key));
    for (const auto& [key, value] : asked.add)
        if (metadata::has_no_dynamic_effect(static_cast<metadata::ResourceType>(asked.entity.kind), key) &&
            !metadata::is_read_at_start(key))  // Moldau rejects these
            context.note("moldau: '{}' is accepted, but has no effect on Moldau's brokers", key);
    for (const auto& [key, value] : asked.add)
        if (key == "errors.deadletterqueue.topic.name" && !value.empty())
            co_await check_dead_letter_topic(context, value);
    if (context.json()) {
        Json json;
        json.begin_object().field("entity", name_of(asked.entity)).field("altered", !asked.dry_run).end_object();
        context.print(json.take() + "\n");
    } else if (context.is_kafka_tool()) {
        context.print(kafka_altered_text(asked.entity));
    } else {
        context.print(fmt::format("{} the configuration of {}.\n", asked.dry_run ? "Could alter" : "Altered",
                                  name_of(asked.entity)));
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
