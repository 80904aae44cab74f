#include "copier.h"

#include <algorithm>

#include <moldau/base/log.h>

#include "fetch/link.h"

namespace moldau::mirror {

using namespace std::chrono_literals;
using runtime::Task;

namespace {

/// A stopped partition is compared again, because the cause may have been outdated metadata, or be repaired.
constexpr runtime::Duration pause_when_stopped = 5s;
/// Elections at the source cause fewer.
constexpr unsigned quiet_failures = 6;
constexpr runtime::Duration log_interval = 5min;

}  // namespace

Copier::Copier(std::string name, node::Node& node, Sessions& sessions, runtime::Transport& local, runtime::Gate& tasks,
               std::shared_ptr<MirrorTraffic> traffic)
    : name_(std::move(name)),
      node_(node),
      sessions_(sessions),
      local_(local),
      tasks_(tasks),
      traffic_(std::move(traffic)),
      changed_(sessions.shard()) {}

void Copier::update(const metadata::MirrorSettings& settings, std::map<client::TopicPartition, Wanted> wanted) {
    const bool has_moved = settings.bootstrap_servers != settings_.bootstrap_servers ||
                           settings.source_cluster_id != settings_.source_cluster_id ||
                           settings.connections != settings_.connections;
    settings_ = settings;
    if (has_moved) close_links();
    std::map<client::TopicPartition, CopyPtr> before = std::exchange(copies_, {});
    for (auto& [name, each] : wanted) {
        const auto known = before.find(name);
        CopyPtr copy = known == before.end() ? nullptr : known->second;
        if (copy && copy->partition == each.partition && copy->epoch == each.epoch) {
            if (copy->topic.source_epoch != each.topic.source_epoch) copy->retry_at = {};
            copy->topic = std::move(each.topic);
            before.erase(known);
        } else {
            const Lag lag = copy ? copy->lag : Lag(shard().now());
            copy = std::make_shared<Copy>(name, std::move(each.partition), each.epoch, std::move(each.topic), lag);
        }
        copy->guards = each.guards;
        copies_.emplace_hint(copies_.end(), name, std::move(copy));
    }
    for (const auto& [name, obsolete] : before) obsolete->partition = nullptr;
    changed_.notify_all();
    if (!std::exchange(is_running_, true)) runtime::spawn(shard(), run(shared_from_this(), tasks_.enter()));
}

void Copier::close_links() {
    for (const auto& [key, each] : std::exchange(links_, {}))
        if (const auto link = each.lock()) link->close();
    if (source_) std::exchange(source_, nullptr)->close();
}

void Copier::close() {
    is_closed_ = true;
    for (const auto& [name, copy] : std::exchange(copies_, {})) copy->partition = nullptr;
    close_links();
    changed_.notify_all();
}

Copy* Copier::find(const client::TopicPartition& name) const {
    const auto found = copies_.find(name);
    return found == copies_.end() ? nullptr : found->second.get();
}

Task<Outcome<SessionPtr>> Copier::connect(std::optional<runtime::Endpoint> broker) {
    return sessions_.open_source(name_, settings_, std::move(broker));
}

Task<void> Copier::run(std::shared_ptr<Copier> /*self*/, runtime::Gate::Hold hold) {
    while (hold && !is_closed_) {
        std::vector<CopyPtr> due;
        runtime::TimePoint next = runtime::never;
        for (const auto& [name, copy] : copies_) {
            if (copy->is_lent) continue;
            // Partitions that fail at nearly the same time share one request.
            if (copy->retry_at <= shard().now() + first_pause / 2) due.push_back(copy);
            next = std::min(next, copy->retry_at);
        }
        if (due.empty()) {
            co_await changed_.wait(next);
        } else {
            co_await route(std::move(due));
        }
    }
}

Task<Outcome<>> Copier::refresh(std::vector<std::string> topics) {
    if (!source_) {
        MOLDAU_CO_TRY(opened, co_await sessions_.open_source(name_, settings_));
        source_ = std::move(opened);
    }
    const SessionPtr source = source_;
    Outcome<> refreshed = co_await refresh_source(*source, settings_.source_cluster_id, std::move(topics));
    if (refreshed && source != source_) co_return client::failed(client::FailureKind::other, "the mirror has changed");
    if (!refreshed) source_ = nullptr;
    co_return refreshed;
}

Task<void> Copier::route(std::vector<CopyPtr> due) {
    std::vector<std::string> topics;
    for (const CopyPtr& copy : due)
        if (topics.empty() || topics.back() != copy->name.topic) topics.push_back(copy->name.topic);
    const Outcome<> refreshed = co_await refresh(std::move(topics));
    for (const CopyPtr& copy : due) {
        if (!refreshed) {
            give_back(copy, MirrorPhase::waiting, refreshed.error().message);
        } else if (!copy->is_current()) {
            give_back(copy, MirrorPhase::waiting, "");
        } else {
            lend(copy);
        }
    }
}

void Copier::lend(const CopyPtr& copy) {
    if (!copy->topic.source_epoch)
        return give_back(copy, MirrorPhase::waiting, "the source's topic is not checked yet");
    const client::TopicInfo* topic = source_->topic(copy->name.topic);
    if (std::string obstacle = obstacle_at_source(topic, copy->topic); !obstacle.empty())
        return give_back(copy, MirrorPhase::stopped, std::move(obstacle));
    const auto partition = topic->partitions.find(copy->name.partition);
    if (partition == topic->partitions.end())
        return give_back(copy, MirrorPhase::stopped, "the source lacks this partition; add partitions there");
    const auto leader = source_->cluster().brokers.find(partition->second.leader);
    if (leader == source_->cluster().brokers.end())
        return give_back(copy, MirrorPhase::waiting, "the partition has no leader at the source");
    const LeaderEpoch source_epoch = partition->second.leader_epoch;
    if (source_epoch < LeaderEpoch(0))
        return give_back(copy, MirrorPhase::stopped, "the source names no leader epochs; it needs Kafka 2.4 or later");
    if (source_epoch >= copy->epoch)
        return give_back(copy, MirrorPhase::waiting,
                         "it waits until the mirror has raised the leader epoch above the source's");
    copy->source_id = topic->id;
    copy->source_epoch = source_epoch;
    copy->is_lent = true;
    copy->is_compared = false;
    copy->cleared_end = no_offset;
    const auto lane = std::hash<std::string>()(copy->name.topic) + static_cast<std::size_t>(copy->name.partition);
    const LinkKey key{leader->second.endpoint, lane % static_cast<std::size_t>(settings_.connections)};
    std::erase_if(links_, [](const auto& each) { return each.second.expired(); });
    std::shared_ptr<Link> link = links_[key].lock();
    if (!link || link->is_closed()) {
        links_[key] = link = std::make_shared<Link>(shared_from_this(), key.first);
        runtime::spawn(shard(), link->run(link, tasks_.enter()));
    }
    link->add(copy);
}

void Copier::give_back(const CopyPtr& copy, MirrorPhase phase, std::string problem) {
    const bool needs_operator = phase == MirrorPhase::diverged || phase == MirrorPhase::stopped;
    const runtime::Duration pause = copy->retries.next();
    ++copy->failures;
    copy->retry_at = shard().now() + (needs_operator ? pause_when_stopped : pause);
    copy->is_lent = false;
    copy->phase = phase;
    copy->problem = std::move(problem);
    if (copy->partition && !copy->problem.empty() && (needs_operator || copy->failures > quiet_failures))
        log_problem(*copy);
    changed_.notify_all();
}

// One cause often stops all partitions.
void Copier::log_problem(const Copy& copy) {
    const runtime::TimePoint now = shard().now();
    std::erase_if(logged_at_, [now](const auto& each) { return now - each.second >= log_interval; });
    constexpr std::size_t max_lines = 20;
    if (logged_at_.size() < max_lines && logged_at_.try_emplace(copy.problem, now).second)
        log::warn("mirror {}: {}-{} is not copied: {}", name_, copy.name.topic, copy.name.partition, copy.problem);
}

void Copier::truncate(const CopyPtr& copy, Offset end, std::string reason) {
    // Only a restore removes records that the source lacks. Otherwise the log restarts after its end.
    MOLDAU_ASSERT(copy->topic.state == metadata::MirrorState::restoring || end > copy->partition->log().log_end());
    copy->phase = MirrorPhase::waiting;
    truncations_.emplace_back(copy, node::MirrorTruncation{copy->partition, copy->epoch, end, std::move(reason)});
    if (!std::exchange(is_truncating_, true))
        runtime::spawn(shard(), run_truncations(shared_from_this(), tasks_.enter()));
}

Task<void> Copier::run_truncations(std::shared_ptr<Copier> /*self*/, runtime::Gate::Hold hold) {
    while (hold && !truncations_.empty()) {
        const auto batch = std::exchange(truncations_, {});
        std::vector<node::MirrorTruncation> truncations;
        truncations.reserve(batch.size());
        for (const auto& [copy, truncation] : batch) truncations.push_back(truncation);
        co_await node_.truncate_mirrors(shard(), std::move(truncations));
        for (const auto& [copy, truncation] : batch) {
            if (truncation.partition->copying.has_unsaved_tail()) {
                give_back(copy, MirrorPhase::stopped, "the diverged records cannot be saved; see the broker's log");
            } else {
                give_back(copy, MirrorPhase::waiting, "");
            }
        }
    }
    is_truncating_ = false;
}

}  // namespace moldau::mirror
