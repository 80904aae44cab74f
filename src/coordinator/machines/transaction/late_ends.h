#pragma once
// Before transaction version 2, EndTxn does not say which transaction it ends. A request that the client has given up
// and repeated on a new connection may still arrive, and would end the next transaction halfway.
//
// Such a request comes on an older connection than the producer's additions. So may that of a client with several
// connections. It is therefore rejected only once: a client that still waits for the response repeats it.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace moldau::coordinator {

/// Knows the connections of ongoing transactions, by transactional id. Not stored.
class LateEnds {
 public:
    void note_addition(std::string_view id, std::uint64_t connection) {
        Connections& known = connections_[std::string(id)];
        known.newest = std::max(known.newest, connection);
    }

    /// Returns whether a request on `connection` may end the transaction. If not, its repetition may.
    bool admit(std::string_view id, std::uint64_t connection, bool client_retries) {
        // The connections of a transaction that was loaded from the log are unknown.
        const auto [entry, is_unknown] = connections_.try_emplace(std::string(id), Connections{.newest = connection});
        if (is_unknown) return !client_retries;
        Connections& known = entry->second;
        return connection >= known.newest || !known.rejected.insert(connection).second;
    }

    void forget(const std::string& id) { connections_.erase(id); }

 private:
    struct Connections {
        std::uint64_t newest = 0;
        std::set<std::uint64_t> rejected{};
    };

    std::map<std::string, Connections> connections_;
};

}  // namespace moldau::coordinator
