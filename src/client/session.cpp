#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/version.h>
#include <moldau/client/session.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/lease_feature.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/metadata.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;
using runtime::TimePoint;

namespace {

/// How long a broker may take to answer while others could answer instead. Its machine may be gone.
constexpr runtime::Duration timeout_with_one_of_several = std::chrono::seconds(3);

/// Without a controller no broker has a lease, and each search waits for those that are gone.
constexpr runtime::Duration broker_search_interval = std::chrono::seconds(10);

bool has_leaderless_partition(const ClusterInfo& cluster) {
    for (const auto& [name, topic] : cluster.topics)
        for (const auto& [index, partition] : topic.partitions)
            if (partition.leader == no_node) return true;
    return false;
}

TopicInfo topic_info(const protocol::MetadataResponse::MetadataResponseTopic& topic) {
    // Brokers do not call the catalogue of remote segments internal, but a pattern must not match it either.
    const bool is_internal = topic.is_internal || (topic.name && topic.name->view() == metadata::remote_metadata_topic);
    TopicInfo info{.error = topic.error_code, .id = topic.topic_id, .internal = is_internal, .partitions = {}};
    for (const auto& partition : topic.partitions) {
        info.partitions.emplace(partition.partition_index.value(), PartitionInfo{
                                                                       .error = partition.error_code,
                                                                       .leader = partition.leader_id,
                                                                       .leader_epoch = partition.leader_epoch,
                                                                       .replicas = partition.replica_nodes,
                                                                       .isr = partition.isr_nodes,
                                                                       .offline = partition.offline_replicas,
                                                                   });
    }
    return info;
}

Failure closed_here() {
    return {FailureKind::other, "this client has closed the connection"};
}

/// Nobody knows what became of those before: not to be tried again as if nothing had happened.
Failure unanswered_lost(const Error& why) {
    return {FailureKind::other, fmt::format("records that were sent with acks=0 may be lost: {}", why.message)};
}

}  // namespace

/// A connection being made. Shared by who makes it and who waits for it, since a port cannot be told to stop: a session
/// that is closed waits no more, and the connection is dropped once it comes.
struct Session::Connecting {
    explicit Connecting(runtime::Shard& shard) : changed(shard) {}

    static Task<void> run(std::shared_ptr<Connecting> self, Connector& connector, runtime::Endpoint endpoint,
                          runtime::TimePoint deadline) {
        self->connection = co_await connector.connect(std::move(endpoint), deadline);
        self->changed.notify_all();
    }

    std::optional<Result<std::shared_ptr<Connection>>> connection;
    runtime::Signal changed;
};

std::unique_ptr<Session> Session::another() const {
    SessionOptions options = options_;
    if (!cluster_.brokers.empty()) options.known_brokers.clear();
    for (const auto& [id, broker] : cluster_.brokers) options.known_brokers.push_back(broker.endpoint);
    return std::make_unique<Session>(shard_, connector_, std::move(options));
}

Task<Outcome<>> Session::open() {
    CLI_CO_TRY(link, co_await link_to(std::nullopt));
    if (link->lacks_lease) co_return co_await refresh(std::vector<std::string>());
    co_return Outcome<>();
}

Task<bool> Session::leave_outdated_broker() {
    Pending& pending = links_[no_node];
    const std::shared_ptr<Link> current = pending.link;
    if (!current || shard_.now() < next_search_at_) co_return false;
    std::vector<runtime::Endpoint> others = bootstrap_candidates();
    std::erase(others, last_bootstrap_);
    if (others.empty() || (!current->lacks_lease && !has_leaderless_partition(cluster_))) co_return false;
    const runtime::Duration timeout = std::min(options_.timeout, timeout_with_one_of_several);
    // The lease may have ended or returned since the connection was made.
    const Outcome<> negotiated = co_await negotiate(*current, runtime::after(shard_.now(), timeout));
    if (negotiated && !current->lacks_lease) co_return false;
    next_search_at_ = runtime::never;
    bool has_left = false;
    for (const runtime::Endpoint& other : others) {
        if (closed_ || has_left) break;
        const Outcome<std::shared_ptr<Link>> link = co_await connect(other, timeout);
        if (!link || (*link)->lacks_lease || pending.link != current) continue;
        drop_link(pending);
        pending.link = *link;
        last_bootstrap_ = other;
        has_left = true;
    }
    next_search_at_ = runtime::after(shard_.now(), broker_search_interval);
    co_return has_left;
}

