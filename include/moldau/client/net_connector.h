#pragma once
// Connections by net's client. Owned by one command; on its shard.

#include <moldau/client/advisor.h>
#include <moldau/client/connection.h>

namespace moldau::cli {

class NetConnector final : public Connector {
 public:
    NetConnector(runtime::Shard& shard, runtime::Transport& transport, net::Credentials credentials = {},
                 Advisor advisor = no_advice)
        : shard_(shard), transport_(transport), credentials_(std::move(credentials)), advisor_(advisor) {}

    /// Applies to later connections.
    void set_client_id(std::string_view id) { client_id_ = id; }

    runtime::Task<Result<std::shared_ptr<Connection>>> connect(runtime::Endpoint endpoint,
                                                               runtime::TimePoint deadline) override;

 private:
    runtime::Shard& shard_;
    runtime::Transport& transport_;
    net::Credentials credentials_;
    Advisor advisor_;
    std::string client_id_ = net::ClientOptions().client_id;
};

}  // namespace moldau::cli
