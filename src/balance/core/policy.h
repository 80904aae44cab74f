#pragma once
// Decides what the balancer does next (ADR 0022). It keeps a plan and hands it out a few partitions at a time. Pure.
//
//   state     meaning
//   off       moldau.balance.enable is false
//   paused    moldau.balance.paused is true; running moves go on
//   waiting   brokers come and go, or replicas are not in sync
//   moving    moves run, its own or an operator's
//   blocked   something should move and cannot
//   balanced  the criteria of criteria.h hold

#include <optional>

#include "core/membership.h"
#include "core/plans.h"
#include "core/traffic.h"

namespace moldau::balance {

enum class State : std::uint8_t { off, paused, waiting, moving, blocked, balanced };

struct Survey {
    client::Disks disks;
    TrafficCounts traffic;
    client::Disks fenced_disks{};  ///< of the fenced brokers that respond; a full disk fences its broker
};

struct Step {
    State state = State::off;
    std::string reason{};
    Plan started{};
    client::Moves cancelled{};              ///< they wait for a lost or full broker, or hold up its relief
    client::TopicPartitionSet elections{};  ///< of preferred leaders
    std::int64_t bytes_per_second = 0;      ///< the throttle for the started and running moves
    bool is_copying = false;                ///< moves run or start, so throttles must stay
    bool needs_survey = false;
};

using CopiedBytes = std::map<client::TopicPartition, std::int64_t>;

class Policy {
 public:
    /// A partition that was moved for a full disk or for its traffic is not moved for these reasons, or to even out
    /// replicas, again within this time, unless the set of brokers changes.
    static constexpr runtime::Duration rest_time = std::chrono::hours(24);

    /// A new plan is made only with a `survey`, which must be newer than the last step.
    Step next(const metadata::Image& image, const std::optional<Survey>& survey, const Settings& settings,
              runtime::TimePoint now);
    /// Reports that a step was not carried out.
    void on_failure() { plan_ = {}; }

 private:
    struct Partitions;
    using RestingSince = std::map<client::TopicPartition, runtime::TimePoint>;

    Step decide(const metadata::Image& image, const Partitions& partitions, const std::optional<Survey>& survey);
    Step watch_moves(const Partitions& partitions);
    void note_full_brokers(const Survey& survey);
    /// Both return the state for an empty plan.
    Step make_plan(const metadata::Image& image, const Partitions& partitions, const Survey& survey);
    Step plan_for_full_brokers(const metadata::Image& image, const Survey& survey);
    Step judge(const metadata::Image& image, const Partitions& partitions, const client::Disks& disks);
    /// Returns how full a move may make a disk.
    std::int64_t target_percent() const;
    Plan plan_for_replicas(const client::Layout& layout, client::TopicPartitionSet pinned);
    Plan plan_for_traffic(const client::Layout& layout);
    void rest_arrived_replicas(const client::Disks& disks);
    Plan take_batch(const metadata::Image& image);
    client::TopicPartitionSet pinned_by(RestingSince& resting) const;

    Settings settings_;
    runtime::TimePoint now_{};
    Membership membership_;
    std::set<NodeId> lost_;
    std::set<NodeId> full_;  ///< a disk takes no records, or the broker is still fenced for that. None is lost
    std::set<NodeId> planned_brokers_;
    Traffic traffic_;
    Plan plan_;
    runtime::TimePoint next_batch_at_ = runtime::TimePoint::min();
    CopiedBytes copied_bytes_;          ///< of the running moves
    runtime::TimePoint advanced_at_{};  ///< when that last changed
    bool has_disk_moves_ = false;
    std::vector<client::DiskMove> reliefs_;  ///< started since the last plan; an empty `to` is any disk of the broker
    RestingSince resting_replicas_;
    RestingSince resting_leaders_;
    RestingSince stuck_;  ///< their moves have copied nothing, as for want of remote storage, so they come last
    std::map<std::pair<client::TopicPartition, NodeId>, runtime::TimePoint> departures_;  ///< within rest_time
    std::optional<runtime::TimePoint> copied_at_;                                         ///< when moves last ran
    std::map<NodeId, runtime::TimePoint> unloaded_at_;  ///< when a replica last left a disk of the broker
    std::optional<runtime::TimePoint> uneven_since_;
};

}  // namespace moldau::balance
