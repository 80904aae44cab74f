#pragma once
// Serves the embedded pages, scripts and styles. They need no login.

#include <moldau/http/message.h>

namespace moldau::console {

http::Response serve_asset(const http::Request& request);

}  // namespace moldau::console
