#include "api.h"

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/log.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/base/text_encoding.h>
#include <moldau/base/utf8.h>

#include "core/settings.h"
#include "core/subject.h"

namespace moldau::registry {

using runtime::Task;

namespace {

constexpr const char* media_type = "application/vnd.schemaregistry.v1+json";

Outcome<boost::json::object> body_of(const http::Request& request) {
    if (request.method != http::Method::post && request.method != http::Method::put) return {};
    const std::string_view text = without_utf8_mark(request.body);
    if (text.empty()) return {};
    auto json = parse_json(text);
    if (!json) return problem(Code::bad_request, "The body of the request: " + json.error().message);
    if (!json->is_object()) return problem(Code::bad_request, "The body of the request must be a JSON object.");
    return std::move(json->get_object());
}

/// Has the form of Confluent's response, with one more member.
Change describe_identity(const Identity& identity) {
    Json json;
    json.begin_object().field("id", "").key("scope").begin_object().key("path").begin_array().end_array();
    json.key("clusters").begin_object().field("kafka-cluster", identity.cluster_id);
    json.field("schema-registry-cluster", "schema-registry").end_object().end_object();
    if (!identity.topic_id.is_zero()) json.field("topicId", identity.topic_id.to_string());
    return {json.end_object().take()};
}

bool is_miss(const Outcome<Change>& outcome) {
    return !outcome && outcome.error().status() == 404 && outcome.error().code != Code::no_such_path;
}

}  // namespace

http::Response response_of(const Problem& problem) {
    // Messages quote the request, which need not be UTF-8.
    const std::string message = is_utf8(problem.message) ? problem.message : percent_encoded(problem.message);
    Json json;
    json.begin_object().field("error_code", static_cast<int>(problem.code)).field("message", message).end_object();
    return {.status = problem.status(), .body = json.take(), .content_type = media_type};
}

Task<http::Response> Api::serve(const http::Principal& principal, http::Request request) {
    Outcome<Change> change = co_await decide(principal, request);
    if (!change) co_return response_of(change.error());
    if (!change->records.empty()) log::info("schema registry: {} {}", principal.name, change->summary);
    co_return http::Response{.body = std::move(change->response), .content_type = media_type};
}

Task<Outcome<Change>> Api::decide(const http::Principal& principal, http::Request& request) {
    if (request.method == http::Method::get && request.path == "/v1/metadata/id") {
        if (!replica_.is_loaded()) MOLDAU_CO_CHECK(co_await replica_.catch_up());
        co_return describe_identity(replica_.identity());
    }
    MOLDAU_CO_TRY(match, match_route(request));
    const Route& route = *match.route;
    MOLDAU_CO_TRY(body, body_of(request));
    const http::Users::TopicFilter filter = co_await users_.visible_topics(principal);
    Call call{request, body, replica_.store(), replica_.schemas(), filter, match.context, ""};

    if (route.freshness == Freshness::known && replica_.is_loaded())
        if (Outcome<Change> known = route.handle(call)) co_return known;
    Outcome<> current = co_await replica_.catch_up();
    if (!replica_.is_loaded()) co_return std::unexpected(std::move(current).error());
    Outcome<Change> change = co_await run(principal, route, call);
    std::uint64_t decided_at = replica_.revision();
    if (current && is_miss(change)) {
        // Clients retry 500, but take 404 as final.
        current = co_await replica_.catch_up_with_proof();
        if (current && replica_.revision() != decided_at) {
            change = co_await run(principal, route, call);
            decided_at = replica_.revision();
        }
    }
    if (!change && change.error().code == Code::denied && route.need != Need::login) co_return change;

    const bool is_hit = change && change->records.empty() && route.freshness != Freshness::leader;
    if (is_hit || (current && (!change || change->records.empty()))) co_return change;
    if (!route.is_change()) co_return std::unexpected(std::move(current).error());
    co_return co_await replica_.write([&] { return replica_.revision() == decided_at ? change : route.handle(call); });
}

Task<Outcome<Change>> Api::run(const http::Principal& principal, const Route& route, Call& call) {
    call.subject = qualified_subject(call.request.parameter("subject"), call.context);
    if (route.follows_alias()) call.subject = resolve_alias(call.store, std::move(call.subject));
    // Protobuf's serializers look up or register each import, which has a subject of its own.
    if (route.finds_by_schema() && !call.may_read(call.subject) && handlers::sends_readable_version(call))
        if (Outcome<Change> known = route.handle(call); known && known->records.empty()) co_return known;
    MOLDAU_CO_CHECK(co_await authorize(principal, route.need, call));
    call.may_write = co_await authorize_options(principal, route, call);
    co_return route.handle(call);
}

Task<Outcome<>> Api::authorize_options(const http::Principal& principal, const Route& route, const Call& call) {
    const bool is_registration = route.handler == handlers::register_version;
    // An import chooses ids, which all subjects of a context share.
    const bool is_import = is_registration ? number_of(call.body, "id") > 0
                                           : route.handler == handlers::put_mode &&
                                                 is_import_mode(string_of(call.body, "mode").value_or(""));
    if (is_import)
        if (!co_await users_.allows(principal, http::Operation::alter_configs, std::nullopt))
            co_return denied("AlterConfigs on the cluster, which an import needs");
    // Skipping the check of compatibility equals setting the level NONE.
    if (is_registration && call.flag("force")) co_return co_await authorize(principal, Need::alter_configs, call);
    co_return Outcome<>();
}

Task<Outcome<>> Api::authorize(const http::Principal& principal, Need need, const Call& call) {
    using http::Operation;
    const std::string_view topic = topic_of_subject(call.subject);
    const bool is_read = need == Need::describe || need == Need::describe_version;
    if (need == Need::login || (is_read && (topic.empty() || call.may_read(call.subject)))) co_return Outcome<>();
    if (need == Need::describe_version)
        if (const auto key = call.version_key(); key && call.may_read(*key)) co_return Outcome<>();
    const auto [operation, name] = is_read                ? std::pair(Operation::describe, "Describe")
                                   : need == Need::write  ? std::pair(Operation::write, "Write")
                                   : need == Need::remove ? std::pair(Operation::remove, "Delete")
                                                          : std::pair(Operation::alter_configs, "AlterConfigs");
    const auto resource = topic.empty() ? std::nullopt : std::optional<std::string>(topic);
    if (co_await users_.allows(principal, operation, resource)) co_return Outcome<>();
    co_return denied(topic.empty() ? fmt::format("{} on the cluster", name)
                                   : fmt::format("{} on the topic '{}'", name, topic));
}

}  // namespace moldau::registry
