#pragma once
// Recognises requests that a web page of another site makes through a user's browser. Pure.

#include <optional>
#include <span>
#include <string>

#include <moldau/http/message.h>

namespace moldau::http {

/// Returns why a request is rejected, or `nullopt`. A request that may change something must come from the server's own
/// pages, or from a program that is no browser.
std::optional<std::string> foreign_origin_problem(const Request& request);

/// Returns why a request is rejected, or `nullopt`. A browser's Host must be an address, a local name or one of
/// `names`. Otherwise a site could point its own name at this server and use it as its own (DNS rebinding).
std::optional<std::string> foreign_host_problem(const Request& request, std::span<const std::string> names,
                                                bool is_on_loopback);

}  // namespace moldau::http
