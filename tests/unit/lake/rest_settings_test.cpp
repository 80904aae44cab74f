#include "rest_fixture.h"

namespace moldau::lake {
namespace {

using CatalogSettingsTest = RestFixture;

TEST_F(CatalogSettingsTest, UriAloneGetsTheDefaults) {
    const CatalogSettings settings = read_catalog_settings(file, host()).value();
    EXPECT_EQ(settings.uri, "http://127.0.0.1:1/api");
    EXPECT_EQ(settings.name_space, "moldau");
    EXPECT_EQ(settings.scope, "catalog");
    EXPECT_EQ(settings.directory, "");
    EXPECT_FALSE(settings.uses_instance_role);
}

TEST_F(CatalogSettingsTest, RelativeDirectoryBecomesAbsolute) {
    file = {{"moldau.tables.directory", "tables/ "}};
    const std::string directory = read_catalog_settings(file, host()).value().directory;
    EXPECT_TRUE(directory.starts_with('/') && directory.ends_with("/tables")) << directory;
}

TEST_F(CatalogSettingsTest, WrongSettingIsNamedWithoutItsSecret) {
    const std::vector<std::array<std::string, 3>> cases{
        {"directory", "/tables", "catalog.uri is for a REST catalog"},
        {"catalog.tokn", "s3cr3t", "did you mean moldau.tables.catalog.token?"},
        {"catalog.s3.access.key.id", "s3cr3t", "did you mean moldau.tables.catalog.s3.access-key-id?"},
        {"catalog.py-io-impl", "x", "py-io-impl is unknown"},
        {"catalog.uri", "", "catalog.uri is missing"},
        {"catalog.uri", "127.0.0.1:1", "catalog.uri must be http://"},
        {"catalog.uri", "http://user:s3cr3t@127.0.0.1:1", "catalog.uri must be"},
        {"catalog.uri", "http://127.0.0.1:1/?token=s3cr3t", "catalog.uri must be"},
        {"catalog.token", "s3cr3t\nx: y", "token has a character"},
        {"catalog.oauth2-server-uri", "http://127.0.0.1:2", "credential is missing"},
        {"catalog.rest.signing-name", "glue", "signing-region is missing"},
        {"catalog.rest.signing-region", "eu-west-1", "signing-name is missing"},
        {"catalog.s3.endpoint", "http://127.0.0.1:2/bucket", "without a path"},
        {"catalog.s3.region", "a.b", "s3.region must have"},
        {"catalog.s3.path-style-access", "yes", "path-style-access"},
        {"catalog.s3.secret-access-key", "s3cr3t", "must both be set"},
        {"catalog.s3.session-token", "s3cr3t", "must both be set"},
        {"location", "gs://bucket", "location must be"},
        {"location", "file://host/path", "location must be"},
        {"location", "file:/", "location must be"},
        {"namespace", "a..b", "namespace must be"},
        {"namespace", "a/b", "namespace must be"},
        {"threads", "0", "moldau.tables.threads"}};
    for (const auto& [name, value, part] : cases) {
        Properties changed = file;
        changed["moldau.tables." + name] = value;
        EXPECT_TRUE(fails(read_catalog_settings(changed, host()), Errc::invalid, part)) << name << "=" << value;
    }
}

TEST_F(CatalogSettingsTest, TwoKindsOfLoginAreRejected) {
    set("catalog.token", "s3cr3t");
    set("catalog.credential", "id:s3cr3t");
    EXPECT_TRUE(fails(read_catalog_settings(file, host()), Errc::invalid, "only one of"));
}

}  // namespace
}  // namespace moldau::lake
