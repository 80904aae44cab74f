#pragma once
// What the active controller knows of brokers beside the log: when each was last heard of, and how far it has read the
// log. A controller that becomes active begins without this knowledge.

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>

#include <moldau/metadata/image.h>

namespace moldau::controller {

class BrokerSessions {
 public:
    struct Session {
        std::int64_t last_valid_ms = -1;         ///< the session ends after this time; -1: there is none
        Offset metadata_offset = no_offset;      ///< up to which the broker has applied the log
        Offset registration_offset = no_offset;  ///< of its newest registration or fencing
        Offset hand_over_offset = no_offset;     ///< of the records that gave its leaderships to others
        bool was_heard = false;                  ///< since this controller is active
    };

    BrokerSessions(std::int64_t timeout_ms, const metadata::Image& image, std::int64_t now_ms)
        : timeout_ms_(timeout_ms) {
        for (const auto& [id, broker] : image.brokers) {
            // The image does not tell the offset of a registration, which may follow records that belong to it. Fenced
            // brokers therefore have to read all of the log.
            sessions_[id].registration_offset =
                broker.fenced ? image.provenance.last_offset : Offset(broker.epoch.value());
            if (!broker.fenced) sessions_[id].last_valid_ms = now_ms + timeout_ms;
        }
    }

    Session& of(NodeId broker) { return sessions_[broker]; }
    void forget(NodeId broker) { sessions_.erase(broker); }

    void renew(NodeId broker, std::int64_t now_ms) {
        Session& session = sessions_[broker];
        session.last_valid_ms = std::max(session.last_valid_ms, now_ms + timeout_ms_);
        session.was_heard = true;
    }
    /// Lets another process register under the same id.
    void end(NodeId broker) { sessions_[broker].last_valid_ms = -1; }

    bool was_heard(NodeId broker) const {
        const auto found = sessions_.find(broker);
        return found != sessions_.end() && found->second.was_heard;
    }

    bool is_valid(NodeId broker, std::int64_t now_ms) const {
        const auto found = sessions_.find(broker);
        return found != sessions_.end() && now_ms <= found->second.last_valid_ms;
    }

    /// Whether it was heard of within half of its session's time. Others may be gone, and not fenced yet.
    bool is_fresh(NodeId broker, std::int64_t now_ms) const {
        return was_heard(broker) && is_valid(broker, now_ms + timeout_ms_ / 2);
    }

    /// Returns the unfenced broker whose session ends first, and when it has ended.
    std::optional<std::pair<NodeId, std::int64_t>> next_to_end(const metadata::Image& image) const {
        std::optional<std::pair<NodeId, std::int64_t>> next;
        for (const auto& [id, session] : sessions_) {
            const metadata::BrokerRegistration* broker = image.find_broker(id);
            if (broker == nullptr || broker->fenced) continue;
            const std::int64_t end = session.last_valid_ms + 1;
            if (!next || end < next->second) next = {id, end};
        }
        return next;
    }

    /// Returns how far the slowest active broker has read the log.
    Offset lowest_active_offset(const metadata::Image& image) const {
        Offset lowest{std::numeric_limits<std::int64_t>::max()};
        for (const auto& [id, session] : sessions_) {
            const metadata::BrokerRegistration* broker = image.find_broker(id);
            if (broker != nullptr && broker->active()) lowest = std::min(lowest, session.metadata_offset);
        }
        return lowest;
    }

    /// Returns the brokers that should succeed a leader only if no other can: those that have moved, and those that
    /// have been silent for half a session, as the other brokers of a lost zone are.
    std::set<NodeId> doubtful_brokers(std::int64_t now_ms) const {
        std::set<NodeId> brokers = moved_brokers_;
        for (const auto& [id, session] : sessions_)
            if (!is_valid(id, now_ms + timeout_ms_ / 2)) brokers.insert(id);
        return brokers;
    }

    const std::set<NodeId>& moved_brokers() const { return moved_brokers_; }
    void set_moved_brokers(std::set<NodeId> brokers) { moved_brokers_ = std::move(brokers); }

 private:
    std::int64_t timeout_ms_;
    std::map<NodeId, Session> sessions_;
    std::set<NodeId> moved_brokers_;
};

}  // namespace moldau::controller
