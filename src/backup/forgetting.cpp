#include <algorithm>

#include <fmt/format.h>

#include <moldau/backup/forgetting.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::backup {
namespace {

using Schemas = std::vector<Backup::SchemaRecord>;

struct StoredRange {
    Offset start;
    Offset end;                             ///< exclusive
    std::int32_t truncations = 0;           ///< as in PartitionBackup
    std::optional<LastBatch> last_batch{};  ///< PartitionBackup::final_batch()
};

/// A topic in the newest backup of its cluster.
struct StoredTopic {
    BackupName backup;
    std::string origin;                            ///< as in Backup::Topic
    TopicId source_id;                             ///< likewise
    std::map<std::int32_t, StoredRange> ranges{};  ///< of the partitions with records
};

std::map<TopicId, StoredTopic> list_stored_topics(const BackupName& name, const Backup& backup) {
    std::map<TopicId, StoredTopic> topics;
    for (const auto& [topic_name, topic] : backup.topics) {
        StoredTopic& stored = topics[topic.id] = {name, topic.origin, topic.source_id};
        for (const auto& [index, partition] : topic.partitions)
            if (partition.end() > partition.start)
                stored.ranges[index] = {partition.start, partition.end(), partition.truncations,
                                        partition.final_batch()};
    }
    return topics;
}

bool has_all_of(const StoredTopic& copy, const StoredTopic& original) {
    return std::ranges::all_of(original.ranges, [&copy](const auto& each) {
        const auto range = copy.ranges.find(each.first);
        return range != copy.ranges.end() && range->second.start <= each.second.start &&
               range->second.end >= each.second.end;
    });
}

/// Returns whether two backups may have other records of the topic at the same offsets.
bool has_gone_back(const StoredTopic& earlier, const StoredTopic& later) {
    return std::ranges::any_of(later.ranges, [&](const auto& each) {
        const auto range = earlier.ranges.find(each.first);
        if (range == earlier.ranges.end()) return false;
        if (earlier.backup.owner == later.backup.owner && range->second.truncations == each.second.truncations)
            return false;
        const std::optional<LastBatch>& last = each.second.last_batch;
        return !last || last->end != each.second.end || last != range->second.last_batch;
    });
}

/// Returns whether `copy` has each schema of `original` under its id and in its subjects.
bool has_all_schemas(const Schemas& copy, const Schemas& original) {
    const registry::Merge merge = registry::merge_schemas(copy, original, {[](std::string_view) { return true; }});
    return merge.records.empty() && std::ranges::all_of(merge.ids, [](const auto& each) {
               return each.fate == registry::MergedId::Fate::present;
           });
}

class ForgettingPlanner {
 public:
    ForgettingPlanner(const Store& store, TopicId owner) : store_(store), owner_(owner) {}

    Result<Forgetting> run(TopicId live_owner, const std::set<TopicId>& live_topics) {
        MOLDAU_TRY(segments, list_segments(store_));
        MOLDAU_TRY(names, list_backups(store_));
        MOLDAU_TRY(without_backups, list_other_generations(store_, owner_));
        without_backups.erase(live_owner);
        plan_.newest = {owner_, no_timestamp};
        for (auto name = names.begin(); name != names.end(); ++name) {
            const bool is_newest = std::next(name) == names.end() || std::next(name)->owner != name->owner;
            without_backups.erase(name->owner);
            if (name->owner == owner_) MOLDAU_CHECK(read_own(*name));
            if (name->owner != owner_ && is_newest) MOLDAU_CHECK(read_other(*name, segments));
        }
        (listed_generations_.contains(live_owner) ? shared_ : kept_).insert(live_topics.begin(), live_topics.end());
        if (are_generations(owner_, live_owner) && !listed_generations_.contains(live_owner))
            leave_undecided(live_owner, segments, [&](TopicId id) { return live_topics.contains(id); });
        // Nothing in the store says which topics a locked-out cluster has.
        if (!without_backups.empty()) leave_undecided(*without_backups.begin(), segments, [](TopicId) { return true; });
        MOLDAU_CHECK(add_segments(segments));
        add_deleted_topics();
        MOLDAU_CHECK(add_own_objects());
        if (plan_.record_keys.empty() && plan_.backup_keys.empty())
            return fail(Errc::not_found, fmt::format("the {} has no objects of {} with the prefix '{}'; see 'moldau "
                                                     "remote list --config FILE --backups'",
                                                     store_.objects->name(), owner_, store_.prefix));
        find_copies();
        MOLDAU_CHECK(find_last_schemas());
        return std::move(plan_);
    }

