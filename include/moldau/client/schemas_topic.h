#pragma once
// The name and the settings of the schema registry's topic. On the session's shard.

#include <functional>
#include <string_view>

#include <moldau/client/admin/topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::client {

/// "_schemas". The controller needs the name too, and cannot include client.
inline constexpr std::string_view schemas_topic = metadata::registry_topic;

/// Fails for `_schemas` and the brokers' own topics. Every command that copies records into a topic calls it, because
/// an old record there would replace what a schema's id or a group's offset means today.
Outcome<> check_target_of_copies(std::string_view topic);

/// Sends one request for the topic, and returns the controller's error code.
runtime::Task<Outcome<protocol::ErrorCode>> request_schemas_topic(Session& session, std::int16_t replicas,
                                                                  CreateOptions options);

struct SchemasTopicOptions {
    runtime::Duration timeout = default_controller_timeout;
    std::function<void(std::int16_t replicas)> on_created{};  ///< not called if the topic existed
};

/// Creates the topic with as many replicas as there are brokers, up to three. Succeeds if it exists. The brokers may
/// know it only a little later; see wait_until_known().
runtime::Task<Outcome<>> create_schemas_topic(Session& session, SchemasTopicOptions options = {});

}  // namespace moldau::client
