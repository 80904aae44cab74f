#pragma once
// Draws the share group of a cluster's run.

#include <optional>

#include "deployment.h"
#include "workload/queue.h"

namespace moldau::sim {

/// Changes the brokers' settings to small limits, locks and intervals. Requires: no broker has started.
/// `transfers`: the topic of the run's transactions, which some groups read instead of `own`.
Queue draw_queue(SimRandom& random, Deployment& deployment, const Features& features, const TopicPlan& own,
                 const std::optional<TopicPlan>& transfers);

}  // namespace moldau::sim
