#pragma once
// What classic consumers say and are told inside JoinGroup and SyncGroup: subscriptions and assignments by topic name,
// as bytes of their own versioned format.

#include <expected>
#include <optional>

#include <moldau/base/bytes.h>
#include <moldau/metadata/image.h>

#include "consumer_group.h"
#include "reconcile.h"

namespace moldau::coordinator::consumer {

/// Returns the names in order, each once.
std::vector<std::string> sorted_names(const std::vector<protocol::Text>& names);

struct EmbeddedSubscription {
    std::int16_t version = 0;
    std::vector<std::string> topics{};  ///< sorted, each once
    std::optional<std::string> rack_id{};
    OwnedPartitions owned{};
};

/// Returns nullopt if the bytes are something else.
std::optional<EmbeddedSubscription> read_subscription(ByteView bytes, const metadata::Image& image);

/// Partitions of topics that are gone are left out. Returns nullopt if the bytes are something else, or have data of
/// the client's own assignor, which would be lost.
std::optional<Assignment> read_assignment(ByteView bytes, const metadata::Image& image);

/// The same whatever data the assignor has added. Empty if the bytes are something else.
Assignment read_assigned_partitions(ByteView bytes, const metadata::Image& image);

/// `version`: that of the member's subscription.
Bytes write_assignment(const Assignment& assignment, std::int16_t version, const metadata::Image& image);

}  // namespace moldau::coordinator::consumer
