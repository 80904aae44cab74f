#include "rest_fixture.h"

namespace moldau::lake {
namespace {

using RestCatalogTest = RestFixture;

TEST_F(RestCatalogTest, PathHasPrefixLevelsAndEscapedNames) {
    set("catalog.warehouse", "s3://a b");
    set("namespace", "lake.k a");
    EXPECT_EQ(catalog().name(), "catalog http://127.0.0.1:1/api");
    EXPECT_TRUE(requests.empty());
    respond(200, R"({"defaults":{"prefix":"unused"},"overrides":{"prefix":"c/1:a%2Fb|?"}})");
    respond(200, plain_table);
    respond(200, plain_table);
    EXPECT_EQ(catalog().load("a/b ü").value().metadata, R"({"id":9223372036854775807})");
    EXPECT_TRUE(catalog().commit("..", "{}"));
    ASSERT_EQ(requests.size(), 3U);
    const std::string tables = " http://127.0.0.1:1/api/v1/c/1:a%2Fb%7C%3F/namespaces/lake%1Fk%20a/tables/";
    EXPECT_EQ(requests[0].line, "GET http://127.0.0.1:1/api/v1/config?warehouse=s3%3A%2F%2Fa%20b");
    EXPECT_EQ(requests[1].line, "GET" + tables + "a%2Fb%20%C3%BC");
    EXPECT_EQ(requests[2].line, "POST" + tables + "%2E%2E");
    EXPECT_TRUE(requests[2].is_sent_once);
}

TEST_F(RestCatalogTest, OverridesMoveThePathAndTheSeparator) {
    set("namespace", "a.b");
    files_of(R"("config":{})", R"({"overrides":{"uri":"http://127.0.0.1:1/new/","namespace-separator":"%2E"}})");
    EXPECT_EQ(requests.back().line, "GET http://127.0.0.1:1/new/v1/namespaces/a%2Eb/tables/t");
}

TEST_F(RestCatalogTest, ResponsesSendNoSecretToAnotherServer) {
    set("catalog.credential", "id:s3cr3t");
    respond(200, R"({"access_token":"one"})");
    respond(200, R"({"overrides":{"uri":"http://127.0.0.1:2","oauth2-server-uri":"http://127.0.0.1:2"}})");
    respond(401, "");
    respond(200, R"({"access_token":"two"})");
    responses.emplace_back(objects::Response{307, {{"location", "http://127.0.0.1:2"}}});
    EXPECT_TRUE(fails(catalog().load("t"), Errc::invalid, "status 307"));
    EXPECT_EQ(requests.size(), 5U);
    for (const SeenRequest& request : requests) EXPECT_TRUE(request.line.contains("127.0.0.1:1/api/")) << request.line;
}

TEST_F(RestCatalogTest, CreateAddsLocationAndMissingNamespaces) {
    set("namespace", "a.b");
    set("location", "s3://bucket/base/");
    respond(200, plain_config);
    reject(403, "ForbiddenException");
    reject(409, "AlreadyExistsException");
    respond(200, plain_table);
    ASSERT_TRUE(catalog().create("t", R"({"name":"t"})"));
    EXPECT_EQ(requests[1].line, "POST http://127.0.0.1:1/api/v1/namespaces");
    EXPECT_EQ(requests[1].body, R"({"namespace":["a"],"properties":{}})");
    EXPECT_EQ(requests[2].body, R"({"namespace":["a","b"],"properties":{}})");
    EXPECT_EQ(requests[3].body, R"({"name":"t","location":"s3://bucket/base/a/b/t"})");
}

TEST_F(RestCatalogTest, NamespaceWithoutRightIsNamed) {
    respond(200, plain_config);
    reject(403, "ForbiddenException");
    reject(404, "NoSuchNamespaceException");
    EXPECT_TRUE(fails(catalog().create("t", "{}"), Errc::denied, "create the namespace moldau (status 403"));
    respond(200, plain_config);
    reject(403, "ForbiddenException");
    respond(200, plain_table);
    EXPECT_TRUE(catalog().create("t", "{}"));
}

TEST_F(RestCatalogTest, RejectedCommitHasCodeAndRemedy) {
    set("catalog.token", "s3cr3t-token");
    const std::vector<std::tuple<long, std::string, Errc, std::string>> cases{
        {409, "CommitFailedException", Errc::exists, "moldau.t (status 409, CommitFailedException: for [hidden] x)"},
        {404, "NoSuchTableException", Errc::not_found, "status 404"},
        {500, "CommitStateUnknownException", Errc::io, "try again"},
        {429, "", Errc::io, "try again"},
        {404, "", Errc::invalid, "catalog.uri"},
        {404, "NoSuchWarehouseException", Errc::invalid, "catalog.warehouse"},
        {404, "NotFoundException", Errc::invalid, "check the table"},
        {401, "NotAuthorizedException", Errc::denied, "renew moldau.tables.catalog.token"},
        {403, "ForbiddenException", Errc::denied, "grant"}};
    bool needs_configuration = true;
    for (const auto& [status, type, code, part] : cases) {
        if (needs_configuration) respond(200, plain_config);
        reject(status, type, "for s3cr3t-token\\nx");
        EXPECT_TRUE(fails(catalog().commit("t", "{}"), code, part)) << status << type;
        EXPECT_EQ(requests.back().headers["authorization"], "Bearer s3cr3t-token");
        needs_configuration = code == Errc::invalid || code == Errc::denied;
    }
}

TEST_F(RestCatalogTest, WrongUriOrWarehouseIsNoMissingTable) {
    set("catalog.warehouse", "w");
    respond(404, "<html>");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::invalid, "no Iceberg REST catalog (status 404)"));
    respond(200, "<html>");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::invalid, "check moldau.tables.catalog.uri"));
    reject(404, "NoSuchTableException");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::invalid, "warehouse 'w'"));
    respond(403, "<Error/>");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::denied, "check moldau.tables.catalog.uri"));
    reject(403, "ForbiddenException");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::denied, "grant access to the warehouse"));
    respond(401, "");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::denied, "set moldau.tables.catalog.token"));
    responses.emplace_back(fail(Errc::io, "no connection"));
    EXPECT_TRUE(fails(catalog().load("t"), Errc::io, "no connection; check the network and moldau.tables.catalog.uri"));
}

