#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/client/reference_resolver.h>
#include <moldau/client/registry_client.h>
#include <moldau/config/listeners.h>
#include <moldau/schema/context.h>

namespace moldau::client {
namespace {

std::string request_body(const SchemaText& schema) {
    Json json;
    json.begin_object().field("schemaType", format_name(schema.format)).field("schema", schema.text);
    json.key("references").begin_array();
    for (const auto& [name, subject, version] : schema.references)
        json.begin_object().field("name", name).field("subject", subject).field("version", version).end_object();
    return json.end_array().end_object().take();
}

std::string config_path(std::string_view subject) {
    return subject.empty() ? "/config" : "/config/" + percent_encoded(subject);
}

std::unexpected<Failure> foreign_response(Advisor advisor) {
    return failed(FailureKind::other, "the response is not that of a schema registry" + advisor(Cause::not_a_registry));
}

boost::json::value json_of(std::string_view body) {
    return parse_json(body).value_or(nullptr);
}

std::int32_t number_member(const boost::json::value& object, std::string_view name) {
    return static_cast<std::int32_t>(integer_member(object, name).value_or(0));
}

/// The registry's own messages are those of Confluent, because clients match them.
std::string advice_for(std::int32_t error_code, Advisor advisor) {
    constexpr std::int32_t subject_soft_deleted = 40404;
    constexpr std::int32_t version_soft_deleted = 40406;
    constexpr std::int32_t still_referenced = 42206;
    if (error_code == subject_soft_deleted || error_code == version_soft_deleted)
        return advisor(Cause::schema_soft_deleted);
    return error_code == still_referenced ? advisor(Cause::schema_referenced) : "";
}

/// `context`: a subject in the context of the schema.
Outcome<SchemaVersion> read_version(const boost::json::value& json, std::string_view context, Advisor advisor) {
    const auto text = string_member(json, "schema");
    const auto format = schema::parse_format(string_member(json, "schemaType").value_or("AVRO"));
    if (!text || !format) return foreign_response(advisor);
    SchemaVersion found{std::string(string_member(json, "subject").value_or("")),
                        number_member(json, "version"),
                        number_member(json, "id"),
                        {*format, std::string(*text)}};
    for (const char* part : {"metadata", "ruleSet"})
        if (const boost::json::value* member = json.get_object().if_contains(part);
            member != nullptr && !member->is_null())
            found.has_contract = true;
    if (const boost::json::array* references = array_member(json, "references"))
        for (const boost::json::value& each : *references)
            found.schema.references.push_back(
                {std::string(string_member(each, "name").value_or("")),
                 schema::referenced_subject(string_member(each, "subject").value_or(""), context),
                 number_member(each, "version")});
    return found;
}

}  // namespace

std::string version_path(std::string_view subject, std::int32_t version) {
    return fmt::format("/subjects/{}/versions/{}", percent_encoded(subject),
                       version == latest_version ? "latest" : std::to_string(version));
}

std::string topic_subjects_target(std::string_view topic) {
    return "/subjects?subjectPrefix=" + percent_encoded(fmt::format(":*:{}-", topic));
}

Outcome<SchemaVersion> read_schema_version(std::string_view body, std::string_view context, Advisor advisor) {
    return read_version(json_of(body), context, advisor);
}

Outcome<std::string> RegistryClient::call(std::string_view method, const std::string& target, const std::string& json) {
    MOLDAU_TRY(response, transport_(method, target, json));
    if (response.status / 100 == 2) return std::move(response.body);
    const boost::json::value error = json_of(response.body);
    const auto message = string_member(error, "message");
    FailureKind code = FailureKind::other;
    if (response.status == 404 && message) code = FailureKind::not_found;
    if (response.status == 401 || response.status == 403) code = FailureKind::denied;
    if (response.status == 401)
        return failed(code, "the schema registry needs a valid login" + advisor_(Cause::registry_needs_login));
    if (message)
        return failed(code, fmt::format("{}{}", *message, advice_for(number_member(error, "error_code"), advisor_)));
    return failed(code, fmt::format("the schema registry responds with status {}{}", response.status,
                                    advisor_(Cause::not_a_registry)));
}

Outcome<> RegistryClient::set_highest_id(std::int32_t id) {
    MOLDAU_CHECK(call("PUT", "/schemas/highest-id", fmt::format(R"({{"id":{}}})", id)));
    return {};
}

Outcome<RegistryIdentity> RegistryClient::identity() {
    MOLDAU_TRY(body, call("GET", "/v1/metadata/id"));
    const boost::json::value json = parse_json(body).value_or(boost::json::value());
    return RegistryIdentity{
        std::string(string_member(member(member(json, "scope"), "clusters"), "kafka-cluster").value_or("")),
        std::string(string_member(json, "topicId").value_or(""))};
}

Outcome<> RegistryClient::check_login() {
    MOLDAU_CHECK(call("GET", "/schemas/types"));
    return {};
}

Outcome<std::string> RegistryClient::find_context(std::string_view topic) {
    const Outcome<std::string> body = call("GET", topic_subjects_target(topic));
    // Other registries may let a user read ids, but not list subjects.
    if (!body && body.error().code == FailureKind::denied) return "";
    if (!body) return std::unexpected(body.error());
    return schema::context_of_topic(topic, *body);
}

Outcome<std::vector<SchemaVersion>> RegistryClient::list(std::string_view prefix, bool is_latest_only) {
    constexpr std::size_t page_size = 1'000;  // the most that Confluent's registry returns
    std::vector<SchemaVersion> versions;
    for (std::size_t received = page_size; received == page_size;) {
        MOLDAU_TRY(body, call("GET", fmt::format("/schemas?latestOnly={}&offset={}&limit={}{}{}", is_latest_only,
                                                 versions.size(), page_size,
                                                 prefix.empty() ? "" : "&subjectPrefix=", percent_encoded(prefix))));
        const boost::json::value page = json_of(body);
        if (!page.is_array()) return foreign_response(advisor_);
        for (const boost::json::value& each : page.get_array()) {
            MOLDAU_TRY(version, read_version(each, "", advisor_));
            versions.push_back(std::move(version));
        }
        received = page.get_array().size();
    }
    std::ranges::sort(versions, {}, [](const SchemaVersion& each) { return std::tie(each.subject, each.version); });
    return versions;
}

Outcome<SchemaVersion> RegistryClient::get(std::string_view subject, std::int32_t version) {
    MOLDAU_TRY(body, call("GET", version_path(subject, version)));
    return read_schema_version(body, subject, advisor_);
}

Outcome<SchemaVersion> RegistryClient::get(const schema::SchemaId& id, std::string_view subject) {
    const auto* number = std::get_if<std::int32_t>(&id);
    std::string target = fmt::format("/schemas/{}/{}", number != nullptr ? "ids" : "guids", schema::id_text(id));
    if (number != nullptr && !subject.empty()) target += "?subject=" + percent_encoded(subject);
    MOLDAU_TRY(body, call("GET", target));
    MOLDAU_TRY(found, read_schema_version(body, subject, advisor_));
    return SchemaVersion{.id = number != nullptr ? *number : found.id, .schema = std::move(found.schema)};
}

Outcome<SchemaVersion> RegistryClient::add(std::string_view subject, const SchemaText& schema, bool normalize,
                                           bool force) {
    std::string target =
        fmt::format("/subjects/{}/versions{}", percent_encoded(subject), normalize ? "?normalize=true" : "");
    if (force) target += normalize ? "&force=true" : "?force=true";
    MOLDAU_CHECK(call("POST", target, request_body(schema)));
    // Not every registry names the version in its response.
    return look_up(subject, schema, normalize);
}

Outcome<SchemaVersion> RegistryClient::look_up(std::string_view subject, const SchemaText& schema, bool normalize) {
    const std::string target =
        fmt::format("/subjects/{}{}", percent_encoded(subject), normalize ? "?normalize=true" : "");
    MOLDAU_TRY(body, call("POST", target, request_body(schema)));
    return read_schema_version(body, "", advisor_);
}

Outcome<RegistryConfig> RegistryClient::config_in_force(std::string_view subject) {
    MOLDAU_TRY(body, call("GET", config_path(subject) + "?defaultToGlobal=true"));
    const boost::json::value json = json_of(body);
    const auto level = string_member(json, "compatibilityLevel");
    if (!level) return foreign_response(advisor_);
    const boost::json::value* validates = json.get_object().if_contains("validateNewSchemas");
    const bool is_lenient =
        upper_case(std::string(string_member(json, "compatibilityPolicy").value_or(""))) == "LENIENT";
    return RegistryConfig{.level = std::string(*level),
                          .policy = is_lenient ? schema::Policy::lenient : schema::Policy::strict,
                          .validates = validates == nullptr || !validates->is_bool() || validates->get_bool(),
                          .has_groups = string_member(json, "compatibilityGroup").has_value()};
}

Outcome<std::optional<std::string>> RegistryClient::own_level(std::string_view subject) {
    const Outcome<std::string> body = call("GET", config_path(subject));
    if (!body && body.error().code != FailureKind::not_found) return std::unexpected(body.error());
    const boost::json::value json = json_of(body.value_or("{}"));
    return string_member(json, "compatibilityLevel").transform([](std::string_view level) {
        return std::string(level);
    });
}

Outcome<> RegistryClient::set_level(std::string_view subject, const std::optional<std::string>& level) {
    MOLDAU_CHECK(
        call("PUT", config_path(subject), Json().begin_object().field("compatibility", level).end_object().take()));
    return {};
}

Outcome<std::vector<std::string>> RegistryClient::check(std::string_view subject, const SchemaText& schema,
                                                        bool normalize) {
    MOLDAU_TRY(body, call("POST",
                          fmt::format("/compatibility/subjects/{}/versions?verbose=true{}", percent_encoded(subject),
                                      normalize ? "&normalize=true" : ""),
                          request_body(schema)));
    const boost::json::value json = json_of(body);
    const boost::json::value* verdict = find_member(json, "is_compatible");
    if (verdict == nullptr || !verdict->is_bool()) return foreign_response(advisor_);
    std::vector<std::string> reasons;
    if (verdict->get_bool()) return reasons;
    if (const boost::json::array* messages = array_member(json, "messages"))
        for (const boost::json::value& each : *messages)
            if (each.is_string()) reasons.emplace_back(std::string_view(each.get_string()));
    if (reasons.empty()) reasons.emplace_back("the registry names no reason");
    return reasons;
}

Outcome<std::vector<std::int32_t>> RegistryClient::remove(std::string_view subject, std::optional<std::int32_t> version,
                                                          bool is_permanent) {
    if (version == latest_version) {
        // After the soft delete, "latest" would be another version.
        MOLDAU_TRY(latest, get(subject, latest_version));
        version = latest.version;
    }
    const std::string target = version ? version_path(subject, *version) : "/subjects/" + percent_encoded(subject);
    Outcome<std::string> body = call("DELETE", target);
    if (is_permanent && (body || body.error().code == FailureKind::not_found))
        body = call("DELETE", target + "?permanent=true");
    if (!body) return std::unexpected(body.error());
    if (version) return std::vector{*version};
    const boost::json::value json = json_of(*body);
    if (!json.is_array()) return foreign_response(advisor_);
    std::vector<std::int32_t> versions;
    for (const boost::json::value& each : json.get_array())
        if (each.is_int64()) versions.push_back(static_cast<std::int32_t>(each.get_int64()));
    return versions;
}

Outcome<schema::SchemaPtr> RegistryClient::parse(const SchemaText& schema) {
    ReferenceResolver::Cache cache;
    ReferenceResolver resolver(schema, cache);
    while (const auto request = resolver.advance()) {
        MOLDAU_TRY(body, call("GET", request->target));
        MOLDAU_TRY(found, read_schema_version(body, request->subject, advisor_));
        resolver.supply(std::move(found.schema));
    }
    return resolver.result();
}

}  // namespace moldau::client