Task<Outcome<>> Session::prefer(std::vector<runtime::Endpoint> endpoints) {
    std::erase_if(options_.bootstrap, [&](const auto& each) { return std::ranges::count(endpoints, each) > 0; });
    options_.bootstrap.insert(options_.bootstrap.begin(), endpoints.begin(), endpoints.end());
    last_bootstrap_.reset();
    next_search_at_ = runtime::never;  // the caller may want a node although it is cut off
    if (Pending& pending = links_[no_node]; pending.link) drop_link(pending);
    return open();
}

Task<Outcome<std::shared_ptr<Session::Link>>> Session::link_to(std::optional<NodeId> node) {
    const NodeId slot = node.value_or(no_node);
    Pending& pending = links_[slot];
    const std::uint64_t turn = pending.came++;
    while (pending.served != turn) co_await turn_ended_.wait();
    Outcome<std::shared_ptr<Link>> link = pending.link;
    if (!pending.link) link = co_await make_link(node, pending);
    ++pending.served;
    turn_ended_.notify_all();
    co_return link;
}

std::vector<runtime::Endpoint> Session::bootstrap_candidates() const {
    std::vector<runtime::Endpoint> candidates = options_.bootstrap;
    const auto add = [&candidates](const runtime::Endpoint& endpoint) {
        if (std::ranges::find(candidates, endpoint) == candidates.end()) candidates.push_back(endpoint);
    };
    for (const auto& [id, broker] : cluster_.brokers) add(broker.endpoint);
    if (cluster_.brokers.empty()) std::ranges::for_each(options_.known_brokers, add);
    if (last_bootstrap_)
        if (const auto last = std::ranges::find(candidates, *last_bootstrap_); last != candidates.end())
            std::ranges::rotate(candidates, std::next(last));
    return candidates;
}

Task<Outcome<std::shared_ptr<Session::Link>>> Session::make_link(std::optional<NodeId> node, Pending& pending) {
    std::vector<runtime::Endpoint> candidates;
    if (!node) {
        candidates = bootstrap_candidates();
    } else if (const auto broker = cluster_.brokers.find(*node); broker != cluster_.brokers.end()) {
        candidates.push_back(broker->second.endpoint);
    } else {
        co_return std::unexpected(Failure{FailureKind::other, fmt::format("broker {} is not known", *node), true});
    }

    Outcome<std::shared_ptr<Link>> link =
        failed(FailureKind::invalid, "no broker is named" + advice(Cause::no_bootstrap));
    for (const runtime::Endpoint& candidate : candidates) {
        if (closed_) co_return std::unexpected(closed_here());
        const bool is_last = &candidate == &candidates.back();
        const auto timeout = is_last ? options_.timeout : std::min(options_.timeout, timeout_with_one_of_several);
        link = co_await connect(candidate, timeout, node);
        if (link && !node) last_bootstrap_ = candidate;
        if (link) break;
    }
    const bool silent =
        !link && (link.error().code == FailureKind::unreachable || link.error().code == FailureKind::timed_out);
    if (silent && !pending.was_reached) {
        link.error().message +=
            node ? fmt::format(
                       "; broker {} does not run ('moldau cluster health' shows what is wrong), or its "
                       "advertised.listeners names an address that clients do not reach",
                       *node)
                 : advice(Cause::bootstrap_unreachable);
    }
    if (link) {
        pending.link = *link;
        pending.was_reached = true;
    }
    co_return link;
}

Task<Outcome<std::shared_ptr<Session::Link>>> Session::connect(runtime::Endpoint endpoint, runtime::Duration timeout,
                                                               std::optional<NodeId> node) {
    Result<std::shared_ptr<Connection>> connection = co_await reach(endpoint, runtime::after(shard_.now(), timeout));
    if (closed_) co_return std::unexpected(closed_here());
    if (!connection && connection.error().code == Errc::invalid)
        co_return failed(FailureKind::denied, connection.error().message);
    if (!connection) {
        co_return std::unexpected(Failure{FailureKind::unreachable, connection.error().message, true});
    }
    auto link = std::make_shared<Link>();
    link->connection = std::move(*connection);
    negotiating_.insert(link->connection);
    const Outcome<> negotiated = co_await negotiate(*link, runtime::after(shard_.now(), timeout), node);
    negotiating_.erase(link->connection);
    if (closed_) co_return std::unexpected(closed_here());
    if (negotiated) co_return link;
    const Failure& why = negotiated.error();
    if (why.code == FailureKind::timed_out) co_return std::unexpected(why);
    if (why.code == FailureKind::not_found)
        co_return std::unexpected(
            Failure{FailureKind::unreachable, fmt::format("{} leads to another broker", to_text(endpoint)), true});
    co_return std::unexpected(
        Failure{FailureKind::unreachable,
                fmt::format("{} does not answer as a broker does: {}", to_text(endpoint), why.message), true});
}

