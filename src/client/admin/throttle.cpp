#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/throttle.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using Keys = std::array<const char*, 2>;
constexpr Keys replica_keys{"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"};
constexpr Keys rate_keys{"leader.replication.throttled.rate", "follower.replication.throttled.rate"};
/// The controller limits the records of one request.
constexpr std::size_t topics_per_request = 1000;

/// The values for the leaders' and the followers' key; `nullopt` removes a key.
using ThrottleValues = std::array<std::optional<std::string>, 2>;

Task<Outcome<>> send_changes(Session& session, const protocol::IncrementalAlterConfigsRequest& request,
                             std::optional<NodeId> node) {
    CLI_CO_TRY(answer, co_await session.call(request, {.node = node}));
    for (const auto& each : answer->responses)
        if (each.error_code != ErrorCode::none && each.error_code != ErrorCode::unknown_topic_or_partition)
            co_return std::unexpected(failure_of(
                each.error_code, fmt::format("the throttle of '{}'", each.resource_name), each.error_message));
    co_return Outcome<>();
}

Task<Outcome<>> change_topics(Session& session, const std::map<std::string, ThrottleValues>& topics) {
    for (auto next = topics.begin(); next != topics.end();) {
        protocol::IncrementalAlterConfigsRequest request;
        for (; next != topics.end() && request.resources.size() < topics_per_request; ++next)
            add_changes(request, {ConfigEntity::Kind::topic, next->first},
                        {{replica_keys[0], next->second[0]}, {replica_keys[1], next->second[1]}});
        CLI_CO_CHECK(co_await send_changes(session, request, std::nullopt));
    }
    co_return Outcome<>();
}

Task<Outcome<>> change_rates(Session& session, std::optional<std::string> rate) {
    const auto brokers = session.cluster().brokers;
    for (const auto& [id, broker] : brokers) {
        protocol::IncrementalAlterConfigsRequest request;
        add_changes(request, {ConfigEntity::Kind::broker, fmt::to_string(id)},
                    {{rate_keys[0], rate}, {rate_keys[1], rate}});
        CLI_CO_CHECK(co_await send_changes(session, request, id));
    }
    co_return Outcome<>();
}

/// Returns the throttled topics, and for each whether it names single replicas.
Task<Outcome<std::map<std::string, bool>>> find_throttled_topics(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    const std::vector<std::string_view> keys(std::from_range, replica_keys);
    CLI_CO_TRY(settings, co_await fetch_topic_settings(session, keys_of(session.cluster().topics), keys));
    std::map<std::string, bool> topics;
    for (const auto& [topic, values] : settings)
        for (const auto& [key, value] : values)
            if (!value.empty()) topics[topic] |= value != "*";
    co_return topics;
}

bool has_topic(const Moves& moves, const std::string& topic) {
    const auto found = moves.lower_bound({topic, 0});
    return found != moves.end() && found->first.topic == topic;
}

}  // namespace

Task<Outcome<>> throttle_moves(Session& session, const Moves& moves, std::size_t bytes_per_second) {
    std::map<std::string, std::array<std::vector<std::string>, 2>> replicas;
    for (const auto& [name, move] : moves) {
        const BrokerIds added = move.added();
        if (added.empty()) continue;
        auto& [leaders, followers] = replicas[name.topic];
        for (const NodeId id : move.from) leaders.push_back(fmt::format("{}:{}", name.partition, id));
        for (const NodeId id : added) followers.push_back(fmt::format("{}:{}", name.partition, id));
    }
    if (replicas.empty()) co_return Outcome<>();
    std::map<std::string, ThrottleValues> topics;
    for (const auto& [topic, lists] : replicas) {
        for (std::size_t i = 0; i < lists.size(); ++i) {
            const std::string list = fmt::to_string(fmt::join(lists[i], ","));
            topics[topic][i] = list.size() <= protocol::max_text_bytes ? list : "*";
        }
    }
    CLI_CO_CHECK(co_await change_topics(session, topics));
    co_return co_await change_rates(session, std::to_string(bytes_per_second));
}

Task<Outcome<bool>> remove_throttles(Session& session, const Moves& ended) {
    CLI_CO_TRY(throttled, co_await find_throttled_topics(session));
    if (throttled.empty()) co_return false;
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    std::map<std::string, ThrottleValues> released;
    for (const auto& [topic, names_replicas] : throttled)
        if ((names_replicas || has_topic(ended, topic)) && !has_topic(running, topic)) released[topic];
    // The rates go first, so that an interrupted command leaves topics that the next one finds.
    const bool has_hidden_moves =
        std::ranges::any_of(running, [&](const auto& each) { return session.topic(each.first.topic) == nullptr; });
    if (released.size() == throttled.size() && !has_hidden_moves)
        CLI_CO_CHECK(co_await change_rates(session, std::nullopt));
    CLI_CO_CHECK(co_await change_topics(session, released));
    co_return !released.empty();
}

Task<Outcome<>> clear_throttles(Session& session, std::vector<std::string> topics) {
    std::map<std::string, ThrottleValues> released;
    for (const std::string& topic : topics) released[topic];
    CLI_CO_CHECK(co_await change_rates(session, std::nullopt));
    co_return co_await change_topics(session, released);
}

}  // namespace moldau::client
