#pragma once
// Asks the controller to fence this broker while it is stalled. The first shard, which sends the usual heartbeats, may
// be the thread that hangs. Owned by the node; lives on the control thread, with a connection of its own.

#include <moldau/node/active_controller.h>

#include "controller/control.h"
#include "stall_watch.h"

namespace moldau::node {

class StallReporter {
 public:
    StallReporter(runtime::Transport& transport, runtime::Shard& shard, Control& control, StallWatch& watch,
                  NodeId self);

    /// Requires: on the control thread.
    void start(BrokerEpoch epoch) { runtime::spawn(shard_, run(epoch, tasks_.enter())); }
    runtime::Task<void> close();

 private:
    runtime::Task<void> run(BrokerEpoch epoch, runtime::Gate::Hold hold);

    runtime::Shard& shard_;
    Control& control_;
    StallWatch& watch_;
    const NodeId self_;
    ActiveController controller_;
    bool is_closing_ = false;
    runtime::Signal closed_;
    runtime::Gate tasks_;
};

}  // namespace moldau::node
