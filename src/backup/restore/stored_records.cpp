// Which records in the store a restore takes, which it leaves out, and which the backup promises in vain.

#include <algorithm>
#include <set>

#include <moldau/base/utc.h>
#include <moldau/config/config_def.h>
#include <moldau/storage/stored_batch.h>

#include "restore/steps.h"

namespace moldau::backup {

using tiering::Manifest;
using tiering::ObjectKind;

namespace {

struct PartitionSearch {
    std::string topic;  ///< its new name
    std::int32_t index = 0;
    PartitionBackup promised{};
    std::vector<Manifest> segments{};
    std::vector<Extent> stored{};
    std::optional<Offset> end{};  ///< at which the restored records end, although the store has later ones
    Restoration chosen{};
    std::vector<OffsetRange> later{};  ///< of the segments that the backup does not name, or that follow `end`
    LeftOut left_out{};
    std::vector<std::string> unusable{};
};

/// A segment that was copied after a trim has no epochs for its first records. Reads them from the batches.
Result<> complete_epochs(const Store& store, Manifest& segment) {
    constexpr std::size_t read_bytes = 8 << 20;
    const Offset known_start = segment.epochs.front().start_offset;
    storage::LeaderEpochCache epochs;
    std::size_t wanted_bytes = read_bytes;
    Offset next = segment.segment.start;
    for (std::uint64_t position = 0; next < known_start && position < segment.log_bytes;) {
        MOLDAU_TRY(bytes, store.objects->get(store.key_of(segment.segment, ObjectKind::log), {position, wanted_bytes}));
        for (ByteView rest = bytes; next < known_start && !rest.empty();) {
            const protocol::ParsedBatch parsed = protocol::parse_batch(rest);
            if (parsed.status == protocol::BatchStatus::corrupt) return {};
            if (parsed.size_bytes > rest.size()) {
                if (position + parsed.size_bytes > segment.log_bytes) return {};
                wanted_bytes = std::max(read_bytes, parsed.size_bytes);
                break;
            }
            const storage::StoredBatch stored(rest.first(parsed.size_bytes));
            const protocol::BatchView batch = stored.view();
            if (batch.base_offset() < next ||
                batch.partition_leader_epoch() < epochs.latest_epoch().value_or(LeaderEpoch(0)) ||
                batch.partition_leader_epoch() > segment.epochs.front().epoch)
                return {};
            epochs.assign(batch.partition_leader_epoch(), batch.base_offset());
            next = batch.next_offset();
            position += parsed.size_bytes;
            rest = rest.subspan(parsed.size_bytes);
        }
        if (bytes.empty()) return {};
    }
    for (const auto& [epoch, start] : segment.epochs) epochs.assign(epoch, start);
    segment.epochs = epochs.entries();
    return {};
}

Result<std::optional<storage::LeaderEpochCache>> read_epochs(const Store& store, const Manifest& segment,
                                                             std::vector<std::string>& unusable) {
    const std::string key = store.key_of(segment.segment, ObjectKind::indexes);
    const tiering::ObjectPart part = segment.index_parts.at(std::to_underlying(tiering::IndexKind::epochs));
    MOLDAU_TRY(text, store.objects->get(key, {part.position, std::max<std::uint64_t>(part.size_bytes, 1)}));
    const auto epochs = storage::LeaderEpochCache::decode(text_of(text));
    if (epochs && epochs->epoch_of(segment.end - 1) == segment.epochs.back().epoch) return *epochs;
    unusable.push_back(fmt::format("the epochs in '{}' are damaged", key));
    return std::nullopt;
}

Result<> choose_among(const Store& store, std::span<const Manifest> segments, GapRule rule, PartitionSearch& search) {
    const auto read = [&](const Manifest& segment) { return read_epochs(store, segment, search.unusable); };
    MOLDAU_TRY(history, find_history(segments, search.promised, read));
    search.chosen = choose_records(segments, history, search.promised, search.stored, rule);
    search.left_out = find_left_out(segments, search.promised, search.stored, search.chosen);
    return {};
}

/// Whole segments and extents come first. Otherwise the last records are taken out of a later segment.
Result<> choose_until(const Store& store, Offset end, GapRule rule, PartitionSearch& search) {
    std::vector<Manifest> whole;
    std::vector<Manifest> begun;
    for (const Manifest& each : search.segments) {
        if (each.end <= end) whole.push_back(each);
        if (each.segment.start < end) begun.push_back(each);
        if (each.end > end) search.later.push_back({std::max(each.segment.start, end), each.end});
    }
    MOLDAU_CHECK(choose_among(store, whole, rule, search));
    if (search.chosen.offsets.end >= end || begun.size() == whole.size()) return {};
    PartitionSearch further = search;
    MOLDAU_CHECK(choose_among(store, begun, rule, further));
    if (further.chosen.offsets.start >= end || further.chosen.segments_end() <= end) return {};
    // With a gap, the records before it may be the better choice.
    const bool has_gap = further.chosen.offsets.start > search.chosen.offsets.end;
    if (has_gap && search.chosen.offsets.start < search.chosen.offsets.end && rule == GapRule::stop_before_first)
        return {};
    cut_at(further.chosen, end);
    search = std::move(further);
    return {};
}

/// Replaces each damaged extent by its intact batches.
Result<> check_extents(const Store& store, TopicId owner, PartitionSearch& search) {
    std::vector<Extent> intact;
    for (const Extent& extent : search.stored) {
        const Result<Bytes> read = read_extent(store, owner, extent);
        if (!read && !is_of_one_object(read.error())) return std::unexpected(read.error());
        if (read) intact.push_back(extent);
        if (read || read.error().code == Errc::not_found) continue;
        search.unusable.push_back(read.error().message);
        MOLDAU_TRY(bytes,
                   store.objects->get(store.prefix + extent.pack.key(owner), {extent.position, extent.size_bytes}));
        std::ranges::copy(salvage(extent, bytes), std::back_inserter(intact));
    }
    search.stored = std::move(intact);
    return {};
}

Result<> search_partition(const Store& store, const RestoreOptions& options, TopicId owner, PartitionSearch& search) {
    if (options.checks_extents) MOLDAU_CHECK(check_extents(store, owner, search));
    for (Manifest& each : search.segments) {
        const Offset wanted_start = std::max(each.segment.start, search.promised.start);
        if (!each.epochs.empty() && each.epochs.front().start_offset > wanted_start)
            MOLDAU_CHECK(complete_epochs(store, each));
    }
    return search.end ? choose_until(store, *search.end, options.gap_rule, search)
                      : choose_among(store, search.segments, options.gap_rule, search);
}

/// Returns false if the backup has the topic without remote segments. Those in the store are then left over from a
/// tiering that has ended, or belong to a later one.
bool takes_segments(const Backup::Topic& source, const declared::TopicState& state) {
    const auto has_segments = [](const auto& each) { return each.second.copied_end > each.second.start; };
    if (std::ranges::any_of(source.partitions, has_segments)) return true;
    const auto setting = state.config.find("remote.storage.enable");
    if (setting != state.config.end()) return metadata::parse_boolean(setting->second.value.value_or("true"));
    return !source.holds_records && !state.config.contains("remote.log.delete.on.disable");
}

class RecordSearch {
 public:
    RecordSearch(const Store& store, const RestoreOptions& options, RestorePlan& plan)
        : store_(store), options_(options), plan_(plan) {}

