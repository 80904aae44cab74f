#pragma once
// Apache Kafka's tools wait for brokers and topics, and scripts rely on that. On the command's shard.

#include <moldau/client/session.h>

#include "../plans.h"

namespace moldau::cli {

/// Opens the session, trying until its timeout. For a producer or consumer it also has the topic created, if the
/// brokers do that on demand. It leaves the session of cub closed, because cub has its own deadline.
runtime::Task<Outcome<>> open_like_kafka_tool(Session& session, const Command& command);

runtime::Task<void> pause_before_retry(Session& session);

}  // namespace moldau::cli
