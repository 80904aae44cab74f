#pragma once
// Samples the throughput of all topics and the lag of all groups, so that charts open with the last hour. It asks with
// the node's credentials, so a handler must choose only series that its user may see. On the console's shard.
// While nobody uses the console, a large cluster is sampled less often.

#include <moldau/client/net_connector.h>
#include <moldau/registry/registry.h>

#include "api/log_figures.h"
#include "history/history.h"

namespace moldau::console {

class Recorder {
 public:
    Recorder(runtime::Shard& shard, runtime::Transport& transport, registry::Brokers brokers);

    void start();
    runtime::Task<void> stop();
    /// Somebody uses the console.
    void on_request();
    const Histories& histories() const { return histories_; }

 private:
    struct Logs {
        runtime::TimePoint read_at;
        client::TopicPartitionSet partitions;
        client::PartitionOffsets ends;
        WrittenBytes written;
    };

    runtime::Task<void> run(runtime::Gate::Hold hold);
    runtime::Task<void> sample_logs();
    runtime::Task<void> sample_lags();

    runtime::Shard& shard_;
    client::NetConnector connector_;
    client::Session session_;
    Histories histories_;
    std::optional<Logs> last_logs_;
    bool is_stopping_ = false;
    runtime::TimePoint watched_until_{};
    runtime::Signal changed_{shard_};
    runtime::Gate running_{shard_};
};

}  // namespace moldau::console
