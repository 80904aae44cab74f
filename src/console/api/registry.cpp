// Passes requests on to the schema registry of this node, which checks the user's rights.

#include <moldau/base/percent_encoding.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

Reply pass_on(Call& call, http::Method method, std::string target) {
    std::string body = call.input.optional_text("body", std::string::npos).value_or("");
    MOLDAU_CO_CHECK(call.input.check());
    // The registry trusts the principal. Only a broker notices that the user has been deleted.
    MOLDAU_CO_CHECK(co_await call.session.refresh(std::vector<std::string>()));
    http::Response response = co_await call.registry.call(method, std::move(target), std::move(body));
    response.content_type = "application/json";
    response.headers = {{"Cache-Control", "no-store"}};
    co_return response;
}

}  // namespace

Reply read_registry(Call& call) {
    return pass_on(call, http::Method::get, call.input.text("path"));
}

Reply check_schema(Call& call) {
    const std::string subject = percent_encoded(call.input.text("subject"));
    return pass_on(call, http::Method::post, fmt::format("/compatibility/subjects/{}/versions?verbose=true", subject));
}

Reply change_registry(Call& call) {
    constexpr http::Method methods[] = {http::Method::post, http::Method::put, http::Method::remove};
    const http::Method method = methods[call.input.choice("method", {"POST", "PUT", "DELETE"})];
    return pass_on(call, method, call.input.text("path"));
}

}  // namespace moldau::console
