#include <array>

#include <moldau/base/utf8.h>
#include <moldau/client/admin/clients.h>
#include <moldau/protocol/messages/describe_clients.h>
#include <moldau/runtime/all.h>

namespace moldau::client {

using runtime::Task;

namespace {

using ClientsByKey = std::map<std::array<std::string, 5>, ConnectedClient>;

Task<Outcome<>> add_clients_of(Session& session, NodeId broker, ClientsByKey& clients) {
    const protocol::DescribeClientsRequest request;
    const runtime::Duration timeout = std::min<runtime::Duration>(session.timeout(), std::chrono::seconds(5));
    CLI_CO_TRY(answer, co_await session.ask(request, "the list of clients, which needs Describe on the cluster",
                                            {.node = broker, .timeout = timeout}));
    for (const auto& each : answer->clients) {
        const std::array key{each.principal.str(), each.host.str(), as_utf8(each.client_id.view()),
                             each.software_name.str(), each.software_version.str()};
        ConnectedClient& client =
            clients.try_emplace(key, ConnectedClient{key[0], key[1], key[2], key[3], key[4]}).first->second;
        client.connections += each.connections;
        client.write_rate += each.write_rate;
        client.read_rate += each.read_rate;
        client.is_throttled |= each.is_throttled;
        for (const protocol::Text& topic : each.written_topics) client.written_topics.insert(topic.str());
        for (const protocol::Text& topic : each.read_topics) client.read_topics.insert(topic.str());
    }
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<ConnectedClients>> fetch_clients(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    if (!session.offers(protocol::DescribeClientsRequest::api_key))
        co_return failed(FailureKind::other, "the bootstrap node runs Apache Kafka, which cannot list clients");
    ClientsByKey clients;
    std::vector<NodeId> brokers;
    std::vector<Task<Outcome<>>> calls;
    for (const auto& [id, broker] : session.cluster().brokers) {
        brokers.push_back(id);
        calls.push_back(add_clients_of(session, id, clients));
    }
    const std::vector<Outcome<>> results = co_await runtime::all(session.shard(), std::move(calls));
    ConnectedClients found;
    for (std::size_t i = 0; i < results.size(); ++i)
        if (!results[i]) found.failures.emplace(brokers[i], results[i].error());
    if (!brokers.empty() && found.failures.size() == brokers.size()) co_return std::unexpected(results.front().error());
    for (auto& [key, client] : clients) found.clients.push_back(std::move(client));
    co_return found;
}

Json& write_clients(Json& json, const std::vector<ConnectedClient>& clients) {
    json.begin_array();
    for (const ConnectedClient& client : clients) {
        json.begin_object().field("user", client.principal).field("address", client.host);
        json.field("client_id", client.client_id).field("software", client.software).field("version", client.version);
        json.field("connections", client.connections).field("throttled", client.is_throttled);
        json.field("write_bytes_per_second", client.write_rate).field("read_bytes_per_second", client.read_rate);
        json.array_field("writes", client.written_topics);
        json.array_field("reads", client.read_topics);
        json.end_object();
    }
    return json.end_array();
}

}  // namespace moldau::client
