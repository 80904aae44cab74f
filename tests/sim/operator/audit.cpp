#include "audit.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <moldau/client/topic_partition.h>

namespace moldau::sim {

using backup::Backup;
using backup::PartitionBackup;
using tiering::OffsetRange;

namespace {

const Backup::Topic* find_topic(const Backup& backup, const TopicLedger& topic) {
    const auto found = backup.topics.find(topic.name);
    return found != backup.topics.end() && found->second.id == topic.id ? &found->second : nullptr;
}

const PartitionBackup* find_partition(const Backup& backup, const TopicLedger& topic, std::int32_t index) {
    const Backup::Topic* found = find_topic(backup, topic);
    return found != nullptr && found->partitions.contains(index) ? &found->partitions.at(index) : nullptr;
}

/// Returns true if the backup claims to have all committed records of the partition.
bool is_current(const Backup& backup, const TopicLedger& topic, std::int32_t index) {
    const PartitionBackup* partition = find_partition(backup, topic, index);
    return partition != nullptr && !partition->is_lagging && find_topic(backup, topic)->holds_records;
}

/// Returns the commits that the backup may show; none if it may also lack an offset.
std::span<const GroupCommit> possible_commits(const WrittenBackup& backup, const PartitionLedger& partition) {
    for (std::size_t i = partition.commits.size(); i > 0; --i)
        if (partition.commits[i - 1].acknowledged_at < backup.began) return std::span(partition.commits).subspan(i - 1);
    return {};
}

/// Returns a time before which the backup has not read the group's offsets.
Timestamp offsets_read_after(const WrittenBackup& backup, const Ledger& ledger) {
    Timestamp time = backup.began;
    for (const auto& [id, topic] : ledger.topics) {
        if (find_topic(backup.content, topic) == nullptr) continue;
        for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
            const PartitionLedger& partition = topic.partition(index);
            const auto commits = possible_commits(backup, partition);
            const Offset offset = group_offset_in(backup.content, topic.name, index);
            const auto shown = std::ranges::find(commits, offset, &GroupCommit::offset);
            if (shown != commits.end() && shown->sent_at < backup.time) time = std::max(time, shown->sent_at);
        }
    }
    return time;
}

std::string check_partition(const WrittenBackup& backup, Timestamp read_after, TopicLedger& topic, std::int32_t index) {
    PartitionLedger& partition = topic.partition(index);
    const bool is_complete = backup.content.is_complete();
    const auto commits = possible_commits(backup, partition);
    const Offset offset = group_offset_in(backup.content, topic.name, index);
    if (is_complete && !commits.empty() && std::ranges::count(commits, offset, &GroupCommit::offset) == 0)
        return fmt::format("has the group at {} instead of {}", offset, commits.front().offset);
    const PartitionBackup* promised = find_partition(backup.content, topic, index);
    const bool has_all = is_complete && find_topic(backup.content, topic)->holds_records;
    for (auto& [serial, entry] : partition.entries) {
        const bool is_held = promised != nullptr && promised->start <= entry.offset && entry.offset < promised->end();
        const bool is_skipped = promised != nullptr && entry.offset < promised->start;
        const bool is_due = has_all && entry.stored_at < (promised != nullptr ? read_after : backup.began);
        if (!is_held && (is_skipped || is_due) && entry.stored_at < backup.time && entry.must_exist_at(backup.time))
            return fmt::format("lacks offset {}", entry.offset);
        // A round that began before a change of the settings may have copied records that were given up with it.
        if (is_held && is_complete && entry.stored_at < backup.time &&
            (backup.began > topic.changed_at || entry.released_at != not_yet))
            entry.is_backed_up = true;
    }
    return "";
}

/// Returns the offsets that some backup in the store can bring back.
std::vector<OffsetRange> restorable_offsets(const PlainStore& store, const TopicLedger& topic, std::int32_t index) {
    std::vector<OffsetRange> ranges;
    Offset lowest_start(INT64_MAX);
    for (const auto& [name, backup] : store.backups()) {
        const PartitionBackup* partition = find_partition(backup.content, topic, index);
        if (partition == nullptr || !store.objects().contains(name.key())) continue;
        lowest_start = std::min(lowest_start, partition->start);
        for (const backup::Extent& extent : partition->extents)
            if (store.objects().contains(extent.pack.key(name.owner)))
                ranges.push_back({std::max(extent.start, partition->start), extent.end});
    }
    for (const auto& [name, end] : store.segment_ends())
        if (name.topic_id == topic.id && name.partition.value() == index && end > lowest_start &&
            store.has_all_objects(name))
            ranges.push_back({std::max(name.start, lowest_start), end});
    return tiering::join_ranges(std::move(ranges));
}

bool is_within(const std::vector<OffsetRange>& ranges, Offset offset) {
    const auto range = std::ranges::upper_bound(ranges, offset, {}, &OffsetRange::end);
    return range != ranges.end() && range->start <= offset;
}

/// Returns true if the backup says that the deleted record can still be restored.
bool announces(const WrittenBackup& backup, const Ledger& ledger, const TopicLedger& topic, const Entry& entry,
               Timestamp now) {
    const auto deletion = backup.content.deletions.find(topic.id);
    if (deletion == backup.content.deletions.end() || now >= deletion->second.until) return false;
    if (backup.began <= ledger.delay_changed_at || entry.doomed_at <= ledger.lapsed_before_change) return false;
    if (entry.released_at != not_yet) return false;
    if (find_topic(backup.content, topic) == nullptr) return entry.doomed_at >= topic.deleted_at;
    return entry.doomed_at > backup.time - ledger.delay_ms;
}

/// Returns true unless an unclean election leaves open which record the backup has at the entry's offset.
bool is_in_history(const WrittenBackup& backup, const TopicLedger& topic, std::int32_t index, const Entry& entry) {
    const PartitionBackup* promised = find_partition(backup.content, topic, index);
    if (entry.replaced_at != not_yet &&
        (backup.time >= entry.replaced_at || promised == nullptr || entry.offset >= promised->end()))
        return false;
    return std::ranges::all_of(topic.partition(index).unclean_elections, [&](Timestamp election) {
        return entry.stored_at < election || (backup.began > election && is_current(backup.content, topic, index));
    });
}

}  // namespace

