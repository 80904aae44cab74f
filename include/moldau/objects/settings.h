#pragma once
// The settings of a store, by the names of Aiven's plugin for Apache Kafka (docs/TIERING.md), and the store that they
// describe.

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/objects/store.h>
#include <moldau/runtime/disk.h>
#include <moldau/security/host.h>

namespace moldau::objects {

struct DirectorySettings {
    std::string root;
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

}  // namespace moldau::objects
