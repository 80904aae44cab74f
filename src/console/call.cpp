#include "call.h"

#include "responses.h"

namespace moldau::console {

runtime::Task<http::Response> RegistryAccess::call(http::Method method, std::string target, std::string body) const {
    if (registry == nullptr)
        co_return error_response(501, "the schema registry is off on this node; moldau.registry.listener starts it");
    http::Request request{.method = method, .body = std::move(body)};
    request.set_target(target);
    co_return co_await registry->call(shard, principal, std::move(request));
}

}  // namespace moldau::console
