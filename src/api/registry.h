#pragma once
// Which APIs are served: one line each in registry.cpp.

#include <cstdint>
#include <span>
#include <vector>

#include "call.h"

namespace moldau::api {

struct ServedApi {
    std::int16_t key;
    std::int16_t min_version;         ///< served
    std::int16_t max_version;         ///< served
    std::int16_t advertised_minimum;  ///< told to clients; lower than served for Produce alone
    bool on_broker;
    bool on_controller;
    void (*serve)(Shell& shell, net::Request request, runtime::Handler<net::Response> done);
    std::string_view name{};
};

/// In order of key. A key may stand there twice: once for brokers' listeners, once for controllers'.
std::span<const ServedApi> served_apis();

/// Whether this listener serves it.
inline bool is_served_on(const ServedApi& api, bool controller_listener) {
    return controller_listener ? api.on_controller : api.on_broker;
}

/// Returns null if listeners of that kind do not serve it.
const ServedApi* find_served(std::int16_t key, bool controller_listener);

// The parts of served_apis() whose handlers share a file.

/// The APIs of the controllers: those by which nodes talk to them, and those that a broker only passes on.
std::vector<ServedApi> controller_apis();
/// Moldau's own requests that show clients, lag and the broker's standing.
std::vector<ServedApi> observation_apis();
std::vector<ServedApi> acl_apis();
/// AlterUserScramCredentials and AlterClientQuotas.
std::vector<ServedApi> account_apis();
std::vector<ServedApi> token_apis();

}  // namespace moldau::api
