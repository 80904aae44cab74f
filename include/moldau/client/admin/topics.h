#pragma once
// Creates, grows and deletes topics. On the session's shard.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <moldau/client/session.h>

namespace moldau::client {

struct NewTopic {
    std::string name;
    std::int32_t partitions = -1;  ///< -1: the cluster's default, or as in `assignment`
    std::int16_t replicas = -1;    ///< likewise
    std::vector<std::pair<std::string, std::string>> configs{};
    std::vector<std::vector<NodeId>> assignment{};  ///< by partition; empty: the controller places the replicas
};

/// The controller's decision on one topic.
struct TopicResult {
    std::string name;
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::optional<protocol::Text> message{};
    // These three describe a created topic.
    TopicId id{};
    std::int32_t partitions = -1;
    std::int16_t replicas = -1;

    bool is_done() const { return error == protocol::ErrorCode::none; }
    /// Requires: not is_done().
    Failure failure(Advisor advisor = no_advice) const;
};

inline constexpr runtime::Duration default_controller_timeout = std::chrono::seconds(30);

struct CreateOptions {
    bool dry_run = false;
    runtime::Duration timeout = default_controller_timeout;  ///< how long the broker waits for the controller
};

/// Sends one request, and fails only if that has no response. The results may be in any order. See wait_until_known().
runtime::Task<Outcome<std::vector<TopicResult>>> create_topics(Session& session, std::vector<NewTopic> topics,
                                                               CreateOptions options = {});

/// Sends one request, and fails only if that has no response. The results are in the order of `names`.
runtime::Task<Outcome<std::vector<TopicResult>>> delete_topics(Session& session, std::vector<std::string> names,
                                                               runtime::Duration timeout = default_controller_timeout);

/// Waits up to five seconds until the bootstrap broker knows the topics. It responds to CreateTopics before it does.
runtime::Task<void> wait_until_known(Session& session, std::vector<std::string> names);

/// Raises the number of partitions to `count`.
runtime::Task<Outcome<>> add_partitions(Session& session, std::string name, std::int32_t count, bool dry_run);

}  // namespace moldau::client
