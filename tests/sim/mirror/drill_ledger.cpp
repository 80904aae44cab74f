#include "drill_ledger.h"

#include <fmt/format.h>

namespace moldau::sim {
namespace {

std::map<std::string, std::string> values_by_key(const KeyedRecords& records) {
    std::map<std::string, std::string> values;
    for (const auto& [offset, record] : records) {
        values.erase(record.key);
        if (record.value) values[record.key] = *record.value;
    }
    return values;
}

}  // namespace

std::string DrillLedger::judge(const KeyedRecords& seen) const {
    for (const auto& [offset, record] : seen) {
        const auto known = acknowledged.find(offset);
        if (known == acknowledged.end() ? !doubtful_keys.contains(record.key) : known->second != record)
            return fmt::format("key {} at offset {} does not belong there", record.key, offset);
    }
    if (!is_compacted) {
        for (const auto& [offset, record] : acknowledged)
            if (offset >= trimmed_before && !seen.contains(offset)) return fmt::format("offset {} is lost", offset);
        return {};
    }
    std::map<std::string, std::string> expected = values_by_key(acknowledged);
    std::map<std::string, std::string> found = values_by_key(seen);
    for (const auto& [offset, record] : acknowledged)
        if (!doubtful_keys.contains(record.key) && found[record.key] != expected[record.key])
            return fmt::format("key {} has the value '{}' instead of '{}'", record.key, found[record.key],
                               expected[record.key]);
    return {};
}

}  // namespace moldau::sim