 private:
    Result<> read_own(const BackupName& name) {
        const Result<Backup> backup = read_backup(store_, name);
        if (!backup) return is_of_one_object(backup.error()) ? Result<>() : std::unexpected(backup.error());
        for (const auto& [topic_name, topic] : backup->topics) plan_.topics[topic.id].name = topic_name;
        for (const auto& [id, deletion] : backup->deletions) plan_.topics[id].name = deletion.topic;
        plan_.newest = name;
        plan_.cluster_id = backup->cluster_id;
        plan_.writer = backup->writer.value_or(WriterStamp());
        std::map<TopicId, StoredTopic> topics = list_stored_topics(name, *backup);
        deleted_.merge(own_);
        for (const auto& [id, topic] : topics) deleted_.erase(id);
        own_ = std::move(topics);
        deletions_ = backup->deletions;
        catalogue_ = backup->catalogue.value_or(Backup::Partitions());
        plan_.lost_records.clear();
        const auto registry = backup->topics.find(std::string(metadata::registry_topic));
        if (registry != backup->topics.end()) last_with_registry_[registry->second.id] = name.time;
        schema_backups_.clear();
        for (const LostRecords& lost : backup->lost_records) {
            if (lost.topic == metadata::registry_topic) {
                schema_backups_.insert(lost.backup);
            } else {
                plan_.lost_records.insert(lost);
            }
        }
        return {};
    }

    // A cluster whose `__remote_log_metadata` was deleted goes on with the same topics under another owner.
    Result<> read_other(const BackupName& name, const StoredSegments& segments) {
        MOLDAU_TRY(backup, read_backup(store_, name));
        const bool is_listed = are_generations(owner_, name.owner) && backup.is_complete() && backup.catalogue &&
                               !backup.catalogue->empty();
        if (is_listed) {
            MOLDAU_TRY(ids, read_segment_list(store_, name.owner, *backup.catalogue, *backup.catalogue));
            needed_.merge(ids);
            listed_generations_.insert(name.owner);
        }
        std::set<TopicId>& topics = is_listed ? shared_ : kept_;
        for (const auto& [topic_name, topic] : backup.topics) topics.insert(topic.id);
        for (const auto& [id, deletion] : backup.deletions) topics.insert(id);
        MOLDAU_TRY(objects, list_own_objects(store_, name.owner));
        if (find_expired(backup, objects.packs, segments).empty()) others_.merge(list_stored_topics(name, backup));
        other_schemas_.push_back(std::move(backup.schemas));
        return {};
    }

    void leave_undecided(TopicId generation, const StoredSegments& segments, const auto& may_have_topic) {
        plan_.unlisted_generation = generation;
        plan_.undecided_segments = 0;
        for (const auto& [name, objects] : segments) {
            if (!plan_.topics.contains(name.topic_id) || !may_have_topic(name.topic_id)) continue;
            kept_.insert(name.topic_id);
            ++plan_.undecided_segments;
        }
    }

    Result<> add_segments(const StoredSegments& segments) {
        // After an interrupted run the packs may be gone.
        const Result<std::set<Uuid>> named = read_segment_list(store_, owner_, catalogue_, catalogue_);
        if (!named && !is_of_one_object(named.error())) return std::unexpected(named.error());
        for (const auto& [name, objects] : segments) {
            if (!plan_.topics.contains(name.topic_id) || kept_.contains(name.topic_id) || needed_.contains(name.id))
                continue;
            // Another generation may have copied it after its newest backup.
            if (shared_.contains(name.topic_id) && !(named && named->contains(name.id))) continue;
            ++plan_.topics.at(name.topic_id).segments;
            plan_.size_bytes += objects.total_bytes();
            for (const tiering::ObjectKind kind : tiering::object_kinds)
                if (objects.size_of(kind)) plan_.record_keys.push_back(store_.key_of(name, kind));
            // It may have been copied after the newest backup.
            if (const auto topic = own_.find(name.topic_id); topic != own_.end()) {
                const StoredRange first{name.start, name.start + 1};
                StoredRange& range = topic->second.ranges.try_emplace(name.partition.value(), first).first->second;
                range.end = std::max(range.end, first.end);
            }
        }
        return {};
    }

    /// Until its delay has passed, a deleted topic can be restored like any other.
    void add_deleted_topics() {
        for (auto& [id, entry] : plan_.topics) {
            entry.is_deleted = !own_.contains(id);
            if (!entry.is_deleted) {
                entry.has_deleted_records = deletions_.contains(id);
                continue;
            }
            const auto last = deleted_.find(id);
            entry.has_records = entry.segments > 0 || deletions_.contains(id);
            if (last == deleted_.end() || !entry.has_records) continue;
            const auto is_restoration = [&, source = id](const auto& each) {
                return each.second.source_id == source && has_restored_all(each.second, last->second) &&
                       has_all_of(each.second, last->second);
            };
            entry.has_records = std::ranges::none_of(own_, is_restoration);
            if (entry.has_records && !last->second.ranges.empty()) own_.insert(*last);
        }
    }

    Result<> add_own_objects() {
        const std::string folder = store_.prefix + owner_folder(owner_);
        MOLDAU_CHECK(store_.objects->list(folder, [&](const objects::ObjectEntry& entry) {
            if (!entry.key.starts_with(folder)) return;
            const bool is_backup = parse_backup_name(entry.key.substr(store_.prefix.size())).has_value();
            (is_backup ? plan_.backup_keys : plan_.record_keys).push_back(entry.key);
            plan_.size_bytes += entry.size_bytes;
        }));
        std::ranges::sort(plan_.backup_keys);
        return {};
    }

