#include <algorithm>
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include <moldau/base/nearest.h>
#include <moldau/config/config_def.h>
#include <moldau/config/directory_path.h>
#include <moldau/http/message.h>
#include <moldau/lake/settings.h>

#include "addresses.h"
#include "connections.h"

namespace moldau::lake {
namespace {

constexpr std::string_view catalog_key_prefix = "moldau.tables.catalog.";

std::unexpected<Error> wrong_setting(std::string_view key, std::string_view rule) {
    return fail(Errc::invalid, fmt::format("{} {}", key, rule));
}

std::string describe_unknown_key(std::string_view key) {
    // Without the prefix, which would make all names alike.
    std::vector<std::string_view> names;
    for (const metadata::ConfigDef& def : metadata::broker_configs())
        if (def.name.starts_with(catalog_key_prefix)) names.push_back(def.name.substr(catalog_key_prefix.size()));
    const auto nearest = nearest_name(names, lower_case(key.substr(catalog_key_prefix.size())));
    return nearest ? fmt::format("is unknown; did you mean {}{}?", catalog_key_prefix, *nearest)
                   : "is unknown; docs/reference/configuration.md lists the settings of the catalog";
}

/// No message shows a value that may hold a secret, which includes URLs.
class CatalogSettingsReader {
 public:
    CatalogSettingsReader(const Properties& file, const security::Host& host) : file_(file), host_(host) {}

    Result<CatalogSettings> read() {
        MOLDAU_CHECK(check_keys());
        MOLDAU_CHECK(read_namespace());
        MOLDAU_CHECK(text("moldau.tables.directory").empty() ? read_rest_catalog() : read_directory());
        return std::move(settings_);
    }

 private:
    /// Returns the value or its default.
    std::string text(std::string_view key) const {
        const auto found = file_.find(key);
        if (found != file_.end()) return std::string(trimmed(found->second));
        const char* default_value = metadata::find_broker_config(key)->default_value;
        return default_value == nullptr ? "" : default_value;
    }

    Result<> check_keys() const {
        for (const auto& [key, value] : file_) {
            if (!key.starts_with("moldau.tables.")) continue;
            if (const metadata::ConfigDef* def = metadata::find_broker_config(key)) {
                MOLDAU_CHECK(metadata::check_value(*def, value));
            } else if (key.starts_with(catalog_key_prefix)) {
                return wrong_setting(key, describe_unknown_key(key));
            }
        }
        return {};
    }

    Result<> read_namespace() {
        settings_.name_space = text("moldau.tables.namespace");
        const std::string& name = settings_.name_space;
        const auto is_forbidden = [](unsigned char c) { return c < ' ' || c == '/'; };
        if (("." + name + ".").contains("..") || std::ranges::any_of(name, is_forbidden))
            return wrong_setting("moldau.tables.namespace",
                                 "must be names without slashes, separated by dots, such as lake.kafka");
        return {};
    }

    Result<> read_directory() {
        for (const auto& [key, value] : file_)
            if ((key.starts_with(catalog_key_prefix) || key == "moldau.tables.location") && !text(key).empty())
                return wrong_setting(key, "is for a REST catalog; remove it or moldau.tables.directory");
        std::error_code ignored;
        settings_.directory =
            metadata::absolute_path(text("moldau.tables.directory"), std::filesystem::current_path(ignored).string());
        while (settings_.directory.size() > 1 && settings_.directory.ends_with('/')) settings_.directory.pop_back();
        return {};
    }

    Result<> read_rest_catalog() {
        MOLDAU_CHECK(read_url("moldau.tables.catalog.uri", settings_.uri));
        if (settings_.uri.empty()) return wrong_setting("moldau.tables.catalog.uri", "is missing");
        while (settings_.uri.ends_with('/')) settings_.uri.pop_back();
        settings_.warehouse = text("moldau.tables.catalog.warehouse");
        settings_.uses_instance_role = lower_case(text("moldau.tables.instance.role")) == "true";
        MOLDAU_CHECK(read_location());
        MOLDAU_CHECK(read_storage());
        MOLDAU_CHECK(read_signing());
        settings_.prefix = text("moldau.tables.catalog.prefix");
        // A catalog that cannot send credentials may reject the request, so a node with a key for S3 does not ask.
        const std::string asks = lower_case(text("moldau.tables.catalog.vended-credentials-enabled"));
        settings_.asks_for_credentials =
            asks.empty() ? settings_.storage.access_key_id.empty() || !settings_.signing_name.empty() : asks == "true";
        return read_tokens();
    }

