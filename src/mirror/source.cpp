#include "source.h"

#include <moldau/background/duty.h>
#include <moldau/client/net_connector.h>
#include <moldau/config/quorum_settings.h>
#include <moldau/runtime/endpoint_text.h>

#include "core/patterns.h"

namespace moldau::mirror {

using client::FailureKind;
using runtime::Task;

namespace {

constexpr std::string_view allowed_hosts_key = "moldau.mirror.allowed.hosts";

std::string advice_for_sources(client::Cause cause) {
    if (cause == client::Cause::closed_without_login)
        return "; if the source needs TLS or a login, give the mirror a file in moldau.mirror.config.dir";
    return {};
}

}  // namespace

/// Connects only to allowed addresses. An attempt may outlast its session.
class Sessions::Gatekeeper final : public client::Connector, public std::enable_shared_from_this<Gatekeeper> {
 public:
    /// Without `allowed`, every address is.
    Gatekeeper(runtime::Shard& shard, runtime::Transport& transport, net::Credentials credentials,
               std::optional<std::vector<std::string>> allowed)
        : connector_(shard, transport, std::move(credentials), advice_for_sources), allowed_(std::move(allowed)) {
        connector_.set_client_id(metadata::mirror_client_id);
    }

    Task<Result<std::shared_ptr<client::Connection>>> connect(runtime::Endpoint endpoint,
                                                              runtime::TimePoint deadline) override {
        const auto self = shared_from_this();
        if (allowed_ && !is_allowed_address(*allowed_, endpoint.host, endpoint.port))
            co_return fail(Errc::invalid,
                           fmt::format("{} is not in {} of this broker; add it there, or give the mirror a file in "
                                       "moldau.mirror.config.dir",
                                       runtime::to_text(endpoint), allowed_hosts_key));
        co_return co_await connector_.connect(std::move(endpoint), deadline);
    }

 private:
    client::NetConnector connector_;
    const std::optional<std::vector<std::string>> allowed_;
};

Sessions::Sessions(const runtime::World& world, runtime::Shard& shard, const node::Node& node,
                   const MirrorOptions& options, const KnownBrokers& known)
    : world_(world), shard_(shard), node_(node), options_(options), known_(known) {}

SessionPtr Sessions::make(std::shared_ptr<Gatekeeper> gatekeeper, client::SessionOptions options) {
    struct Owner {
        Owner(runtime::Shard& shard, std::shared_ptr<Gatekeeper> own, client::SessionOptions options)
            : connector(std::move(own)), session(shard, *connector, std::move(options)) {}
        std::shared_ptr<Gatekeeper> connector;
        client::Session session;
    };
    const auto owner = std::make_shared<Owner>(shard_, std::move(gatekeeper), std::move(options));
    return track({owner, &owner->session});
}

SessionPtr Sessions::track(SessionPtr session) {
    std::erase_if(sessions_, [](const auto& each) { return each.expired(); });
    sessions_.push_back(session);
    if (is_closed_) session->close();
    return session;
}

Task<Outcome<SessionPtr>> Sessions::open_source(std::string mirror, metadata::MirrorSettings settings,
                                                std::optional<runtime::Endpoint> broker) {
    Result<std::optional<SourceAccess>> file = std::nullopt;
    if (options_.read_access)
        file = co_await runtime::run_blocking(world_.disk, shard_,
                                              [&read = options_.read_access, mirror] { return read(mirror); });
    if (!file) co_return client::failed(FailureKind::invalid, file.error().message);
    std::optional<std::vector<std::string>> allowed;
    if (!*file) {
        const auto& properties = node_.options().file;
        const auto hosts = properties.find(allowed_hosts_key);
        allowed = metadata::parse_list(hosts == properties.end() ? "" : hosts->second);
    }
    // The file wins, so that no request can send its login elsewhere.
    SourceAccess access = file->value_or(SourceAccess{settings.bootstrap_servers});
    const auto servers = metadata::parse_bootstrap_servers(access.bootstrap_servers, "");
    if (!servers || servers->empty())
        co_return client::failed(
            FailureKind::invalid,
            *file ? fmt::format("{}.properties needs bootstrap.servers, as a list of host:port", mirror)
                  : fmt::format("the mirror has no address of its source, and this broker has no file {}.properties in "
                                "moldau.mirror.config.dir",
                                mirror));
    std::vector<runtime::Endpoint> bootstrap;
    for (const metadata::Endpoint& server : *servers) bootstrap.push_back({server.host, server.port});
    client::SessionOptions options{broker ? std::vector{*broker} : bootstrap, source_timeout};
    if (!broker) options.known_brokers = known_.find(mirror, bootstrap);
    SessionPtr session =
        make(std::make_shared<Gatekeeper>(shard_, world_.transport, std::move(access.credentials), std::move(allowed)),
             std::move(options));
    MOLDAU_CO_CHECK(co_await session->open());
    co_return session;
}

SessionPtr Sessions::local(runtime::Transport& transport) {
    const auto own = std::make_shared<background::OwnClient>(shard_, node_.options(), transport,
                                                             metadata::mirror_client_id, source_timeout);
    return track({own, &own->session});
}

void Sessions::close() {
    is_closed_ = true;
    for (const auto& each : sessions_)
        if (const SessionPtr session = each.lock()) session->close();
}

Task<Outcome<>> refresh_source(client::Session& source, std::string cluster_id,
                               std::optional<std::vector<std::string>> topics) {
    MOLDAU_CO_CHECK(co_await source.refresh(std::move(topics)));
    if (cluster_id.empty() || source.cluster().id == cluster_id) co_return Outcome<>();
    co_return client::failed(FailureKind::invalid,
                             fmt::format("the address leads to cluster {}, but the mirror's source is cluster {}",
                                         source.cluster().id, cluster_id));
}

std::string obstacle_at_source(const client::TopicInfo* topic, const metadata::MirrorTopic& copy) {
    if (topic == nullptr || topic->error == protocol::ErrorCode::unknown_topic_or_partition)
        return "the source no longer has the topic";
    if (topic->error == protocol::ErrorCode::topic_authorization_failed)
        return "the mirror's user may not describe the topic at the source";
    // Clusters before Kafka 2.8 have no ids, and give their topics some when they are upgraded.
    const bool has_ids = copy.source_id && !copy.source_id->is_zero() && !topic->id.is_zero();
    return has_ids && topic->id != *copy.source_id ? "the source's topic was deleted and created again" : "";
}

}  // namespace moldau::mirror
