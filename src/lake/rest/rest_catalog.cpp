#include "rest_catalog.h"

#include <algorithm>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/http/message.h>
#include <moldau/lake/marker.h>
#include <moldau/security/crypto.h>

#include "table_files.h"

namespace moldau::lake {
namespace {

constexpr std::string_view check_catalog_uri = "check moldau.tables.catalog.uri, which ends before /v1";

/// Returns the strings in the object `name`.
Properties string_map(const boost::json::value& object, std::string_view name) {
    Properties properties;
    const boost::json::value* map = find_member(object, name);
    if (map == nullptr || !map->is_object()) return properties;
    for (const auto& member : map->get_object())
        if (member.value().is_string())
            properties[std::string(member.key())] = std::string_view(member.value().get_string());
    return properties;
}

HttpUrl url_below(HttpUrl url, std::string_view name) {
    url.path += "/" + percent_encoded(name);
    return url;
}

/// Catalogs differ in the type that they report. But a proxy reports none, and NotFoundException stands for a missing
/// metadata file.
bool is_missing_entry(const RestReply& reply) {
    return reply.status == 404 && !reply.error_type.empty() && reply.error_type != "NotFoundException" &&
           !lower_case(reply.error_type).contains("warehouse");
}

}  // namespace

RestCatalog::RestCatalog(const CatalogSettings& settings, const security::Host& host, objects::Exchange exchange,
                         std::shared_ptr<Files> local)
    : connections_(std::make_shared<Connections>(settings, host, std::move(exchange))),
      settings_(connections_->settings()),
      local_(std::move(local)),
      levels_(1),
      client_(*connections_) {
    MOLDAU_ASSERT(parse_http_url(settings.uri).has_value());
    for (const char c : settings.name_space) {
        if (c == '.') {
            levels_.emplace_back();
        } else {
            levels_.back() += c;
        }
    }
}

std::string RestCatalog::name() const {
    return "catalog " + settings_.uri;
}

Result<RestReply> RestCatalog::send(const RestCall& call) {
    Result<RestReply> reply = client_.send(call);
    if (reply) return reply;
    return std::unexpected(std::move(reply).error().within(name()));
}

Result<RestCatalog::SharedConfiguration> RestCatalog::configuration() {
    if (auto known = configuration_.with([](const SharedConfiguration& each) { return each; })) return known;
    RestCall call{parse_http_url(settings_.uri + "/v1/config").value()};
    if (!settings_.warehouse.empty()) call.query["warehouse"] = settings_.warehouse;
    MOLDAU_TRY(reply, send(call));
    if (reply.may_pass() || reply.rejects_login())
        return std::unexpected(rejection(reply, "send its configuration", ""));
    if (reply.status == 403)
        return fail(Errc::denied,
                    fmt::format("{}: it denies access ({}); {}, or {}", name(), reply.summary, client_.login_remedy(),
                                reply.error_type.empty() ? check_catalog_uri : "grant access to the warehouse"));
    if (reply.status >= 400 && !reply.error_type.empty())
        return fail(Errc::invalid, fmt::format("{}: it sends no configuration for the warehouse '{}' ({}); correct "
                                               "moldau.tables.catalog.warehouse, or {}",
                                               name(), settings_.warehouse, reply.summary, check_catalog_uri));
    if (!reply.is_success() ||
        (find_member(reply.body, "defaults") == nullptr && find_member(reply.body, "overrides") == nullptr))
        return fail(Errc::invalid, fmt::format("{}: it is no Iceberg REST catalog ({}); {}", name(), reply.summary,
                                               check_catalog_uri));
    auto fresh = std::make_shared<const Configuration>(parse_configuration(reply.body));
    configuration_.with([&fresh](SharedConfiguration& each) { each = fresh; });
    return fresh;
}

RestCatalog::Configuration RestCatalog::parse_configuration(const boost::json::value& body) const {
    Configuration parsed{.namespaces = parse_http_url(settings_.uri).value(),
                         .tables = {},
                         .defaults = string_map(body, "defaults"),
                         .overrides = string_map(body, "overrides")};
    Properties all = parsed.overrides;
    if (!settings_.prefix.empty()) all.emplace("prefix", settings_.prefix);
    all.insert(parsed.defaults.begin(), parsed.defaults.end());
    all.emplace("namespace-separator", "%1F");
    // Another server must not get our token. Often it is only the catalog's name behind a proxy.
    if (const auto moved = parse_http_url(parsed.overrides["uri"]); moved && moved->origin == parsed.namespaces.origin)
        parsed.namespaces = *moved;
    std::string prefix = safe_path(all["prefix"]);
    if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
    parsed.namespaces.path += "/v1/" + prefix + "namespaces";
    parsed.tables = url_below(parsed.namespaces, levels_.front());
    for (std::size_t level = 1; level < levels_.size(); ++level)
        parsed.tables.path += safe_path(all["namespace-separator"]) + percent_encoded(levels_[level]);
    parsed.tables.path += "/tables";
    return parsed;
}

RestCall RestCatalog::table_call(HttpUrl url, std::string_view body) const {
    RestCall call{.url = std::move(url), .body = body};
    if (settings_.asks_for_credentials) call.headers["x-iceberg-access-delegation"] = "vended-credentials";
    return call;
}

Error RestCatalog::rejection(const RestReply& reply, std::string_view action, std::string_view table) {
    const auto error = [&](Errc code, std::string_view remedy) {
        const std::string subject = table.empty() ? "" : fmt::format(" {}.{}", settings_.name_space, table);
        return Error{code,
                     fmt::format("{}: it does not {}{} ({}); {}", name(), action, subject, reply.summary, remedy)};
    };
    if (reply.may_pass()) return error(Errc::io, "try again later, or see the catalog's log");
    if (reply.status == 409) return error(Errc::exists, "load the table again");
    if (is_missing_entry(reply)) return error(Errc::not_found, "create it");
    // A warehouse that was recreated may have another prefix.
    configuration_.with([](SharedConfiguration& each) { each.reset(); });
    if (reply.rejects_login()) return error(Errc::denied, client_.login_remedy());
    if (reply.status == 403) return error(Errc::denied, "grant this right in the catalog");
    if (reply.error_type.empty()) return error(Errc::invalid, check_catalog_uri);
    return error(Errc::invalid, "check the table, moldau.tables.location and moldau.tables.catalog.warehouse");
}

Result<std::string> RestCatalog::metadata_in(const RestReply& reply) const {
    const boost::json::value* metadata = find_member(reply.body, "metadata");
    if (metadata != nullptr && metadata->is_object()) return boost::json::serialize(*metadata);
    return fail(Errc::io, fmt::format("{}: its response holds no table; {}", name(), check_catalog_uri));
}

Result<LoadedTable> RestCatalog::table_in(const RestReply& reply, const Configuration& configuration) const {
    MOLDAU_TRY(metadata, metadata_in(reply));
    SentProperties sent{.table = string_map(reply.body, "config"),
                        .overrides = configuration.overrides,
                        .defaults = configuration.defaults};
    const boost::json::value* credentials = find_member(reply.body, "storage-credentials");
    if (credentials != nullptr && credentials->is_array())
        for (const boost::json::value& credential : credentials->get_array())
            if (const auto prefix = string_member(credential, "prefix"))
                sent.by_prefix[std::string(*prefix)] = string_map(credential, "config");
    return LoadedTable{std::move(metadata), std::make_shared<TableFiles>(connections_, local_, std::move(sent))};
}

Result<LoadedTable> RestCatalog::load(const std::string& table) {
    MOLDAU_TRY(known, configuration());
    MOLDAU_TRY(reply, send(table_call(url_below(known->tables, table), "")));
    if (!reply.is_success()) return std::unexpected(rejection(reply, "load the table", table));
    return table_in(reply, *known);
}

Result<> RestCatalog::create_namespace(const Configuration& configuration) {
    for (std::size_t count = 1; count <= levels_.size(); ++count) {
        Json body;
        body.begin_object().key("namespace").begin_array();
        for (std::size_t level = 0; level < count; ++level) body.value(levels_[level]);
        body.end_array().key("properties").begin_object().end_object().end_object();
        MOLDAU_TRY(reply, send({.url = configuration.namespaces, .body = body.text()}));
        // A parent may exist although we have no right to create it.
        if (reply.is_success() || reply.status == 409 || (count < levels_.size() && !reply.may_pass())) continue;
        return std::unexpected(rejection(reply, "create the namespace " + settings_.name_space, ""));
    }
    return {};
}

Result<LoadedTable> RestCatalog::create(const std::string& table, const std::string& request) {
    Result<boost::json::value> parsed = parse_json(request);
    MOLDAU_ASSERT(parsed && parsed->is_object());
    parsed->get_object()["name"] = table;
    if (!settings_.location.empty()) {
        std::string location = settings_.location;
        for (const std::string& level : levels_) location += "/" + percent_encoded(level);
        parsed->get_object()["location"] = location + "/" + percent_encoded(table);
    }
    // S3 Tables expires no snapshot of a table with this property. Glue serves such tables too.
    boost::json::value* properties = parsed->get_object().if_contains("properties");
    if (properties != nullptr &&
        (settings_.signing_name == "s3tables" || settings_.warehouse.contains("s3tablescatalog")))
        properties->get_object().erase("history.expire.max-snapshot-age-ms");
    const std::string body = boost::json::serialize(*parsed);
    MOLDAU_TRY(known, configuration());
    // The namespace comes first, because a table in a missing one makes that name unusable in SeaweedFS. It may exist
    // although we have no right to create it.
    const Result<> name_space = create_namespace(*known);
    if (!name_space && name_space.error().code != Errc::denied && name_space.error().code != Errc::invalid)
        return std::unexpected(name_space.error());
    MOLDAU_TRY(reply, send(table_call(known->tables, body)));
    if (reply.status == 404) MOLDAU_CHECK(name_space);
    if (!reply.is_success()) return std::unexpected(rejection(reply, "create the table", table));
    return table_in(reply, *known);
}

Result<std::string> RestCatalog::commit(const std::string& table, const std::string& request) {
    MOLDAU_ASSERT(!request.empty());
    MOLDAU_TRY(known, configuration());
    MOLDAU_TRY(reply, send({.url = url_below(known->tables, table), .body = request}));
    if (!reply.is_success()) return std::unexpected(rejection(reply, "commit to the table", table));
    return metadata_in(reply);
}

Result<std::unique_ptr<Catalog>> open_rest_catalog(const CatalogSettings& settings, runtime::Disk& disk,
                                                   const security::Host& host) {
    MOLDAU_TRY(exchange, objects::make_exchange(host.variable("AWS_CA_BUNDLE").value_or("")));
    std::shared_ptr<Files> local;
    if (const std::string& location = settings.location; location.starts_with("file:")) {
        const auto random_half = [] { return std::hash<std::string>()(security::random_text()); };
        local = marked_local_files(disk, location.substr(location.starts_with("file:///") ? 7 : 5),
                                   Uuid::from_halves(random_half(), random_half()));
    }
    return std::make_unique<RestCatalog>(settings, host, std::move(exchange), std::move(local));
}

}  // namespace moldau::lake
