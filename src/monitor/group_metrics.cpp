#include "group_metrics.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include <moldau/coordinator/driver.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::monitor {

using coordinator::GroupStatus;
using metrics::Type;

namespace {

/// Groups and committed offsets that a shard copies before it does other work.
constexpr std::size_t most_a_turn = 200;

/// A coordinator whose groups before `next` were read.
struct Cursor {
    std::shared_ptr<node::GroupDriver> coordinator;
    std::string next;
};
struct Part {
    std::vector<GroupStatus> groups;
    std::vector<Cursor> unread;
};

Part read_some(std::vector<Cursor> coordinators) {
    Part part;
    std::size_t count = 0;
    while (!coordinators.empty() && count < most_a_turn) {
        Cursor& cursor = coordinators.back();
        const coordinator::GroupMachine* machine = cursor.coordinator->active_machine();
        std::vector<GroupStatus> groups;
        if (machine != nullptr) groups = machine->statuses(cursor.next, most_a_turn - count);
        if (groups.empty()) {
            coordinators.pop_back();
            continue;
        }
        for (const GroupStatus& group : groups) count += 1 + group.offsets.size();
        cursor.next = groups.back().id + '\0';
        std::ranges::move(groups, std::back_inserter(part.groups));
    }
    part.unread = std::move(coordinators);
    return part;
}

}  // namespace

runtime::Task<std::vector<GroupStatus>> read_groups(runtime::Shard& home, node::GroupTable coordinators) {
    std::vector<Cursor> unread;
    for (const auto& [partition, coordinator] : coordinators) unread.push_back({coordinator, {}});
    std::vector<GroupStatus> groups;
    while (!unread.empty()) {
        std::vector<Part> parts = co_await runtime::by_shard(
            home, std::exchange(unread, {}),
            [](const Cursor& each) -> runtime::Shard& { return each.coordinator->shard(); }, read_some);
        for (Part& part : parts) {
            std::ranges::move(part.groups, std::back_inserter(groups));
            std::ranges::move(part.unread, std::back_inserter(unread));
        }
        co_await runtime::yield(home);
    }
    co_return groups;
}

std::string GroupNumbers::Committed::labels(std::string_view group_key) const {
    return fmt::format("{},{},partition=\"{}\"", metrics::label(group_key, group->id),
                       metrics::label("topic", offset->topic), offset->partition);
}

GroupNumbers::GroupNumbers(std::vector<GroupStatus> statuses, std::shared_ptr<const PartitionNumbers> local,
                           LeaderOffsets remote)
    : groups(std::move(statuses)), partitions(std::move(local)), leader_offsets(std::move(remote)) {
    for (const GroupStatus& group : groups)
        for (const GroupStatus::Committed& offset : group.offsets) offsets.push_back({&group, &offset});
}

std::optional<std::int64_t> GroupNumbers::lag(const GroupStatus::Committed& committed) const {
    const auto* partition = partitions->find(committed.topic, committed.partition);
    const auto remote = leader_offsets.find({committed.topic, committed.partition});
    if (partition == nullptr && remote == leader_offsets.end()) return std::nullopt;
    const Offset end = remote == leader_offsets.end() ? partition->high_watermark : remote->second;
    return std::max<std::int64_t>(end - committed.offset, 0);
}

void add_group_metrics(Page& page, const std::shared_ptr<const GroupNumbers>& numbers) {
    page.add("moldau_group_members", Type::gauge, "Members of a group.", numbers->groups.size(),
             [numbers](std::string& out, std::size_t at) {
                 const GroupStatus& group = numbers->groups[at];
                 metrics::write_sample(out, "moldau_group_members", metrics::label("group", group.id), group.members);
             });
    page.add("moldau_group_state", Type::gauge, "1 for the state that a group is in.", numbers->groups.size(),
             [numbers](std::string& out, std::size_t at) {
                 const GroupStatus& group = numbers->groups[at];
                 const std::string labels =
                     metrics::label("group", group.id) + "," + metrics::label("state", group.state);
                 metrics::write_sample(out, "moldau_group_state", labels, 1);
             });
    page.add("moldau_group_committed_offset", Type::gauge, "Offset that a group has committed for a partition.",
             numbers->offsets.size(), [numbers](std::string& out, std::size_t at) {
                 const GroupNumbers::Committed& committed = numbers->offsets[at];
                 metrics::write_sample(out, "moldau_group_committed_offset", committed.labels("group"),
                                       committed.offset->offset.value());
             });
    page.add("moldau_group_lag", Type::gauge,
             "Committed records of a partition from the offset on that a group has committed.", numbers->offsets.size(),
             [numbers](std::string& out, std::size_t at) {
                 const GroupNumbers::Committed& committed = numbers->offsets[at];
                 if (const auto lag = numbers->lag(*committed.offset))
                     metrics::write_sample(out, "moldau_group_lag", committed.labels("group"), *lag);
             });
}

}  // namespace moldau::monitor
