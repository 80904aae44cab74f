#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/table_requests.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>

#include "../commands.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;

namespace {

/// Nobody is to delete by accident what all groups have committed.
runtime::Task<Outcome<>> check_that_none_is_internal(Session& session, std::vector<std::string> names) {
    CLI_CO_CHECK(co_await session.refresh(names));
    for (const std::string& name : names)
        if (const TopicInfo* topic = session.topic(name); topic != nullptr && topic->internal)
            co_return failed(FailureKind::other, fmt::format("topic '{}' is kept by the cluster for itself; --internal "
                                                             "deletes it all the same",
                                                             name));
    co_return Outcome<>();
}

/// The controller has no dry run, so the user's right to delete is not checked.
runtime::Task<Outcome<>> check_deletion(Session& session, std::string name) {
    const std::vector<std::string> keys{std::string(metadata::protected_key)};
    const auto configs = co_await fetch_configs(session, {ConfigEntity::Kind::topic, name}, keys);
    if (!configs && configs.error().code != FailureKind::denied) co_return std::unexpected(configs.error());
    if (configs && !configs->empty() && metadata::parse_boolean(configs->front().value.value_or("")))
        co_return failed(FailureKind::other,
                         fmt::format("topic '{}' is protected by {}=true", name, metadata::protected_key));
    co_return Outcome<>();
}

CommandTask rehearse_deletion(const Context& context, const TopicDelete& asked, std::vector<std::string> names) {
    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const std::string& name : names) {
        const Outcome<> checked = co_await check_deletion(context.session, name);
        if (!checked && (checked.error().code != FailureKind::not_found || !asked.if_exists)) {
            code = first_failure(code, context.report(checked.error()));
        } else if (context.json()) {
            json.begin_object().field("name", name).field("deleted", false).end_object();
        } else {
            context.print(fmt::format("{} topic {}.\n", checked ? "Would delete" : "There is no", name));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace

CommandTask topic_delete(const Context& context, const TopicDelete& asked) {
    const auto names =
        co_await find_topics(context.session, asked.names,
                             asked.internal ? InternalTopics::included : InternalTopics::excluded, Purpose::change);
    if (!names && asked.if_exists && names.error().code == FailureKind::not_found) {
        context.note("moldau: {}", names.error().message);
        if (context.json()) context.print("[]\n");
        co_return ExitCode::ok;
    }
    if (!names) co_return context.report(names.error());
    if (!asked.internal)
        if (const Outcome<> may_go = co_await check_that_none_is_internal(context.session, *names); !may_go)
            co_return context.report(may_go.error());
    if (std::ranges::count(*names, schemas_topic) > 0)
        context.note(
            "moldau: warning: {} holds all schemas of the registry. Without it, ids begin again at 1, and old "
            "records decode as something else",
            schemas_topic);
    if (asked.dry_run) co_return co_await rehearse_deletion(context, asked, *names);
    if (!asked.accepts_loss)
        if (const Outcome<> flushed = co_await client::flush_before_deletion(context.session, *names); !flushed)
            co_return context.report(flushed.error());
    const auto results = co_await delete_topics(context.session, *names);
    if (!results) co_return context.report(results.error());

    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const TopicResult& topic : *results) {
        const std::string_view name = topic.name;
        const bool missing = topic.error == ErrorCode::unknown_topic_or_partition && asked.if_exists;
        if (!topic.is_done() && !missing) {
            code = first_failure(code, context.report(topic.failure()));
        } else if (context.json()) {
            json.begin_object().field("name", name).field("deleted", !missing).end_object();
        } else if (!context.is_kafka_tool()) {
            context.print(fmt::format("{} topic {}.\n", missing ? "There is no" : "Deleted", name));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