Offset group_offset_in(const Backup& backup, const std::string& topic, std::int32_t index) {
    const auto group = backup.groups.find(ledger_group);
    if (group == backup.groups.end() || !group->second.offsets.contains(topic)) return no_offset;
    const Backup::Offsets& offsets = group->second.offsets.at(topic);
    return offsets.contains(index) ? offsets.at(index) : no_offset;
}

std::string check_backup(Ledger& ledger, const WrittenBackup& backup) {
    const Timestamp read_after = offsets_read_after(backup, ledger);
    for (auto& [id, topic] : ledger.topics) {
        const Backup::Topic* found = find_topic(backup.content, topic);
        const bool is_steady = topic.changed_at < backup.began && topic.deleted_at > backup.time;
        if (is_steady && (found == nullptr || found->holds_records != ledger.backs_up(topic)))
            return fmt::format("the backup of {} lacks topic {} or its setting", backup.time, topic.name);
        for (std::int32_t index = 0; found != nullptr && index < std::ssize(topic.partitions); ++index)
            if (const std::string wrong = check_partition(backup, read_after, topic, index); !wrong.empty())
                return fmt::format("the backup of {} {} in {}-{}", backup.time, wrong, topic.name, index);
    }
    return "";
}

std::string check_restorable(const Ledger& ledger, const PlainStore& store, Timestamp now) {
    if (store.backups().empty()) return "";
    const WrittenBackup& newest = store.backups().rbegin()->second;
    for (const auto& [id, topic] : ledger.topics) {
        for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
            const PartitionLedger& partition = topic.partition(index);
            const std::vector<OffsetRange> ranges = restorable_offsets(store, topic, index);
            for (const auto& [serial, entry] : partition.entries) {
                if (!entry.is_backed_up || is_within(ranges, entry.offset)) continue;
                const std::string lack = fmt::format("at {} the store lacks offset {} of {}-{} ({})", now, entry.offset,
                                                     topic.name, index, id);
                if (ledger.protects(entry))
                    return fmt::format("{}, which was not deleted before {}", lack, std::min(entry.doomed_at, now));
                if (announces(newest, ledger, topic, entry, now))
                    return fmt::format("{}, but the backup of {} calls it restorable until {}", lack, newest.time,
                                       newest.content.deletions.at(id).until);
            }
        }
    }
    return "";
}

