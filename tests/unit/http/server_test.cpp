// The server on real sockets.

#include <support/running_shards.h>

#include <gtest/gtest.h>

#include <moldau/base/bytes.h>
#include <moldau/http/server.h>
#include <moldau/posix/transport.h>

namespace moldau::http {
namespace {

using namespace std::chrono_literals;
using runtime::Stream;
using runtime::Task;

constexpr std::string_view get = "GET /page HTTP/1.1\r\n\r\n";

class HttpServer : public testing::Test {
 public:
    void start(ServerOptions options = {}) {
        shards_.start();
        posix::run_to_end(shards_[0], listen(options));
    }
    void TearDown() override {
        if (server_) posix::run_to_end(shards_[0], stop());
        shards_.stop();
        shards_.join();
    }

    /// Sends `request` on a new connection and returns all that comes until the server closes it.
    std::string exchange(std::string request) { return posix::run_to_end(shards_[0], talk(std::move(request))); }

    Task<std::unique_ptr<Stream>> connect() {
        auto stream = co_await transport_.connect(shards_[0], endpoint_, shards_[0].now() + 10s);
        EXPECT_TRUE(stream);
        co_return std::move(*stream);
    }
    Task<std::string> read_to_end(Stream& stream) {
        std::string answer;
        while (true) {
            std::array<std::uint8_t, 4096> buffer;
            const auto count = stream.try_read_some(buffer);
            if (count && *count == 0) co_return answer;
            if (count) answer += text_of(ByteView(buffer).first(*count));
            if (!count)
                if (co_await is_over(stream, count.error())) co_return answer;
        }
    }
    static void write(Stream& stream, std::string_view text) {
        const ByteView parts[] = {bytes_of(text)};
        EXPECT_EQ(stream.try_write(parts), text.size());
    }

    /// Reads until the input ends with `end`.
    static Task<std::string> read_until(Stream& stream, std::string end) {
        std::string input;
        while (!input.ends_with(end)) {
            std::array<std::uint8_t, 1> byte;
            const auto count = stream.try_read_some(byte);
            if (count && *count == 0) break;
            if (count)
                input += text_of(byte);
            else if (co_await is_over(stream, count.error()))
                break;
        }
        co_return input;
    }

    bool has_tail_ended = false;

 protected:
    posix::Shards shards_{{.count = 1}};

 private:
    /// Sends one piece, and then nothing for ever.
    class Tail final : public BodyStream {
     public:
        explicit Tail(HttpServer& test) : test_(test) {}
        ~Tail() override { test_.has_tail_ended = true; }
        Task<bool> next(std::string& out) override {
            if (!std::exchange(has_begun_, true)) out = "first";
            co_return co_await runtime::sleep_until(test_.shards_[0], test_.shards_[0].now() + 1ms);
        }

     private:
        HttpServer& test_;
        bool has_begun_ = false;
    };

