#include "roster.h"

#include <algorithm>
#include <tuple>

#include "../metadata_hash.h"

namespace moldau::coordinator::consumer {
namespace {

/// Members with the same subscription share the ids of its topics.
struct BySubscription {
    bool operator()(const Subscription* a, const Subscription* b) const {
        return std::tie(a->regex, a->topics) < std::tie(b->regex, b->topics);
    }
};

std::set<std::string_view> topics_of(const Subscription& subscription, const Regexes& regexes) {
    std::set<std::string_view> topics(subscription.topics.begin(), subscription.topics.end());
    if (const ResolvedRegex* resolved = regexes.find(subscription.regex))
        topics.insert(resolved->topics.begin(), resolved->topics.end());
    return topics;
}

}  // namespace

Roster::Roster(const ConsumerGroup& group) {
    for (const auto& [id, member] : group.members())
        members_.emplace_hint(members_.end(), id, Entry{&member.subscription, group.target_of(id)});
}

void Roster::set(std::string_view member_id, const Subscription& subscription, std::string_view replaced) {
    Entry entry{&subscription, target_of(replaced.empty() ? member_id : replaced)};
    if (!replaced.empty()) members_.erase(replaced);
    members_.insert_or_assign(member_id, std::move(entry));
}

SharedAssignment Roster::target_of(std::string_view member_id) const {
    const auto found = members_.find(member_id);
    return found == members_.end() ? nullptr : found->second.target;
}

bool Roster::is_subscribed_to_regex(std::string_view regex) const {
    return std::ranges::any_of(members_, [&](const auto& entry) { return entry.second.subscription->regex == regex; });
}

std::string_view Roster::preferred_assignor() const {
    std::map<std::string_view, std::size_t> votes;
    for (const auto& [id, entry] : members_)
        if (entry.subscription->assignor && find_assignor(*entry.subscription->assignor) != nullptr)
            ++votes[*entry.subscription->assignor];
    const auto most = std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; });
    return most == votes.end() ? std::string_view() : most->first;
}

std::uint64_t Roster::metadata_hash(const metadata::Image& image, const Regexes& regexes) const {
    std::set<std::string_view> topics;
    std::set<std::string_view> expressions;
    for (const auto& [id, entry] : members_) {
        topics.insert(entry.subscription->topics.begin(), entry.subscription->topics.end());
        expressions.insert(entry.subscription->regex);
    }
    for (const std::string_view regex : expressions)
        if (const ResolvedRegex* resolved = regexes.find(regex))
            topics.insert(resolved->topics.begin(), resolved->topics.end());
    return hash_of_topics(image, topics);
}

std::vector<std::pair<std::string_view, SharedAssignment>> Roster::assign(const metadata::Image& image,
                                                                          const Regexes& regexes,
                                                                          Assignor assignor) const {
    std::map<const Subscription*, std::vector<TopicId>, BySubscription> topics_by_subscription;
    std::map<TopicId, std::int32_t> partition_counts;
    std::vector<AssignableMember> members;
    members.reserve(members_.size());
    for (const auto& [id, entry] : members_) {
        const auto [topics, is_new] = topics_by_subscription.try_emplace(entry.subscription);
        if (is_new) {
            for (const std::string_view name : topics_of(*entry.subscription, regexes)) {
                const metadata::TopicPtr topic = image.find_topic(name);
                if (topic == nullptr) continue;
                topics->second.push_back(topic->id);
                partition_counts.emplace(topic->id, static_cast<std::int32_t>(topic->partitions.size()));
            }
            std::ranges::sort(topics->second);
        }
        members.push_back({.member_id = id,
                           .instance_id = entry.subscription->instance_id,
                           .topics = topics->second,
                           .target = entry.target});
    }
    std::vector<AssignableTopic> topics;
    topics.reserve(partition_counts.size());
    for (const auto& [id, count] : partition_counts) topics.push_back({id, count});
    std::vector<SharedAssignment> targets = assignor(members, topics);
    std::vector<std::pair<std::string_view, SharedAssignment>> result;
    result.reserve(members.size());
    for (std::size_t i = 0; i < members.size(); ++i) result.emplace_back(members[i].member_id, std::move(targets[i]));
    return result;
}

std::string_view assignor_of(const Turn& turn, const Roster& roster) {
    const std::string_view preferred = roster.preferred_assignor();
    return preferred.empty() ? std::string_view(turn.options.consumer.assignors.front()) : preferred;
}

}  // namespace moldau::coordinator::consumer
