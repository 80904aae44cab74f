// Broker settings: Iceberg tables.
#include "config_tables.h"

namespace moldau::metadata {

using namespace config_columns;

constexpr auto lake_config_rows = std::to_array<ConfigDef>({
    {"moldau.tables.catalog.credential", password, nullptr, any, medium, read_only, works,
     "OAuth2 client of the REST catalog, as ID:SECRET."},
    {"moldau.tables.catalog.oauth2-server-uri", string, "", any, low, read_only, works,
     "Endpoint that issues tokens for the REST catalog's OAuth2 client. Empty: the catalog's own."},
    {"moldau.tables.catalog.prefix", string, "", any, low, read_only, works,
     "Part of the REST catalog's paths after /v1/, unless the catalog overrides it. Empty: the prefix that the catalog "
     "sends."},
    {"moldau.tables.catalog.rest.signing-name", string, "", any, low, read_only, works,
     "Service for which requests to the catalog are signed by SigV4, such as glue or s3tables. Empty: none."},
    {"moldau.tables.catalog.rest.signing-region", string, "", any, low, read_only, works,
     "Region for which requests to the catalog are signed by SigV4. Empty: the region of S3."},
    {"moldau.tables.catalog.s3.access-key-id", password, nullptr, any, medium, read_only, works,
     "S3 access key id for the files of tables, unless the catalog sends one, and for SigV4. Unset: the credentials of "
     "the environment."},
    {"moldau.tables.catalog.s3.endpoint", string, "", any, medium, read_only, works,
     "S3 server with the files of tables. Empty: Amazon's, or the one that the catalog sends with a key."},
    {"moldau.tables.catalog.s3.path-style-access", boolean, nullptr, any, low, read_only, works,
     "Whether the bucket is named in the path instead of the host name."},
    {"moldau.tables.catalog.s3.region", string, "", any, medium, read_only, works,
     "Region of the tables' buckets, unless the catalog sends one. Empty: AWS_REGION."},
    {"moldau.tables.catalog.s3.secret-access-key", password, nullptr, any, medium, read_only, works,
     "S3 secret access key for the files of tables."},
    {"moldau.tables.catalog.s3.session-token", password, nullptr, any, low, read_only, works,
     "Session token of the S3 key for the files of tables, if that key is temporary."},
    {"moldau.tables.catalog.scope", string, "catalog", any, low, read_only, works,
     "Scope that the OAuth2 client requests."},
    {"moldau.tables.catalog.token", password, nullptr, any, medium, read_only, works,
     "Bearer token for the REST catalog."},
    {"moldau.tables.catalog.uri", string, "", any, medium, read_only, works,
     "Iceberg REST catalog in which this broker writes tables. Empty: none."},
    {"moldau.tables.catalog.vended-credentials-enabled", boolean, nullptr, any, low, read_only, works,
     "Whether the REST catalog is asked for credentials to the files of tables. Unset: true, unless "
     "moldau.tables.catalog.s3.access-key-id is set and requests to the catalog are not signed by SigV4."},
    {"moldau.tables.catalog.warehouse", string, "", any, medium, read_only, works,
     "Warehouse that the REST catalog is asked for."},
    {"moldau.tables.directory", string, "", any, medium, read_only, works,
     "Directory for tables without a REST catalog. All brokers must share it."},
    {"moldau.tables.instance.role", boolean, "false", any, low, read_only, works,
     "Whether the instance metadata service of EC2 may be asked for the credentials for tables."},
    {"moldau.tables.location", string, "", any, medium, read_only, works,
     "Base location of new tables in a REST catalog, as an s3:// or file: URL. Local files must be below it. Empty: "
     "the catalog chooses."},
    {"moldau.tables.namespace", string, "moldau", non_empty, medium, read_only, works,
     "Namespace of the tables. Dots separate its levels."},
    {"moldau.tables.threads", integer, "1", between(1, 64), low, read_only, works,
     "Threads that write tables. Each writes one table at a time. Up to three extra threads are started to replace "
     "threads that hang."},
});
const std::span<const ConfigDef> lake_config_table = sorted_table(lake_config_rows);

}  // namespace moldau::metadata
