#pragma once
// The numbers in DescribeMirrors.

#include <array>
#include <cstdint>
#include <string_view>

namespace moldau::protocol {

enum class MirrorAction : std::int8_t {
    report,       ///< the mirrors, their topics, and the partitions that the broker leads
    check,        ///< tries the source with the request's settings, and lists the topics that they select
    source_ends,  ///< the present log ends of the mirror's topics at the source
    synchronize,  ///< completes a round, then reports. NOT_COORDINATOR: another broker runs the rounds
    define,       ///< the same after a change of the mirror. It takes new topics even if all others are promoted
    /// Compares the records of the request's topics for a moment. A response names the comparison until it has ended,
    /// and the next request goes on with it. NOT_COORDINATOR as above.
    compare_records,
    list_tails,    ///< the saved tails of this broker
    read_tail,     ///< a piece of the batches of one of them, which must be of the request's only topic
    discard_tail,  ///< likewise
    preview,       ///< as `check`, and lists what an attachment and a restore would change here
};

enum class MirrorPhase : std::int8_t {
    idle,      ///< the topic's state lets nothing be copied
    waiting,   ///< for the source, or for the comparison with its log
    copying,   ///< the log agrees with the source's
    diverged,  ///< the log has records that the source lacks
    stopped,   ///< for another reason that needs an operator
};

constexpr std::string_view name_of(MirrorPhase phase) {
    constexpr std::array<std::string_view, 5> names{"idle", "waiting", "copying", "diverged", "stopped"};
    const auto index = static_cast<std::size_t>(static_cast<std::uint8_t>(phase));
    return index < names.size() ? names.at(index) : "unknown";
}

}  // namespace moldau::protocol
