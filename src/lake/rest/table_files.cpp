#include "table_files.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <moldau/http/message.h>

#include "addresses.h"

namespace moldau::lake {
namespace {

constexpr std::chrono::seconds file_timeout{60};
constexpr std::size_t slowest_bytes_per_s = 256 << 10;

/// In the order of precedence; null for a missing one.
using PropertyLayers = std::array<const Properties*, 5>;

std::string property_in(const Properties* layer, std::string_view name) {
    if (layer == nullptr) return {};
    const auto found = layer->find(name);
    return found == layer->end() ? "" : found->second;
}

std::string first_property(const PropertyLayers& layers, std::initializer_list<std::string_view> names) {
    for (const Properties* layer : layers)
        for (const std::string_view name : names)
            if (std::string value = property_in(layer, name); !value.empty()) return value;
    return {};
}

/// Returns the location with the scheme s3 in place of s3a or s3n.
std::string with_s3_scheme(std::string_view location) {
    const bool is_alias = location.starts_with("s3a") || location.starts_with("s3n");
    return is_alias ? "s3" + std::string(location.substr(3)) : std::string(location);
}

/// Fills region, endpoint and style of `bucket`.
Result<> choose_server(const Connections& connections, const PropertyLayers& layers, objects::S3Settings& bucket) {
    const CatalogSettings& settings = connections.settings();
    std::string endpoint = settings.storage.endpoint;
    if (endpoint.empty()) endpoint = first_property(layers, {"s3.endpoint"});
    bucket.region = first_property(layers, {"s3.region", "client.region"});
    if (bucket.region.empty()) bucket.region = settings.signing_region;
    if (bucket.region.empty()) bucket.region = region_in_environment(connections.host());
    // Most servers without regions take this one.
    if (bucket.region.empty() && !endpoint.empty()) bucket.region = "us-east-1";
    if (bucket.region.empty() || !is_plain_name(bucket.region, "-_"))
        return fail(Errc::invalid, fmt::format("the region of bucket {} is unknown or malformed; set {}", bucket.bucket,
                                               storage_setting_names.region));
    const std::optional<HttpUrl> url =
        parse_http_url(endpoint.empty() ? objects::amazon_endpoint("s3", bucket.region) : endpoint);
    if (!url || !url->path.empty())
        return fail(Errc::invalid, fmt::format("the catalog's s3.endpoint is not http[s]://HOST[:PORT]; set {}",
                                               storage_setting_names.endpoint));
    bucket.endpoint = url->origin;
    bucket.is_path_style = lower_case(first_property(layers, {"s3.path-style-access"})) == "true" ||
                           objects::needs_path_style(bucket.bucket, bucket.endpoint);
    return {};
}

/// Takes all parts of a key from one layer, so that a secret of the node never joins a key of the catalog.
Result<objects::Credentials> choose_credentials(Connections& connections, const PropertyLayers& layers,
                                                const Properties& own, const objects::S3Settings& bucket) {
    const auto* const layer = std::ranges::find_if(
        layers, [](const Properties* each) { return !property_in(each, "s3.access-key-id").empty(); });
    if (layer != layers.end() && *layer != &own)
        return objects::Credentials{property_in(*layer, "s3.access-key-id"),
                                    property_in(*layer, "s3.secret-access-key"),
                                    property_in(*layer, "s3.session-token"), "the catalog"};
    if (bucket.endpoint != connections.settings().storage.endpoint &&
        bucket.endpoint != objects::amazon_endpoint("s3", bucket.region))
        return fail(Errc::invalid,
                    fmt::format("the catalog names the S3 server {} but sends no key for it; set {} to use this node's "
                                "key there",
                                bucket.endpoint, storage_setting_names.endpoint));
    return connections.own_credentials();
}

}  // namespace

bool TableFiles::is_local(std::string_view location) const {
    return local_ && (location.starts_with("file:") || location.starts_with('/'));
}

const Properties* TableFiles::find_credential(std::string_view location) const {
    const std::string wanted = with_s3_scheme(location);
    const Properties* best = nullptr;
    std::size_t best_size = 0;
    for (const auto& [sent_prefix, properties] : sent_.by_prefix) {
        const std::string prefix = with_s3_scheme(sent_prefix);
        if (!wanted.starts_with(prefix) || prefix.size() < best_size) continue;
        best = &properties;
        best_size = prefix.size();
    }
    return best;
}

Result<> TableFiles::with_object(const std::string& location, std::size_t sent_bytes, const Use& use) const {
    const std::optional<BucketKey> object = parse_s3_location(location);
    if (!object || object->key.empty())
        return fail(Errc::invalid,
                    fmt::format("the file {} is neither in S3 nor below a file: location in moldau.tables.location; "
                                "change that setting or the table's location",
                                objects::without_secrets(location, {})));
    const StorageSettings& storage = connections_->settings().storage;
    const Properties own{{"s3.access-key-id", storage.access_key_id},
                         {"s3.path-style-access", storage.path_style},
                         {"s3.region", storage.region}};
    const PropertyLayers layers{find_credential(location), &sent_.table, &sent_.overrides, &own, &sent_.defaults};
    objects::S3Settings bucket{.bucket = object->bucket, .names = storage_setting_names};
    MOLDAU_CHECK(choose_server(*connections_, layers, bucket));
    MOLDAU_TRY(keys, choose_credentials(*connections_, layers, own, bucket));
    bucket.access_key_id = keys.access_key_id;
    bucket.secret_access_key = keys.secret_access_key;
    bucket.session_token = keys.session_token;
    bucket.names.access_key_id = keys.origin;
    const auto timeout = file_timeout + std::chrono::seconds(sent_bytes / slowest_bytes_per_s);
    return connections_->with_store(bucket, timeout, [&](objects::Store& store) { return use(store, object->key); });
}

Result<> TableFiles::put(const std::string& location, ByteView content) {
    if (is_local(location)) return local_->put(location, content);
    return with_object(location, content.size(), [content](objects::Store& store, const std::string& key) {
        return store.put(key, objects::Content::of(content));
    });
}

Result<Bytes> TableFiles::get(const std::string& location) {
    if (is_local(location)) return local_->get(location);
    Bytes content;
    MOLDAU_CHECK(with_object(location, 0, [&content](objects::Store& store, const std::string& key) -> Result<> {
        MOLDAU_TRY(bytes, store.get(key, {0, max_read_object_bytes + 1}));
        content = std::move(bytes);
        return {};
    }));
    if (content.size() <= max_read_object_bytes) return content;
    return fail(Errc::unsupported, fmt::format("{} has more than {} MiB; rewrite the table's manifests", location,
                                               max_read_object_bytes >> 20));
}

Result<> TableFiles::remove(const std::string& location) {
    if (is_local(location)) return local_->remove(location);
    return with_object(location, 0, [](objects::Store& store, const std::string& key) { return store.remove(key); });
}

}  // namespace moldau::lake
