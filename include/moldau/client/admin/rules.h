#pragma once
// Reads the rules for topics, and finds the topics that break them. On the command's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/client/session.h>

namespace moldau::client {

using RuleParts = std::map<std::string, std::string>;
using Rules = std::map<std::string, RuleParts>;

struct BrokenRule {
    std::string topic;
    std::string rule;
    std::string reason;
};

runtime::Task<Outcome<Rules>> fetch_rules(Session& session);

/// Checks the topics and settings that the user may describe.
runtime::Task<Outcome<std::vector<BrokenRule>>> find_broken_rules(Session& session, const Rules& rules);

/// Both write an array.
Json& write_rules(Json& json, const Rules& rules);
Json& write_broken_rules(Json& json, const std::vector<BrokenRule>& broken);

}  // namespace moldau::client
