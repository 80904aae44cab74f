#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include <moldau/registry/merge.h>

#include "store.h"
#include "subject.h"

namespace moldau::registry {
namespace {

/// The registry writes such records to find the end of its topic, and for its highest ids.
bool is_noop_record(const Record& record) {
    const std::optional<Key> key = Key::parse(record.key);
    return key && key->type == KeyType::noop;
}

class Merger {
 public:
    Merger(std::span<const Record> present, std::span<const Record> earlier) {
        for (const Record& record : present) present_.replay(record);
        for (const Record& record : earlier) earlier_.replay(record);
    }

    /// Returns false, and changes nothing, if a present record is not among the earlier ones.
    bool copy_all(std::span<const Record> present, std::span<const Record> earlier) {
        std::map<std::string_view, const Record*> missing;
        for (const Record& record : earlier)
            if (!is_noop_record(record)) missing[record.key] = &record;
        for (const Record& record : present) {
            const auto found = missing.find(record.key);
            if (found != missing.end() && *found->second == record) {
                missing.erase(found);
            } else if (!is_noop_record(record)) {
                return false;
            }
        }
        for (const auto& [subject, versions] : earlier_.subjects())
            for (const auto& [number, version] : versions) note(subject, version);
        for (const Record& record : earlier)
            if (missing.contains(record.key)) append(record);
        return true;
    }

    void add_subjects(std::span<const Record> earlier, const MergeRule& rule) {
        std::set<std::string> returned;
        for (const auto& [subject, versions] : earlier_.subjects()) {
            if (!rule.wants(subject)) continue;
            const bool was_absent = present_.versions(subject).empty();
            for (const auto& [number, version] : versions) add({subject, number});
            if (was_absent && !present_.versions(subject).empty()) returned.insert(subject);
        }
        // These come last, so that they take no number that another version needs.
        for (const VersionKey& key : displaced_) {
            Version version = *earlier_.find(key);
            if (present_.find_id(version.stored->context, version.id) != nullptr) continue;
            version.is_deleted = true;
            append(record_of({key.subject, present_.versions(key.subject).rbegin()->first + 1}, version));
        }
        for (const Record& record : earlier) {
            const std::optional<Key> key = Key::parse(record.key);
            if (!key || (key->type != KeyType::config && key->type != KeyType::mode) || !record.value) continue;
            const std::string subject = qualified_subject(key->subject);
            if (returned.contains(subject) && !present_.settings(key->type).contains(subject)) append(record);
        }
    }

    void guard_all_ids() {
        std::set<SchemaId> taken;
        for (const auto& [subject, versions] : earlier_.subjects()) {
            for (const auto& [number, version] : versions) {
                const IdEntry* known = present_.find_id(version.stored->context, version.id);
                if (known != nullptr && known->stored->definition != version.stored->definition)
                    taken.insert(version.id);
                reserve_ids(version.stored->context);
            }
        }
        merge_.other_taken_ids.assign(taken.begin(), taken.end());
    }

    Merge finish(std::span<const Record> earlier) && {
        // Records may still carry the id of a schema that was deleted for good.
        for (const Record& record : earlier)
            if (const std::optional<Key> key = Key::parse(record.key); key && key->type == KeyType::noop)
                if (const auto [context, name] = split_subject(key->subject);
                    name == highest_id_subject && earlier_.highest_id(context) > present_.highest_id(context))
                    append(highest_id_record(context, earlier_.highest_id(context),
                                             std::max(earlier_.id_floor(context), present_.id_floor(context))));
        // Reserve the ids of unwanted subjects. Otherwise a later merge in either direction would find them taken.
        for (const auto& [context, id] : std::views::keys(ids_)) reserve_ids(context);
        for (auto& [name, id] : ids_) merge_.ids.push_back(std::move(id));
        return std::move(merge_);
    }

 private:
    void append(const Record& record) {
        present_.replay(record);
        merge_.records.push_back(record);
    }

    void reserve_ids(const std::string& context) {
        if (const SchemaId floor = earlier_.id_floor(context); floor > present_.highest_id(context))
            append(highest_id_record(context, floor, floor));
    }

    MergedId& note(const std::string& subject, const Version& version) {
        const IdEntry* known = present_.find_id(version.stored->context, version.id);
        const MergedId::Fate fate = known == nullptr                                          ? MergedId::Fate::added
                                    : known->stored->definition == version.stored->definition ? MergedId::Fate::present
                                                                                              : MergedId::Fate::taken;
        MergedId& id =
            ids_.try_emplace({version.stored->context, version.id}, MergedId{version.id, {}, fate}).first->second;
        id.guid = version.stored->guid();
        if (std::ranges::count(id.subjects, subject) == 0) id.subjects.push_back(subject);
        return id;
    }

    /// Returns whether a reference to the version means what it meant.
    bool add(const VersionKey& key) {
        const Version* version = earlier_.find(key);
        if (version == nullptr) return true;
        const auto [verdict, is_new] = verdicts_.try_emplace(key, true);
        if (!is_new) return verdict->second;
        MergedId& id = note(key.subject, *version);
        bool has_references = true;
        for (const Reference& reference : version->stored->definition.references)
            if (!add(target_of(reference, version->stored->context))) has_references = false;
        if (!has_references) id.fate = MergedId::Fate::taken;
        const Version* occupant = present_.find(key);
        if (id.fate != MergedId::Fate::taken && occupant == nullptr) append(record_of(key, *version));
        if (id.fate == MergedId::Fate::added && occupant != nullptr) displaced_.push_back(key);
        const Version* placed = present_.find(key);
        verdict->second =
            has_references && placed != nullptr && placed->stored->definition == version->stored->definition;
        return verdict->second;
    }

    Store present_;  ///< with the records of `merge_`
    Store earlier_;
    std::map<std::pair<std::string, SchemaId>, MergedId> ids_;  ///< by context and id
    std::map<VersionKey, bool> verdicts_;                       ///< of add()
    std::vector<VersionKey> displaced_;
    Merge merge_;
};

}  // namespace

Merge merge_schemas(std::span<const TopicRecord> present, std::span<const TopicRecord> earlier, const MergeRule& rule) {
    Merger merger(present, earlier);
    if (!rule.may_copy_all || !merger.copy_all(present, earlier)) merger.add_subjects(earlier, rule);
    if (rule.guards_all_ids) merger.guard_all_ids();
    return std::move(merger).finish(earlier);
}

std::optional<std::string_view> sole_topic_of(std::string_view subject) {
    const std::string_view topic = topic_of_subject(subject);
    return topic == split_subject(subject).name ? std::nullopt : std::optional(topic);
}

bool may_carry(std::string_view topic, const MergedId& id) {
    return std::ranges::any_of(
        id.subjects, [topic](const std::string& each) { return sole_topic_of(each).value_or(topic) == topic; });
}

std::string describe_collision(const MergedId& id) {
    return fmt::format(
        "this cluster has given the id {} of subject '{}', or a version that it refers to, to another schema", id.id,
        fmt::join(id.subjects, "', '"));
}

}  // namespace moldau::registry