Task<Result<std::shared_ptr<Connection>>> Session::reach(runtime::Endpoint endpoint, TimePoint deadline) {
    const auto connecting = std::make_shared<Connecting>(shard_);
    runtime::spawn(shard_, Connecting::run(connecting, connector_, std::move(endpoint), deadline));
    connecting_.insert(connecting);
    while (!connecting->connection && !closed_) co_await connecting->changed.wait();
    connecting_.erase(connecting);
    if (!connecting->connection) co_return fail(Errc::closed, "this client has closed the connection");
    co_return std::move(*connecting->connection);
}

Task<Outcome<>> Session::negotiate(Link& link, TimePoint deadline, std::optional<NodeId> node) {
    using protocol::ApiVersionsRequest;
    // The highest version first; a broker that does not know it answers in version 0 with UNSUPPORTED_VERSION.
    for (const std::int16_t version : {ApiVersionsRequest::max_version, std::int16_t{0}}) {
        protocol::Writer writer;
        ApiVersionsRequest request;
        request.client_software_name = protocol::Text::borrow(protocol::own_software_name);
        request.client_software_version = protocol::Text::borrow(program_version);
        if (node && !cluster_.id.empty()) {
            request.cluster_id = cluster_.id;
            request.node_id = *node;
        }
        request.encode(writer, version);
        Result<net::Answer> reply =
            co_await link.connection->call(Call{ApiVersionsRequest::api_key, version, writer.take(), deadline, true});
        if (!reply) co_return std::unexpected(failure_of(reply.error()));
        const ByteView body = reply->body();
        const bool refused = body.size() >= 2 && load_big_endian<std::int16_t>(body.data()) ==
                                                     static_cast<std::int16_t>(ErrorCode::unsupported_version);
        if (refused && version > 0) continue;
        protocol::Reader reader(body);
        const auto answer = protocol::ApiVersionsResponse::decode(reader, version);
        if (const Result<> whole = reader.finish("ApiVersionsResponse"); !whole)
            co_return std::unexpected(failure_of(whole.error()));
        if (answer.error_code == ErrorCode::rebootstrap_required) co_return failed(FailureKind::not_found, "");
        CLI_CO_CHECK(check_error(answer.error_code, "the versions of its APIs"));
        for (const auto& api : answer.api_keys)
            link.versions.emplace(api.api_key, VersionRange{api.min_version, api.max_version});
        link.lacks_lease = std::ranges::any_of(answer.supported_features, [](const auto& feature) {
            return feature.name.view() == protocol::lease_ended_feature;
        });
        co_return Outcome<>();
    }
    co_return failed(FailureKind::unreachable, "it refuses every version of ApiVersions");
}

Outcome<std::int16_t> Session::choose_version(const Link& link, std::int16_t api_key,
                                              const CallOptions& options) const {
    const protocol::ApiInfo* api = protocol::find_api(api_key);
    const auto offered = link.versions.find(api_key);
    if (offered == link.versions.end())
        return failed(FailureKind::other,
                      fmt::format("{} is not offered there{}", api->name,
                                  api_key == protocol::MetadataRequest::api_key
                                      ? ": that is a controller's listener" + advice(Cause::controller_listener)
                                      : ""));
    const std::int16_t highest = std::min({api->stable_version, options.max_version, offered->second.max});
    const std::int16_t lowest = std::max(api->min_version, options.min_version);
    if (highest < std::max(lowest, offered->second.min)) {
        return failed(FailureKind::other, fmt::format("the broker offers {} in versions {} to {}, and this command "
                                                      "needs one from {} to {}",
                                                      api->name, offered->second.min, offered->second.max, lowest,
                                                      std::min(api->stable_version, options.max_version)));
    }
    return highest;
}

Task<Outcome<net::RawResponse>> Session::exchange_with(CallOptions options, net::AnyRequest request) {
    const std::int16_t api_key = request.api_key();
    CLI_CO_TRY(link, co_await link_to(options.node));
    CLI_CO_TRY(version, choose_version(*link, api_key, options));
    protocol::Writer writer;
    request.encode(writer, version);
    const runtime::TimePoint until = runtime::after(shard_.now(), options.timeout.value_or(options_.timeout));
    if (!options.answered) link->has_unanswered = true;
    Result<net::Answer> reply =
        co_await link->connection->call(Call{api_key, version, writer.take(), until, options.answered});
    if (!reply) {
        // That it failed tells of those before it, too.
        if (!options.answered) link->has_unanswered = false;
        if (Pending& pending = links_[options.node.value_or(no_node)]; pending.link == link) drop_link(pending);
        if (closed_) co_return std::unexpected(closed_here());
        if (!options.answered) co_return std::unexpected(unanswered_lost(reply.error()));
        co_return std::unexpected(
            failure_of(std::move(reply).error().within(fmt::format("{}", protocol::find_api(api_key)->name))));
    }
    co_return net::RawResponse{std::move(*reply), version};
}

