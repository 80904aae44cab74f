#include <moldau/console/console.h>
#include <moldau/http/server.h>
#include <moldau/metrics/text_format.h>

#include "api/routes.h"
#include "assets.h"
#include "history/recorder.h"
#include "logins.h"
#include "responses.h"
#include "single_sign_on.h"

namespace moldau::console {
namespace {

using runtime::Task;

constexpr std::size_t max_request_bytes = 4 << 20;

http::ServerOptions server_options(const http::Host& host) {
    return {.tls = host.tls,
            .max_connections = host.max_connections,
            .max_body_bytes = max_request_bytes,
            .rejects_foreign_sites = true,
            .browser_hosts = host.browser_hosts,
            .headers = {{"Content-Security-Policy",
                         "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; "
                         "require-trusted-types-for 'script'"},
                        {"X-Content-Type-Options", "nosniff"},
                        {"Referrer-Policy", "same-origin"}},
            .make_rejection = [](unsigned status, const std::string& text) { return error_response(status, text); }};
}

/// A page of another site cannot send JSON's content type without the server's consent.
Input input_of(const http::Request& request) {
    if (request.method != http::Method::post) return Input::of_query(request.query);
    const bool is_json = request.header("content-type").value_or("").starts_with("application/json");
    return is_json ? Input::of_json(request.body) : Input::of_mistake("the content type must be application/json");
}

class Console final : public http::Service {
 public:
    Console(const http::Host& host, Options options, registry::Brokers brokers)
        : host_(host),
          options_(options),
          logins_(host_),
          recorder_(host.shard, host.transport, std::move(brokers)),
          feeds_{runtime::Gate(host.shard)},
          server_(host.transport, host.shard, server_options(host)) {
        using http::Method;
        using Request = const http::Request&;
        server_.serve(Method::get, "/api/session", [this](Request request) { return ready(session_of(request)); });
        server_.serve(Method::post, "/api/login",
                      [this](Request request) { return logins_.log_in(request, input_of(request)); });
        server_.serve(Method::post, "/api/logout", [this](Request request) { return ready(logins_.log_out(request)); });
        if (options_.identity_provider != nullptr) {
            sign_on_.emplace(host_, logins_, *options_.identity_provider, *options_.provider_workers);
            // A cookie applies to the directory of the path that has set it.
            server_.serve(Method::post, "/api/sso-start",
                          [this](Request request) { return sign_on_->start(request, input_of(request)); });
            server_.serve(Method::post, "/api/sso-finish",
                          [this](Request request) { return sign_on_->finish(request, input_of(request)); });
        }
        for (const Route& route : api_routes())
            server_.serve(route.kind == Route::Kind::get ? Method::get : Method::post, route.path,
                          [this, &route](Request request) { return serve(route, request); });
        server_.serve_others([](Request request) { return ready(serve_asset(request)); });
    }

    Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint) override {
        Result<runtime::Endpoint> bound = server_.listen(endpoint);
        if (bound) recorder_.start();
        return bound;
    }

    Task<void> stop() override {
        logins_.stop();
        co_await server_.stop();
        co_await recorder_.stop();
        if (sign_on_) co_await sign_on_->stop();
        co_await feeds_.gate.close();
    }

    void write_metrics(std::string& out) const override {
        const auto write = [&out](std::string_view name, metrics::Type type, std::uint64_t value, const char* help) {
            metrics::write_header(out, name, type, help);
            metrics::write_sample(out, name, "", value);
        };
        using enum metrics::Type;
        write("moldau_console_logins", gauge, logins_.size(), "Users who are logged in at the console.");
        write("moldau_console_requests_total", counter, requests_, "Requests to the console's API.");
        write("moldau_console_readers", gauge, feeds_.count, "Searches and tails that are running.");
        write("moldau_console_read_bytes_total", counter, feeds_.read_bytes,
              "Bytes that searches and tails have read.");
        if (!sign_on_) return;
        write("moldau_console_sso_logins_total", counter, sign_on_->successes(), "Logins by single sign-on.");
        write("moldau_console_sso_failures_total", counter, sign_on_->failures(), "Single sign-ons that failed.");
    }

 private:
    static Task<http::Response> ready(http::Response response) { co_return response; }

    http::Response session_of(const http::Request& request) {
        const std::shared_ptr<Login> login = logins_.find(request);
        Json json;
        json.begin_object()
            .field("principal", login ? std::optional(login->principal) : std::nullopt)
            .field("needs_login", logins_.are_required())
            .field("accepts_passwords", logins_.accept_passwords())
            .field("accepts_tokens", logins_.accept_tokens())
            .field("has_sso", sign_on_.has_value())
            .field("cluster_name", options_.cluster_name)
            .field("is_read_only", options_.is_read_only)
            .field("has_registry", options_.registry != nullptr);
        json.key("groups").begin_array();
        if (login)
            for (const std::string& group : login->groups) json.value(group);
        return json_response(json.end_array().end_object());
    }

    Task<http::Response> serve(const Route& route, const http::Request& request) {
        ++requests_;
        const std::shared_ptr<Login> login = logins_.find(request);
        if (!login) co_return error_response(401, "log in first");
        recorder_.on_request();
        if (route.kind == Route::Kind::change && options_.is_read_only)
            co_return error_response(403, "this console is read-only, by moldau.console.read.only");
        const Input input = input_of(request);
        if (const client::Outcome<> checked = input.check(); !checked) co_return error_response(checked.error());

        // An idle session may have lost its connections. A read is repeated then, which would not be safe for a change.
        Login::Lease lease = route.kind == Route::Kind::change ? login->new_session() : login->reuse_session();
        const RegistryAccess registry{
            host_.shard,
            options_.registry,
            {.name = login->principal, .host = request.caller.address.host, .groups = login->groups}};
        while (true) {
            Call call{input, *lease.session, login, registry, feeds_, recorder_.histories()};
            client::Outcome<http::Response> response = co_await route.handler(call);
            if (response) {
                login->give_back(std::move(lease));
                co_return std::move(*response);
            }
            const client::Failure& failure = response.error();
            if (login->is_ended()) co_return error_response(401, "the login has ended");
            if (!lease.is_reused || !failure.retriable || failure.code != client::FailureKind::other)
                co_return error_response(failure);
            lease = login->new_session();
        }
    }

    const http::Host host_;
    const Options options_;
    Logins logins_;
    std::optional<SingleSignOn> sign_on_;
    Recorder recorder_;
    Feeds feeds_;
    std::uint64_t requests_ = 0;
    http::Server server_;
};

}  // namespace

std::unique_ptr<http::Service> make_console(const http::Host& host, Options options, registry::Brokers brokers) {
    return std::make_unique<Console>(host, options, std::move(brokers));
}

}  // namespace moldau::console
