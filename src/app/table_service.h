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

    /// Requires: called once.
    tables::Options make_options();
    /// Ends the threads. Requires: the tables have stopped; not on a shard.
    void join();

 private:
    lake::Surroundings surroundings_;
    std::unique_ptr<lake::Catalog> catalog_;  ///< null without one
    unsigned thread_count_ = 1;
    std::optional<posix::Shards> reader_;
    std::unique_ptr<runtime::Workers> workers_;
};

}  // namespace moldau::app
