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

Part read_some(std::vector<Cursor> coordinators, const metadata::Image& image) {
    Part part;
    std::size_t count = 0;
    while (!coordinators.empty() && count < most_a_turn) {
        Cursor& cursor = coordinators.back();
        const coordinator::GroupMachine* machine = cursor.coordinator->active_machine();
        std::vector<GroupStatus> groups;
        if (machine != nullptr) groups = machine->statuses(cursor.next, most_a_turn - count, &image);
        if (groups.empty()) {
            coordinators.pop_back();
            continue;
        }
        for (const GroupStatus& group : groups) count += 1 + group.offsets.size() + group.uncommitted.size();
        cursor.next = groups.back().id + '\0';
        std::ranges::move(groups, std::back_inserter(part.groups));
    }
    part.unread = std::move(coordinators);
    return part;
}

/// Adds a metric with the sums of `value_of(committed)`, which may be unknown, at the level of `detail`.
template <class ValueOf>
void add_offset_metric(Page& page, const std::shared_ptr<const GroupNumbers>& numbers, GroupDetail detail,
                       std::string_view name, std::string_view help, ValueOf value_of) {
    // The offsets of a group stand together, and so do those of its topics.
    auto write = [=, sum = std::optional<double>()](std::string& out, std::size_t at) mutable {
        const GroupNumbers::Committed& committed = numbers->offsets[at];
        const std::optional<std::int64_t> value = value_of(*committed.offset);
        if (detail == GroupDetail::partition) {
            if (value) metrics::write_sample(out, name, committed.labels("group"), *value);
            return;
        }
        if (value) sum = sum.value_or(0) + static_cast<double>(*value);
        const GroupNumbers::Committed* next = at + 1 < numbers->offsets.size() ? &numbers->offsets[at + 1] : nullptr;
        const bool goes_on = next != nullptr && next->group == committed.group &&
                             (detail == GroupDetail::group || next->offset->topic == committed.offset->topic);
        if (goes_on || !sum) return;
        std::string labels = metrics::label("group", committed.group->id);
        if (detail == GroupDetail::topic) labels += "," + metrics::label("topic", committed.offset->topic);
        metrics::write_sample(out, name, labels, *std::exchange(sum, std::nullopt));
    };
    page.add(name, Type::gauge, help, numbers->offsets.size(), std::move(write));
}

}  // namespace

runtime::Task<std::vector<GroupStatus>> read_groups(runtime::Shard& home, const node::View& view) {
    std::vector<Cursor> unread;
    for (const auto& [partition, coordinator] : view.groups) unread.push_back({coordinator, {}});
    std::vector<GroupStatus> groups;
    while (!unread.empty()) {
        std::vector<Part> parts = co_await runtime::by_shard(
            home, scraping, std::exchange(unread, {}),
            [](const Cursor& each) -> runtime::Shard& { return each.coordinator->shard(); },
            [&view](std::vector<Cursor> cursors) { return read_some(std::move(cursors), *view.image); });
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

std::optional<Offset> GroupNumbers::end_of(const GroupStatus::Committed& committed) const {
    const auto* partition = partitions->find(committed.topic, committed.partition);
    const auto remote = leader_offsets.find({committed.topic, committed.partition});
    if (partition == nullptr && remote == leader_offsets.end()) return std::nullopt;
    return remote == leader_offsets.end() ? partition->high_watermark : remote->second;
}

std::optional<std::int64_t> GroupNumbers::lag(const GroupStatus::Committed& committed) const {
    return end_of(committed).transform([&](Offset end) { return std::max<std::int64_t>(end - committed.offset, 0); });
}

void add_group_metrics(Page& page, const std::shared_ptr<const GroupNumbers>& numbers, GroupDetail detail) {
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
    add_offset_metric(page, numbers, detail, "moldau_group_committed_offset",
                      "Offset that a group has committed for a partition.",
                      [](const GroupStatus::Committed& committed) { return std::optional(committed.offset.value()); });
    add_offset_metric(page, numbers, detail, "moldau_group_lag",
                      "Lag of a group in a partition: the records from its committed offset to the high watermark.",
                      [numbers](const GroupStatus::Committed& committed) { return numbers->lag(committed); });
}

}  // namespace moldau::monitor
