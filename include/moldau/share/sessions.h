#pragma once
// The share sessions of a broker: for each member of a share group the partitions that it fetches here, and the epoch
// of its next request. Pure. All shards use one instance under a lock, because a member may change its connection.

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <moldau/share/deliveries.h>

namespace moldau::share {

inline constexpr std::int32_t opening_epoch = 0;
inline constexpr std::int32_t closing_epoch = -1;
/// Of all sessions together.
inline constexpr std::size_t max_session_partitions = 500'000;

using TopicPartition = std::pair<TopicId, PartitionIndex>;

struct SessionKey {
    std::string group;
    MemberId member;
    friend auto operator<=>(const SessionKey&, const SessionKey&) = default;
};

struct SessionRequest {
    std::int32_t epoch = opening_epoch;
    std::uint64_t connection = 0;
    std::span<const TopicPartition> added{};
    std::span<const TopicPartition> forgotten{};
};

struct SessionPartition {
    TopicPartition name;
    bool is_new = false;  ///< the request has added it
};

struct ClosedSession {
    SessionKey key;
    std::vector<SessionPartition> partitions;
};

class Sessions {
 public:
    explicit Sessions(std::size_t max_sessions = 0) : max_sessions_(max_sessions) {}

    /// Opens, continues or closes the session for a ShareFetch. Returns its partitions, in an order that rotates from
    /// request to request; of a closed session those that it had.
    /// Errors: SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED.
    std::expected<std::vector<SessionPartition>, protocol::ErrorCode> fetch(const SessionKey& key,
                                                                            const SessionRequest& request);
    /// Continues or closes the session for a ShareAcknowledge. Returns the partitions of a closed session only.
    std::expected<std::vector<SessionPartition>, protocol::ErrorCode> acknowledge(const SessionKey& key,
                                                                                  std::int32_t epoch);

    /// Closes the sessions that this connection has opened.
    std::vector<ClosedSession> close_all_of(std::uint64_t connection);

    bool contains(const SessionKey& key) const { return sessions_.contains(key); }
    std::size_t size() const { return sessions_.size(); }

 private:
    struct Session {
        std::uint64_t connection = 0;
        std::int32_t next_epoch = 1;
        std::size_t fetches = 0;
        std::set<TopicPartition> partitions{};
    };
    using Map = std::map<SessionKey, Session>;

    /// Finds the session and counts the request. Requires: `epoch` is not opening_epoch.
    std::expected<Map::iterator, protocol::ErrorCode> advance(const SessionKey& key, std::int32_t epoch);
    std::vector<SessionPartition> close(Map::iterator session);

    std::size_t max_sessions_;
    Map sessions_;
    std::size_t partitions_ = 0;
};

}  // namespace moldau::share
