#pragma once
// Follows the new records of a topic. It joins no group. Matches beyond the rate that a person can use are only
// counted.

#include "records/feed.h"

namespace moldau::console {

std::shared_ptr<Feed> make_tail(const Call& call, FeedOptions options);

}  // namespace moldau::console
