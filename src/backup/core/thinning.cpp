#include <algorithm>
#include <ranges>

#include <moldau/backup/thinning.h>
#include <moldau/base/crc32c.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::backup {
namespace {

/// Neighbours are at most a tenth of their age apart, which keeps about 100 backups of a day.
constexpr std::int64_t gaps_in_age = 10;
/// An older backup still has settings, offsets and schemas, and names remote segments that may exist.
constexpr std::int64_t max_backup_age_ms = 30 * 86'400'000LL;

}  // namespace

BackupSeries::Span BackupSeries::Summary::span_of(TopicId topic, std::int32_t index) const {
    const auto found = topics.find(topic);
    return found != topics.end() && found->second.partitions.contains(index) ? found->second.partitions.at(index)
                                                                             : Span();
}

bool BackupSeries::Summary::covers(TopicId topic, const TopicSpans& source) const {
    return std::ranges::all_of(source.partitions, [&](const auto& each) {
        const auto& [index, wanted] = each;
        const Span span = span_of(topic, index);
        return wanted.end <= wanted.start || (span.start <= wanted.start && span.end >= wanted.end);
    });
}

BackupSeries::Summary BackupSeries::summary_of(const Backup& backup) {
    Summary summary{true, backup.is_complete(), crc32c(bytes_of(backup.declaration))};
    for (const auto& [name, size_bytes] : backup.packs) summary.packs.insert(name);
    for (const auto& [name, topic] : backup.topics)
        for (const auto& [index, each] : topic.partitions)
            summary.topics.try_emplace(topic.id, name).first->second.partitions[index] = {
                each.start,        each.end(), each.truncations, !each.extents.empty(), each.copied_end > each.start,
                each.final_batch()};
    const auto registry = backup.topics.find(std::string(metadata::registry_topic));
    if (registry != backup.topics.end()) summary.schemas_topic = registry->second.id;
    for (const auto& [key, value] : backup.schemas)
        summary.schemas.push_back({crc32c(bytes_of(key)), value ? crc32c(bytes_of(*value)) : 0});
    std::ranges::sort(summary.schemas);
    return summary;
}

void BackupSeries::take_listing(const std::set<Timestamp>& times) {
    std::erase_if(entries_, [&times](const auto& each) { return !times.contains(each.first); });
    for (const Timestamp time : times) entries_.try_emplace(time);
}

void BackupSeries::add(Timestamp time, const Backup* backup) {
    entries_[time] = backup != nullptr ? summary_of(*backup) : Summary();
}

std::optional<Timestamp> BackupSeries::newest() const {
    return entries_.empty() ? std::nullopt : std::optional(entries_.rbegin()->first);
}

std::optional<Timestamp> BackupSeries::newest_complete() const {
    for (const auto& [time, summary] : entries_ | std::views::reverse)
        if (summary && summary->is_complete) return time;
    return std::nullopt;
}

BackupSeries::Entries::const_iterator BackupSeries::first_recent(Timestamp now, std::int64_t delay_ms) const {
    const auto successor = delay_ms == 0 ? entries_.end() : entries_.upper_bound(now - std::min(delay_ms, now.value()));
    return successor == entries_.begin() ? successor : std::prev(successor);
}

std::vector<Timestamp> BackupSeries::protected_times(Timestamp now, std::int64_t delay_ms) const {
    std::vector<Timestamp> times;
    if (entries_.empty()) return times;
    const Timestamp recent = first_recent(now, delay_ms)->first;
    bool has_complete = false;
    for (auto each = entries_.rbegin(); each != entries_.rend() && (each->first >= recent || !has_complete); ++each) {
        const bool may_be_complete = !each->second || each->second->is_complete;
        if (each->first >= recent || may_be_complete) times.push_back(each->first);
        has_complete = has_complete || may_be_complete;
    }
    return times;
}

std::optional<Timestamp> BackupSeries::next_to_read(Timestamp now, std::int64_t delay_ms) const {
    for (const Timestamp time : protected_times(now, delay_ms))
        if (!entries_.at(time)) return time;
    return std::nullopt;
}

bool BackupSeries::precedes_loss(const Summary& before, const Summary& middle, const Summary& after) {
    if (middle.declaration_crc != after.declaration_crc || (middle.is_complete && !after.is_complete)) return true;
    if (middle.schemas_topic != after.schemas_topic || has_lost_schemas(middle, after, after)) return true;
    for (const auto& [id, topic] : middle.topics) {
        if (!after.topics.contains(id)) return true;
        for (const auto& [index, span] : topic.partitions) {
            const Span later = after.span_of(id, index);
            // Regular retention deletes only records that the earlier backup has too.
            if (later.truncations != span.truncations || later.end < span.end ||
                later.start > std::max(span.start, before.span_of(id, index).end))
                return true;
        }
    }
    return false;
}

