#include "request_parser.h"

#include <gtest/gtest.h>

namespace moldau::http {
namespace {

/// Feeds `input` to a parser in steps of `step` bytes, as a connection does.
struct Parsed {
    explicit Parsed(std::string_view input, std::size_t step = 1000) {
        for (std::size_t at = 0; at < input.size(); at += step) {
            rest += input.substr(at, step);
            rest.erase(0, parser.parse(rest));
            if (parser.has_head()) rest.erase(0, parser.parse(rest));
        }
    }
    unsigned status() const { return parser.rejection() ? parser.rejection()->status : 0; }

    RequestParser parser{200, 10};
    std::string rest;
};

TEST(RequestParser, HeadIsIncompleteUntilItsEmptyLine) {
    const std::string whole = "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n";
    for (std::size_t size = 0; size < whole.size(); ++size)
        EXPECT_FALSE(Parsed(whole.substr(0, size)).parser.has_head()) << size;
    EXPECT_TRUE(Parsed(whole).parser.is_complete());
}

TEST(RequestParser, StopsAtTheNextRequest) {
    const Parsed parsed("DELETE /metrics?x=/1 HTTP/1.1\r\nX-Name: Value\r\n\r\nGET /next");
    const Request& request = parsed.parser.request();
    EXPECT_EQ(request.method, Method::remove);
    EXPECT_EQ(request.path, "/metrics");
    EXPECT_EQ(request.argument("x"), "/1");
    EXPECT_EQ(request.header("x-name"), "Value");
    EXPECT_EQ(parsed.rest, "GET /next");
    EXPECT_TRUE(parsed.parser.keeps_alive());
}

TEST(RequestParser, OldAndClosingClientsEndTheConnection) {
    const Parsed old("HEAD / HTTP/1.0\r\n\r\n");
    EXPECT_FALSE(old.parser.keeps_alive());
    EXPECT_FALSE(old.parser.accepts_chunks());
    EXPECT_FALSE(Parsed("GET / HTTP/1.1\r\nConnection: close\r\n\r\n").parser.keeps_alive());
}

TEST(RequestParser, ReadsBodiesInStepsOfAnySize) {
    for (const char* text : {"POST / HTTP/1.1\r\nContent-Length: 10\r\n\r\n0123456789next",
                             "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
                             "3\r\n012\r\n7;x=y\r\n3456789\r\n0\r\nHost: trailer\r\n\r\nnext"})
        for (std::size_t step = 1; step < 120; ++step) {
            const Parsed parsed(text, step);
            ASSERT_TRUE(parsed.parser.is_complete()) << step;
            EXPECT_EQ(parsed.parser.request().body, "0123456789");
            EXPECT_FALSE(parsed.parser.request().header("host"));
            EXPECT_EQ(parsed.rest, "next");
        }
}

TEST(RequestParser, RejectsInputPastItsLimitsBeforeItEnds) {
    const std::string chunked = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
    EXPECT_EQ(Parsed("POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n").status(), 413U);
    EXPECT_EQ(Parsed(chunked + "6\r\n012345\r\n5\r\n").status(), 413U);
    EXPECT_EQ(Parsed(chunked + "1;" + std::string(300, 'x')).status(), 431U);
    std::string fields = "GET / HTTP/1.1\r\n";
    while (fields.size() < 300) fields += "A: b\r\n";
    EXPECT_EQ(Parsed(fields, 7).status(), 431U);
}

TEST(RequestParser, RejectsOtherProtocols) {
    for (const char* text : {"\x16\x03\x01\x02", "hello\r\n\r\n", "GET / HTTP/9.9\r\n\r\n",
                             "GET / HTTP/1.1\r\n:\r\n\r\n", "GET / HTTP/1.1\r\nContent-Length: x\r\n\r\n",
                             "POST / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"})
        EXPECT_EQ(Parsed(text).status(), 400U) << text;
}

}  // namespace
}  // namespace moldau::http
