#include "stall_reporter.h"

#include <chrono>

#include <moldau/base/log.h>
#include <moldau/node/brokers.h>

namespace moldau::node {

StallReporter::StallReporter(runtime::Transport& transport, runtime::Shard& shard, Control& control, StallWatch& watch,
                             NodeId self)
    : shard_(shard),
      control_(control),
      watch_(watch),
      self_(self),
      controller_(control.controller(), transport, shard, self, control.remote_nodes()),
      closed_(shard),
      tasks_(shard) {}

runtime::Task<void> StallReporter::run(BrokerEpoch epoch, runtime::Gate::Hold hold) {
    constexpr runtime::Duration report_timeout = std::chrono::seconds(1);
    while (hold && !is_closing_) {
        if (co_await closed_.wait(runtime::after(shard_.now(), StallWatch::check_interval))) break;
        if (!watch_.check(shard_.now()) || !has_other_active_broker(control_.image(), self_)) continue;
        protocol::BrokerHeartbeatRequest request;
        request.broker_id = self_;
        request.broker_epoch = epoch;
        request.current_metadata_offset = no_offset;
        request.want_fence = true;
        controller_.on_leader(control_.leader());
        const auto response = co_await controller_.ask(shard_, request, report_timeout);
        if (!response) log::debug("reporting the stall: {}", response.error().message);
    }
}

runtime::Task<void> StallReporter::close() {
    is_closing_ = true;
    closed_.notify_all();
    co_await controller_.close();
    co_await tasks_.close();
}

}  // namespace moldau::node
