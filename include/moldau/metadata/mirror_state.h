#pragma once
// The states of a topic that takes part in a mirror (docs/operating/mirroring.md).

#include <cstdint>
#include <optional>
#include <string_view>

namespace moldau::metadata {

enum class MirrorState : std::uint8_t {
    none,       ///< an ordinary topic
    mirroring,  ///< copies the source; a partition that diverges stops
    restoring,  ///< copies the source; a partition that diverges is truncated. Consumers wait
    paused,     ///< a copy that does not grow
    promoted,   ///< a former copy, which clients write to
    frozen,     ///< a source before a switch: takes only the markers of open transactions
    adopting,   ///< in no mirror: takes the remote segments that a restore records for it. Consumers wait
};

/// Returns whether all new records of the topic come from the source.
constexpr bool is_copy(MirrorState state) {
    return state == MirrorState::mirroring || state == MirrorState::restoring || state == MirrorState::paused ||
           state == MirrorState::adopting;
}

constexpr bool is_read_only(MirrorState state) {
    return is_copy(state) || state == MirrorState::frozen;
}

std::string_view name_of(MirrorState state);
std::optional<MirrorState> parse_mirror_state(std::string_view name);

}  // namespace moldau::metadata
