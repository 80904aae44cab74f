#pragma once
// The steps that the operations on mirrors share.

#include <functional>
#include <optional>
#include <string>

#include <moldau/client/admin/mirror_operations.h>

namespace moldau::client {

/// Gives the reason for which an operation waits; an empty text when it is done.
using MirrorStep = runtime::Task<Outcome<std::string>>;

/// Repeats `step` with the present overview until it is done. Failures that may pass count as waiting.
runtime::Task<Outcome<>> repeat_mirror_step(const MirrorOperation& operation,
                                            std::function<MirrorStep(const MirrorOverview&)> step);

/// Returns the topic's entry, or one with the state `none`.
const MirroredTopic& mirrored_topic(const MirrorOverview& overview, const std::string& name);
std::unexpected<Failure> wrong_mirror_state(const std::string& name, const MirroredTopic& topic);

/// Returns the state that a topic is to take next, or its own if it has arrived; `nullopt` if it cannot get there.
using NextMirrorState = std::function<std::optional<metadata::MirrorState>(const MirroredTopic&)>;
/// Asks for the next states. They apply only to topics that are still exactly as `overview` shows them.
MirrorStep change_mirror_states(const MirrorOperation& operation, const MirrorOverview& overview, NextMirrorState next);
/// Repeats that until all topics have arrived, and the controller has confirmed it.
runtime::Task<Outcome<>> reach_mirror_states(const MirrorOperation& operation, NextMirrorState next);

/// Returns `reason` for the first partition of the topics for which it is not empty, with the partition's name.
std::string first_partition_reason(const MirrorOverview& overview, const std::vector<std::string>& topics,
                                   const std::function<std::string(const MirrorPartition&)>& reason);
/// Fails if a partition has diverged or stopped.
Outcome<> check_none_stopped(const MirrorOverview& overview, const std::vector<std::string>& topics);
/// Returns why a partition does not copy; an empty text if it does.
std::string reason_not_copying(const MirrorPartition& partition);
/// Returns why the partition's log may still change without a new record; an empty text if it cannot.
std::string reason_not_settled(const MirrorPartition& partition);

}  // namespace moldau::client
