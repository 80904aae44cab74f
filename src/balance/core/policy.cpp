#include "core/policy.h"

#include <algorithm>

#include "core/criteria.h"

namespace moldau::balance {

using client::TopicPartition;

namespace {

/// Missing replicas matter more than the margin of a disk.
constexpr std::int64_t emergency_disk_percent = 95;
/// A move delays the records of its partition for up to half a second. Pauses in proportion to the moved traffic keep
/// the share of delayed records small. They add at most so many intervals to a plan.
constexpr double intervals_for_all_traffic = 8;
constexpr runtime::Duration least_stall = std::chrono::minutes(1);

bool names_broker(const std::vector<NodeId>& brokers, NodeId id) {
    return std::ranges::count(brokers, id) > 0;
}

client::BrokerIds all_but(client::BrokerIds brokers, const client::BrokerIds& others) {
    std::erase_if(brokers, [&others](NodeId id) { return names_broker(others, id); });
    return brokers;
}

bool names_any(const std::vector<NodeId>& brokers, const std::set<NodeId>& ids) {
    return std::ranges::find_first_of(brokers, ids) != brokers.end();
}

/// Returns whether a cancellation would leave the committed records on one broker, although another of the former
/// replicas can still get them.
bool needs_added_replicas(const metadata::Partition& partition, const std::set<NodeId>& lost) {
    std::size_t kept = 0;
    std::size_t dropped = 0;
    bool can_gain = false;
    for (const NodeId id : partition.replicas) {
        const bool is_added = names_broker(partition.adding_replicas, id);
        if (names_broker(partition.isr, id) || names_broker(partition.elr, id)) {
            ++(is_added ? dropped : kept);
        } else if (!is_added && !lost.contains(id)) {
            can_gain = true;
        }
    }
    return kept < 2 && dropped > 0 && can_gain;
}

CopiedBytes copied_bytes_of(const client::Moves& moves, const client::Disks& disks) {
    CopiedBytes copied;
    for (const auto& [name, move] : moves) {
        std::int64_t& bytes = copied[name];
        for (const NodeId id : move.added())
            if (disks.contains(id))
                for (const client::Disk& disk : disks.at(id))
                    bytes += disk.replicas.contains(name) ? disk.replicas.at(name) : 0;
    }
    return copied;
}

}  // namespace

/// The result of one pass over the image.
struct Policy::Partitions {
    client::Moves running;             ///< without those that have no leader: they can neither end nor be cancelled
    client::TopicPartitionSet needed;  ///< those of them that must not be cancelled now
    client::TopicPartitionSet misled;  ///< a few whose preferred leader is in sync and does not lead
    std::string lagging;               ///< names a replica that is drained, or neither in sync nor lost
    bool needs_repair = false;
    std::set<NodeId> drained;

    Partitions(const metadata::Image& image, const std::set<NodeId>& lost, std::size_t max_misled)
        : drained(metadata::drained_brokers(image)) {
        for (const auto& [topic, state] : image.topics_by_name)
            for (const auto& [index, partition] : state->partitions)
                add({topic, index.value()}, partition, lost, max_misled);
    }

