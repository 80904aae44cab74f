#include "login.h"

namespace moldau::console {
namespace {

constexpr runtime::Duration broker_timeout = std::chrono::seconds(10);
constexpr runtime::Duration max_session_age = std::chrono::seconds(60);
constexpr std::size_t max_idle_sessions = 3;
/// Tell a rejected password from a failure of TLS, for which net::Client has the same error code.
constexpr std::string_view rejection_words = "is rejected; check the user";

}  // namespace

Login::Login(const http::Host& host, std::shared_ptr<security::ClientMechanism> mechanism)
    : shard_(host.shard),
      bootstrap_(host.listener.endpoint),
      has_credentials_(mechanism != nullptr),
      connector_(host.shard, host.transport,
                 {.tls = host.listener.tls, .login = std::move(mechanism), .workers = host.workers}) {}

runtime::Task<Result<std::shared_ptr<client::Connection>>> Login::connect(runtime::Endpoint endpoint,
                                                                          runtime::TimePoint deadline) {
    const std::shared_ptr<Login> self = shared_from_this();
    if (is_ended_) co_return fail(Errc::invalid, "the login has ended");
    auto connection = co_await connector_.connect(std::move(endpoint), deadline);
    if (is_ended_) co_return fail(Errc::invalid, "the login has ended");
    if (!connection && has_credentials_ && connection.error().message.contains(rejection_words)) end();
    std::erase_if(connections_, [](const auto& each) { return each.expired(); });
    if (connection) connections_.push_back(*connection);
    co_return connection;
}

Login::Lease Login::new_session() {
    return {std::make_unique<client::Session>(shard_, *this, client::SessionOptions{{bootstrap_}, broker_timeout}),
            shard_.now()};
}

Login::Lease Login::reuse_session() {
    close_old_sessions();
    if (idle_.empty()) return new_session();
    Lease lease = std::move(idle_.back());
    idle_.pop_back();
    lease.is_reused = true;
    return lease;
}

void Login::give_back(Lease lease) {
    if (!is_ended_ && idle_.size() < max_idle_sessions) idle_.push_back(std::move(lease));
}

void Login::close_old_sessions() {
    std::erase_if(idle_, [this](const Lease& lease) { return shard_.now() - lease.created_at >= max_session_age; });
}

void Login::end() {
    is_ended_ = true;
    for (const auto& each : std::exchange(connections_, {}))
        if (const auto connection = each.lock()) connection->close();
    idle_.clear();
}

}  // namespace moldau::console
