#pragma once
// A REST catalog whose requests stay in the process: a test scripts the responses and looks at the requests.

#include <deque>

#include <gtest/gtest.h>

#include "rest/rest_catalog.h"
#include "unit/objects/fake_host.h"

namespace moldau::lake {

struct SeenRequest {
    std::string line;  ///< method and URL
    objects::Headers headers;
    std::string body;
    bool is_sent_once;
};

class RestFixture : public testing::Test, protected objects::FakeHost {
 protected:
    static constexpr const char* plain_config = R"({"defaults":{},"overrides":{}})";
    static constexpr const char* plain_table = R"({"metadata":{"id":9223372036854775807}})";

    RestCatalog& catalog() {
        if (!catalog_)
            catalog_.emplace(read_catalog_settings(file, host()).value(), host(),
                             std::bind_front(&RestFixture::serve, this), local);
        return *catalog_;
    }
    void set(const std::string& name, const std::string& value) { file["moldau.tables." + name] = value; }
    void respond(long status, std::string body) { responses.emplace_back(objects::Response{status, {}, body}); }
    void reject(long status, const std::string& type, const std::string& message = "no") {
        respond(status, R"({"error":{"type":")" + type + R"(","message":")" + message + R"("}})");
    }
    /// Loads a table, after the configuration.
    std::shared_ptr<Files> files_of(const std::string& members, const std::string& config = plain_config) {
        respond(200, config);
        respond(200, R"({"metadata":{},)" + members + "}");
        return catalog().load("t").value().files;
    }

    template <class T>
    static testing::AssertionResult fails(const Result<T>& result, Errc code, std::string_view part) {
        if (result) return testing::AssertionFailure() << "it succeeds";
        const Error& error = result.error();
        if (error.code == code && error.message.contains(part) && !error.message.contains('\n') &&
            !error.message.contains("s3cr3t"))
            return testing::AssertionSuccess();
        return testing::AssertionFailure() << to_string(error.code) << ": " << error.message;
    }

    Properties file{{"moldau.tables.catalog.uri", "http://127.0.0.1:1/api/"}};
    std::shared_ptr<Files> local;
    std::deque<Result<objects::Response>> responses;
    std::vector<SeenRequest> requests;
    std::function<void()> on_request;

 private:
    Result<objects::Response> serve(const objects::Request& request) {
        Bytes body(request.body == nullptr ? 0 : request.body->size_bytes);
        if (!body.empty()) MOLDAU_CHECK(request.body->read(body, 0));
        requests.push_back(
            {request.method + " " + request.url, request.headers, std::string(text_of(body)), request.is_sent_once});
        if (on_request) on_request();
        if (responses.empty()) return fail(Errc::corrupt, "unexpected request " + requests.back().line);
        Result<objects::Response> response = std::move(responses.front());
        responses.pop_front();
        if (response && response->is_success() && request.receive)
            request.receive(*response, bytes_of(std::exchange(response->body, {})));
        return response;
    }

    std::optional<RestCatalog> catalog_;
};

}  // namespace moldau::lake
