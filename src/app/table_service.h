#pragma once
// The catalog of a broker, and the threads that write its tables. Owned by the broker.

#include <memory>
#include <optional>

#include <moldau/posix/shards.h>
#include <moldau/security/host.h>
#include <moldau/tables/tables.h>

#include "broker_options.h"

namespace moldau::app {

class TableService {
 public:
    /// Adds the catalog's features to `options`. Errc::invalid names a wrong setting. A directory that hangs or
    /// cannot be written only gives a warning, because the broker can still serve its topics.
    static Result<std::unique_ptr<TableService>> open(BrokerOptions& options, runtime::Disk& disk,
                                                      const security::Host& host);

    /// Requires: on the first shard, and the broker serves clients.
    void start(runtime::Shard& first, node::Node& node, runtime::Transport& transport, registry::Brokers brokers);
    /// Also allowed without start().
    runtime::Task<void> stop();
    /// Ends the threads. Requires: stop() has completed; not on a shard.
    void join();

    std::string metrics() const { return tables_ ? tables_->metrics() : ""; }

 private:
    lake::Surroundings surroundings_;
    std::unique_ptr<lake::Catalog> catalog_;  ///< null without one
    unsigned thread_count_ = 1;
    std::optional<posix::Shards> reader_;
    std::unique_ptr<runtime::Workers> workers_;
    std::unique_ptr<tables::Tables> tables_;
};

}  // namespace moldau::app
