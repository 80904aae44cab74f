#pragma once
// An object store with all calls, for backups and restores. It has outages, loses objects on request, and remembers
// each backup that was ever written. Owned by the scenario.

#include <map>
#include <memory>
#include <set>
#include <string>

#include <moldau/backup/format.h>
#include <moldau/tiering/manifest.h>

#include "tiered/store.h"
#include "world/sim_shard.h"

namespace moldau::sim {

struct WrittenBackup {
    backup::Backup content;
    Timestamp time;   ///< of its name
    Timestamp began;  ///< its round has read nothing before this time
};

class PlainStore {
 public:
    explicit PlainStore(Simulation& simulation) : simulation_(simulation) {}

    std::shared_ptr<StoreAccess> connect(Incarnation process);

    /// Lets calls fail for that long. A failed write may take effect.
    void fail_for(Duration time, unsigned per_mille);
    bool is_failing() const { return simulation_.now() < fails_until_; }

    /// Hides an object, as a bucket with versions does.
    void lose(const std::string& key);
    /// Returns the lost objects, unless they were written or removed since.
    void put_back() { objects_.merge(lost_); }
    void forget_lost() { lost_.clear(); }

    const std::map<std::string, Bytes>& objects() const { return objects_; }
    /// Includes those that were removed.
    const std::map<backup::BackupName, WrittenBackup>& backups() const { return backups_; }
    /// Includes those that were removed.
    const std::map<tiering::SegmentName, Offset>& segment_ends() const { return segment_ends_; }
    /// The process that has written each segment's manifest.
    const std::map<tiering::SegmentName, Incarnation>& uploaders() const { return uploaders_; }
    bool has_all_objects(const tiering::SegmentName& segment) const;
    /// Returns true if the object was written after its removal, by a process that has ended since.
    bool is_abandoned(const std::string& key) const;

 private:
    class Access;

    bool fails();
    void write(const std::string& key, Bytes bytes, Access& writer);

    Simulation& simulation_;
    const SimClock clock_{simulation_};
    SimRandom random_ = simulation_.split("plain store");
    const Duration longest_delay_ = std::chrono::milliseconds(random_.coin() ? 10 : 120);
    TimePoint fails_until_{};
    unsigned failures_per_mille_ = 0;
    std::map<std::string, Bytes> objects_;
    std::map<std::string, Bytes> lost_;
    std::set<std::string> removed_;
    std::map<std::string, std::weak_ptr<StoreAccess>> late_writers_;
    std::map<backup::BackupName, WrittenBackup> backups_;
    std::map<tiering::SegmentName, Offset> segment_ends_;
    std::map<tiering::SegmentName, Incarnation> uploaders_;
};

}  // namespace moldau::sim
