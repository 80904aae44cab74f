#pragma once
// The files in moldau.mirror.config.dir, which hold the addresses and logins of the mirrors' sources.

#include <moldau/config/properties.h>
#include <moldau/mirror/mirrors.h>
#include <moldau/runtime/workers.h>
#include <moldau/security/host.h>

namespace moldau::app {

inline constexpr std::string_view mirror_directory_key = "moldau.mirror.config.dir";

/// `workers` run the logins; may be null.
mirror::MirrorOptions mirror_options(const Properties& file, const security::Host& host, runtime::Workers* workers);

}  // namespace moldau::app
