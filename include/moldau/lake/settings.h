#pragma once
// A node's settings for its catalog of tables, and the REST catalog that they describe.

#include <memory>
#include <string>

#include <moldau/base/properties.h>
#include <moldau/lake/catalog.h>
#include <moldau/runtime/disk.h>
#include <moldau/security/host.h>

namespace moldau::lake {

/// How to reach the files in S3. Empty fields are left to the catalog.
struct StorageSettings {
    std::string endpoint{};
    std::string region{};
    std::string path_style{};  ///< "true" or "false"
    std::string access_key_id{};
    std::string secret_access_key{};
    std::string session_token{};
};

struct CatalogSettings {
    std::string name_space{};  ///< dots separate its levels
    std::string directory{};   ///< absolute; empty with a REST catalog, and the only other field that is set without
    std::string uri{};         ///< without a trailing slash
    std::string warehouse{};
    std::string prefix{};               ///< of the paths after /v1/, unless the catalog overrides it
    bool asks_for_credentials = false;  ///< for the files of tables
    std::string location{};  ///< the base of new tables, without a trailing slash; empty: the catalog chooses

    std::string token{};
    std::string credential{};  ///< OAuth2's ID:SECRET, or only a secret
    std::string oauth2_server_uri{};
    std::string scope{};
    std::string signing_name{};  ///< requests are signed by SigV4 if it is set
    std::string signing_region{};

    StorageSettings storage{};
    bool uses_instance_role = false;
};

/// Reads a node's properties. Errc::invalid names a wrong, missing or unknown setting.
/// Requires: moldau.tables.catalog.uri or moldau.tables.directory is set; otherwise that is the error.
Result<CatalogSettings> read_catalog_settings(const Properties& file, const security::Host& host);

/// Contacts nothing yet. Fails if libcurl is missing. Requires: `settings.uri` is set, and `disk` outlives the catalog
/// and its tables' files.
Result<std::unique_ptr<Catalog>> open_rest_catalog(const CatalogSettings& settings, runtime::Disk& disk,
                                                   const security::Host& host);

}  // namespace moldau::lake