    Result<> run() {
        MOLDAU_CHECK(add_promises());
        MOLDAU_CHECK(add_segments());
        std::vector<PartitionSearch*> all;
        for (auto& [name, search] : searches_) {
            if (!plan_.named_segments) drop_replaced_history(search);
            if (options_.at) set_end(search);
            all.push_back(&search);
        }
        for (const std::string& topic : endless_)
            plan_.notes.push_back(
                fmt::format("topic '{}' may be restored with records from after that time, because this backup does "
                            "not say where it ended",
                            topic));
        MOLDAU_CHECK(store_.for_each(all.size(), [&](std::size_t index) {
            return search_partition(store_, options_, plan_.name.owner, *all[index]);
        }));
        for (PartitionSearch* search : all) {
            add_missing_objects(*search);
            add_losses(*search);
            add_omissions(*search);
            if (search->chosen.offsets.end > Offset(0))
                plan_.topics.at(search->topic).partitions[search->index] = std::move(search->chosen);
        }
        add_deletions();
        return {};
    }

 private:
    PartitionSearch& search_of(const std::string& topic, std::int32_t index) {
        return searches_.try_emplace({topic, index}, topic, index).first->second;
    }

    /// For a backup without a list. After disks were put back under Moldau 0.6, both histories used the same leader
    /// epochs, so only the newest backup tells their segments apart.
    void drop_replaced_history(PartitionSearch& search) {
        const std::map<Uuid, Timestamp>& foreign = plan_.replaced.segments;
        const auto is_foreign = [&foreign](const Manifest& each) { return foreign.contains(each.segment.id); };
        const bool is_replaced = plan_.name.time < plan_.replaced.until;
        // The chosen backup's history has been abandoned, and these are its segments.
        const auto is_abandoned = [&](const Manifest& each) {
            return is_foreign(each) && foreign.at(each.segment.id) == plan_.backup.replaced.until;
        };
        Offset common_end = search.promised.copied_end;
        for (const Manifest& each : search.segments)
            if (is_abandoned(each)) common_end = std::min(common_end, each.segment.start);
        std::erase_if(search.segments, [&](const Manifest& each) {
            const bool is_other =
                is_foreign(each) ? !is_replaced || !is_abandoned(each) : is_replaced && each.end > common_end;
            if (is_other) search.later.push_back({each.segment.start, each.end});
            return is_other;
        });
    }

