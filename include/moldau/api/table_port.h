#pragma once
// Connects the requests that remove records with the tables, which are a later module because they are clients too.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/metadata/tables.h>
#include <moldau/runtime/shard.h>

namespace moldau::node {
class Node;
}

namespace moldau::api {

/// The records that a request would remove from a topic with a table. Without `ends` and `min_age_ms` these are all.
struct Removal {
    metadata::Table table;
    std::map<std::int32_t, Offset> ends{};     ///< those before these offsets, by partition
    std::optional<std::int64_t> min_age_ms{};  ///< those of at least this age
    std::string closure{};                     ///< if set, all that were written until this closure took effect
};

/// The reasons why records must stay, by topic.
using TableRefusals = std::map<std::string, std::string>;

/// Stops the writes to `topics`, or resumes them if `closure` is empty. Returns the topics for which that has failed.
runtime::Task<TableRefusals> set_closure(node::Node& node, runtime::Shard& home, std::vector<std::string> topics,
                                         std::string closure, runtime::Duration timeout);

class TablePort {
 public:
    virtual ~TablePort() = default;
    /// Lets the tables commit the records that they lack, and names those that have not done so within `timeout`.
    /// Without a timeout nothing is committed, and a working table passes. Requires: called on `home`.
    virtual runtime::Task<TableRefusals> save(runtime::Shard& home, std::vector<Removal> removals,
                                              std::optional<runtime::Duration> timeout) = 0;
};

}  // namespace moldau::api
