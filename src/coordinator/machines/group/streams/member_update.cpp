#include "member_update.h"

#include <utility>

#include <fmt/ranges.h>

#include "../metadata_hash.h"
#include "sticky_assignor.h"
#include "streams_records.h"

namespace moldau::coordinator::streams {
namespace {

using protocol::ErrorCode;

/// Drops the offsets of unknown subtopologies and those beyond the limit of tasks, because they stay in memory.
ByTask<Offset> known_offsets(const std::vector<protocol::StreamsGroupHeartbeatRequest::TaskOffset>& reported,
                             const Topology& topology) {
    ByTask<Offset> offsets;
    std::int64_t count = 0;
    for (const auto& task : reported)
        if (topology.by_id().contains(task.subtopology_id.view()) && ++count <= max_tasks)
            offsets[task.subtopology_id.str()].insert_or_assign(task.partition, task.offset);
    return offsets;
}

/// The group's epoch rises when these change. Keys and values are Apache Kafka's, so that a move between the two
/// brokers causes no rebalance.
TextMap assignment_settings(const Settings& settings) {
    TextMap result;
    result["num.standby.replicas"] = std::to_string(settings.standby_replicas);
    if (!settings.rack_tags.empty())
        result["rack.aware.assignment.tags"] = fmt::format("{}", fmt::join(settings.rack_tags, ","));
    return result;
}

}  // namespace

MemberUpdate::MemberUpdate(Turn& turn, StreamsGroup& group, const protocol::StreamsGroupHeartbeatRequest& request,
                           const Caller& caller)
    : turn_(turn),
      group_(group),
      request_(request),
      caller_(caller),
      group_id_(request.group_id.view()),
      member_id_(request.member_id.str()),
      joins_(request.member_epoch == join_epoch),
      owned_(request),
      settings_(settings_of(turn, group_id_)) {}

std::optional<Rejection> MemberUpdate::check() {
    if (auto rejection = find_member()) return rejection;
    if (auto rejection = check_epoch()) return rejection;
    if (auto rejection = choose_topology()) return rejection;
    if (auto rejection = update_layout()) return rejection;
    return check_owned_tasks();
}

std::optional<Rejection> MemberUpdate::find_member() {
    if (request_.instance_id) {
        if (const std::string* holder = group_.find_static(*request_.instance_id)) return find_static_member(*holder);
        if (!joins_)
            return Rejection{ErrorCode::unknown_member_id,
                             fmt::format("Instance id {} is unknown.", *request_.instance_id)};
    }
    before_ = group_.find(member_id_);
    if (before_ != nullptr) return std::nullopt;
    if (!joins_)
        return Rejection{ErrorCode::unknown_member_id, fmt::format("{} is not a member of the group.", member_id_)};
    if (std::cmp_greater_equal(group_.member_count(), turn_.options.streams.max_size))
        return Rejection{
            ErrorCode::group_max_size_reached,
            fmt::format("The group has {} members, the limit of group.streams.max.size.", group_.member_count())};
    before_ = &newcomer_;
    return std::nullopt;
}

std::optional<Rejection> MemberUpdate::find_static_member(const std::string& holder) {
    before_ = group_.find(holder);
    if (joins_ && before_->progress.epoch == static_leave_epoch) {
        replaced_ = holder;
        newcomer_ = *before_;
        newcomer_.progress.epoch = newcomer_.progress.previous_epoch = join_epoch;
        before_ = &newcomer_;
    } else if (holder != member_id_) {
        return Rejection{joins_ ? ErrorCode::unreleased_instance_id : ErrorCode::fenced_instance_id,
                         fmt::format("Instance id {} belongs to member {}.", *request_.instance_id, holder)};
    }
    return std::nullopt;
}

/// A member with its previous epoch has missed the last response.
std::optional<Rejection> MemberUpdate::check_epoch() const {
    const Progress& progress = before_->progress;
    const std::int32_t epoch = request_.member_epoch;
    const bool is_current = epoch == progress.epoch || (epoch < progress.epoch && epoch == progress.previous_epoch &&
                                                        owned_.are_within(progress.assigned));
    if (joins_ || (is_current && progress.state != TaskState::unknown)) return std::nullopt;
    return Rejection{ErrorCode::fenced_member_epoch,
                     fmt::format("The member's epoch is {}, not {}. It must give up all tasks and join again.",
                                 progress.epoch, epoch)};
}

std::optional<Rejection> MemberUpdate::choose_topology() {
    topology_ = group_.topology();
    if (!request_.topology) {
        if (topology_ != nullptr) return std::nullopt;
        return Rejection{ErrorCode::fenced_member_epoch, "The group has no topology. The member must join again."};
    }
    if (topology_ == nullptr) {
        topology_ = std::make_shared<const Topology>(*request_.topology);
    } else if (request_.topology->epoch >= topology_->epoch() && Topology(*request_.topology) != *topology_) {
        return Rejection{ErrorCode::invalid_request,
                         "The group has another topology, and topology updates are not supported yet. Use another "
                         "application.id, or stop the application and delete the group."};
    }
    return std::nullopt;
}

std::optional<Rejection> MemberUpdate::update_layout() {
    const metadata::Image& image = *turn_.context.image;
    CachedLayout& cached = group_.soft().cached;
    if (cached.topology == topology_ && cached.metadata_offset == image.provenance.last_offset) return std::nullopt;
    const std::uint64_t hash = hash_of_topics(image, topology_->required_topics());
    if (cached.topology != topology_ || cached.metadata_hash != hash) {
        auto layout = lay_out(*topology_, image);
        if (!layout) return Rejection{ErrorCode::streams_invalid_topology, layout.error().message};
        cached = {.topology = topology_, .metadata_hash = hash, .layout = std::move(*layout)};
    }
    cached.metadata_offset = image.provenance.last_offset;
    return std::nullopt;
}

std::optional<Rejection> MemberUpdate::check_owned_tasks() const {
    if (!layout().is_ready()) return std::nullopt;
    std::optional<Rejection> rejection;
    owned_.any([&](Role /*role*/, std::string_view id, PartitionIndex partition) {
        const auto count = layout().task_counts.find(id);
        const bool exists =
            count != layout().task_counts.end() && partition.value() >= 0 && partition.value() < count->second;
        // A source topic may have been recreated with fewer partitions since the member was given the task.
        if (exists || before_->progress.assigned.contains_in_any_role(id, partition) ||
            before_->progress.revoking.contains_in_any_role(id, partition))
            return false;
        rejection = Rejection{ErrorCode::invalid_request,
                              fmt::format("The topology has no task {}_{}.", id, partition.value())};
        return true;
    });
    return rejection;
}

void MemberUpdate::apply() {
    if (replaced_) write_replacement();
    const bool member_changed = update_metadata();
    if (group_.topology() == nullptr) turn_.out.records.push_back(write_topology(group_id_, *topology_));
    note_task_offsets();
    const Destination destination = update_target(update_epoch(member_changed));
    const Mover mover{group_.find(replaced_ ? *replaced_ : member_id_), before_->progress, after_.metadata.process_id};
    after_.progress = reconcile(group_, mover, destination, owned_);
    if (after_.progress != before_->progress) {
        turn_.out.records.push_back(write_progress(group_id_, member_id_, after_.progress));
        set_rebalance_timer(turn_, group_id_, member_id_, after_.progress, after_.metadata);
    }
    turn_.set_timer(timer_key(TimerKey::Kind::session, group_id_, member_id_), settings_.session_timeout_ms);
}

void MemberUpdate::write_replacement() {
    auto& records = turn_.out.records;
    const Tasks* target = previous_target();
    erase_member(turn_, group_id_, *replaced_);
    records.push_back(write_metadata(group_id_, member_id_, before_->metadata));
    records.push_back(write_target(group_id_, member_id_, target == nullptr ? Tasks() : *target));
    records.push_back(write_progress(group_id_, member_id_, before_->progress));
    turn_.out.note("group {}: static member {} comes back as member {} at {} and replaces {}", group_id_,
                   *request_.instance_id, member_id_, caller_.host, *replaced_);
}

bool MemberUpdate::update_metadata() {
    const MemberMetadata& former = before_->metadata;
    MemberMetadata& metadata = after_.metadata = former;
    if (request_.instance_id) metadata.instance_id = request_.instance_id->str();
    if (request_.rack_id) metadata.rack_id = request_.rack_id->str();
    if (request_.rebalance_timeout_ms != -1) metadata.rebalance_timeout_ms = request_.rebalance_timeout_ms;
    if (request_.topology) metadata.topology_epoch = request_.topology->epoch;
    if (request_.process_id) metadata.process_id = request_.process_id->str();
    if (joins_) metadata.endpoint.reset();
    if (request_.user_endpoint)
        metadata.endpoint = UserEndpoint{request_.user_endpoint->host.str(), request_.user_endpoint->port};
    if (request_.client_tags) {
        metadata.client_tags.clear();
        for (const auto& tag : *request_.client_tags) metadata.client_tags.emplace(tag.key.str(), tag.value.str());
    }
    metadata.client_id = std::string(caller_.client_id);
    metadata.client_host = fmt::format("/{}", caller_.host);
    if (metadata == former) return false;
    turn_.out.records.push_back(write_metadata(group_id_, member_id_, metadata));
    // A static member restarts without a rebalance, also on another host.
    return !request_.instance_id || metadata.topology_epoch != former.topology_epoch ||
           metadata.rack_id != former.rack_id || metadata.client_tags != former.client_tags ||
           metadata.process_id != former.process_id;
}

void MemberUpdate::note_task_offsets() {
    if (!request_.task_offsets && !request_.task_end_offsets) return;
    TaskOffsets& offsets = group_.soft().task_offsets[member_id_];
    if (request_.task_offsets) offsets.positions = known_offsets(*request_.task_offsets, *topology_);
    if (request_.task_end_offsets) offsets.ends = known_offsets(*request_.task_end_offsets, *topology_);
}

std::int32_t MemberUpdate::update_epoch(bool member_changed) {
    const GroupEpoch& current = group_.epoch();
    GroupEpoch next = current;
    next.metadata_hash = group_.soft().cached.metadata_hash;
    next.validated_topology_epoch = layout().is_ready() ? topology_->epoch() : -1;
    next.assignment_settings = assignment_settings(settings_);
    const bool topics_changed = next.metadata_hash != current.metadata_hash ||
                                next.validated_topology_epoch != current.validated_topology_epoch;
    if (!member_changed && !topics_changed && next.assignment_settings == current.assignment_settings)
        return current.epoch;
    ++next.epoch;
    turn_.out.records.push_back(write_epoch(group_id_, next));
    if (layout().problem && (topics_changed || group_.is_empty()))
        turn_.out.note("group {} is not ready: {}", group_id_, layout().problem->detail);
    return next.epoch;
}

Destination MemberUpdate::update_target(std::int32_t epoch) {
    static const Tasks nothing;
    const TimerKey initial_delay = timer_key(TimerKey::Kind::initial_delay, group_id_);
    if (group_.is_empty() && settings_.initial_delay_ms > 0 && !turn_.timers.is_set(initial_delay))
        turn_.set_timer(initial_delay, settings_.initial_delay_ms);
    const Tasks* target = previous_target();
    const Destination present{group_.target_epoch(), target == nullptr ? nothing : *target};
    if (group_.target_epoch() >= epoch) return present;
    if (turn_.timers.is_set(initial_delay)) {
        delay_ = "The group waits for more members (streams.initial.rebalance.delay.ms).";
        return present;
    }
    const std::int64_t last_ms = group_.target_computed_at().value();
    const std::int64_t now_ms = turn_.context.wall_time.value();
    // The clock of an earlier coordinator may have been ahead.
    if (last_ms != 0 && now_ms >= last_ms && now_ms - last_ms < settings_.assignment_interval_ms) {
        delay_ = "The last assignment is too recent (streams.assignment.interval.ms).";
        return present;
    }
    assign(epoch);
    return {epoch, new_target_};
}

void MemberUpdate::assign(std::int32_t epoch) {
    std::map<std::string_view, Candidate> by_id;
    for (const auto& [id, member] : group_.members())
        if (id != replaced_) by_id[id] = {.process_id = member.metadata.process_id, .previous = group_.target_of(id)};
    by_id[member_id_] = {.process_id = after_.metadata.process_id, .previous = previous_target()};
    std::vector<Candidate> candidates;
    for (auto& [id, candidate] : by_id) {
        const auto offsets = group_.soft().task_offsets.find(id);
        if (offsets != group_.soft().task_offsets.end()) candidate.local_state = &offsets->second.positions;
        candidates.push_back(candidate);
    }
    std::vector<SubtopologyTasks> subtopologies;
    if (layout().is_ready())
        for (const auto& [id, count] : layout().task_counts)
            subtopologies.push_back({id, count, !topology_->by_id().at(id)->state_changelog_topics.empty()});

    std::vector<Tasks> targets = assign_sticky(subtopologies, candidates, settings_.standby_replicas);
    auto target = targets.begin();
    for (const auto& [id, candidate] : by_id) {
        if (candidate.previous == nullptr || *candidate.previous != *target)
            turn_.out.records.push_back(write_target(group_id_, id, *target));
        if (id == member_id_) new_target_ = std::move(*target);
        ++target;
    }
    turn_.out.records.push_back(write_target_epoch(group_id_, epoch, turn_.context.wall_time));
    // A large group needs several batches. The target counts from the last record on.
    turn_.out.is_atomic = false;
    if (layout().is_ready())
        turn_.out.note("group {}: the assignor '{}' has assigned epoch {}, members: {}", group_id_,
                       sticky_assignor_name, epoch, by_id.size());
}

}  // namespace moldau::coordinator::streams
