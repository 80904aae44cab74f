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

    runtime::Task<Result<std::shared_ptr<Connection>>> connect(runtime::Endpoint endpoint,
                                                               runtime::TimePoint deadline) override;

 private:
    runtime::Shard& shard_;
    runtime::Transport& transport_;
    net::Credentials credentials_;
    Advisor advisor_;
};

}  // namespace moldau::cli
