#include <moldau/base/json.h>
#include <moldau/client/admin/protection.h>
#include <moldau/client/admin/table_requests.h>
#include <moldau/client/admin/topics.h>

#include "../commands.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;

namespace {

/// With --if-exists, a pattern that matches nothing is only noted.
runtime::Task<Outcome<std::vector<std::string>>> find_doomed_topics(const Context& context, const TopicDelete& asked) {
    const InternalTopics internal = asked.internal ? InternalTopics::included : InternalTopics::excluded;
    std::vector<std::string> names;
    for (const std::string& each : asked.names) {
        const std::vector<std::string> one{each};
        const auto found = co_await find_topics(context.session, one, internal, Purpose::change);
        if (found) {
            names.insert(names.end(), found->begin(), found->end());
        } else if (asked.if_exists && found.error().code == FailureKind::not_found) {
            context.note("moldau: {}", found.error().message);
        } else {
            co_return std::unexpected(found.error());
        }
    }
    co_return co_await find_topics(context.session, std::move(names), internal);  // removes the repeated ones
}

/// Does not check the user's right to delete.
CommandTask rehearse_deletion(const Context& context, const TopicDelete& asked, std::vector<std::string> names) {
    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    std::map<std::string, Failure> refused = co_await find_protected(context.session, names);
    CLI_CO_CHECK(co_await context.session.refresh(names));
    if (context.connect->client_id != metadata::accept_loss_client_id) {
        CLI_CO_TRY(tables, co_await client::fetch_tables_of(context.session, {names.begin(), names.end()}, false));
        auto stuck = co_await client::flush_each_table(context.session, std::move(tables), std::nullopt);
        for (auto& [name, failure] : stuck) failure.message += ". Let it catch up, or add --accept-loss";
        refused.merge(stuck);
    }
    for (const std::string& name : names) {
        const TopicInfo* topic = context.session.topic(name);
        const ErrorCode error = topic == nullptr ? ErrorCode::unknown_topic_or_partition : topic->error;
        Outcome<> checked;
        if (error != ErrorCode::none) checked = std::unexpected(failure_of(error, fmt::format("topic '{}'", name)));
        if (refused.contains(name)) checked = std::unexpected(refused.at(name));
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

CommandTask run_command(const Context& context, const TopicDelete& asked) {
    CLI_CO_TRY(names, co_await find_doomed_topics(context, asked));
    if (names.empty()) {
        if (context.json()) context.print("[]\n");
        co_return ExitCode::ok;
    }
    if (asked.dry_run) co_return co_await rehearse_deletion(context, asked, names);
    CLI_CO_TRY(results, co_await delete_topics(context.session, names));

    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const TopicResult& topic : results) {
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
