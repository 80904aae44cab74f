#pragma once
// Finds the Java classes in a server.properties that Moldau has no counterpart for. None may be dropped silently. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/config/properties.h>

namespace moldau::metadata {

struct ForeignClass {
    enum class Role : std::uint8_t {
        decides,   ///< The node would behave differently without it, so it does not start.
        secures,   ///< It belongs to security, but the node has none. The node warns.
        optional,  ///< Clients notice no difference. The node warns.
    };

    std::string key;
    Role role = Role::decides;
    std::string message;  ///< names the key, the class and the remedy
};

/// The settings of tiered storage and of config providers are left to the code that reads them.
std::vector<ForeignClass> find_foreign_classes(const Properties& properties);

}  // namespace moldau::metadata
