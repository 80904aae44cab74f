#pragma once
// The clients of a share group. Each is a coroutine on a node of its own.

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "clients.h"
#include "queue_model.h"

namespace moldau::sim {

inline constexpr std::string_view queue_group = "workers";
inline constexpr std::string_view dead_letter_topic = "dlq.jobs";

/// Shared by the clients of the group; owned by the scenario, outlives them.
struct Queue {
    TopicPlan topic;
    QueueModel::Rules rules;
    bool reads_committed = false;  ///< only transactions write to the topic
    bool has_foreign_releases = false;
    std::chrono::milliseconds lock_duration{};
    /// Returns the leader epoch of a partition as a broker knows it now; nullopt unless that life serves.
    std::function<std::optional<LeaderEpoch>(Model::Life, const Model::Partition&)> leader_epoch_at;
    QueueModel model{rules};
    /// By partition, to any member.
    std::map<std::int32_t, Offset> last_delivered{};
    bool is_paused = false;  ///< members leave the group and close their sessions
    bool is_over = false;    ///< they do so for good
    unsigned active = 0;     ///< memberships and share sessions
};

/// Sets the group's settings, and then creates `topics`. A broker that knows a topic therefore knows the settings.
runtime::Task<> prepare_queue(Workload& workload, runtime::World world, Queue& queue, std::vector<TopicPlan> topics,
                              unsigned& done);

/// Is a member until the queue is over. Until the workload converges it also releases, rejects, renews, stalls and
/// disconnects.
runtime::Task<> be_queue_member(Workload& workload, runtime::World world, Queue& queue, std::uint32_t id);

/// Sends records with acks=1, each once; counts `done` up.
runtime::Task<> produce_unsafely(Workload& workload, runtime::World world, Model::Partition partition, std::uint32_t id,
                                 unsigned& done);

/// Pauses the members at some time, and resets the group to offset 0; counts `done` up.
runtime::Task<> reset_queue(Workload& workload, runtime::World world, Queue& queue, unsigned& done);

/// Waits until the lag is 0, lets the model compare the topics, and deletes the group. `committed`: the records of
/// committed transactions. Counts `done` up; until then `complaint` names the step that is not complete.
runtime::Task<> drain_queue(Workload& workload, runtime::World world, Queue& queue,
                            const TransactionModel::Reading& committed, std::string& complaint, unsigned& done);

}  // namespace moldau::sim
