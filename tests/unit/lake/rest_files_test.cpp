#include "rest_fixture.h"

namespace moldau::lake {
namespace {

class TableFilesTest : public RestFixture {
 protected:
    void give_own_key() {
        set("catalog.s3.access-key-id", "own");
        set("catalog.s3.secret-access-key", "s3cr3t");
        set("catalog.s3.session-token", "s3cr3t-session");
    }
    /// Returns the request of a write, with the key's id and region; or the error.
    std::string write(Files& files, const std::string& location) {
        respond(200, "");
        if (const Result<> written = files.put(location, bytes_of("x")); !written) return written.error().message;
        const std::string& header = requests.back().headers["authorization"];
        const std::size_t begin = header.find('=') + 1;
        return requests.back().line + " " + header.substr(begin, header.find("/s3/") - begin);
    }
};

TEST_F(TableFilesTest, LongestPrefixGivesTheKeyAndTheTableIsNext) {
    give_own_key();
    const auto files = files_of(R"(
        "config":{"s3.endpoint":"http://127.0.0.1:2/","client.region":"r","s3.access-key-id":"table"},
        "storage-credentials":[{"prefix":"s3a://b/x/","config":{"s3.access-key-id":"long"}},
                               {"prefix":"s3://b/","config":{"s3.access-key-id":"short"}}])");
    EXPECT_EQ(write(*files, "s3://b/x/a=1 2"), "PUT http://127.0.0.1:2/b/x/a%3D1%202 long/19700101/r");
    EXPECT_EQ(write(*files, "s3a://b/y"), "PUT http://127.0.0.1:2/b/y short/19700101/r");
    EXPECT_EQ(write(*files, "s3://c/y"), "PUT http://127.0.0.1:2/c/y table/19700101/r");
    EXPECT_FALSE(requests.back().headers.contains("x-amz-security-token"));
}

TEST_F(TableFilesTest, OwnKeyGoesOnlyToOwnEndpoint) {
    give_own_key();
    set("catalog.s3.endpoint", "http://127.0.0.1:3");
    const auto files = files_of(R"("config":{"s3.endpoint":"http://127.0.0.1:2"})");
    EXPECT_FALSE(requests.back().headers.contains("x-iceberg-access-delegation"));
    EXPECT_EQ(write(*files, "s3://b/k"), "PUT http://127.0.0.1:3/b/k own/19700101/us-east-1");
    EXPECT_EQ(requests.back().headers["x-amz-security-token"], "s3cr3t-session");
}

TEST_F(TableFilesTest, UploadIsNotRepeatedAfterItsDeadline) {
    give_own_key();
    set("catalog.s3.endpoint", "http://127.0.0.1:3");
    const auto files = files_of(R"("config":{})");
    responses.assign(4, fail(Errc::timed_out, "no response"));
    on_request = [this] { now = now + 30'000; };
    EXPECT_TRUE(fails(files->put("s3://b/k", bytes_of("x")), Errc::timed_out, "more than 60 s"));
    EXPECT_EQ(responses.size(), 2U);
}

TEST_F(TableFilesTest, EndpointOfTheCatalogGetsNoKeyOfTheEnvironment) {
    variables = {{"AWS_ACCESS_KEY_ID", "own"}, {"AWS_SECRET_ACCESS_KEY", "s3cr3t"}};
    const auto files = files_of(R"("config":{})", R"({"overrides":{"s3.endpoint":"http://127.0.0.1:2"}})");
    EXPECT_EQ(requests.back().headers["x-iceberg-access-delegation"], "vended-credentials");
    EXPECT_TRUE(fails(files->get("s3://b/k"), Errc::invalid, "set moldau.tables.catalog.s3.endpoint"));
    EXPECT_EQ(requests.size(), 2U);
}

TEST_F(TableFilesTest, EnvironmentGivesKeyAndRegionAndNoInstanceIsAsked) {
    set("catalog.s3.endpoint", "http://s3.localhost:3");
    const auto files = files_of(R"("config":{})");
    EXPECT_TRUE(fails(files->get("s3://b/k"), Errc::invalid, "or moldau.tables.instance.role=true"));
    EXPECT_EQ(requests.size(), 2U);
    variables = {{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "s3cr3t"}, {"AWS_REGION", "r"}};
    EXPECT_EQ(write(*files, "s3://b/k"), "PUT http://b.s3.localhost:3/k id/19700101/r");
}

TEST_F(TableFilesTest, MalformedLocationOrRegionReachesNoServer) {
    give_own_key();
    const auto files = files_of(R"("config":{"s3.region":"localhost/"})");
    for (const char* location : {"s3://localhost:2#/k", "s3://a@b/k", "s3://b", "s3:///k", "gs://b/k", "file:/a", "/a"})
        EXPECT_TRUE(fails(files->remove(location), Errc::invalid, "moldau.tables.location")) << location;
    EXPECT_TRUE(fails(files->remove("s3://b/k"), Errc::invalid, "set moldau.tables.catalog.s3.region"));
    EXPECT_EQ(requests.size(), 2U);
}

TEST_F(TableFilesTest, RejectionOfS3NamesTheSettingsOfTables) {
    give_own_key();
    set("catalog.s3.endpoint", "http://127.0.0.1:3");
    const auto files = files_of(R"("config":{})");
    respond(200, "content");
    EXPECT_EQ(text_of(files->get("s3://b/k").value()), "content");
    const std::vector<std::tuple<std::string, Errc, std::string>> cases{
        {"<Code>NoSuchKey</Code>", Errc::not_found, "no object 'k'"},
        {"<Code>NoSuchBucket</Code>", Errc::invalid, "no bucket 'b'; create it, or correct moldau.tables.location"},
        {"<Region>eu</Region>", Errc::invalid, "correct moldau.tables.catalog.s3.region"},
        {"<Code>InvalidAccessKeyId</Code><Message>s3cr3t</Message>", Errc::invalid, "catalog.s3.access-key-id"}};
    for (const auto& [body, code, part] : cases) {
        respond(400, "<Error>" + body + "</Error>");
        EXPECT_TRUE(fails(files->get("s3://b/k"), code, part));
    }
}

TEST_F(TableFilesTest, CancellationEndsCallsOfCatalogAndFiles) {
    const auto files = files_of(R"("config":{"s3.endpoint":"http://127.0.0.1:2","s3.access-key-id":"table"})");
    on_request = [this] { catalog().cancel(); };
    respond(503, "<Error><Code>SlowDown</Code></Error>");
    EXPECT_TRUE(fails(files->remove("s3://b/k"), Errc::closed, "cancelled"));
    EXPECT_TRUE(fails(files->get("s3://b/k"), Errc::closed, "cancelled"));
    EXPECT_TRUE(fails(catalog().load("t"), Errc::closed, "cancelled"));
    EXPECT_EQ(requests.size(), 3U);
}

}  // namespace
}  // namespace moldau::lake
