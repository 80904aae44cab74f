#pragma once
// The cluster's features, as the bootstrap broker tells them. On the command's shard.

#include <map>
#include <string>

#include <moldau/client/session.h>

namespace moldau::client {

struct Feature {
    std::int16_t min = 0;
    std::int16_t max = 0;
    std::int16_t finalized = 0;  ///< 0: it is off
};

runtime::Task<Outcome<std::map<std::string, Feature>>> fetch_features(Session& session);

}  // namespace moldau::client
