#pragma once
// Tells Moldau's nodes from Apache Kafka's by their registrations. Pure.

#include <algorithm>
#include <optional>
#include <string_view>

#include <moldau/metadata/image.h>

namespace moldau::metadata {

/// Every node of Moldau announces it. It is never finalised, because Apache Kafka could not replay that.
inline constexpr std::string_view moldau_feature = "moldau.mirror";

/// `node`: the registration of a broker or a controller, or the request for one.
bool runs_kafka(const auto& node) {
    return std::ranges::none_of(node.features, [](const auto& feature) { return feature.name == moldau_feature; });
}

/// Returns a registered node that runs Apache Kafka, if there is one.
inline std::optional<NodeId> find_kafka_node(const Image& image) {
    for (const auto& [id, broker] : image.brokers)
        if (runs_kafka(broker)) return id;
    for (const auto& [id, controller] : image.controllers)
        if (runs_kafka(controller)) return id;
    return std::nullopt;
}

}  // namespace moldau::metadata