TEST_F(RestCatalogTest, MalformedOrHugeResponseIsAnError) {
    respond(200, plain_config);
    for (const char* body : {"", "[]", R"({"metadata":1})", R"({"metadata":{)"}) {
        respond(200, body);
        EXPECT_TRUE(fails(catalog().load("t"), Errc::io, "holds no table")) << body;
    }
    respond(200, R"({"metadata":{},"config":[],"storage-credentials":[1,{"prefix":"s3","config":{"a":1}}]})");
    EXPECT_TRUE(catalog().load("t"));
    respond(200, std::string(max_catalog_response_bytes + 1, ' '));
    EXPECT_TRUE(fails(catalog().load("t"), Errc::unsupported, "64 MiB"));
}

class OAuthTest : public RestFixture {
 protected:
    void SetUp() override {
        set("catalog.credential", "id:s3cr3t&:x");
        issue("one");
        files_of(R"("config":{})");
    }
    void issue(const std::string& token) { respond(200, R"({"expires_in":100,"access_token":")" + token + R"("})"); }
    std::string token_of_next_load() {
        respond(200, plain_table);
        const Result<LoadedTable> table = catalog().load("t");
        return table ? requests.back().headers["authorization"] : table.error().message;
    }
};

TEST_F(OAuthTest, TokenIsRenewedAfterHalfItsLifetime) {
    EXPECT_EQ(requests[0].line, "POST http://127.0.0.1:1/api/v1/oauth/tokens");
    EXPECT_EQ(requests[0].body, "client_id=id&client_secret=s3cr3t%26%3Ax&grant_type=client_credentials&scope=catalog");
    now = Timestamp(49'000);
    EXPECT_EQ(token_of_next_load(), "Bearer one");
    now = Timestamp(50'000);
    issue("two");
    EXPECT_EQ(token_of_next_load(), "Bearer two");
}

TEST_F(OAuthTest, FailedRenewalKeepsTheTokenUntilItExpires) {
    now = Timestamp(99'000);
    respond(503, "");
    EXPECT_EQ(token_of_next_load(), "Bearer one");
    now = Timestamp(100'000);
    respond(401, R"({"error":"invalid_client","error_description":"not s3cr3t&:x"})");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::denied, "invalid_client: not [hidden]); correct moldau.tables"));
    issue("a\\r\\nb: c");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::invalid, "oauth2-server-uri"));
}