    Result<> read_url(std::string_view key, std::string& url) const {
        url = text(key);
        if (url.empty() || parse_http_url(url)) return {};
        return wrong_setting(key, "must be http://HOST[:PORT][/PATH] or the same with https, without user and query");
    }

    Result<> read_name(std::string_view key, std::string& name) const {
        name = text(key);
        if (is_plain_name(name, "-_")) return {};
        return wrong_setting(key, "must have only letters, digits, - and _");
    }

    Result<> read_location() {
        std::string& location = settings_.location;
        location = text("moldau.tables.location");
        if (location.empty()) return {};
        while (location.ends_with('/')) location.pop_back();
        const bool is_local =
            location.starts_with("file:///") || (location.starts_with("file:/") && !location.starts_with("file://"));
        if (is_local || parse_s3_location(location)) return {};
        return wrong_setting("moldau.tables.location", "must be s3://BUCKET[/PATH] or file:/PATH");
    }

    Result<> read_storage() {
        StorageSettings& storage = settings_.storage;
        if (const std::string endpoint = text("moldau.tables.catalog.s3.endpoint"); !endpoint.empty()) {
            const std::optional<HttpUrl> url = parse_http_url(endpoint);
            if (!url || !url->path.empty())
                return wrong_setting("moldau.tables.catalog.s3.endpoint",
                                     "must be http://HOST[:PORT] or https://HOST[:PORT], without a path or a user");
            storage.endpoint = url->origin;
        }
        MOLDAU_CHECK(read_name("moldau.tables.catalog.s3.region", storage.region));
        storage.path_style = lower_case(text("moldau.tables.catalog.s3.path-style-access"));
        storage.access_key_id = text("moldau.tables.catalog.s3.access-key-id");
        storage.secret_access_key = text("moldau.tables.catalog.s3.secret-access-key");
        storage.session_token = text("moldau.tables.catalog.s3.session-token");
        const bool has_key = !storage.access_key_id.empty();
        if (has_key == storage.secret_access_key.empty() || (!has_key && !storage.session_token.empty()))
            return wrong_setting(
                "moldau.tables.catalog.s3.access-key-id",
                "and moldau.tables.catalog.s3.secret-access-key must both be set, or no part of a key");
        return {};
    }

    Result<> read_signing() {
        std::string& region = settings_.signing_region;
        MOLDAU_CHECK(read_name("moldau.tables.catalog.rest.signing-name", settings_.signing_name));
        MOLDAU_CHECK(read_name("moldau.tables.catalog.rest.signing-region", region));
        if (settings_.signing_name.empty()) {
            if (region.empty()) return {};
            return wrong_setting("moldau.tables.catalog.rest.signing-name", "is missing; it is glue or s3tables");
        }
        if (region.empty()) region = settings_.storage.region;
        if (region.empty()) region = region_in_environment(host_);
        if (region.empty()) return wrong_setting("moldau.tables.catalog.rest.signing-region", "is missing");
        return {};
    }

    Result<> read_tokens() {
        settings_.token = text("moldau.tables.catalog.token");
        settings_.credential = text("moldau.tables.catalog.credential");
        settings_.scope = text("moldau.tables.catalog.scope");
        MOLDAU_CHECK(read_url("moldau.tables.catalog.oauth2-server-uri", settings_.oauth2_server_uri));
        if (!is_printable(settings_.token))
            return wrong_setting("moldau.tables.catalog.token", "has a character that no token can have");
        const std::array is_set{!settings_.token.empty(), !settings_.credential.empty(),
                                !settings_.signing_name.empty()};
        if (std::ranges::count(is_set, true) > 1)
            return fail(Errc::invalid,
                        "set only one of moldau.tables.catalog.token, .credential and .rest.signing-name");
        if (settings_.credential.empty() && !settings_.oauth2_server_uri.empty())
            return wrong_setting("moldau.tables.catalog.credential", "is missing; it is the OAuth2 client's ID:SECRET");
        return {};
    }

    const Properties& file_;
    const security::Host& host_;
    CatalogSettings settings_;
};

}  // namespace

Result<CatalogSettings> read_catalog_settings(const Properties& file, const security::Host& host) {
    return CatalogSettingsReader(file, host).read();
}

}  // namespace moldau::lake
