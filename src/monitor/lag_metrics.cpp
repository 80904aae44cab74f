#include "lag_metrics.h"

#include <algorithm>

#include <moldau/node/group_lags.h>

namespace moldau::monitor {
namespace {

using coordinator::GroupStatus;
using InspectedGroups = std::map<std::string, InspectedGroup>;

constexpr std::size_t max_inspected_offsets = 20'000;
/// Groups with members come first for so long.
constexpr runtime::Duration empty_group_delay = std::chrono::minutes(5);

InspectedGroup summary_of(const node::GroupLag& lag, runtime::TimePoint due_at) {
    InspectedGroup summary{due_at};
    for (const auto& partition : lag.partitions) {
        if (partition.is_committed) {
            summary.lag_ms = std::max(summary.lag_ms.value_or(0), partition.lag_ms);
        } else {
            summary.uncommitted_records += partition.records;
        }
    }
    for (const auto& cause : lag.causes) summary.causes.insert(cause.kind.str());
    return summary;
}

runtime::Task<LagHistory> inspect_some(node::Node& node, runtime::Shard& home, const GroupNumbers& numbers,
                                       LagHistory before) {
    const auto inspected = std::make_shared<InspectedGroups>();
    std::multimap<runtime::TimePoint, const GroupStatus*> by_due_time;
    for (const GroupStatus& group : numbers.groups) {
        if (home.charge(scraping, 1 + group.offsets.size())) co_await runtime::next_slice(home);
        const auto may_lag = [&numbers](const GroupStatus::Committed& each) {
            return numbers.end_of(each) != each.offset;
        };
        if (group.uncommitted.empty() && std::ranges::none_of(group.offsets, may_lag)) continue;
        InspectedGroup& entry = (*inspected)[group.id];
        entry.due_at = home.now() + (group.members > 0 ? runtime::Duration() : empty_group_delay);
        if (before && before->contains(group.id)) entry = before->at(group.id);
        if (group.members > 0) entry.due_at = std::min(entry.due_at, home.now());
        by_due_time.emplace(entry.due_at, &group);
    }
    std::vector<const GroupStatus*> chosen;
    std::size_t count = 0;
    for (auto at = by_due_time.begin(); at != by_due_time.end() && count < max_inspected_offsets; ++at) {
        chosen.push_back(at->second);
        count += at->second->offsets.size() + at->second->uncommitted.size();
    }
    const std::vector<node::GroupLag> lags = co_await node::inspect_groups(node, home, chosen);
    for (std::size_t i = 0; i < lags.size(); ++i) {
        const runtime::Duration delay = chosen[i]->members > 0 ? runtime::Duration() : empty_group_delay;
        // A group that its leaders had no time for keeps its result, and its early turn.
        if (!lags[i].partitions.empty()) inspected->at(chosen[i]->id) = summary_of(lags[i], home.now() + delay);
        if (home.charge(scraping)) co_await runtime::next_slice(home);
    }
    co_return inspected;
}

}  // namespace

runtime::Task<void> add_lag_metrics(Page& page, node::Node& node, runtime::Shard& home,
                                    std::shared_ptr<const GroupNumbers> numbers, LagHistory& history) {
    const LagHistory inspected = co_await inspect_some(node, home, *numbers, history);
    history = inspected;
    const auto add = [&](std::string_view name, std::string_view help, auto write) {
        page.add(name, metrics::Type::gauge, help, numbers->groups.size(), [=](std::string& out, std::size_t at) {
            static const InspectedGroup caught_up{.lag_ms = 0};
            const GroupStatus& group = numbers->groups[at];
            if (group.offsets.empty() && group.uncommitted.empty()) return;
            const auto found = inspected->find(group.id);
            write(out, name, metrics::label("group", group.id), found == inspected->end() ? caught_up : found->second);
        });
    };
    using Labels = const std::string&;
    add("moldau_group_lag_seconds", "Age of the oldest record after a group's committed offsets.",
        [](std::string& out, std::string_view name, Labels labels, const InspectedGroup& group) {
            if (group.lag_ms) metrics::write_sample(out, name, labels, static_cast<double>(*group.lag_ms) / 1000);
        });
    add("moldau_group_uncommitted_lag",
        "Records in a group's assigned partitions for which it has not committed any offset.",
        [](std::string& out, std::string_view name, Labels labels, const InspectedGroup& group) {
            if (group.uncommitted_records > 0) metrics::write_sample(out, name, labels, group.uncommitted_records);
        });
    add("moldau_group_lag_cause", "1 for each cause of a group's lag.",
        [](std::string& out, std::string_view name, Labels labels, const InspectedGroup& group) {
            for (const std::string& cause : group.causes)
                metrics::write_sample(out, name, labels + "," + metrics::label("cause", cause), 1);
        });
}

}  // namespace moldau::monitor
