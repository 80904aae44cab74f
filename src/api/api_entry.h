#pragma once
// Makes the entries of the registry: decodes a request, runs its handler, encodes the answer.

#include <type_traits>
#include <utility>

#include <moldau/protocol/api_table.h>
#include <moldau/protocol/reader.h>
#include <moldau/runtime/async.h>

#include "audited_changes.h"
#include "registry.h"

namespace moldau::api {

template <class Request, auto handle>
runtime::Task<void> run(Shell& shell, net::Request raw, runtime::Handler<net::Response> done) {
    Call call{shell, std::move(raw)};
    protocol::Reader reader(call.request.body(), max_request_array_bytes);
    Request request = Request::decode(reader, call.version());
    call.request.budget.add(reader.array_bytes());
    if (!reader.ok()) {
        std::move(done)(unreadable(Request::message_name, call.version(), reader));
        co_return;
    }
    auto answer = co_await handle(call, request);
    if constexpr (requires { audit_changes(call, request, answer); }) audit_changes(call, request, answer);
    if constexpr (std::is_same_v<decltype(answer), net::Response>) {
        std::move(done)(std::move(answer));
    } else {
        std::move(done)(encode_response(call.request, answer));
    }
}

template <class Request, auto handle>
void serve(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    runtime::spawn(shell.shard, run<Request, handle>(shell, std::move(request), std::move(done)));
}

inline ServedApi api(std::int16_t key, decltype(ServedApi::serve) serve) {
    const protocol::ApiInfo& info = *protocol::find_api(key);
    return {key,   info.min_version, info.stable_version, info.min_version, info.on_broker, info.on_controller,
            serve, info.name};
}

template <class Request, auto handle>
ServedApi api() {
    return api(Request::api_key, serve<Request, handle>);
}

}  // namespace moldau::api