TEST_F(OAuthTest, RejectedTokenIsReplacedOnce) {
    respond(419, "");
    issue("two");
    EXPECT_EQ(token_of_next_load(), "Bearer two");
    respond(401, "");
    issue("three");
    respond(401, "");
    EXPECT_TRUE(fails(catalog().load("t"), Errc::denied, "catalog.scope"));
    EXPECT_TRUE(responses.empty());
}

TEST_F(RestCatalogTest, RetryAfterHoldsLaterCallsBack) {
    respond(200, plain_config);
    responses.emplace_back(objects::Response{429, {{"retry-after", "20"}}, ""});
    EXPECT_FALSE(catalog().load("t"));
    now = now + 19'000;
    EXPECT_TRUE(fails(catalog().load("t"), Errc::io, "Retry-After"));
    EXPECT_EQ(requests.size(), 2U);
    now = now + 1000;
    respond(200, plain_table);
    EXPECT_TRUE(catalog().load("t"));
}

TEST_F(RestCatalogTest, SettingsGiveThePrefixAndTurnOffTheRequestForKeys) {
    set("catalog.prefix", "main");
    set("catalog.vended-credentials-enabled", "False");
    respond(200, plain_config);
    respond(200, plain_table);
    ASSERT_TRUE(catalog().load("t"));
    EXPECT_EQ(requests.back().line, "GET http://127.0.0.1:1/api/v1/main/namespaces/moldau/tables/t");
    EXPECT_FALSE(requests.back().headers.contains("x-iceberg-access-delegation"));
}

TEST_F(RestCatalogTest, AmazonsTableBucketsGetNoPropertyThatStopsTheirExpiry) {
    set("catalog.warehouse", "123:s3tablescatalog/bucket");
    respond(200, plain_config);
    reject(409, "AlreadyExistsException");
    respond(200, plain_table);
    ASSERT_TRUE(catalog().create("t", R"({"properties":{"history.expire.max-snapshot-age-ms":"1","other":"2"}})"));
    EXPECT_TRUE(requests.back().body.contains(R"("properties":{"other":"2"})")) << requests.back().body;
}

/// The expected signature is botocore's for the same request.
TEST_F(RestCatalogTest, SignatureNamesTheServiceAndEncodesThePathTwice) {
    set("catalog.rest.signing-name", "s3tables");
    variables = {{"AWS_REGION", "eu-west-1"}, {"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "s3cr3t"}};
    respond(200, R"({"defaults":{"prefix":"arn%3Aaws/b:c"}})");
    respond(200, plain_table);
    ASSERT_TRUE(catalog().commit("t", "{}"));
    EXPECT_EQ(requests.back().headers["authorization"],
              "AWS4-HMAC-SHA256 Credential=id/19700101/eu-west-1/s3tables/aws4_request, "
              "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
              "Signature=1204c5ed9a5d31f0551f3299294329a2d59be34a2372d0cc1e14c281db424ebe");
}

}  // namespace
}  // namespace moldau::lake
