#include <gtest/gtest.h>

#include <moldau/base/http_url.h>

namespace moldau {
namespace {

TEST(HttpUrl, HasAnOriginInLowerCaseAndAPathWithoutTrailingSlashes) {
    const HttpUrl url = parse_http_url("HTTPS://My_Host.test:8081/Contexts/:.a%20b:/").value();
    EXPECT_EQ(url.origin, "https://my_host.test:8081");
    EXPECT_EQ(url.authority(), "my_host.test:8081");
    EXPECT_EQ(url.host, "my_host.test");
    EXPECT_EQ(url.path, "/Contexts/:.a%20b:");
    EXPECT_EQ(parse_http_url("http://[::1]:80").value().host, "[::1]");
}

TEST(HttpUrl, RejectsLoginsQueriesAndOtherSchemes) {
    for (const char* text : {"", "http://", "host:80", "ftp://host", "http://a:b@host", "http://a:b/c@host",
                             "http://host?a", "http://host/#a", "http://host/a b", "http://host:port", "http://host\n"})
        EXPECT_FALSE(parse_http_url(text)) << text;
}

}  // namespace
}  // namespace moldau
