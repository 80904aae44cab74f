#include <gtest/gtest.h>

#include <moldau/base/percent_encoding.h>
#include <moldau/http/message.h>

#include "foreign_sites.h"

namespace moldau::http {
namespace {

TEST(HttpMessage, PathIsSplitBeforeItIsDecoded) {
    EXPECT_EQ(match_path("/s/{name}/v/{number}", "/s/a%2Fb+c/v/1/"), (Fields{{"name", "a/b+c"}, {"number", "1"}}));
    EXPECT_EQ(match_path("/", "/"), Fields{});
    for (const char* path : {"/s/a/b", "/s/", "/s//", "/s", "/t/a", "", "/"})
        EXPECT_FALSE(match_path("/s/{name}", path)) << path;
}

TEST(HttpMessage, QueryAndCookiesAreDecoded) {
    Request request{.headers = {{"cookie", "a=1; session=x=y"}}};
    request.set_target("/p?a=b+c%26&flag&&bad=%zz%4");
    EXPECT_EQ(request.query, (Fields{{"a", "b c&"}, {"flag", ""}, {"bad", "%zz%4"}}));
    EXPECT_EQ(request.cookie("session"), "x=y");
    EXPECT_FALSE(request.cookie("b"));
    EXPECT_EQ(percent_encoded("a/ä ~"), "a%2F%C3%A4%20~");
    EXPECT_EQ(percent_encoded(".."), "%2E%2E");
    EXPECT_EQ(percent_encoded("a.b"), "a.b");
    EXPECT_EQ(percent_decoded("a%2f%C3%A4"), "a/ä");
}

bool passes(Method method, Fields headers) {
    return !foreign_origin_problem({.method = method, .headers = std::move(headers)});
}

bool is_served(const char* host, Fields headers = {{"accept-language", "en"}}, bool is_on_loopback = false) {
    headers.emplace_back("host", host);
    const std::vector<std::string> names{"", "Mine.example:80", "*.corp.example"};
    return !foreign_host_problem({.headers = std::move(headers)}, names, is_on_loopback);
}

TEST(ForeignSites, ChangesNeedTheOwnOrigin) {
    EXPECT_TRUE(passes(Method::post, {{"host", "a:1"}}));
    EXPECT_TRUE(passes(Method::post, {{"host", "A:1"}, {"origin", "http://a:1"}}));
    EXPECT_TRUE(passes(Method::post, {{"host", "a:1"}, {"origin", "https://b"}, {"x-forwarded-host", "b"}}));
    EXPECT_TRUE(passes(Method::post, {{"host", "a:1"}, {"origin", "https://b"}, {"sec-fetch-site", "same-origin"}}));
    EXPECT_TRUE(passes(Method::get, {{"host", "a:1"}, {"origin", "http://b"}}));
    EXPECT_FALSE(passes(Method::post, {{"host", "a:1"}, {"origin", "http://a:2"}}));
    EXPECT_FALSE(passes(Method::remove, {{"host", "a:1"}, {"origin", "null"}}));
    EXPECT_FALSE(passes(Method::put, {{"host", "a:1"}, {"sec-fetch-site", "same-site"}}));
}

TEST(ForeignSites, BrowsersNeedAnAddressOrAKnownName) {
    for (const char* host : {"localhost", "LOCALHOST:80", "10.0.0.1:1", "[::1]:1", "app.localhost", "kafka:1",
                             "a.svc.cluster.local", "host.docker.internal", "mine.example:1", "a.b.corp.example"})
        EXPECT_TRUE(is_served(host)) << host;
    for (const char* host : {"site.example", "localhost.example:1", "127.0.0.1.example", "example.", "acorp.example",
                             "mine.example.net", "[", ""})
        EXPECT_FALSE(is_served(host)) << host;
}

TEST(ForeignSites, NamesOfTheLocalNetworkDoNotReachLoopback) {
    EXPECT_TRUE(is_served("app.localhost", {{"accept-language", "en"}}, true));
    for (const char* host : {"kafka", "printer.local"})
        EXPECT_FALSE(is_served(host, {{"accept-language", "en"}}, true)) << host;
}

TEST(ForeignSites, ProgramsAreServedUnderAnyName) {
    EXPECT_TRUE(is_served("site.example", {}));
    EXPECT_TRUE(is_served("site.example", {{"user-agent", "Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4"}}));
    EXPECT_TRUE(is_served("site.example", {{"accept-language", "*"}, {"sec-fetch-mode", "cors"}}));
    EXPECT_FALSE(is_served("site.example", {{"accept-language", ""}, {"user-agent", "curl"}}));
    EXPECT_FALSE(is_served("site.example", {{"user-agent", "Mozilla/5.0"}}));
    EXPECT_FALSE(is_served("site.example", {{"origin", "http://site.example"}}));
    EXPECT_FALSE(is_served("site.example", {{"sec-fetch-mode", "cors"}, {"sec-fetch-site", "same-origin"}}));
}

}  // namespace
}  // namespace moldau::http
