#include "regexes.h"

#include <algorithm>

#include "../topic_expression.h"
#include "consumer_records.h"

namespace moldau::coordinator::consumer {

const ResolvedRegex* Regexes::find(std::string_view regex) const {
    if (regex.empty()) return nullptr;
    if (const auto found = resolved_.find(regex); found != resolved_.end()) return &found->second;
    return find_value(group_.regexes(), regex);
}

bool Regexes::resolve(Turn& turn, std::string_view group_id, std::string_view regex) {
    const metadata::Image& image = *turn.context.image;
    ResolvedRegex resolved{.image_version = image.provenance.last_offset.value(),
                           .resolved_at = turn.context.wall_time};
    if (const auto expression = TopicExpression::compile(regex)) {
        for (const auto& [name, topic] : image.topics_by_name)
            if (expression->matches(name) && (may_describe_ == nullptr || (*may_describe_)(name)))
                resolved.topics.insert(name);
    } else {
        turn.out.warn("group {}: the expression '{}' matches no topics: {}", group_id, regex,
                      expression.error().message);
    }
    const ResolvedRegex* before = find(regex);
    if (before != nullptr && before->topics == resolved.topics) return false;
    turn.out.records.push_back(write_regex(group_id, regex, resolved));
    resolved_.insert_or_assign(std::string(regex), std::move(resolved));
    return true;
}

bool Regexes::covers(const Subscription& subscription, std::string_view topic) const {
    if (std::ranges::binary_search(subscription.topics, topic)) return true;
    const ResolvedRegex* resolved = find(subscription.regex);
    return resolved != nullptr && resolved->topics.contains(topic);
}

}  // namespace moldau::coordinator::consumer
