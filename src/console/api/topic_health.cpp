#include "api/topic_health.h"

#include <moldau/client/admin/mirror_problems.h>

namespace moldau::console {

TopicHealth::TopicHealth(const client::MirrorOverview& mirrors, const client::RemoteOverview& remote,
                         const std::vector<client::TableStatus>& tables) {
    for (const auto& [name, topic] : mirrors.topics)
        if (metadata::is_read_only(topic.state)) read_only_.insert(name);
    for (const auto& [mirror, info] : mirrors.mirrors) {
        client::MirrorOverview one;
        one.mirrors[mirror] = info;
        std::set<std::string> dependent;
        for (const auto& [name, topic] : mirrors.topics) {
            if (topic.mirror != mirror) continue;
            one.topics[name] = topic;
            if (is_read_only(name)) dependent.insert(name);
        }
        add(client::find_mirror_problems(one), dependent);
    }
    std::set<std::string> tiered;
    for (const auto& [partition, replica] : remote.replicas) tiered.insert(partition.topic);
    add(client::find_remote_problems(remote), tiered);
    add(client::find_table_problems(tables), {});
}

void TopicHealth::add(std::vector<client::Problem> problems, const std::set<std::string>& topics) {
    for (client::Problem& problem : problems) {
        Finding& finding = findings_.emplace_back(std::move(problem));
        for (const client::TopicPartition& partition : finding.problem.partitions) {
            finding.topics.insert(partition.topic);
            finding.partitions.insert(partition);
        }
        if (finding.partitions.empty()) finding.topics = topics;
    }
}

std::vector<const client::Problem*> TopicHealth::problems_of(const std::string& topic) const {
    std::vector<const client::Problem*> problems;
    for (const Finding& finding : findings_)
        if (finding.topics.contains(topic)) problems.push_back(&finding.problem);
    return problems;
}

std::optional<std::string_view> TopicHealth::kind_of(const client::TopicPartition& partition) const {
    for (const Finding& finding : findings_)
        if (finding.partitions.empty() ? finding.topics.contains(partition.topic)
                                       : finding.partitions.contains(partition))
            return finding.problem.kind;
    return std::nullopt;
}

}  // namespace moldau::console
