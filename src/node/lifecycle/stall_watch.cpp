#include "stall_watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>

namespace moldau::node {

StallWatch::StallWatch(const runtime::World& world, std::span<const std::string> directories, runtime::Duration timeout,
                       std::function<void(runtime::Shard&)> on_probe)
    : timeout_(timeout), on_probe_(std::move(on_probe)) {
    state_.with([&](State& state) {
        for (const std::string& path : directories) {
            state.directories.push_back({.path = path, .activity = std::make_shared<runtime::DiskActivity>()});
            world.disk.watch(path, state.directories.back().activity);
        }
        state.probes = std::vector<Probe>(world.shards.size());
        for (std::size_t i = 0; i < state.probes.size(); ++i) state.probes[i].shard = world.shards[i];
    });
}

bool StallWatch::check(runtime::TimePoint now) {
    const std::optional<std::string> change = state_.with([&](State& state) -> std::optional<std::string> {
        if (now - state.checked_at < check_interval / 2) return std::nullopt;
        measure(state, now);
        std::string reason = find_reason(state);
        is_stalled_ = !reason.empty();
        if (std::exchange(state.reason, reason) == reason) return std::nullopt;
        return reason;
    });
    // Outside the lock, because the log may be on the disk that hangs.
    if (change && change->empty()) log::info("the disks and threads of this node work again");
    if (change && !change->empty())
        log::error("{}; other brokers lead in place of this one until that ends (moldau.disk.timeout.ms)", *change);
    return is_stalled_;
}

void StallWatch::measure(State& state, runtime::TimePoint now) {
    // A pause of the whole process says nothing about its disks.
    const runtime::Duration elapsed = std::min(now - std::exchange(state.checked_at, now), 2 * check_interval);
    for (Directory& directory : state.directories)
        directory.stalled_for =
            directory.activity->has_advanced() ? runtime::Duration{} : directory.stalled_for + elapsed;
    for (Probe& probe : state.probes) {
        const bool is_queued = probe.is_queued.exchange(true);
        probe.stalled_for = is_queued ? probe.stalled_for + elapsed : runtime::Duration{};
        if (!is_queued) send(probe);
    }
}

void StallWatch::send(Probe& probe) {
    probe.shard->post([watch = weak_from_this(), &probe] {
        const auto self = watch.lock();
        if (!self) return;
        probe.is_queued = false;
        self->on_probe_(*probe.shard);
    });
}

std::string StallWatch::find_reason(const State& state) const {
    if (timeout_ == runtime::Duration{}) return "";
    const bool has_stalled_shard =
        std::ranges::any_of(state.probes, [this](const Probe& probe) { return probe.stalled_for >= timeout_; });
    // A shard that waits for a disk may be found a check earlier than the disk.
    const runtime::Duration limit = has_stalled_shard ? timeout_ / 2 : timeout_;
    for (const Directory& directory : state.directories)
        if (directory.stalled_for >= limit) return fmt::format("the disk of {} hangs", directory.path);
    return has_stalled_shard ? "a thread that serves partitions hangs" : "";
}

std::string StallWatch::reason() const {
    return is_stalled_ ? state_.with([](const State& state) { return state.reason; }) : std::string();
}

}  // namespace moldau::node
