#pragma once
// Lets a program add its own remedies, such as flags, to the client's messages. The client asks when it writes a
// message, because messages are then quoted in notices and in other failures.

#include <cstdint>
#include <string>

#include <moldau/client/namespaces.h>

namespace moldau::client {

/// The causes of failures whose remedy depends on the program.
enum class Cause : std::uint8_t {
    no_bootstrap,
    bootstrap_unreachable,
    controller_listener,
    closed_without_login,
    topic_exists,
    invalid_replication_factor,
    batch_too_large,
    offset_beyond_end,
    offset_beyond_end_in_one_of_several,
    no_offset_to_shift,
    producer_fenced,
    invalid_transaction_timeout,
    no_matching_acl,
    not_a_registry,
    registry_needs_login,
    schema_soft_deleted,
    schema_referenced,
};

/// Returns the text to append to the message, with its leading punctuation.
using Advisor = std::string (*)(Cause cause);

inline std::string no_advice(Cause /*cause*/) {
    return {};
}

}  // namespace moldau::client