std::string find_needless_object(const Ledger& ledger, const PlainStore& store, const std::set<TopicId>& excused) {
    const auto& [name, newest] = *store.backups().rbegin();
    for (const std::string& key : store.objects() | std::views::keys) {
        if (const auto pack = backup::parse_pack_name(key, name.owner); pack && !newest.content.packs.contains(*pack))
            return key;
        const auto object = tiering::parse_object_name(key);
        if (!object || store.is_abandoned(key)) continue;
        const tiering::SegmentName& segment = object->segment;
        if (excused.contains(segment.topic_id)) continue;
        const auto topic = ledger.topics.find(segment.topic_id);
        if (topic == ledger.topics.end() || !topic->second.has("remote.storage.enable", "true")) return key;
        const PartitionBackup* partition = find_partition(newest.content, topic->second, segment.partition.value());
        const auto end = store.segment_ends().find(segment);
        if (partition == nullptr || (end != store.segment_ends().end() && end->second <= partition->start)) return key;
    }
    return "";
}

bool is_protected(const Ledger& ledger, const WrittenBackup& backup, const TopicLedger& topic) {
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
        const PartitionLedger& partition = topic.partition(index);
        const PartitionBackup* promised = find_partition(backup.content, topic, index);
        for (const auto& [serial, entry] : partition.entries)
            if (promised != nullptr && entry.offset >= promised->start && !ledger.protects(entry)) return false;
    }
    return backup.began > ledger.lapsed_before;
}

std::string check_plan(const Ledger& ledger, const WrittenBackup& backup, const backup::RestorePlan& plan,
                       backup::GapRule rule) {
    for (const auto& [name, topic] : plan.topics) {
        for (const auto& [index, promised] : backup.content.topics.at(topic.source).partitions) {
            const OffsetRange taken =
                topic.partitions.contains(index) ? topic.partitions.at(index).offsets : OffsetRange();
            if (promised.start == promised.end() || (taken.start <= promised.start && taken.end >= promised.end()))
                continue;
            const std::string lack =
                fmt::format("the plan takes the offsets {} to {} of {}-{}, but the backup of {} has {} to {}",
                            taken.start, taken.end, topic.source, index, backup.time, promised.start, promised.end());
            const auto names_it = [subject = to_text(client::TopicPartition{topic.source, index})](
                                      const std::string& line) { return line.contains(subject); };
            if (std::ranges::none_of(plan.losses, names_it) && std::ranges::none_of(plan.notes, names_it))
                return lack + ", and it names no loss";
            // Records that were deleted before their copy leave a gap after the backup's end.
            if (rule == backup::GapRule::begin_after_last && taken.start > promised.end()) continue;
            const auto source = ledger.topics.find(topic.source_id);
            if (source != ledger.topics.end() && is_protected(ledger, backup, source->second))
                return lack + ", and the delay has not passed";
        }
    }
    return "";
}

PartitionLedger restored_partition(const WrittenBackup& backup, const TopicLedger& source, std::int32_t index,
                                   OffsetRange restored, bool is_exact, Timestamp now) {
    const PartitionBackup* promised = find_partition(backup.content, source, index);
    const Offset promised_end = promised != nullptr ? promised->end() : Offset(0);
    const bool is_whole = is_current(backup.content, source, index) && restored.end >= promised_end;
    const bool has_markers = is_whole && backup.content.defects.empty();
    constexpr std::int64_t max_batch_records = 3;
    // A restore keeps batches whole. After an unclean election, one may span the end that the backup saw.
    const auto is_later = [&backup](Timestamp election) { return election >= backup.began; };
    const std::int64_t overhang =
        std::ranges::any_of(source.partition(index).unclean_elections, is_later) ? max_batch_records - 1 : 0;
    std::uint64_t last_transaction = 0;
    PartitionLedger partition;
    for (const auto& [serial, old] : source.partition(index).entries | std::views::reverse) {
        if (is_exact && old.offset >= restored.end + overhang) continue;
        Entry& entry =
            partition.entries[serial] = {old.key, old.value, old.timestamp, old.transaction, old.fate, old.offset};
        if (old.superseded_at <= backup.time || old.offset >= promised_end) entry.superseded_at = old.superseded_at;
        const bool is_taken = old.is_certain() && restored.start <= old.offset && old.offset < restored.end;
        // A part of a compacted log may lack a record together with the one that supersedes it.
        if (is_taken && is_in_history(backup, source, index, old) && (is_whole || entry.superseded_at == not_yet))
            entry.stored_at = entry.committed_at = now;
        if (is_taken) last_transaction = std::max(last_transaction, old.transaction);
        const bool has_marker = old.transaction < last_transaction || (has_markers && old.committed_at < backup.began);
        if (old.transaction != 0 && old.fate == Fate::committed && !has_marker) entry.fate = Fate::unknown;
    }
    return partition;
}

}  // namespace moldau::sim