    /// Returns the topic as the backup of its restore has it; null if that cannot be read.
    const StoredTopic* find_source(const StoredTopic& restored) {
        const auto [origin, is_new] = origins_.try_emplace(restored.origin);
        if (const std::optional<BackupName> name = BackupName::parse(restored.origin); is_new && name)
            if (const Result<Backup> backup = read_backup(store_, *name))
                origin->second = list_stored_topics(*name, *backup);
        const auto source = origin->second.find(restored.source_id);
        return source == origin->second.end() ? nullptr : &source->second;
    }

    /// A restored topic and its source have the same records only as far as the backup of that restore had them.
    bool has_restored_all(const StoredTopic& restored, const StoredTopic& topic) {
        const StoredTopic* source = find_source(restored);
        return source != nullptr && has_all_of(*source, topic) && !has_gone_back(*source, topic);
    }

    /// Returns whether a restored topic has no other records than the backup of its restore.
    bool has_only_restored_records(const StoredTopic& topic) {
        const StoredTopic* source = find_source(topic);
        return source != nullptr && has_all_of(*source, topic) &&
               std::ranges::all_of(topic.ranges, [](const auto& each) { return each.second.truncations == 0; });
    }

    Result<> find_last_schemas() {
        for (const auto& [id, time] : last_with_registry_) schema_backups_.insert(time);
        for (const Timestamp time : schema_backups_) {
            const BackupName name{owner_, time};
            const Result<Backup> backup = read_backup(store_, name);
            if (!backup && !is_of_one_object(backup.error())) return std::unexpected(backup.error());
            if (!backup) continue;
            const auto is_copy = [&backup](const Schemas& each) { return has_all_schemas(each, backup->schemas); };
            if (std::ranges::none_of(other_schemas_, is_copy)) plan_.last_schemas.push_back(name);
        }
        return {};
    }

    void find_copies() {
        std::multimap<TopicId, const StoredTopic*> by_source;
        for (const auto& [id, other] : others_) by_source.emplace(other.source_id, &other);
        for (const auto& [id, topic] : own_) {
            Forgetting::Topic& entry = plan_.topics.at(id);
            entry.has_records = !topic.ranges.empty();
            std::vector<const StoredTopic*> related;
            if (others_.contains(id) && !has_gone_back(others_.at(id), topic)) related.push_back(&others_.at(id));
            if (others_.contains(topic.source_id) && has_only_restored_records(topic) &&
                !has_gone_back(others_.at(topic.source_id), *find_source(topic)))
                related.push_back(&others_.at(topic.source_id));
            for (auto [each, end] = by_source.equal_range(id); each != end; ++each)
                if (has_restored_all(*each->second, topic)) related.push_back(each->second);
            for (const StoredTopic* other : related)
                if (has_all_of(*other, topic)) entry.copy = other->backup.text();
        }
        std::erase_if(plan_.lost_records, [&](const LostRecords& lost) {
            const auto [first, last] = by_source.equal_range(lost.id);
            return std::any_of(first, last, [&](const auto& each) {
                const StoredTopic* source = find_source(*each.second);
                return source != nullptr && source->backup == BackupName{owner_, lost.backup} &&
                       has_all_of(*each.second, *source);
            });
        });
        std::erase_if(plan_.topics,
                      [](const auto& each) { return !each.second.has_records && each.second.segments == 0; });
    }

    const Store& store_;
    const TopicId owner_;
    Backup::Partitions catalogue_;          ///< of the newest backup
    std::set<TopicId> kept_;                ///< all their segments stay
    std::set<TopicId> listed_generations_;  ///< the cluster's others, if their newest backups name all their segments
    std::set<TopicId> shared_;              ///< the topics of those generations
    std::set<Uuid> needed_;                 ///< their segments
    std::map<TopicId, StoredTopic> own_;
    std::map<TopicId, StoredTopic> deleted_;  ///< as the last backup with each has it
    std::map<TopicId, Deletion> deletions_;   ///< of the newest backup
    std::map<TopicId, StoredTopic> others_;
    std::map<std::string, std::map<TopicId, StoredTopic>> origins_;  ///< the topics of backups, by their names
    std::map<TopicId, Timestamp> last_with_registry_;  ///< by the id of `_schemas`, which may have been deleted
    std::set<Timestamp> schema_backups_;               ///< whose schemas no later backup of this cluster may have
    /// Of the other clusters. The first list is empty, so that a backup without schemas needs no other cluster.
    std::vector<Schemas> other_schemas_{Schemas()};
    Forgetting plan_;
};

}  // namespace

Result<Forgetting> plan_forgetting(const Store& store, TopicId owner, TopicId live_owner,
                                   const std::set<TopicId>& live_topics) {
    return ForgettingPlanner(store, owner).run(live_owner, live_topics);
}

Result<> forget(const Store& store, const Forgetting& plan) {
    MOLDAU_CHECK(store.for_each(plan.record_keys.size(),
                                [&](std::size_t index) { return store.objects->remove(plan.record_keys[index]); }));
    for (const std::string& key : plan.backup_keys) MOLDAU_CHECK(store.objects->remove(key));
    return {};
}

}  // namespace moldau::backup
