#include "records/schemas.h"

#include <moldau/base/json_reader.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/schema/context.h>

namespace moldau::console {
namespace {

/// Binary data can look like any number of different ids.
constexpr std::size_t max_schema_ids = 1000;
constexpr std::size_t max_reference_depth = 64;

std::string version_path(std::string_view subject, std::string_view version) {
    return fmt::format("/subjects/{}/versions/{}", percent_encoded(subject), version);
}

}  // namespace

const Result<schema::SchemaPtr>* Schemas::find(const schema::SchemaId& id) const {
    static const Result<schema::SchemaPtr> too_many =
        fail(Errc::invalid, fmt::format("the records name more than {} schemas", max_schema_ids));
    if (const auto found = by_id_.find(id); found != by_id_.end()) return &found->second;
    return by_id_.size() < max_schema_ids ? nullptr : &too_many;
}

runtime::Task<void> Schemas::load(schema::SchemaId id, std::string topic) {
    if (!context_) {
        const http::Response subjects = co_await registry_.call(
            http::Method::get, "/subjects?subjectPrefix=" + percent_encoded(fmt::format(":*:{}-", topic)));
        context_ = schema::context_of_topic(topic, subjects.body);
    }
    const char* kind = std::holds_alternative<schema::Guid>(id) ? "guids" : "ids";
    const auto found = co_await fetch(
        fmt::format("/schemas/{}/{}?subject={}", kind, schema::id_text(id), percent_encoded(*context_)), *context_, 0);
    if (found) {
        by_id_.emplace(id, found->schema);
    } else {
        by_id_.emplace(id, std::unexpected(found.error()));
    }
}

runtime::Task<Result<Schemas::Registered>> Schemas::load_latest(std::string subject) {
    return fetch(version_path(subject, "latest"), subject, 0);
}

runtime::Task<Result<Schemas::Registered>> Schemas::fetch(std::string target, std::string context, std::size_t depth) {
    if (depth > max_reference_depth)
        co_return fail(Errc::invalid, fmt::format("references are nested deeper than {}", max_reference_depth));
    const http::Response response = co_await registry_.call(http::Method::get, std::move(target));
    const Result<boost::json::value> body = parse_json(response.body);
    if (!body || !body->is_object()) co_return fail(Errc::invalid, "the registry's response is no JSON object");
    if (response.status != 200)
        co_return fail(Errc::not_found, std::string(string_member(*body, "message").value_or("")));

    std::vector<schema::Reference> references;
    if (const auto* listed = body->get_object().if_contains("references"); listed != nullptr && listed->is_array()) {
        for (const boost::json::value& reference : listed->get_array()) {
            const std::string subject =
                schema::referenced_subject(string_member(reference, "subject").value_or(""), context);
            const std::string path =
                version_path(subject, std::to_string(integer_member(reference, "version").value_or(-1)));
            if (!referenced_.contains(path)) {
                auto fetched = co_await fetch(path + "?deleted=true", subject, depth + 1);
                if (!fetched) co_return fetched;
                referenced_[path] = fetched->schema;
            }
            references.push_back({std::string(string_member(reference, "name").value_or("")), referenced_[path]});
        }
    }
    const auto format = schema::parse_format(string_member(*body, "schemaType").value_or("AVRO"));
    if (!format) co_return fail(Errc::invalid, "the schema's type is not known");
    auto parsed = schema::parse(*format, string_member(*body, "schema").value_or(""), std::move(references),
                                schema::Origin::registry);
    if (!parsed) co_return std::unexpected(std::move(parsed).error());
    co_return Registered{static_cast<std::int32_t>(integer_member(*body, "id").value_or(0)), std::move(*parsed)};
}

}  // namespace moldau::console
