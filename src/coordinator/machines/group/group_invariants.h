#pragma once
// The invariants of GroupMachine.

#include <map>
#include <set>
#include <string>

#include <moldau/base/assert.h>

#include "group_state.h"
#include "timers.h"

namespace moldau::coordinator {

void check_group_invariants(const Groups& groups, const Timers& timers,
                            const std::map<ProducerId, std::set<std::string>>& groups_of_transaction);

/// Asserts that the group finds a static member by its instance id.
void assert_instance_held(const auto& group, const std::optional<std::string>& instance_id, const std::string& member) {
    if (!instance_id) return;
    const std::string* holder = group.find_static(*instance_id);
    MOLDAU_ASSERT(holder != nullptr && *holder == member);
}

}  // namespace moldau::coordinator
