#include <algorithm>

#include <fmt/format.h>

#include <moldau/backup/forgetting.h>
#include <moldau/declared/exported_state.h>
#include <moldau/metadata/mirrors.h>

namespace moldau::backup {
namespace {

/// A topic in the newest backup of its cluster.
struct StoredTopic {
    BackupName backup;
    TopicId source;  ///< the topic that it was restored or mirrored from
    std::map<std::int32_t, Offset> ends{};
};

std::map<TopicId, StoredTopic> list_stored_topics(const BackupName& name, const Backup& backup) {
    const auto declared = declared::read_exported_state(name.key(), backup.declaration);
    std::map<TopicId, StoredTopic> topics;
    for (const auto& [topic_name, topic] : backup.topics) {
        StoredTopic& stored = topics[topic.id] = {name, TopicId()};
        for (const auto& [index, partition] : topic.partitions)
            if (partition.end() > partition.start) stored.ends[index] = partition.end();
        if (!declared || !declared->state.topics || !declared->state.topics->contains(topic_name)) continue;
        const declared::SettingStates& settings = declared->state.topics->at(topic_name).config;
        if (const auto source = settings.find(std::string(metadata::mirror_keys::source_id)); source != settings.end())
            stored.source = Uuid::parse(source->second.value.value_or("")).value_or(TopicId());
    }
    return topics;
}

bool has_all_of(const StoredTopic& copy, const StoredTopic& original) {
    return std::ranges::all_of(original.ends, [&copy](const auto& each) {
        return copy.ends.contains(each.first) && copy.ends.at(each.first) >= each.second;
    });
}

class ForgettingPlanner {
 public:
    ForgettingPlanner(const Store& store, TopicId owner, std::set<TopicId> live_topics)
        : store_(store), owner_(owner), kept_(std::move(live_topics)) {}

    Result<Forgetting> run() {
        MOLDAU_TRY(segments, list_segments(store_));
        MOLDAU_TRY(names, list_backups(store_));
        plan_.newest = {owner_, no_timestamp};
        for (auto name = names.begin(); name != names.end(); ++name) {
            const bool is_newest = std::next(name) == names.end() || std::next(name)->owner != name->owner;
            if (name->owner == owner_) MOLDAU_CHECK(read_own(*name));
            if (name->owner != owner_ && is_newest) MOLDAU_CHECK(read_other(*name, segments));
        }
        add_segments(segments);
        MOLDAU_CHECK(add_own_objects());
        if (plan_.record_keys.empty() && plan_.backup_keys.empty())
            return fail(
                Errc::not_found,
                fmt::format("the {} has no objects of {} with the prefix '{}'; see 'moldau remote list --backups'",
                            store_.objects->name(), owner_, store_.prefix));
        find_copies();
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
        plan_.address = backup->writer ? backup->writer->address : "";
        own_ = list_stored_topics(name, *backup);
        return {};
    }

    // A cluster whose `__remote_log_metadata` was deleted goes on with the same topics under another owner.
    Result<> read_other(const BackupName& name, const StoredSegments& segments) {
        MOLDAU_TRY(backup, read_backup(store_, name));
        for (const auto& [topic_name, topic] : backup.topics) kept_.insert(topic.id);
        for (const auto& [id, deletion] : backup.deletions) kept_.insert(id);
        MOLDAU_TRY(objects, list_own_objects(store_, name.owner));
        if (find_expired(backup, objects.packs, segments).empty()) others_.merge(list_stored_topics(name, backup));
        return {};
    }

    void add_segments(const StoredSegments& segments) {
        for (const auto& [name, objects] : segments) {
            if (!plan_.topics.contains(name.topic_id) || kept_.contains(name.topic_id)) continue;
            ++plan_.topics.at(name.topic_id).segments;
            plan_.size_bytes += objects.total_bytes();
            for (const tiering::ObjectKind kind : tiering::object_kinds)
                if (objects.size_of(kind)) plan_.record_keys.push_back(store_.key_of(name, kind));
            // It may have been copied after the newest backup.
            if (const auto topic = own_.find(name.topic_id); topic != own_.end()) {
                Offset& end = topic->second.ends[name.partition.value()];
                end = std::max(end, name.start + 1);
            }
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

    void find_copies() {
        std::multimap<TopicId, const StoredTopic*> by_source;
        for (const auto& [id, other] : others_) by_source.emplace(other.source, &other);
        for (const auto& [id, topic] : own_) {
            Forgetting::Topic& entry = plan_.topics.at(id);
            entry.has_records = !topic.ends.empty();
            std::vector<const StoredTopic*> related;
            for (const TopicId each : {id, topic.source})
                if (others_.contains(each)) related.push_back(&others_.at(each));
            for (auto [each, end] = by_source.equal_range(id); each != end; ++each) related.push_back(each->second);
            for (const StoredTopic* other : related)
                if (has_all_of(*other, topic)) entry.copy = other->backup.text();
        }
        std::erase_if(plan_.topics,
                      [](const auto& each) { return !each.second.has_records && each.second.segments == 0; });
    }

    const Store& store_;
    const TopicId owner_;
    std::set<TopicId> kept_;
    std::map<TopicId, StoredTopic> own_;
    std::map<TopicId, StoredTopic> others_;
    Forgetting plan_;
};

}  // namespace

Result<Forgetting> plan_forgetting(const Store& store, TopicId owner, std::set<TopicId> live_topics) {
    return ForgettingPlanner(store, owner, std::move(live_topics)).run();
}

Result<> forget(const Store& store, const Forgetting& plan) {
    MOLDAU_CHECK(store.for_each(plan.record_keys.size(),
                                [&](std::size_t index) { return store.objects->remove(plan.record_keys[index]); }));
    for (const std::string& key : plan.backup_keys) MOLDAU_CHECK(store.objects->remove(key));
    return {};
}

}  // namespace moldau::backup
