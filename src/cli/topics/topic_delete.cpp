#include <algorithm>
#include <map>

#include <moldau/base/json.h>
#include <moldau/protocol/messages/delete_topics.h>

#include "../commands.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using protocol::Text;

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

}  // namespace

CommandTask topic_delete(const Context& context, const TopicDelete& asked) {
    const auto names = co_await find_topics(context.session, asked.names,
                                            asked.internal ? InternalTopics::included : InternalTopics::excluded);
    if (!names && asked.if_exists && names.error().code == FailureKind::not_found) {
        context.note("moldau: {}", names.error().message);
        if (context.json()) context.print("[]\n");
        co_return ExitCode::ok;
    }
    if (!names) co_return context.report(names.error());
    if (!asked.internal)
        if (const Outcome<> may_go = co_await check_that_none_is_internal(context.session, *names); !may_go)
            co_return context.report(may_go.error());
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 30'000;
    for (const std::string& name : *names) {
        request.topics.emplace_back().name = Text::borrow(name);  // version 6
        request.topic_names.push_back(Text::borrow(name));        // before
    }
    auto answer = co_await context.session.call(request);
    if (!answer) co_return context.report(answer.error());

    const auto name_of = [](const auto& topic) { return topic.name ? topic.name->view() : std::string_view(); };
    // The controller answers in the order of its ids; the user gets that of the command.
    std::map<std::string_view, std::size_t> places;
    for (const std::string& name : *names) places.emplace(name, places.size());
    std::ranges::sort((*answer)->responses, {}, [&](const auto& topic) { return places[name_of(topic)]; });

    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const auto& topic : (*answer)->responses) {
        const std::string_view name = name_of(topic);
        const bool missing = topic.error_code == ErrorCode::unknown_topic_or_partition && asked.if_exists;
        if (topic.error_code != ErrorCode::none && !missing) {
            code = first_failure(code, context.report(failure_of(topic.error_code, fmt::format("topic '{}'", name),
                                                                 topic.error_message)));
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