    void set_end(PartitionSearch& search) {
        const std::string& name = plan_.topics.at(search.topic).source;
        const Backup::Topic& source = plan_.backup.topics.at(name);
        const bool is_later_partition = plan_.backup.names_ends && !source.partitions.contains(search.index);
        if (source.holds_records || search.promised.seen_end || is_later_partition) {
            search.end = std::max(search.promised.end(), search.promised.seen_end.value_or(Offset(0)));
        } else if (!search.segments.empty()) {
            endless_.insert(name);
        }
    }

    Result<> add_promises() {
        MOLDAU_TRY(own, plan_.backup.packs.empty() ? OwnObjects() : list_own_objects(store_, plan_.name.owner));
        stored_packs_ = own.packs;
        for (const auto& [name, topic] : plan_.topics) {
            const Backup::Topic& source = plan_.backup.topics.at(topic.source);
            if (takes_segments(source, topic.state)) by_source_[topic.source_id] = name;
            // Without any records in the store, the topic begins again at offset 0.
            if (!source.holds_records && !by_source_.contains(topic.source_id)) continue;
            for (const auto& [index, partition] : source.partitions) {
                PartitionSearch& search = search_of(name, index);
                search.promised = partition;
                for (const Extent& extent : partition.extents)
                    if (own.packs.contains(extent.pack) &&
                        own.packs.at(extent.pack) >= extent.position + extent.size_bytes)
                        search.stored.push_back(extent);
            }
        }
        return {};
    }

    Result<> add_segments() {
        StoredSegments wanted;
        std::set<std::pair<std::string, TopicId>> others;
        for (const auto& [name, objects] : plan_.stored) {
            if (!objects.size_of(ObjectKind::manifest)) continue;
            if (by_source_.contains(name.topic_id)) {
                wanted.emplace(name, objects);
            } else if (options_.selects(name.topic)) {
                others.emplace(name.topic, name.topic_id);
            }
        }
        for (const auto& [name, id] : others) add_other_topic(name, id);
        MOLDAU_TRY(manifests, read_manifests(store_, wanted));
        auto manifest = manifests.begin();
        for (const auto& [name, objects] : wanted) {
            Result<Manifest>& each = *manifest++;
            PartitionSearch& search = search_of(by_source_.at(name.topic_id), name.partition.value());
            if (plan_.named_segments && !plan_.named_segments->contains(name.id)) {
                if (each) search.later.push_back({name.start, each->end});
            } else if (each) {
                search.segments.push_back(std::move(*each));
            } else if (each.error().code != Errc::not_found) {
                search.unusable.push_back(fmt::format("{}{}: {}", store_.prefix, name.stem(), each.error().message));
            }
        }
        return {};
    }

    void add_other_topic(const std::string& name, TopicId id) {
        if (std::ranges::any_of(plan_.omissions,
                                [id](const Omission& each) { return each.id == id && !each.partition; }))
            return;
        const auto source = plan_.backup.topics.find(name);
        std::string reason =
            "this backup lacks the topic; --topics finds a backup that has it, or restores it from its remote segments";
        if (source != plan_.backup.topics.end())
            reason = source->second.id == id
                         ? "the topic is not tiered in this backup; use --at to choose a backup in which it is tiered"
                         : "another topic of this name; use --at or --backup to choose a backup that has it";
        plan_.omissions.push_back({name, id, std::nullopt, std::nullopt, std::move(reason)});
    }

    /// Extents that only earlier backups have.
    void add_deletions() {
        std::set<TopicId> named;
        for (const Omission& each : plan_.omissions) named.insert(each.id);
        for (const auto& [id, deletion] : plan_.backup.deletions)
            if (options_.selects(deletion.topic) && !named.contains(id))
                plan_.omissions.push_back(
                    {deletion.topic, id, std::nullopt, std::nullopt,
                     fmt::format(
                         "{} before this backup; until {}, you can choose an earlier backup with --at",
                         plan_.backup.topics.contains(deletion.topic) && plan_.backup.topics.at(deletion.topic).id == id
                             ? "records were deleted"
                             : "the topic was deleted",
                         utc(deletion.until)),
                     true});
    }

