#pragma once
// A segment's id names its copier, the broker process that has copied it, and counts that process's copies
// (docs/internals/formats/remote-segments.md). Clusters that run from copies of the same disks share their topic ids
// and leader epochs, but no copy that was made after the disks were copied. Pure.

#include <cstdint>
#include <set>

#include <moldau/base/uuid.h>

namespace moldau::tiering {

/// Returns the id for a new copy. `sequence`: higher than that of each earlier copy of this process.
Uuid new_segment_id(const Uuid& incarnation, std::uint64_t sequence, std::uint64_t random);

/// Returns false for an id of Apache Kafka, of Moldau 0.5 or earlier, or of a restore.
bool has_copier(const Uuid& id);

/// Returns the lowest id that the copier of `id` can have. The ids of one copier are neighbours in their order.
Uuid first_id_of_copier(Uuid id);

/// Returns a similar id that names no copier.
Uuid without_copier(Uuid id);

/// The copies that belong to a cluster, as the last id of each copier.
class Copiers {
 public:
    /// Adds this copy and the earlier ones of its copier. Ignores an id without a copier.
    void add(const Uuid& id);
    /// Adds all copies of a process, also its future ones.
    void add_process(const Uuid& incarnation);
    void add(const Copiers& other);
    /// Removes all copies of the copier of `id`.
    void remove(const Uuid& id);

    bool contains(const Uuid& id) const;
    const std::set<Uuid>& last_ids() const { return last_ids_; }
    bool operator==(const Copiers&) const = default;

 private:
    std::set<Uuid> last_ids_;
};

}  // namespace moldau::tiering
