#pragma once
// Checks the records of one batch against known schemas. Pure.

#include <functional>
#include <map>
#include <memory>
#include <set>

#include <moldau/api/record_checker.h>
#include <moldau/registry/directory.h>

namespace moldau::validation {

using KnownSchemas = std::map<schema::SchemaId, std::shared_ptr<const registry::ListedSchema>>;

inline constexpr std::size_t max_checked_batch_bytes = 64 << 20;
inline constexpr std::size_t max_schemas_in_batch = 1000;
inline constexpr std::size_t max_record_errors = 100;

struct Findings {
    replication::AppendOutcome outcome{};
    std::set<schema::SchemaId> ids{};  ///< all that the walk has met
    /// An id is unknown or lacks its subject, so a current registry may change the outcome.
    bool is_doubtful = false;
    std::size_t records = 0;
};

/// Checks the ids. With `has_time`, also the contents, as long as it returns true. A batch that the partition rejects
/// for its framing gets no error here.
Findings check_batch(const api::CheckedBatch& batch, const KnownSchemas& known, protocol::Decompressor& decompressor,
                     const std::function<bool()>& has_time = nullptr);

}  // namespace moldau::validation
