#pragma once
// Empty files in a log directory that say how far its content can be trusted (docs/internals/formats/checkpoints.md).

#include <string_view>

namespace moldau::storage {

/// Created by the operator: the directory is an old copy.
inline constexpr std::string_view restored_marker = "moldau-restored";
/// Created by the operator: the controller may vote although it has not recovered.
inline constexpr std::string_view skip_recovery_marker = "moldau-skip-recovery";
/// Created by the broker: the controller has yet to learn that the replicas here are missing or old.
inline constexpr std::string_view stale_replicas_marker = ".moldau-stale-replicas";

}  // namespace moldau::storage
