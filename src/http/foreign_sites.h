#pragma once
// Recognises requests that a web page of another site makes through a user's browser. Pure.

#include <optional>
#include <string>
#include <string_view>

#include <moldau/http/message.h>

namespace moldau::http {

bool is_loopback(std::string_view address);

/// Returns why the request is rejected, or `nullopt`.
///
/// - A request that may change something must come from the server's own pages, or from a program that is no browser.
/// - With `local_name`, Host must be that name, localhost or an IP address. Otherwise a site could point its own name
/// at
///   the loopback address and read the responses (DNS rebinding).
std::optional<std::string> foreign_site_problem(const Request& request, const std::optional<std::string>& local_name);

}  // namespace moldau::http
