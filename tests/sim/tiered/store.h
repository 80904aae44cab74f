#pragma once
// The object store of a simulated cluster, with outages, delays and writes that succeed after their caller has got an
// error. Owned by the scenario.

#include <map>
#include <memory>
#include <set>
#include <string>

#include <moldau/objects/store.h>
#include <moldau/runtime/workers.h>
#include <moldau/tiering/object_names.h>

#include "workload/model.h"
#include "world/simulation.h"

namespace moldau::sim {

/// How one process reaches the store. A call is made at one instant, after its work has waited.
class StoreAccess : public objects::Store, public runtime::Workers {};

class SimStore {
 public:
    struct Copy {
        std::map<tiering::ObjectKind, Bytes> objects{};
        /// The process that has written an object after another one had removed it. Only it knows of that.
        std::optional<std::weak_ptr<StoreAccess>> late_writer{};
    };

    SimStore(Simulation& simulation, Model& model) : simulation_(simulation), model_(model) {}

    std::shared_ptr<StoreAccess> connect(Incarnation process);
    void begin_faults();
    void heal();

    const std::map<tiering::SegmentName, Copy>& copies() const { return copies_; }
    /// Returns the highest end of a copy that has ever been complete.
    std::int64_t copied_end(const Model::Partition& partition) const;
    /// Returns the highest end of a complete copy of which an object was removed. Removals overtake each other.
    std::int64_t removed_end(const Model::Partition& partition) const;

 private:
    class Access;
    enum class Condition : std::uint8_t { healthy, slow, flaky, down, down_for_some };

    bool fails(Incarnation process);
    Duration draw_delay();
    void write(const std::string& key, Bytes bytes, const std::weak_ptr<StoreAccess>& writer);
    Result<Bytes> read(const std::string& key, objects::ByteRange range) const;
    void remove(const std::string& key);

    Simulation& simulation_;
    Model& model_;
    SimRandom random_ = simulation_.split("object store");
    Condition condition_ = Condition::healthy;
    std::uint64_t phase_ = 0;
    bool is_healed_ = false;
    std::map<tiering::SegmentName, Copy> copies_;
    std::set<tiering::SegmentName> removed_;
    std::map<std::string, Bytes> markers_;
    std::map<Model::Partition, std::int64_t> copied_ends_;
    std::map<Model::Partition, std::int64_t> removed_ends_;
};

}  // namespace moldau::sim