    void add_missing_objects(const PartitionSearch& search) {
        const PartitionBackup& promised = search.promised;
        const OffsetRange& chosen = search.chosen.offsets;
        if (chosen.start <= promised.start && chosen.end >= promised.end()) return;
        for (const Extent& extent : promised.extents)
            if (!stored_packs_.contains(extent.pack))
                plan_.missing_objects.insert(store_.prefix + extent.pack.key(plan_.name.owner));
        const RestoredTopic& topic = plan_.topics.at(search.topic);
        if (promised.copied_end > promised.start && (chosen.start > promised.start || chosen.end < promised.copied_end))
            plan_.missing_objects.insert(
                fmt::format("{}{}-{}/{}/", store_.prefix, topic.source, topic.source_id, search.index));
    }

    void add_losses(const PartitionSearch& search) {
        const std::string name =
            client::to_text(client::TopicPartition{plan_.topics.at(search.topic).source, search.index});
        const OffsetRange& chosen = search.chosen.offsets;
        const std::vector<OffsetRange>& beyond = search.left_out.beyond_gaps;
        if (chosen.start > search.promised.start) {
            const auto before = std::ranges::partition_point(
                beyond, [&chosen](const OffsetRange& each) { return each.end <= chosen.start; });
            const bool has_earlier = before != beyond.begin();
            add_loss(plan_, options_.accepts_loss || options_.gap_rule == GapRule::begin_after_last,
                     fmt::format("the store lacks the offsets {} to {} of {}{}",
                                 has_earlier ? std::prev(before)->end : search.promised.start, chosen.start - 1, name,
                                 has_earlier ? ", so the earlier ones are left out" : ""),
                     "--after-gaps restores the later ones");
        }
        const auto later = std::ranges::lower_bound(beyond, chosen.end, {}, &OffsetRange::start);
        const bool has_later = later != beyond.end();
        if (chosen.end < search.promised.end() || (has_later && !plan_.backup.names_ends))
            add_loss(plan_, options_.accepts_loss,
                     fmt::format("the store lacks the offsets {} to {} of {}{}", chosen.end,
                                 (has_later ? later->start : search.promised.end()) - 1, name,
                                 has_later ? ", so the later ones are left out" : ""),
                     has_later ? "--accept-loss restores the earlier ones, and --after-gaps the later ones"
                     : chosen.start < chosen.end ? "--accept-loss restores the earlier ones"
                                                 : "--accept-loss restores the partition empty");
        // Version 1 does not say whether it counts on these segments.
        for (const std::string& reason : search.unusable)
            if (!plan_.backup.names_ends)
                add_loss(plan_, options_.accepts_loss || options_.gap_rule == GapRule::begin_after_last, reason,
                         "--accept-loss leaves the segment out");
    }

    void add_omissions(const PartitionSearch& search) {
        const RestoredTopic& topic = plan_.topics.at(search.topic);
        const auto add = [&](const std::vector<OffsetRange>& ranges, std::string_view reason) {
            for (const OffsetRange& range : ranges)
                plan_.omissions.push_back({topic.source, topic.source_id, search.index, range, std::string(reason),
                                           &ranges == &search.left_out.deleted});
        };
        for (const std::string& reason : search.unusable)
            plan_.omissions.push_back({topic.source, topic.source_id, search.index, std::nullopt, reason, false, true});
        add(tiering::join_ranges(search.later),
            "written after this backup, or from another copy of the cluster's disks; another backup or --all-segments "
            "may "
            "have them");
        add(search.left_out.beyond_gaps, "a gap separates them from the restored offsets");
        add(search.left_out.other_history,
            "other records at these offsets, as after an unclean election; --at may restore them");
        add(search.left_out.deleted, "deleted before this backup; use --at to choose an earlier backup");
    }

    const Store& store_;
    const RestoreOptions& options_;
    RestorePlan& plan_;
    std::map<TopicId, std::string> by_source_;  ///< the new names of the topics whose segments are taken
    std::map<client::TopicPartition, PartitionSearch> searches_;
    PackSizes stored_packs_;
    std::set<std::string> endless_;  ///< topics that --at cannot end
};

}  // namespace

Result<> find_records(const Store& store, const RestoreOptions& options, RestorePlan& plan) {
    return RecordSearch(store, options, plan).run();
}

}  // namespace moldau::backup
