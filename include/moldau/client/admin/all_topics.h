#pragma once
// Metadata omits the topics that a user may not describe, without any sign. So every verdict on the whole cluster, and
// every plan for it, gets its topics here. On the session's shard.

#include <moldau/client/session.h>

namespace moldau::client {

/// Fails with FailureKind::denied if the cluster has, or may have, topics that the session lacks for want of rights.
/// Requires: the session has refreshed all topics.
runtime::Task<Outcome<>> check_no_topic_is_hidden(Session& session);

/// Refreshes all topics, and fails unless they are all that the cluster has.
runtime::Task<Outcome<>> refresh_all_topics(Session& session);

}  // namespace moldau::client
