#include "simple_assignor.h"

#include <algorithm>
#include <vector>

namespace moldau::coordinator {
namespace {

/// Adds `partitions` to the entries of `members` in `result`.
void share_out(const std::vector<std::string_view>& members, const SharedPartitions& partitions,
               const ShareAssignments& current, ShareAssignments& result) {
    if (members.empty() || partitions.empty()) return;
    const std::size_t sharing = (members.size() + partitions.size() - 1) / partitions.size();
    const std::size_t quota = partitions.size() * sharing / members.size();
    std::size_t extras = partitions.size() * sharing % members.size();  // so many members get one more

    std::map<SharedPartitions::value_type, std::size_t> owners;
    std::set<std::pair<std::size_t, std::string_view>> by_load;
    for (const std::string_view member : members) {
        std::size_t load = 0;
        if (const auto before = current.find(member); before != current.end()) {
            for (const auto& partition : before->second) {
                if (load >= quota + (extras > 0 ? 1 : 0)) break;
                if (!partitions.contains(partition) || owners[partition] == sharing) continue;
                ++owners[partition];
                ++load;
                result.find(member)->second.insert(partition);
            }
        }
        if (load > quota) --extras;
        by_load.emplace(load, member);
    }
    for (const auto& partition : partitions) {
        for (std::size_t count = owners[partition]; count < sharing; ++count) {
            // There is one, because `sharing` is at most the number of members.
            const auto least_loaded = std::ranges::find_if(
                by_load, [&](const auto& each) { return !result.find(each.second)->second.contains(partition); });
            const auto [load, member] = *least_loaded;
            by_load.erase(least_loaded);
            by_load.emplace(load + 1, member);
            result.find(member)->second.insert(partition);
        }
    }
}

}  // namespace

ShareAssignments assign_simple(const ShareSubscribers& members, const SharedPartitions& partitions,
                               const ShareAssignments& current) {
    ShareAssignments result;
    std::vector<std::string_view> all;
    std::map<TopicId, std::vector<std::string_view>> subscribers;
    for (const auto& [member, topics] : members) {
        result.emplace(member, SharedPartitions());
        all.push_back(member);
        for (const TopicId& topic : topics) subscribers[topic].push_back(member);
    }
    std::map<TopicId, SharedPartitions> by_topic;
    for (const auto& partition : partitions) by_topic[partition.first].insert(partition);
    if (std::ranges::all_of(by_topic, [&](const auto& each) { return subscribers[each.first] == all; })) {
        share_out(all, partitions, current, result);
    } else {
        for (const auto& [topic, of_topic] : by_topic) share_out(subscribers[topic], of_topic, current, result);
    }
    return result;
}

}  // namespace moldau::coordinator
