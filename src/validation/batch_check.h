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

/// The rest of a record's error, which only readers of the schema get because it has names from it.
struct ErrorDetail {
    std::shared_ptr<const registry::ListedSchema> schema;
    std::string text;
};

struct Findings {
    replication::AppendOutcome outcome{};
    std::set<schema::SchemaId> ids{};  ///< all that the walk has met
    /// An id is unknown or lacks its subject, so a current registry may change the outcome.
    bool is_doubtful = false;
    std::size_t records = 0;
    std::size_t bytes = 0;               ///< of the records, as far as they were decompressed
    std::vector<ErrorDetail> details{};  ///< one for each error of a record
};

/// Checks the records as long as `has_time` returns true. Without `has_time` it takes little time: it ends with an
/// error at the first record that is bad or whose contents matter. A batch that the partition rejects for its framing
/// gets no error here.
Findings check_batch(const api::CheckedBatch& batch, const KnownSchemas& known, protocol::Decompressor& decompressor,
                     std::size_t max_bytes, const std::function<bool()>& has_time = nullptr);

}  // namespace moldau::validation
