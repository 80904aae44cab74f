#pragma once
// Time spans for people, in units that flags such as --timeout take as well. Pure.

#include <cstdint>
#include <string>

#include <moldau/client/namespaces.h>

namespace moldau::client {

/// "250ms", "12s", "5m 3s", "2h 10m", "3d 4h": the two largest units that count.
std::string time_span_text(std::int64_t ms);

}  // namespace moldau::client
