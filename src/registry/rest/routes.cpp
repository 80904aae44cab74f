#include "routes.h"

#include <moldau/base/percent_encoding.h>

#include "unsupported.h"

namespace moldau::registry {
namespace {

using http::Method;

Outcome<Change> greet(const Call& /*call*/) {
    return Change{"{}"};
}

constexpr Route routes[] = {
    {Method::get, "/schemas/ids/{id}", handlers::get_by_id, Need::login, Freshness::known},
    {Method::get, "/schemas/ids/{id}/schema", handlers::get_text_by_id, Need::login, Freshness::known},
    {Method::get, "/schemas/ids/{id}/subjects", handlers::get_subjects_of_id, Need::login},
    {Method::get, "/schemas/ids/{id}/versions", handlers::get_versions_of_id, Need::login},
    {Method::get, "/schemas/guids/{guid}", handlers::get_by_guid, Need::login, Freshness::known},
    {Method::get, "/schemas/guids/{guid}/ids", handlers::get_ids_of_guid, Need::login},
    {Method::put, "/schemas/highest-id", handlers::put_highest_id, Need::alter_configs, Freshness::leader},
    {Method::get, "/schemas/types", handlers::list_types, Need::login, Freshness::known},
    {Method::get, "/schemas", handlers::list_schemas, Need::login},
    {Method::get, "/contexts", handlers::list_contexts, Need::login},
    {Method::get, "/", greet, Need::login, Freshness::known},
    {Method::post, "/", greet, Need::login, Freshness::known},

    {Method::get, "/subjects", handlers::list_subjects, Need::login},
    {Method::post, "/subjects/{subject}", handlers::look_up, Need::describe},
    {Method::remove, "/subjects/{subject}", handlers::remove_subject, Need::remove, Freshness::leader},
    {Method::get, "/subjects/{subject}/metadata", handlers::get_by_metadata, Need::describe},
    {Method::get, "/subjects/{subject}/versions", handlers::list_subject_versions, Need::describe},
    {Method::post, "/subjects/{subject}/versions", handlers::register_version, Need::write},
    {Method::get, "/subjects/{subject}/versions/{version}", handlers::get_version, Need::describe_version},
    {Method::remove, "/subjects/{subject}/versions/{version}", handlers::remove_version, Need::remove,
     Freshness::leader},
    {Method::get, "/subjects/{subject}/versions/{version}/schema", handlers::get_version_text, Need::describe_version},
    {Method::get, "/subjects/{subject}/versions/{version}/referencedby", handlers::get_referrers, Need::describe},
    {Method::post, "/compatibility/subjects/{subject}/versions", handlers::check_versions, Need::describe},
    {Method::post, "/compatibility/subjects/{subject}/versions/{version}", handlers::check_version, Need::describe},

    {Method::get, "/config", handlers::get_config, Need::login},
    {Method::put, "/config", handlers::put_config, Need::alter_configs, Freshness::leader},
    {Method::remove, "/config", handlers::remove_config, Need::alter_configs, Freshness::leader},
    {Method::get, "/config/{subject}", handlers::get_config, Need::describe},
    {Method::put, "/config/{subject}", handlers::put_config, Need::alter_configs, Freshness::leader},
    {Method::remove, "/config/{subject}", handlers::remove_config, Need::alter_configs, Freshness::leader},
    {Method::get, "/mode", handlers::get_mode, Need::login},
    {Method::put, "/mode", handlers::put_mode, Need::alter_configs, Freshness::leader},
    {Method::remove, "/mode", handlers::remove_mode, Need::alter_configs, Freshness::leader},
    {Method::get, "/mode/{subject}", handlers::get_mode, Need::describe},
    {Method::put, "/mode/{subject}", handlers::put_mode, Need::alter_configs, Freshness::leader},
    {Method::remove, "/mode/{subject}", handlers::remove_mode, Need::alter_configs, Freshness::leader},
};

/// Removes /contexts/<name> from the start of `path` and returns the context.
std::string take_context(std::string_view& path) {
    constexpr std::string_view prefix = "/contexts/";
    const std::size_t end = path.starts_with(prefix) ? path.find('/', prefix.size()) : std::string_view::npos;
    if (end == std::string_view::npos) return {};
    std::string name = percent_decoded(path.substr(prefix.size(), end - prefix.size()));
    path.remove_prefix(end);
    std::erase(name, ':');
    if (!name.starts_with('.')) name.insert(0, ".");
    return name == "." ? "" : name;
}

}  // namespace

Outcome<Change> Route::handle(const Call& call) const {
    MOLDAU_CHECK(check_supported(call));
    Outcome<Change> change = handler(call);
    if (change && !change->records.empty() && !call.may_write) return std::unexpected(call.may_write.error());
    return change;
}

Outcome<Match> match_route(http::Request& request) {
    std::string_view path = request.path;
    std::string context = take_context(path);
    const Method method = request.method == Method::head ? Method::get : request.method;
    bool is_known_path = false;
    for (const Route& route : routes) {
        auto parameters = http::match_path(route.pattern, path);
        is_known_path |= parameters.has_value();
        if (!parameters || route.method != method) continue;
        request.parameters = std::move(*parameters);
        return Match{&route, std::move(context)};
    }
    if (is_known_path) return problem(Code::wrong_method, "HTTP 405 Method Not Allowed");
    return problem(Code::no_such_path, "HTTP 404 Not Found");
}

}  // namespace moldau::registry
