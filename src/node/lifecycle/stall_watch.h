#pragma once
// Finds directories and shards that make no progress. Owned by the node. A hung disk blocks any thread that writes to
// it, so the first shard, the control thread and the main thread check. Thread-safe.

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <moldau/runtime/disk_activity.h>
#include <moldau/runtime/guarded.h>
#include <moldau/runtime/world.h>

namespace moldau::node {

class StallWatch : public std::enable_shared_from_this<StallWatch> {
 public:
    static constexpr runtime::Duration check_interval = std::chrono::milliseconds(500);

    /// `timeout`: moldau.disk.timeout.ms; zero finds no stall. `on_probe` runs on each shard after each check.
    /// Requires: no other thread uses the disk.
    StallWatch(const runtime::World& world, std::span<const std::string> directories, runtime::Duration timeout,
               std::function<void(runtime::Shard&)> on_probe);

    /// Checks the progress, unless that was done a moment ago, and logs changes. Returns is_stalled().
    bool check(runtime::TimePoint now);
    bool is_stalled() const { return is_stalled_; }
    /// Returns what hangs; an empty text if nothing does.
    std::string reason() const;

 private:
    struct Directory {
        std::string path;
        std::shared_ptr<runtime::DiskActivity> activity;
        runtime::Duration stalled_for{};
    };
    struct Probe {
        runtime::Shard* shard = nullptr;
        std::atomic<bool> is_queued = false;
        runtime::Duration stalled_for{};
    };

    struct State {
        std::vector<Directory> directories;
        std::vector<Probe> probes;
        runtime::TimePoint checked_at;
        std::string reason;
    };

    void measure(State& state, runtime::TimePoint now);
    void send(Probe& probe);
    std::string find_reason(const State& state) const;

    const runtime::Duration timeout_;
    const std::function<void(runtime::Shard&)> on_probe_;
    std::atomic<bool> is_stalled_ = false;
    runtime::Guarded<State> state_;
};

}  // namespace moldau::node
