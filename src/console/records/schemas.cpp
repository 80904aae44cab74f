#include "records/schemas.h"

#include <moldau/base/json_reader.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/schema/context.h>

namespace moldau::console {
namespace {

/// Binary data can look like any number of different ids.
constexpr std::size_t max_schema_ids = 1000;

runtime::Task<Result<client::SchemaVersion>> fetch_version(const RegistryAccess& registry, std::string target,
                                                           std::string context) {
    const http::Response response = co_await registry.call(http::Method::get, std::move(target));
    if (response.status != 200) {
        const boost::json::value error = parse_json(response.body).value_or(nullptr);
        co_return fail(Errc::not_found, std::string(string_member(error, "message").value_or("")));
    }
    auto version = client::read_schema_version(response.body, context);
    if (!version) co_return fail(Errc::invalid, std::move(version).error().message);
    co_return std::move(*version);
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
        const http::Response subjects =
            co_await registry_.call(http::Method::get, client::topic_subjects_target(topic));
        context_ = schema::context_of_topic(topic, subjects.body);
    }
    const char* kind = std::holds_alternative<schema::Guid>(id) ? "guids" : "ids";
    const auto found = co_await fetch(
        fmt::format("/schemas/{}/{}?subject={}", kind, schema::id_text(id), percent_encoded(*context_)), *context_);
    if (found) {
        by_id_.emplace(id, found->schema);
    } else {
        by_id_.emplace(id, std::unexpected(found.error()));
    }
}

runtime::Task<Result<Schemas::Registered>> Schemas::load_latest(std::string subject) {
    return fetch(client::version_path(subject, client::latest_version), subject);
}

runtime::Task<Result<Schemas::Registered>> Schemas::fetch(std::string target, std::string context) {
    MOLDAU_CO_TRY(version, co_await fetch_version(registry_, std::move(target), std::move(context)));
    client::ReferenceResolver resolver(std::move(version.schema), referenced_);
    while (const auto request = resolver.advance()) {
        MOLDAU_CO_TRY(reference, co_await fetch_version(registry_, request->target, request->subject));
        resolver.supply(std::move(reference.schema));
    }
    if (!resolver.result()) co_return fail(Errc::invalid, resolver.result().error().message);
    co_return Registered{version.id, *resolver.result()};
}

}  // namespace moldau::console
