#pragma once
// Connects the requests that remove records with the tables, which are a later module because they are clients too.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/metadata/tables.h>
#include <moldau/runtime/shard.h>

namespace moldau::api {

/// The records that a request would remove from a topic with a table. Without `ends` and `min_age_ms` these are all.
struct Removal {
    metadata::Table table;
    std::map<std::int32_t, Offset> ends{};     ///< those before these offsets, by partition
    std::optional<std::int64_t> min_age_ms{};  ///< those of at least this age
};

/// The reasons why records must stay, by topic.
using TableRefusals = std::map<std::string, std::string>;

class TablePort {
 public:
    virtual ~TablePort() = default;
    /// Lets the tables commit the records that they lack, and names those that have not done so within `timeout`.
    /// Without a timeout nothing is committed, and a working table passes. Requires: called on `home`.
    virtual runtime::Task<TableRefusals> save(runtime::Shard& home, std::vector<Removal> removals,
                                              std::optional<runtime::Duration> timeout) = 0;
};

}  // namespace moldau::api
