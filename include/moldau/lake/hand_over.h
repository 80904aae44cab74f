#pragma once
// Lets a table continue with another topic, as after a restore. Waits for the catalog.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/lake/catalog.h>
#include <moldau/lake/table_writer.h>

namespace moldau::lake {

struct NewOwner {
    std::string topic_id;
    std::map<std::int32_t, Offset> ends;       ///< of its partitions
    std::set<std::string> existing_topics{};   ///< the ids of all topics in its cluster
    std::map<std::int32_t, Offset> offsets{};  ///< for a table that has rows and no offsets
};

/// Changes nothing if the table is missing or has that owner and offsets. Errc::unsupported if its topic still exists,
/// if it has rows and nobody has its offsets, or if it has records beyond the ends.
Result<> hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner);
/// Fails like hand_over(), but changes nothing. Returns the progress with which the owner would go on.
Result<Progress> check_hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner);

}  // namespace moldau::lake
