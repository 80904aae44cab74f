// How a broker finds that it is stalled or cut off, and stops acting as a leader then.

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>
#include <moldau/node/brokers.h>

#include "life.h"

namespace moldau::node {

using runtime::Task;

std::shared_ptr<StallWatch> Node::Life::make_stall_watch() {
    const metadata::Image no_image;
    const metadata::ConfigView settings(no_image, options_.id, options_.file);
    const std::int64_t timeout_ms = metadata::parse_integer(settings.broker_value("moldau.disk.timeout.ms").value());
    return std::make_shared<StallWatch>(world_, options_.directories(), runtime::duration_of_ms(timeout_ms),
                                        [this](runtime::Shard& shard) { check_contact(shard); });
}

void Node::Life::begin_watching() {
    runtime::spawn(shard_, watch_standing(tasks_.enter()));
    stall_reporter_ =
        std::make_unique<StallReporter>(world_.transport, control_shard_, control_, *stalls_, options_.id);
    control_shard_.post([this, epoch = lifecycle_->epoch()] { stall_reporter_->start(epoch); });
}

Task<void> Node::Life::watch_standing(runtime::Gate::Hold hold) {
    bool was_stalled = false;
    bool had_lease = true;
    bool was_cut_off = false;
    while (hold && !stopping_ && !failure_) {
        const runtime::TimePoint next = runtime::after(shard_.now(), StallWatch::check_interval);
        while (!stopping_ && !failure_ && shard_.now() < next) co_await changed_.wait(next);
        if (stopping_ || failure_) break;
        if (const bool is_stalled = stalls_->check(shard_.now()); std::exchange(was_stalled, is_stalled) != is_stalled)
            hurry_heartbeat();
        const bool has_lease = !lifecycle_->may_be_fenced(shard_.now());
        if (std::exchange(had_lease, has_lease) && !has_lease && views_[shard_.index()].image->brokers.size() > 1)
            log::warn(
                "the lease of this broker has ended: it serves a partition only if the followers confirm that it is "
                "still the leader");
        const std::size_t cut_off = count_cut_off();
        if (std::exchange(was_cut_off, cut_off > 0) == (cut_off > 0)) continue;
        if (cut_off == 0) {
            log::info("this broker is no longer cut off");
        } else {
            log::error(
                "this broker is cut off: neither the controller nor the followers confirm that it still leads, so it "
                "rejects clients of its replicated partitions and groups (moldau.leader.confirmation.enable)");
        }
    }
}

void Node::Life::check_contact(runtime::Shard& shard) {
    std::atomic<std::size_t>& count = cut_off_[shard.index()];
    if (count == 0 && !lifecycle_->may_be_fenced(shard.now())) return;
    std::size_t cut_off = 0;
    // A copy, because the clients that are answered may cause anything.
    const PartitionTable partitions = views_[shard.index()].partitions;
    for (const auto& [key, partition] : partitions) {
        if (&partition->shard() != &shard) continue;
        partition->check_contact();
        cut_off += partition->is_cut_off() ? 1U : 0U;
    }
    count = cut_off;
}

std::size_t Node::Life::count_cut_off() const {
    std::size_t count = 0;
    for (const auto& of_shard : cut_off_) count += of_shard;
    return count;
}

bool Node::Life::steps_aside(const runtime::Shard& shard) const {
    return stalls_->is_stalled() && has_other_active_broker(*views_[shard.index()].image, options_.id);
}

void Node::Life::hurry_heartbeat() {
    is_awaited_ = true;
    changed_.notify_all();
}

Task<bool> Node::Life::confirm_session(runtime::TimePoint since, runtime::TimePoint deadline) {
    const auto is_hopeless = [this] { return stopping_ || failure_ || lifecycle_->may_be_fenced(shard_.now()); };
    if (lifecycle_->renewed_at() < since && !is_hopeless()) hurry_heartbeat();
    while (lifecycle_->renewed_at() < since && !is_hopeless())
        if (!co_await changed_.wait(deadline)) co_return false;
    co_return !is_hopeless();
}

}  // namespace moldau::node