std::vector<Timestamp> BackupSeries::thin(Timestamp now, std::int64_t delay_ms) {
    std::vector<Timestamp> obsolete;
    if (entries_.empty()) return obsolete;
    const std::vector<Timestamp> kept = protected_times(now, delay_ms);
    // Without the first recent backup its predecessor would count as protected, although its packs are gone.
    const Timestamp recent = first_recent(now, delay_ms)->first;
    for (auto each = entries_.begin(); std::next(each) != entries_.end();) {
        const auto& [time, summary] = *each;
        const auto& [next_time, next] = *std::next(each);
        const bool is_protected = std::ranges::binary_search(kept, time, std::greater());
        const bool is_dense =
            each != entries_.begin() && next_time - std::prev(each)->first <= (now - time) / gaps_in_age;
        const bool is_obsolete =
            is_protected ? is_dense && time > recent &&
                               !precedes_loss(std::prev(each)->second.value(), summary.value(), next.value())
                         : is_dense || next_time < now - max_backup_age_ms;
        if (is_obsolete) obsolete.push_back(time);
        if (!is_protected && summary) each->second = summary->is_complete ? std::nullopt : std::optional(Summary());
        each = is_obsolete ? entries_.erase(each) : std::next(each);
    }
    return obsolete;
}

std::optional<std::set<PackName>> BackupSeries::needed_packs(Timestamp now, std::int64_t delay_ms) const {
    std::set<PackName> packs;
    for (const Timestamp time : protected_times(now, delay_ms)) {
        const std::optional<Summary>& summary = entries_.at(time);
        if (!summary || !summary->is_readable) return std::nullopt;
        packs.insert(summary->packs.begin(), summary->packs.end());
    }
    return packs;
}

std::map<TopicId, Deletion> BackupSeries::find_deletions(const Backup& next, Timestamp now,
                                                         std::int64_t delay_ms) const {
    std::map<TopicId, Deletion> deletions;
    if (delay_ms == 0) return deletions;
    const Summary present = summary_of(next);
    std::set<TopicId> lost;
    for (const LostRecords& each : next.lost_records) lost.insert(each.id);
    for (auto each = first_recent(now, delay_ms); each != entries_.end(); ++each) {
        const Timestamp superseded_at = std::next(each) == entries_.end() ? now : std::next(each)->first;
        const Timestamp until = superseded_at + std::min(delay_ms, INT64_MAX - superseded_at.value());
        for (const auto& [id, topic] : each->second.value().topics) {
            const bool is_gone = !present.topics.contains(id);
            const auto has_deleted = [&, topic_id = id](const auto& partition) {
                const Span span = present.span_of(topic_id, partition.first);
                const bool has_other_records =
                    span.truncations != partition.second.truncations && lost.contains(topic_id);
                return partition.second.has_extents &&
                       (is_gone || span.start > partition.second.start || has_other_records);
            };
            if ((is_gone || !deletions.contains(id)) && std::ranges::any_of(topic.partitions, has_deleted))
                deletions[id] = {topic.name, until};
        }
    }
    return deletions;
}

bool BackupSeries::has_lost(TopicId topic, const Summary& before, const Summary& after, const Summary& present) {
    // Otherwise it was deleted.
    if (!after.topics.contains(topic)) return false;
    return std::ranges::any_of(before.topics.at(topic).partitions, [&](const auto& each) {
        const auto& [index, span] = each;
        const Span later = after.span_of(topic, index);
        const bool is_unchanged = span.last_batch && (span.last_batch == later.last_batch ||
                                                      span.last_batch == present.span_of(topic, index).last_batch);
        return span.end > span.start && !is_unchanged && later.truncations > span.truncations;
    });
}

// A record may change, and a deletion leaves a tombstone unless the whole topic is deleted.
bool BackupSeries::has_lost_schemas(const Summary& before, const Summary& after, const Summary& present) {
    if (after.schemas_topic != before.schemas_topic) return false;
    return std::ranges::any_of(before.schemas, [&](const SchemaDigest& each) {
        const bool is_kept = std::ranges::binary_search(after.schemas, each.key, {}, &SchemaDigest::key);
        return each.value != 0 && !is_kept && !std::ranges::binary_search(present.schemas, each);
    });
}

// A partition is often offline before it loses records, and the backups of that time count as incomplete.
Timestamp BackupSeries::prefer_complete(TopicId topic, Entries::const_iterator first, Entries::const_iterator last) {
    const auto has_same_records = [&](const Summary& earlier) {
        return std::ranges::all_of(last->second.value().topics.at(topic).partitions, [&](const auto& each) {
            const Span span = earlier.span_of(topic, each.first);
            return span.end == each.second.end && span.truncations == each.second.truncations;
        });
    };
    for (auto each = last; has_same_records(each->second.value()); --each) {
        if (each->second.value().is_complete) return each->first;
        if (each == first) break;
    }
    return last->first;
}

