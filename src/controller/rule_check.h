#pragma once
// Turns violations of the rules for topics into the error of a request.

#include <fmt/format.h>

#include <moldau/metadata/topic_rules.h>

#include "api_error.h"

namespace moldau::controller {

inline ApiError check_rules(const metadata::TopicRules& rules, const metadata::TopicFacts& topic) {
    std::string reasons;
    for (const auto& [rule, reason] : rules.check(topic))
        reasons += fmt::format("{}rule '{}': {}", reasons.empty() ? "" : "; ", rule, reason);
    if (reasons.empty()) return {};
    return {protocol::ErrorCode::policy_violation, fmt::format("Topic '{}' breaks {}", topic.name, reasons)};
}

}  // namespace moldau::controller