void Session::drop_link(Pending& pending) {
    if (pending.link->has_unanswered) dropped_.push_back(pending.link);
    pending.link = nullptr;
}

Task<Outcome<>> Session::refresh(std::optional<std::vector<std::string>> topics) {
    CLI_CO_CHECK(co_await fetch_metadata(topics));
    if (co_await leave_outdated_broker()) co_return co_await fetch_metadata(topics);
    co_return Outcome<>();
}

Task<Outcome<>> Session::fetch_metadata(const std::optional<std::vector<std::string>>& topics) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    if (topics) {
        for (const std::string& name : *topics) {
            protocol::MetadataRequest::MetadataRequestTopic topic;
            topic.name = protocol::Text::borrow(name);
            request.topics->push_back(std::move(topic));
        }
    } else {
        request.topics = std::nullopt;
    }
    const bool has_others = bootstrap_candidates().size() > 1;
    CallOptions first_try;
    if (has_others) first_try.timeout = std::min(options_.timeout, timeout_with_one_of_several);
    auto asked = co_await call(request, first_try);
    if (!asked && asked.error().code == FailureKind::timed_out && has_others) asked = co_await call(request);
    CLI_CO_TRY(answer, std::move(asked));
    if (answer->error_code != ErrorCode::none) co_return std::unexpected(failure_of(answer->error_code, "metadata"));

    cluster_.id = answer->cluster_id ? answer->cluster_id->str() : "";
    cluster_.controller = answer->controller_id;
    cluster_.brokers.clear();
    for (const auto& broker : answer->brokers) {
        BrokerInfo info{{broker.host.str(), static_cast<std::uint16_t>(broker.port)}, std::nullopt};
        if (broker.rack) info.rack = broker.rack->str();
        // A node that moved needs a new connection.
        if (const auto link = links_.find(broker.node_id); link != links_.end() && link->second.link) {
            const auto before = endpoints_.find(broker.node_id);
            if (before != endpoints_.end() && before->second != info.endpoint) drop_link(link->second);
        }
        endpoints_[broker.node_id] = info.endpoint;
        cluster_.brokers.emplace(broker.node_id, std::move(info));
    }
    if (!topics) cluster_.topics.clear();
    for (const auto& topic : answer->topics)
        if (topic.name) cluster_.topics[topic.name->str()] = topic_info(topic);
    co_return Outcome<>();
}

const TopicInfo* Session::topic(const std::string& name) const {
    return find_value(cluster_.topics, name);
}

const PartitionInfo* Session::find_partition(const TopicPartition& name) const {
    const TopicInfo* info = topic(name.topic);
    return info == nullptr || info->error != ErrorCode::none ? nullptr : find_value(info->partitions, name.partition);
}

NodeId Session::leader_of(const std::string& topic_name, std::int32_t partition) const {
    const TopicInfo* info = topic(topic_name);
    if (info == nullptr) return no_node;
    const auto found = info->partitions.find(partition);
    return found == info->partitions.end() ? no_node : found->second.leader;
}

Task<Outcome<>> Session::settle() {
    std::vector<std::shared_ptr<Link>> links = std::exchange(dropped_, {});
    for (const auto& [node, pending] : links_)
        if (pending.link && pending.link->has_unanswered) links.push_back(pending.link);
    for (const auto& link : links) {
        // A broker deals with a connection's requests in order, and closes it when it cannot do what it was asked
        // without an answer: whatever is answered behind them tells of them. Version 0 has no body.
        const Result<net::Answer> reply =
            co_await link->connection->call(Call{protocol::ApiVersionsRequest::api_key, 0, {}, deadline(), true});
        if (!reply) co_return std::unexpected(unanswered_lost(reply.error()));
    }
    co_return Outcome<>();
}

void Session::close() {
    closed_ = true;
    for (const auto& connecting : connecting_) connecting->changed.notify_all();
    for (const auto& connection : negotiating_) connection->close();
    for (const auto& link : dropped_) link->connection->close();
    for (auto& [node, pending] : links_)
        if (pending.link) pending.link->connection->close();
}

bool Session::offers(std::int16_t api_key) const {
    const auto bootstrap = links_.find(no_node);
    return bootstrap != links_.end() && bootstrap->second.link && bootstrap->second.link->versions.contains(api_key);
}

bool Session::is_at_controller() const {
    return offers(protocol::ApiVersionsRequest::api_key) && !offers(protocol::MetadataRequest::api_key);
}

}  // namespace moldau::cli