std::set<LostRecords> BackupSeries::find_lost_records(const Backup& next, Timestamp now, std::int64_t delay_ms) const {
    std::set<LostRecords> lost;
    if (delay_ms == 0) return lost;
    std::multimap<std::pair<TopicId, Timestamp>, TopicId> restorations;  // by their source and its backup
    for (const auto& [name, topic] : next.topics)
        if (const std::optional<BackupName> origin = BackupName::parse(topic.origin))
            restorations.emplace(std::pair(topic.source_id, origin->time), topic.id);
    const Summary present = summary_of(next);
    const auto is_restored = [&](TopicId id, Timestamp time) {
        const auto [begin, end] = restorations.equal_range({id, time});
        return std::any_of(begin, end, [&](const auto& each) {
            return present.covers(each.second, entries_.at(time).value().topics.at(id));
        });
    };
    const auto first = first_recent(now, delay_ms);
    const auto is_readable = [](const Entries::value_type& each) { return each.second.value().is_readable; };
    for (auto each = first; each != entries_.end(); ++each) {
        if (!is_readable(*each)) continue;
        const auto successor = std::find_if(std::next(each), entries_.end(), is_readable);
        const Summary& after = successor == entries_.end() ? present : successor->second.value();
        const Summary& before = each->second.value();
        for (const auto& [id, topic] : before.topics) {
            if (!has_lost(id, before, after, present)) continue;
            const Timestamp time = prefer_complete(id, first, each);
            if (!is_restored(id, time) && !is_restored(id, each->first)) lost.insert({topic.name, id, time});
        }
        if (has_lost_schemas(before, after, present))
            lost.insert({std::string(metadata::registry_topic), before.schemas_topic, each->first});
    }
    return lost;
}

Timestamp BackupSeries::last_with(TopicId topic) const {
    for (const auto& [time, summary] : entries_ | std::views::reverse)
        if (summary && summary->topics.contains(topic)) return time;
    return no_timestamp;
}

bool BackupSeries::had_segments(TopicId topic) const {
    const auto last = entries_.find(last_with(topic));
    return last != entries_.end() && std::ranges::any_of(last->second->topics.at(topic).partitions,
                                                         [](const auto& each) { return each.second.has_segments; });
}

bool BackupSeries::lacks_segments(TopicId topic, const DeletedSegments& left) const {
    const auto last = entries_.find(last_with(topic));
    return last != entries_.end() &&
           std::ranges::any_of(last->second->topics.at(topic).partitions, [&left](const auto& each) {
               const auto& [index, span] = each;
               return span.has_segments && (!left.starts.contains(index) || left.starts.at(index) > span.start);
           });
}

std::map<TopicId, Deletion> BackupSeries::name_deletions(const Backup& next,
                                                         const std::optional<DeletedSegmentsByTopic>& segments,
                                                         const std::map<TopicId, Deletion>& earlier, Timestamp now,
                                                         std::int64_t delay_ms) const {
    if (delay_ms == 0) return {};
    std::map<TopicId, Deletion> deletions = find_deletions(next, now, delay_ms);
    const auto add = [&deletions](TopicId id, const Deletion& deletion) {
        Timestamp& until = deletions.try_emplace(id, deletion).first->second.until;
        until = std::min(until, deletion.until);
    };
    const auto is_gone = [&next](TopicId id, const std::string& name) {
        return !next.topics.contains(name) || next.topics.at(name).id != id;
    };
    const auto after_delay = [delay_ms](Timestamp time) {
        return time + std::min(delay_ms, INT64_MAX - std::max<std::int64_t>(time.value(), 0));
    };
    const auto needs_segments = [&](const auto& each) {
        return is_gone(each.first, each.second.topic) && had_segments(each.first);
    };
    if (!segments) {
        std::erase_if(deletions, needs_segments);
        for (const auto& [id, deletion] : earlier) add(id, deletion);
        return deletions;
    }
    // While no backup was written, the segments may have been removed already.
    for (auto& each : deletions)
        if (needs_segments(each) && !segments->contains(each.first))
            each.second.until = after_delay(last_with(each.first));
    for (const auto& [id, deleted] : *segments) {
        if (deleted.times.empty()) continue;
        // The last records of a deleted topic go in several steps, after its last backup.
        const auto first = deleted.times.lower_bound(is_gone(id, deleted.topic) ? last_with(id) : no_timestamp);
        const Timestamp time = first != deleted.times.end() ? *first : *deleted.times.rbegin();
        add(id, {deleted.topic, after_delay(time)});
    }
    for (auto& [id, deletion] : deletions)
        if (is_gone(id, deletion.topic) && after_delay(last_with(id)) <= now && segments->contains(id) &&
            lacks_segments(id, segments->at(id)))
            deletion.until = std::min(deletion.until, after_delay(last_with(id)));
    // The rest of a deleted topic is no longer all of it.
    for (const auto& [id, deletion] : earlier)
        if (deletion.until <= now && deletions.contains(id) && is_gone(id, deletion.topic) && last_with(id) != newest())
            add(id, deletion);
    return deletions;
}

}  // namespace moldau::backup
