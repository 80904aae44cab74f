#include "request_parser.h"

#include <algorithm>
#include <limits>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <fmt/format.h>

namespace moldau::http {

namespace beast = boost::beast::http;

namespace {

Method method_of(std::string_view name) {
    using enum Method;
    for (const Method method : {get, head, post, put, patch, remove, options})
        if (name_of(method) == name) return method;
    return other;
}

}  // namespace

class RequestParser::Beast final : public beast::basic_parser<true> {
 public:
    Request request;
    int version = 11;
    std::uint64_t announced_bytes = 0;  ///< of the body: its Content-Length, or the sum of its chunk headers so far

 private:
    using Text = boost::beast::string_view;
    using Code = boost::system::error_code;

    void on_request_impl(beast::verb /*verb*/, Text method, Text target, int http_version, Code& /*error*/) override {
        request.method = method_of(method);
        request.set_target(target);
        version = http_version;
    }
    void on_response_impl(int /*status*/, Text /*reason*/, int /*version*/, Code& /*error*/) override {}
    void on_field_impl(beast::field /*field*/, Text name, Text value, Code& /*error*/) override {
        if (!has_head_) request.headers.emplace_back(lower_case(name), std::string_view(value));
    }
    void on_header_impl(Code& /*error*/) override { has_head_ = true; }
    void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/, Code& /*error*/) override {}
    std::size_t on_body_impl(Text part, Code& /*error*/) override {
        request.body.append(part.data(), part.size());
        return part.size();
    }
    void on_chunk_header_impl(std::uint64_t size, Text /*extensions*/, Code& /*error*/) override {
        announced_bytes += std::min<std::uint64_t>(size, std::numeric_limits<std::uint32_t>::max());
    }
    std::size_t on_chunk_body_impl(std::uint64_t /*remaining*/, Text part, Code& error) override {
        return on_body_impl(part, error);
    }
    void on_finish_impl(Code& /*error*/) override {}

    bool has_head_ = false;  // later fields are trailers
};

RequestParser::RequestParser(std::size_t max_head_bytes, std::size_t max_body_bytes)
    : beast_(std::make_unique<Beast>()), max_head_bytes_(max_head_bytes), max_body_bytes_(max_body_bytes) {
    // check_limits() applies ours.
    beast_->header_limit(std::numeric_limits<std::uint32_t>::max());
    beast_->body_limit(std::numeric_limits<std::uint64_t>::max());
}

RequestParser::~RequestParser() = default;

std::size_t RequestParser::parse(std::string_view input) {
    const bool had_head = has_head();
    std::size_t used = 0;
    while (used < input.size() && !rejection_ && !is_complete() && has_head() == had_head) {
        boost::system::error_code error;
        const std::size_t count = beast_->put(boost::asio::buffer(input.substr(used)), error);
        used += count;
        if (!had_head) head_bytes_ += count;
        const bool needs_more = error == beast::error::need_more;
        if (error && !needs_more) {
            reject(400, "This request is not understood.");
        } else {
            check_limits(needs_more ? input.size() - used : 0);
        }
        if (needs_more) break;
    }
    return used;
}

void RequestParser::check_limits(std::size_t pending_bytes) {
    // After the head, the pending bytes are a chunk header or trailers.
    if (head_bytes_ + pending_bytes > max_head_bytes_)
        return reject(431, fmt::format("The head of the request is larger than {} bytes.", max_head_bytes_));
    if (!has_head() || max_body_bytes_ == 0) return;
    if (beast_->content_length().value_or(beast_->announced_bytes) > max_body_bytes_)
        reject(413, fmt::format("The body of the request is larger than {} bytes.", max_body_bytes_));
}

bool RequestParser::has_head() const {
    return beast_->is_header_done();
}

bool RequestParser::is_complete() const {
    return beast_->is_done() && !rejection_;
}

Request& RequestParser::request() {
    return beast_->request;
}

const Request& RequestParser::request() const {
    return beast_->request;
}

bool RequestParser::keeps_alive() const {
    return is_complete() && beast_->keep_alive();
}

bool RequestParser::accepts_chunks() const {
    return beast_->version >= 11;
}

bool RequestParser::expects_continue() const {
    return accepts_chunks() && lower_case(request().header("expect").value_or("")) == "100-continue";
}

std::string_view reason_of(unsigned status) {
    const auto reason = beast::obsolete_reason(beast::int_to_status(status));
    return {reason.data(), reason.size()};
}

}  // namespace moldau::http
