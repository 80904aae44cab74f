#pragma once
// What one partition must show in both clusters, by what its writer was told. It knows nothing of mirrors. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace moldau::sim {

struct KeyedRecord {
    std::string key;
    std::optional<std::string> value;
    friend bool operator==(const KeyedRecord&, const KeyedRecord&) = default;
};
using KeyedRecords = std::map<std::int64_t, KeyedRecord>;  ///< by offset

struct DrillLedger {
    bool is_compacted = false;
    KeyedRecords acknowledged{};
    std::set<std::string> doubtful_keys{};  ///< a write has failed, and may have been stored
    std::int64_t trimmed_before = 0;
    std::optional<std::int64_t> group_offset{};

    std::int64_t end() const { return acknowledged.empty() ? 0 : acknowledged.rbegin()->first + 1; }
    /// Returns the first broken promise, or an empty text.
    std::string judge(const KeyedRecords& seen) const;
};

}  // namespace moldau::sim
