#pragma once
// The network and the node's own credentials, which a REST catalog shares with the files of its tables. Thread-safe.

#include <atomic>
#include <list>

#include <moldau/lake/settings.h>
#include <moldau/objects/credentials.h>
#include <moldau/runtime/guarded.h>

namespace moldau::lake {

/// Tables have no settings for encryption.
inline constexpr objects::S3SettingNames storage_setting_names{
    .bucket = "moldau.tables.location or the catalog's warehouse",
    .region = "moldau.tables.catalog.s3.region",
    .endpoint = "moldau.tables.catalog.s3.endpoint",
    .path_style = "moldau.tables.catalog.s3.path-style-access",
    .access_key_id = "moldau.tables.catalog.s3.access-key-id",
    .instance_role = "moldau.tables.instance.role",
    .encryption = "the bucket's default encryption",
    .kms_key_id = "the bucket's default key"};

/// Returns AWS_REGION or AWS_DEFAULT_REGION; an empty text if neither is set.
std::string region_in_environment(const security::Host& host);

class Connections {
 public:
    Connections(CatalogSettings settings, security::Host host, objects::Exchange exchange);

    const CatalogSettings& settings() const { return settings_; }
    const security::Host& host() const { return host_; }

    Result<objects::Response> exchange(objects::Request request) const;
    /// Returns the credentials of the settings or the environment. May wait for their renewal.
    Result<objects::Credentials> own_credentials();
    /// Calls `use` with a store that cancel() reaches. All its requests and their retries end within `timeout`.
    /// Requires: `bucket` holds a key.
    Result<> with_store(const objects::S3Settings& bucket, std::chrono::milliseconds timeout,
                        const std::function<Result<>(objects::Store&)>& use);

    /// Lets all calls, also later ones, fail soon with Errc::closed.
    void cancel();

 private:
    const CatalogSettings settings_;
    const security::Host host_;
    const objects::Exchange exchange_;
    std::atomic<bool> is_cancelled_ = false;
    objects::CredentialChain chain_;
    runtime::Guarded<std::list<objects::Store*>> stores_in_use_;
};

}  // namespace moldau::lake