    void add(const TopicPartition& name, const metadata::Partition& partition, const std::set<NodeId>& lost,
             std::size_t max_misled) {
        const std::vector<NodeId>& replicas = partition.replicas;
        if (partition.leader == no_node) return;
        if (!partition.adding_replicas.empty() || !partition.removing_replicas.empty())
            running[name] = {all_but(replicas, partition.adding_replicas),
                             all_but(replicas, partition.removing_replicas)};
        if (!partition.adding_replicas.empty() && needs_added_replicas(partition, lost)) needed.insert(name);
        needs_repair = needs_repair || names_any(replicas, lost);
        if (partition.leader != replicas.front() && names_broker(partition.isr, replicas.front()) &&
            !drained.contains(replicas.front()) && misled.size() < max_misled)
            misled.insert(name);
        for (const NodeId id : replicas) {
            if (lagging.empty() && drained.contains(id)) lagging = fmt::format("broker {} is drained", id);
            if (lagging.empty() && !names_broker(partition.isr, id) && !lost.contains(id))
                lagging = fmt::format("broker {} is not in sync for {}", id, to_text(name));
        }
    }
};

Step Policy::next(const metadata::Image& image, const std::optional<Survey>& survey, const Settings& settings,
                  runtime::TimePoint now) {
    settings_ = settings;
    now_ = now;
    membership_.observe(image, now);
    lost_ = membership_.lost(settings, now);
    if (survey) {
        traffic_.add(survey->traffic, now, settings.settle_time);
        const std::vector<client::DiskMove> disk_moves = running_disk_moves(survey->disks);
        has_disk_moves_ = !disk_moves.empty();
        for (const client::DiskMove& move : disk_moves) unloaded_at_[move.broker] = now;
        note_full_brokers(*survey);
    }
    const Partitions partitions(image, lost_, settings.max_moves);
    if (survey) {
        const CopiedBytes copied = copied_bytes_of(partitions.running, survey->disks);
        if (std::exchange(copied_bytes_, copied) != copied) advanced_at_ = now;
    }
    Step step = decide(image, partitions, survey);

    // A throttle also counts the new records of a moving partition, once for each follower.
    step.bytes_per_second = settings.bytes_per_second;
    step.is_copying = has_disk_moves_;
    for (const auto& [name, move] : client::with_running(step.started.moves, partitions.running)) {
        for (const NodeId id : all_but(move.from, move.to)) unloaded_at_[id] = now;
        if (move.added().empty()) continue;
        const auto followers = static_cast<double>(move.from.size() + move.added().size() - 1);
        step.bytes_per_second += static_cast<std::int64_t>(traffic_.of(name).written * followers);
        step.is_copying = true;
    }
    for (const client::DiskMove& move : step.started.disk_moves) unloaded_at_[move.broker] = now;
    if (step.is_copying) copied_at_ = now;
    return step;
}

// The first moves make a little room. The relief goes on while the broker stays fenced, or it would soon be full again.
void Policy::note_full_brokers(const Survey& survey) {
    std::set<NodeId> full;
    for (const auto& [id, disks] : survey.disks)
        if (std::ranges::any_of(disks, &client::Disk::is_full)) full.insert(id);
    for (const auto& [id, disks] : survey.fenced_disks)
        if (full_.contains(id) || std::ranges::any_of(disks, &client::Disk::is_full)) full.insert(id);
    std::erase_if(full, [this](NodeId id) { return lost_.contains(id); });
    if (!std::ranges::includes(full_, full)) plan_ = {};
    full_ = std::move(full);
}

Step Policy::decide(const metadata::Image& image, const Partitions& partitions, const std::optional<Survey>& survey) {
    const std::string unrest = membership_.unrest(settings_, now_);
    if (!settings_.is_enabled || settings_.is_paused || (!unrest.empty() && full_.empty())) {
        plan_ = {};
        if (!settings_.is_enabled) return {State::off};
        return settings_.is_paused ? Step{State::paused} : Step{State::waiting, unrest};
    }
    if (std::exchange(planned_brokers_, membership_.running()) != membership_.running()) {
        plan_ = {};
        resting_replicas_.clear();
        resting_leaders_.clear();
        departures_.clear();
    }
    if (!partitions.running.empty() || has_disk_moves_) return watch_moves(partitions);
    if (!partitions.misled.empty())
        return {.state = State::moving,
                .reason = plan_.reason.empty() ? "some preferred replicas do not lead" : plan_.reason,
                .elections = partitions.misled};
    if (plan_.is_empty()) {
        if (!survey) return {.state = State::moving, .reason = plan_.reason, .needs_survey = true};
        Step idle = make_plan(image, partitions, *survey);
        if (plan_.is_empty()) {
            plan_ = {};
            return idle;
        }
    }
    if (plan_.cause > Cause::full_disk && !partitions.lagging.empty()) {
        plan_ = {};
        return {State::waiting, partitions.lagging};
    }
    if (now_ < next_batch_at_ && full_.empty()) return {State::moving, plan_.reason};
    return {State::moving, plan_.reason, take_batch(image)};
}

Step Policy::watch_moves(const Partitions& partitions) {
    Step step{State::moving, plan_.reason.empty() ? "moves are running" : plan_.reason};
    const bool is_stuck =
        !copied_bytes_.empty() && !partitions.running.empty() &&
        now_ - advanced_at_ > std::max({2 * settings_.settle_time, 2 * settings_.interval, least_stall});
    if (is_stuck) {
        plan_ = {};
        step = {State::blocked,
                fmt::format("the move of {} copies nothing; the log of its new broker may name the cause. To end the "
                            "move, run 'moldau balancer pause' and 'moldau partition cancel --all'",
                            to_text(partitions.running.begin()->first))};
    }
    for (const auto& [name, move] : partitions.running) {
        const bool is_in_the_way = names_any(move.added(), lost_) || names_any(move.added(), full_) ||
                                   (is_stuck && (partitions.needs_repair || !full_.empty()));
        if (is_in_the_way && !partitions.needed.contains(name)) step.cancelled[name] = move;
        if (is_stuck) stuck_[name] = now_;
    }
    return step;
}

Step Policy::make_plan(const metadata::Image& image, const Partitions& partitions, const Survey& survey) {
    const client::Disks& disks = survey.disks;
    if (!std::ranges::all_of(planned_brokers_, [&disks](NodeId id) { return disks.contains(id); }))
        return {State::waiting, "not all brokers have reported their disks"};
    rest_arrived_replicas(disks);
    std::string obstacle;
    if (!full_.empty()) {
        Step relief = plan_for_full_brokers(image, survey);
        if (relief.state != State::blocked || !membership_.unrest(settings_, now_).empty()) return relief;
        obstacle = std::move(relief.reason);
    }
    const auto adopt = [&](Plan plan) {
        if (obstacle.empty()) obstacle = plan.reason;
        plan_ = std::move(plan);
        return !plan_.is_empty();
    };
    client::Layout layout = layout_of(image, disks, target_percent(), Room::of_fullest_disk);
    if (!lost_.empty()) {
        Plan plan = replace_lost(layout, lost_);
        if (plan.is_empty())
            plan = replace_lost(layout_of(image, disks, emergency_disk_percent, Room::of_all_disks), lost_);
        if (adopt(std::move(plan))) return {};
    }

    std::erase_if(layout.partitions, [this](const auto& each) { return names_any(each.replicas, lost_); });
    const client::TopicPartitionSet pinned = pinned_by(resting_replicas_);
    if (adopt(relieve_disks(layout, disks, settings_.disk_percent, pinned))) {
        // Brokers delete the files of a moved replica with a delay.
        if (copied_at_ && now_ - *copied_at_ < settings_.settle_time + settings_.delete_delay) plan_ = {};
        return {State::waiting, "a disk is full, but the last moves may still free space"};
    }
    if (!full_.empty()) return {State::blocked, obstacle};
    if (adopt(plan_for_replicas(layout, pinned)) || adopt(even_leaders(layout)) || adopt(plan_for_traffic(layout)))
        return {};
    return obstacle.empty() ? judge(image, partitions, disks) : Step{State::blocked, obstacle};
}

// Producers of such a broker have lost a replica or cannot write at all, so it waits for no quiet time and no rest.
Step Policy::plan_for_full_brokers(const metadata::Image& image, const Survey& survey) {
    client::Disks full;
    for (const NodeId id : full_) {
        const auto unloaded = unloaded_at_.find(id);
        if (unloaded == unloaded_at_.end() || now_ - unloaded->second >= settings_.delete_delay + settings_.interval)
            full[id] = (survey.disks.contains(id) ? survey.disks : survey.fenced_disks).at(id);
    }
    for (const std::int64_t percent : {target_percent(), settings_.disk_percent}) {
        client::Layout layout = layout_of(image, survey.disks, percent, Room::of_fullest_disk);
        const auto is_gone = [&](NodeId id) { return lost_.contains(id) || !layout.brokers.contains(id); };
        std::erase_if(layout.partitions, [&](const auto& each) { return std::ranges::any_of(each.replicas, is_gone); });
        plan_ = relieve_disks(layout, full, settings_.disk_percent, pinned_by(stuck_));
        if (plan_.is_empty() && !stuck_.empty())
            plan_ = relieve_disks(std::move(layout), full, settings_.disk_percent, {});
        if (!plan_.is_empty()) return {};
    }
    if (!plan_.reason.empty()) return {State::blocked, plan_.reason};
    for (const auto& [id, disks] : full)
        if (const auto disk = std::ranges::find_if(disks, &client::Disk::is_full); disk != disks.end())
            return {State::blocked,
                    fmt::format("{} of broker {} is full, but moldau.balance.disk.percent={} allows that", disk->path,
                                id, settings_.disk_percent)};
    return {State::waiting, fmt::format("broker {} was full, and is getting room again", *full_.begin())};
}

std::int64_t Policy::target_percent() const {
    return settings_.disk_percent == 100 ? 100 : settings_.disk_percent - 2 * disk_margin_percent;
}

Step Policy::judge(const metadata::Image& image, const Partitions& partitions, const client::Disks& disks) {
    client::TopicPartitionSet resting = pinned_by(resting_replicas_);
    for (const auto& [replica, time] : departures_) resting.insert(replica.first);
    const client::Layout layout = layout_of(image, disks, target_percent(), Room::of_fullest_disk);
    if (const auto found = find_imbalance(layout, disks, lost_, resting, {settings_.disk_percent, target_percent()}))
        return {found->is_blocked ? State::blocked : State::waiting, found->reason};
    return partitions.lagging.empty() ? Step{State::balanced} : Step{State::waiting, partitions.lagging};
}

// Racks or disks may need several plans. A later one must not take an earlier one back.
Plan Policy::plan_for_replicas(const client::Layout& layout, client::TopicPartitionSet pinned) {
    std::erase_if(departures_, [this](const auto& each) { return now_ - each.second >= rest_time; });
    Plan plan = even_replicas(layout, pinned);
    const auto returns = [this](const auto& move) {
        return std::ranges::any_of(move.second.added(),
                                   [&](NodeId id) { return departures_.contains({move.first, id}); });
    };
    if (std::ranges::none_of(plan.moves, returns)) return plan;
    for (const auto& [replica, time] : departures_) pinned.insert(replica.first);
    return even_replicas(layout, pinned);
}

// A consumer that reads a backlog must not move leaders.
Plan Policy::plan_for_traffic(const client::Layout& layout) {
    uneven_since_ = traffic_.is_uneven(layout) ? std::optional(uneven_since_.value_or(now_)) : std::nullopt;
    if (!uneven_since_ || now_ - *uneven_since_ < 3 * settings_.settle_time) return {};
    client::TopicPartitionSet pinned = pinned_by(resting_leaders_);
    for (const client::LayoutPartition& partition : layout.partitions)
        if (!partition.has_leader) pinned.insert(partition.name);
    client::Moves moves = traffic_.spread_leaders(layout, pinned);
    if (moves.empty()) return {};
    return {Cause::traffic, "the leaders of one broker have much more traffic than the mean", std::move(moves)};
}

client::TopicPartitionSet Policy::pinned_by(RestingSince& resting) const {
    std::erase_if(resting, [this](const auto& each) { return now_ - each.second >= rest_time; });
    client::TopicPartitionSet names;
    for (const auto& [name, since] : resting) names.insert(name);
    return names;
}

Plan Policy::take_batch(const metadata::Image& image) {
    Plan batch{plan_.cause, plan_.reason};
    for (; !plan_.disk_moves.empty() && batch.disk_moves.size() < settings_.max_moves; plan_.disk_moves.pop_back()) {
        reliefs_.push_back(batch.disk_moves.emplace_back(plan_.disk_moves.back()));
        has_disk_moves_ = true;
    }
    // The next plan has them again.
    const client::TopicPartitionSet stuck = pinned_by(stuck_);
    const auto was_stuck = [&stuck](const auto& move) { return stuck.contains(move.first); };
    if (!std::ranges::all_of(plan_.moves, was_stuck)) std::erase_if(plan_.moves, was_stuck);
    while (!plan_.moves.empty() && batch.moves.size() + batch.disk_moves.size() < settings_.max_moves) {
        auto move = plan_.moves.extract(plan_.moves.begin());
        const metadata::Partition* partition = find_partition(image, move.key());
        if (partition == nullptr || partition->leader == no_node || partition->replicas != move.mapped().from) continue;
        if (plan_.cause == Cause::traffic) resting_leaders_[move.key()] = now_;
        if (plan_.cause == Cause::full_disk)
            for (const NodeId broker : move.mapped().added()) reliefs_.push_back({move.key(), broker, "", ""});
        if (plan_.cause == Cause::racks || plan_.cause == Cause::replicas)
            for (const NodeId broker : all_but(move.mapped().from, move.mapped().to))
                departures_[{move.key(), broker}] = now_;
        batch.moves.insert(std::move(move));
    }
    const auto pause = intervals_for_all_traffic * traffic_.written_share(batch.moves) * settings_.interval;
    next_batch_at_ = now_ + std::chrono::duration_cast<runtime::Duration>(pause);
    return batch;
}

// A move that has failed or was cancelled must be tried again, because its disk is still full.
void Policy::rest_arrived_replicas(const client::Disks& disks) {
    for (const client::DiskMove& move : std::exchange(reliefs_, {})) {
        if (!disks.contains(move.broker)) continue;
        for (const client::Disk& disk : disks.at(move.broker))
            if ((move.to.empty() || disk.path == move.to) && disk.replicas.contains(move.name))
                resting_replicas_[move.name] = now_;
    }
}

}  // namespace moldau::balance
