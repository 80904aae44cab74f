#include "stall_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>

namespace moldau::node {

StallWatch::StallWatch(const runtime::World& world, std::span<const std::string> directories, runtime::Duration timeout,
                       std::function<void(runtime::Shard&)> on_probe)
    : timeout_(timeout), on_probe_(std::move(on_probe)), probes_(world.shards.size()) {
    for (const std::string& path : directories) {
        directories_.push_back({.path = path, .activity = std::make_shared<runtime::DiskActivity>()});
        world.disk.watch(path, directories_.back().activity);
    }
    for (std::size_t i = 0; i < probes_.size(); ++i) probes_[i].shard = world.shards[i];
}

bool StallWatch::check(runtime::TimePoint now) {
    const std::scoped_lock lock(mutex_);
    if (now - checked_at_ < check_interval / 2) return is_stalled_;
    // A pause of the whole process says nothing about its disks.
    const runtime::Duration elapsed = std::min(now - std::exchange(checked_at_, now), 2 * check_interval);
    for (Directory& directory : directories_)
        directory.stalled_for = directory.activity->has_advanced() ? runtime::Duration{} : directory.stalled_for + elapsed;
    for (Probe& probe : probes_) {
        const bool is_queued = probe.is_queued.exchange(true);
        probe.stalled_for = is_queued ? probe.stalled_for + elapsed : runtime::Duration{};
        if (!is_queued) send(probe);
    }
    std::string reason = find_reason();
    if (reason == reason_) return is_stalled_;
    if (reason.empty()) {
        log::info("the disks and threads of this node work again");
    } else {
        log::error("{}; other brokers lead in place of this one until that ends (moldau.disk.timeout.ms)", reason);
    }
    reason_ = std::move(reason);
    is_stalled_ = !reason_.empty();
    return is_stalled_;
}

void StallWatch::send(Probe& probe) {
    probe.shard->post([watch = weak_from_this(), &probe] {
        const auto self = watch.lock();
        if (!self) return;
        probe.is_queued = false;
        self->on_probe_(*probe.shard);
    });
}

std::string StallWatch::find_reason() const {
    if (timeout_ == runtime::Duration{}) return "";
    const bool has_stalled_shard =
        std::ranges::any_of(probes_, [this](const Probe& probe) { return probe.stalled_for >= timeout_; });
    // A shard that waits for a disk may be found a check earlier than the disk.
    const runtime::Duration limit = has_stalled_shard ? timeout_ / 2 : timeout_;
    for (const Directory& directory : directories_)
        if (directory.stalled_for >= limit) return fmt::format("the disk of {} hangs", directory.path);
    return has_stalled_shard ? "a thread that serves partitions hangs" : "";
}

std::string StallWatch::reason() const {
    const std::scoped_lock lock(mutex_);
    return reason_;
}

}  // namespace moldau::node
