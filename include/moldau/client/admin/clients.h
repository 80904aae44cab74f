#pragma once
// The clients that are connected to the brokers. On the session's shard.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/client/session.h>

namespace moldau::client {

/// All connections with one user, address, client id and software.
struct ConnectedClient {
    std::string principal{};
    std::string host{};
    std::string client_id{};
    std::string software{};  ///< empty if the client does not name it, as is the version
    std::string version{};
    std::int64_t connections = 0;
    std::int64_t write_rate = 0;  ///< bytes a second, as is read_rate
    std::int64_t read_rate = 0;
    bool is_throttled = false;
    std::set<std::string> written_topics{};
    std::set<std::string> read_topics{};
};

struct ConnectedClients {
    std::vector<ConnectedClient> clients{};  ///< sorted
    std::map<NodeId, Failure> failures{};    ///< of brokers whose clients are missing
};

/// Fails if no broker responds with its clients.
runtime::Task<Outcome<ConnectedClients>> fetch_clients(Session& session);

Json& write_clients(Json& json, const std::vector<ConnectedClient>& clients);

}  // namespace moldau::client
