#pragma once
// Moldau's extension of Produce: the tagged field ExpectedLogEnd
// (docs/internals/adr/0016-schemas-are-appended-conditionally.md).

#include <string_view>

#include <moldau/protocol/error_code.h>

namespace moldau::protocol {

/// ApiVersions lists this feature if the broker honours the field.
inline constexpr std::string_view registry_feature = "moldau.registry";
/// It is listed only for clients with this software name. Kafka's tools would show it as a feature to upgrade.
inline constexpr std::string_view registry_software_name = "moldau-registry";

/// The error of a partition whose log does not end at the expected offset. Produce has no other use for it.
inline constexpr ErrorCode unexpected_log_end = ErrorCode::offset_out_of_range;

}  // namespace moldau::protocol
