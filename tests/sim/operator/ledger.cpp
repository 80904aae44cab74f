#include "ledger.h"

#include <algorithm>
#include <array>
#include <ranges>

#include <fmt/format.h>

namespace moldau::sim {
namespace {

/// Covers a batch's header and a marker.
constexpr std::int64_t max_overhead_bytes = 200;

std::int64_t limit_of(const TopicSettings& settings, const std::string& key) {
    const std::int64_t limit = settings.contains(key) ? std::stoll(settings.at(key)) : -1;
    return limit < 0 ? INT64_MAX : limit;
}

void apply_settings(const TopicSettings& settings, PartitionLedger& partition, Timestamp since, Timestamp now) {
    const std::string policy = settings.contains("cleanup.policy") ? settings.at("cleanup.policy") : "delete";
    const bool deletes = policy.contains("delete");
    const bool compacts = policy.contains("compact");
    const std::int64_t limit_ms = limit_of(settings, "retention.ms");
    // A broker estimates the bytes of copies that overlap.
    const std::int64_t limit_bytes = limit_of(settings, "retention.bytes") / 2;
    std::array<bool, ledger_keys> has_later{};
    std::int64_t later_bytes = 0;
    for (Entry& entry : partition.entries | std::views::values | std::views::reverse) {
        later_bytes += max_overhead_bytes + (entry.value ? std::ssize(*entry.value) : 0);
        if (deletes && (now - entry.timestamp >= limit_ms || later_bytes >= limit_bytes))
            entry.doomed_at = std::min(entry.doomed_at, since);
        if (compacts && (has_later.at(entry.key) || !entry.value || entry.fate != Fate::committed))
            entry.superseded_at = std::min(entry.superseded_at, since);
        if (entry.fate != Fate::aborted_or_open) has_later.at(entry.key) = true;
    }
}

std::string compare(const Entry& entry, const SeenRecord& seen) {
    if (entry.offset != no_offset && entry.offset != seen.offset) return fmt::format("belongs at {}", entry.offset);
    if (seen.key != key_text(entry.key) || seen.value != entry.value || seen.timestamp != entry.timestamp)
        return "has other bytes";
    if (seen.is_committed && entry.fate == Fate::aborted_or_open) return "was not committed, but is read as such";
    if (!seen.is_committed && entry.fate == Fate::committed) return "was committed, but is read as aborted";
    return "";
}

/// The last value of a key must be the last committed one or a later one. It may be absent only after a tombstone.
std::string judge_key(const PartitionLedger& partition, unsigned key, const SeenRecords& seen, Timestamp began) {
    const Entry* newest = nullptr;
    bool may_be_deleted = false;
    for (const auto& [serial, entry] : partition.entries | std::views::reverse) {
        if (entry.key != key || entry.fate == Fate::aborted_or_open) continue;
        if (seen.contains(serial) && seen.at(serial).is_committed)
            return newest == nullptr || (!entry.value && may_be_deleted)
                       ? ""
                       : fmt::format("key {} has its value of offset {} again, which the {} at {} has replaced", key,
                                     entry.offset, newest->value ? "record" : "tombstone", newest->offset);
        if (newest != nullptr) continue;
        may_be_deleted = may_be_deleted || !entry.value;
        if (entry.fate != Fate::committed || entry.stored_at >= began) continue;
        if (entry.transaction != 0 && entry.committed_at >= began) continue;
        if (entry.doomed_at != not_yet) return "";
        newest = &entry;
    }
    if (newest == nullptr || may_be_deleted) return "";
    return fmt::format("key {} has lost its value of offset {}", key, newest->offset);
}

}  // namespace

std::string key_text(unsigned key) {
    return fmt::format("key{}", key);
}

void Entry::store(Offset at, Timestamp now) {
    offset = at;
    stored_at = std::min(stored_at, now);
}

// A record without an offset may be read later.
void PartitionLedger::doom_below(Offset end, Timestamp since) {
    for (auto& [serial, entry] : entries)
        if (entry.offset < end) entry.doomed_at = std::min(entry.doomed_at, since);
}

Offset PartitionLedger::required_end(Timestamp time) const {
    Offset end(0);
    for (const auto& [serial, entry] : entries)
        if (entry.stored_at < time && entry.doomed_at == not_yet) end = std::max(end, entry.offset + 1);
    return end;
}

std::string PartitionLedger::judge(const SeenRecords& seen, Timestamp began, Timestamp now) {
    for (const auto& [serial, record] : seen) {
        const auto entry = entries.find(serial);
        const std::string wrong = entry == entries.end() ? "does not belong there" : compare(entry->second, record);
        if (!wrong.empty()) return fmt::format("record {} at offset {} {}", serial, record.offset, wrong);
        if (entry->second.offset == no_offset) entry->second.store(record.offset, now);
    }
    for (const auto& [serial, entry] : entries)
        if (entry.stored_at < began && entry.must_exist_at(now) && !seen.contains(serial))
            return fmt::format("record {} at offset {} is gone, and no command or setting has asked for that", serial,
                               entry.offset);
    for (unsigned key = 0; key < ledger_keys; ++key)
        if (std::string wrong = judge_key(*this, key, seen, began); !wrong.empty()) return wrong;
    return "";
}

bool TopicLedger::has(const std::string& key, std::string_view value) const {
    return settings.contains(key) && settings.at(key) == value;
}

void TopicLedger::age(Timestamp now) {
    for (PartitionLedger& partition : partitions) {
        apply_settings(settings, partition, aged_at, now);
        if (wanted) apply_settings(*wanted, partition, aged_at, now);
    }
    aged_at = now;
}

void TopicLedger::release(Timestamp since) {
    for (PartitionLedger& partition : partitions)
        for (auto& [serial, entry] : partition.entries) entry.released_at = std::min(entry.released_at, since);
}

void Ledger::age(Timestamp now) {
    lapsed_before = std::max(lapsed_before, now - delay_ms);
    for (auto& [id, topic] : topics)
        if (topic.exists()) topic.age(now);
}

bool Ledger::backs_up(const TopicLedger& topic) const {
    const std::string key = "moldau.remote.backup.records";
    return topic.settings.contains(key) ? topic.has(key, "true") : backs_up_by_default;
}

TopicLedger* Ledger::find(const std::string& name) {
    for (auto& [id, topic] : topics)
        if (topic.exists() && topic.name == name) return &topic;
    return nullptr;
}

}  // namespace moldau::sim
