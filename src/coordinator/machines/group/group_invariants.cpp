#include "group_invariants.h"

#include <moldau/base/assert.h>

namespace moldau::coordinator {

void check_group_invariants(const Groups& groups, const Timers& timers,
                            const std::map<ProducerId, std::set<std::string>>& groups_of_transaction) {
    MOLDAU_ASSERT(timers.is_set({TimerKey::Kind::retention, {}, {}}));
    for (const auto& [id, group] : groups) {
        MOLDAU_ASSERT(id == group.id);
        MOLDAU_ASSERT(!group.managed || group.classic.members().empty());
        group.kind().check_invariants(group, timers);
        for (const auto& [topic, offsets] : group.offsets) MOLDAU_ASSERT(!offsets.empty());
        // The marker of a transaction finds all of its offsets.
        for (const auto& [producer, offsets] : group.pending) {
            const auto indexed = groups_of_transaction.find(producer);
            MOLDAU_ASSERT(!offsets.empty() && indexed != groups_of_transaction.end() && indexed->second.contains(id));
        }
    }
}

}  // namespace moldau::coordinator
