#include "connection_slots.h"

#include <fmt/format.h>

#include <moldau/base/plural.h>

namespace moldau::net {

std::size_t ConnectionSlots::limit_of(const std::string& host) const {
    const auto limit = options_.max_connections_of.find(host);
    return limit == options_.max_connections_of.end() ? options_.max_connections_per_ip : limit->second;
}

std::string ConnectionSlots::exceeded_limit(const std::string& host) const {
    const auto found = clients_by_host_.find(host);
    const std::size_t count = found == clients_by_host_.end() ? 0 : found->second;
    if (count >= limit_of(host))
        return fmt::format("{} open, as many as max.connections.per.ip (or its overrides) allows",
                           counted(count, "connection is", "connections are"));
    if (clients_.size() >= options_.max_connections)
        return fmt::format("{} open, as many as max.connections or the limit of descriptors (ulimit -n) allows",
                           counted(clients_.size(), "connection is", "connections are"));
    return {};
}

void ConnectionSlots::add_client(Id id, const std::string& host) {
    clients_.emplace(id, host);
    ++clients_by_host_[host];
}

std::optional<ConnectionSlots::Id> ConnectionSlots::add_trial(Id id) {
    trials_.insert(id);
    if (trials_.size() <= options_.max_trial_connections) return std::nullopt;
    return trials_.extract(trials_.begin()).value();
}

bool ConnectionSlots::promote(Id id) {
    if (nodes_.size() >= options_.max_node_connections) return clients_.contains(id);
    remove(id);
    nodes_.insert(id);
    return true;
}

void ConnectionSlots::remove(Id id) {
    trials_.erase(id);
    nodes_.erase(id);
    const auto client = clients_.extract(id);
    if (client && --clients_by_host_.at(client.mapped()) == 0) clients_by_host_.erase(client.mapped());
}

}  // namespace moldau::net
