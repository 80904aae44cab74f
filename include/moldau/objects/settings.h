#pragma once
// The settings of a store, by the names of Aiven's plugin for Apache Kafka (docs/operating/tiering.md), and the store
// that they describe.

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/objects/http.h>
#include <moldau/objects/store.h>
#include <moldau/runtime/disk.h>
#include <moldau/security/host.h>

namespace moldau::objects {

struct DirectorySettings {
    std::string root;
};

/// The settings that messages name as remedies.
struct S3SettingNames {
    std::string_view bucket = "storage.s3.bucket.name";
    std::string_view region = "storage.s3.region";
    std::string_view endpoint = "storage.s3.endpoint.url";
    std::string_view path_style = "storage.s3.path.style.access.enabled";
    std::string_view access_key_id = "storage.aws.access.key.id";
    std::string_view instance_role = "moldau.remote.instance.role";
    std::string_view encryption = "storage.s3.sse.algorithm";
    std::string_view kms_key_id = "storage.s3.sse.kms.key.id";
};

struct S3Settings {
    std::string bucket{};
    std::string region{};
    std::string endpoint{};  ///< scheme, host and port, without a path
    bool is_path_style = false;
    std::string access_key_id{};  ///< empty: the credentials come from the file or the environment
    std::string secret_access_key{};
    std::string session_token{};
    std::string credentials_file{};
    bool uses_instance_role = false;
    /// Of the objects that are written or copied. Empty: the bucket's default.
    std::string storage_class{};
    std::string encryption{};
    std::string kms_key_id{};
    S3SettingNames names{};
};

struct StoreSettings {
    std::variant<DirectorySettings, S3Settings> backend;
    std::string key_prefix{};
    std::vector<std::string> warnings{};  ///< one for each of the store's settings that is not applied
};

/// Reads a node's properties. Errc::invalid names a wrong or missing setting, and Errc::unsupported one whose objects
/// Moldau cannot read.
Result<StoreSettings> read_store_settings(const Properties& file, const security::Host& host);

/// Contacts nothing yet. Requires: `disk` outlives the store.
Result<std::unique_ptr<Store>> open_store(const StoreSettings& settings, runtime::Disk& disk,
                                          const security::Host& host);
/// Contacts nothing yet, and shares the connections of `exchange`. Starts no thread if the settings hold a key.
std::unique_ptr<Store> open_bucket(const S3Settings& settings, const security::Host& host, const Exchange& exchange);

/// Returns the address of one of Amazon's services.
std::string amazon_endpoint(std::string_view service, std::string_view region);
/// Returns whether the bucket's name cannot be a part of a host name that the endpoint's certificate covers.
bool needs_path_style(std::string_view bucket, std::string_view endpoint);

}  // namespace moldau::objects
