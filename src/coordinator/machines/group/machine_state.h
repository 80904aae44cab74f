#pragma once
// The private state of GroupMachine, for the files that define its handlers.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <moldau/coordinator/group_machine.h>

#include "group_state.h"
#include "records.h"
#include "timers.h"
#include "turn.h"

namespace moldau::coordinator {

struct GroupMachine::State {
    GroupOptions options;
    Groups groups{};
    Timers timers{};
    std::map<ProducerId, std::set<std::string>> groups_of_transaction{};  ///< those with pending offsets of it
    /// The last consumer group that ended, and the offset of that tombstone.
    std::string ended_consumers{};
    Offset ended_consumers_at = no_offset;
    std::string next_to_expire{};  ///< where the search for expired offsets goes on; empty: from the first

    Turn turn(const Context& context, GroupOutput& out) { return {options, timers, context, out}; }
    Group* find(std::string_view id) { return find_value(groups, id); }
    Group& find_or_add(std::string_view id) {
        return groups.try_emplace(std::string(id), Group{.id = std::string(id)}).first->second;
    }
    /// Adds a classic group.
    Group& create(std::string_view id, const Context& context) {
        Group& group = find_or_add(id);
        group.classic.set_state_since(context.wall_time);
        return group;
    }
    Result<> replay_classic_group(const LogEntry& entry, const GroupRecordKey& key,
                                  const std::optional<ByteView>& value);
    Result<> replay_managed_group(const LogEntry& entry, const GroupRecordKey& key,
                                  const std::optional<ByteView>& value);
    void expire_offsets(Turn& turn);
};

}  // namespace moldau::coordinator