    static Task<bool> is_over(Stream& stream, const Error& error) {
        if (error.code != Errc::would_block) co_return true;
        const auto readable = co_await stream.wait_readable();
        co_return !readable;
    }
    Task<bool> listen(ServerOptions options) {
        server_.emplace(transport_, shards_[0], options);
        server_->serve(Method::get, "/long", [](const Request&) { return long_page(); });
        server_->serve(Method::get, "/page",
                       [](const Request&) -> Task<Response> { co_return Response{.body = "content"}; });
        server_->serve(Method::put, "/echo/{name}", [](const Request& request) -> Task<Response> {
            co_return Response{.body = request.body, .headers = {{"Name", std::string(request.parameter("name"))}}};
        });
        server_->serve(Method::get, "/tail", [this](const Request&) { return tail(); });
        const auto local = server_->listen({"127.0.0.1", 0});
        EXPECT_TRUE(local);
        endpoint_ = *local;
        co_return true;
    }
    Task<Response> tail() { co_return Response{.stream = std::make_unique<Tail>(*this)}; }
    static Task<Response> long_page() {
        co_return Response{.body = "begin ", .next_piece = [pieces = 0](std::string& out) mutable {
                               out += std::string(50'000, static_cast<char>('a' + pieces));
                               return ++pieces < 10;
                           }};
    }
    Task<bool> stop() {
        co_await server_->stop();
        server_.reset();
        co_return true;
    }
    Task<std::string> talk(std::string request) {
        const auto stream = co_await connect();
        write(*stream, request);
        co_return co_await read_to_end(*stream);
    }

    posix::PosixTransport transport_;
    std::optional<Server> server_;
    runtime::Endpoint endpoint_;
};

/// The status line and the body of an answer.
std::pair<std::string, std::string> parts_of(const std::string& answer) {
    const std::size_t body = answer.find("\r\n\r\n");
    if (body == std::string::npos) return {answer, ""};
    return {answer.substr(0, answer.find('\r')), answer.substr(body + 4)};
}

TEST_F(HttpServer, AnswersGetAndHead) {
    start();
    const std::string answer = exchange("GET /page?a=b HTTP/1.1\r\nConnection: close\r\n\r\n");
    EXPECT_EQ(parts_of(answer), std::pair(std::string("HTTP/1.1 200 OK"), std::string("content")));
    EXPECT_NE(answer.find("\r\nContent-Length: 7\r\n"), std::string::npos);
    const std::string head = exchange("HEAD /page HTTP/1.1\r\nConnection: close\r\n\r\n");
    EXPECT_NE(head.find("\r\nContent-Length: 7\r\n"), std::string::npos);
    EXPECT_EQ(parts_of(head).second, "");
}

TEST_F(HttpServer, UnknownPathsAndMethodsNameWhatIsServed) {
    start();
    const auto [status, body] = parts_of(exchange("GET / HTTP/1.1\r\nConnection: close\r\n\r\n"));
    EXPECT_EQ(status, "HTTP/1.1 404 Not Found");
    EXPECT_NE(body.find("/long\n/page\n"), std::string::npos);
    const std::string refused = exchange("POST /page HTTP/1.1\r\nContent-Length: 100000\r\n\r\nabc");
    EXPECT_TRUE(refused.starts_with("HTTP/1.1 405 Method Not Allowed\r\n")) << refused;
    EXPECT_NE(refused.find("\r\nAllow: GET, HEAD\r\n"), std::string::npos);
}

TEST_F(HttpServer, RefusesWhatIsNoRequestAndHeadsThatAreTooLarge) {
    start({.max_head_bytes = 1000});
    EXPECT_TRUE(exchange("nonsense\r\n\r\n").starts_with("HTTP/1.1 400 Bad Request\r\n"));
    const std::string endless = "GET /page HTTP/1.1\r\nX: " + std::string(5000, 'x');
    EXPECT_TRUE(exchange(endless).starts_with("HTTP/1.1 431 Request Header Fields Too Large\r\n"));
}

TEST_F(HttpServer, HandlerGetsBodyAndParameters) {
    start({.max_body_bytes = 5, .headers = {{"Common", "yes"}}});
    const std::string responses = exchange(
        "PUT /echo/a%0D%0Ab HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello"
        "PUT /echo/c HTTP/1.1\r\nContent-Length: 6\r\n\r\nhello!");
    EXPECT_NE(responses.find("\r\nName: a  b\r\nCommon: yes\r\n"), std::string::npos) << responses;
    EXPECT_NE(responses.find("\r\n\r\nhelloHTTP/1.1 413 "), std::string::npos) << responses;
}

TEST_F(HttpServer, BodiesPastTheCommonLimitGet503) {
    start({.max_body_bytes = 10, .max_buffered_bytes = 4});
    const std::string head = "PUT /echo/a HTTP/1.1\r\nConnection: close\r\nContent-Length: ";
    EXPECT_TRUE(exchange(head + "5\r\n\r\nhello").starts_with("HTTP/1.1 503 "));
    EXPECT_EQ(parts_of(exchange(head + "4\r\n\r\nfits")).second, "fits");
}

TEST_F(HttpServer, WaitingClientIsAskedForItsBody) {
    start({.max_body_bytes = 5});
    struct Body {
        static Task<std::string> run(HttpServer& test) {
            const auto stream = co_await test.connect();
            write(*stream,
                  "PUT /echo/a HTTP/1.1\r\nExpect: 100-continue\r\nConnection: close\r\nContent-Length: 2\r\n\r\n");
            const std::string interim = co_await read_until(*stream, "\r\n\r\n");
            write(*stream, "hi");
            co_return interim + parts_of(co_await test.read_to_end(*stream)).second;
        }
    };
    EXPECT_EQ(posix::run_to_end(shards_[0], Body::run(*this)), "HTTP/1.1 100 Continue\r\n\r\nhi");
}

TEST_F(HttpServer, SilentStreamEndsWhenItsClientLeaves) {
    start();
    struct Body {
        static Task<std::string> run(HttpServer& test, runtime::Shard& shard) {
            const auto stream = co_await test.connect();
            write(*stream, "GET /tail HTTP/1.1\r\n\r\n");
            const std::string begin = co_await read_until(*stream, "first\r\n");
            EXPECT_FALSE(test.has_tail_ended);
            stream->close();
            while (!test.has_tail_ended) co_await runtime::sleep_until(shard, shard.now() + 1ms);
            co_return parts_of(begin).second;
        }
    };
    EXPECT_EQ(posix::run_to_end(shards_[0], Body::run(*this, shards_[0])), "5\r\nfirst\r\n");
}

TEST_F(HttpServer, AConnectionServesSeveralRequests) {
    start();
    const std::string answers =
        exchange(std::string(get) + std::string(get) + "GET /page HTTP/1.1\r\nConnection: close\r\n\r\n");
    std::size_t count = 0;
    for (std::size_t at = answers.find("200 OK"); at != std::string::npos; at = answers.find("200 OK", at + 1)) ++count;
    EXPECT_EQ(count, 3U) << answers;
}

TEST_F(HttpServer, LongAnswersComeInChunks) {
    start();
    const auto [status, body] = parts_of(exchange("GET /long HTTP/1.1\r\nConnection: close\r\n\r\n"));
    std::string content;
    for (std::size_t at = 0; at < body.size();) {
        const std::size_t size = std::stoul(body.substr(at), nullptr, 16);
        at = body.find("\r\n", at) + 2;
        content += body.substr(at, size);
        at += size + 2;
        if (size == 0) break;
    }
    EXPECT_EQ(content.size(), 6 + 10 * 50'000U);
    EXPECT_TRUE(content.starts_with("begin aaa"));
    EXPECT_TRUE(content.ends_with("jjj"));
    // An old client knows no chunks.
    const std::string plain = parts_of(exchange("GET /long HTTP/1.0\r\n\r\n")).second;
    EXPECT_EQ(plain, content);
}

TEST_F(HttpServer, IdleAndStalledConnectionsAreClosed) {
    start({.request_timeout = 20ms, .idle_timeout = 20ms});
    EXPECT_EQ(exchange(""), "");
    EXPECT_EQ(exchange("GET /page HTT"), "");
}

TEST_F(HttpServer, OneConnectionTooManyReplacesTheIdlest) {
    start({.max_connections = 2});
    struct Body {
        static Task<std::string> run(HttpServer& test) {
            const auto first = co_await test.connect();
            const auto second = co_await test.connect();
            const auto third = co_await test.connect();
            const std::string from_first = co_await test.read_to_end(*first);  // ends because it was closed
            write(*second, "GET /page HTTP/1.1\r\nConnection: close\r\n\r\n");
            write(*third, "GET /page HTTP/1.1\r\nConnection: close\r\n\r\n");
            const std::string from_second = co_await test.read_to_end(*second);
            const std::string from_third = co_await test.read_to_end(*third);
            co_return from_first + "|" + parts_of(from_second).second + "|" + parts_of(from_third).second;
        }
    };
    EXPECT_EQ(posix::run_to_end(shards_[0], Body::run(*this)), "|content|content");
}

}  // namespace
}  // namespace moldau::http
