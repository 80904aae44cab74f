#include "store.h"

#include <boost/json/serialize.hpp>

#include <moldau/base/assert.h>
#include <moldau/base/find_value.h>
#include <moldau/base/json_reader.h>

#include "subject.h"

namespace moldau::registry {

VersionKey target_of(const Reference& reference, std::string_view context) {
    return {qualified_subject(reference.target.subject, context), reference.target.version};
}

Record record_of(const VersionKey& key, const Version& version) {
    Json json;
    json.begin_object().field("subject", key.subject).field("version", key.version).field("id", version.id);
    json.field("guid", version.stored->guid());
    write_definition(json, version.stored->definition, version.stored->definition.text);
    json.field("deleted", version.is_deleted);
    if (const std::string_view others = version.other_fields; !others.empty())
        json.json(others.substr(1, others.size() - 2));
    return {Key{KeyType::schema, key.subject, key.version}.text(), json.end_object().take()};
}

bool Store::replay(const Record& record) {
    std::optional<Key> key = Key::parse(record.key);
    if (!key) return false;
    key->subject = qualified_subject(key->subject);
    if (std::string own = key->text(); own != record.key && key->type != KeyType::noop) {
        if (record.value)
            spellings_.emplace(std::move(own), record.key);
        else
            spellings_.erase({std::move(own), record.key});
    }
    // Karapace deletes by an empty value.
    if (!record.value || record.value->empty()) return apply(*key, std::nullopt);
    auto value = parse_json(*record.value);
    if (!value || !value->is_object()) return key->type == KeyType::noop;
    return apply(*key, std::move(value->get_object()));
}

bool Store::apply(const Key& key, std::optional<boost::json::object> value) {
    switch (key.type) {
        case KeyType::schema:
            if (value) return put_version({key.subject, key.version}, std::move(*value));
            remove_version({key.subject, key.version});
            return true;
        case KeyType::config:
        case KeyType::mode: {
            Settings& settings = key.type == KeyType::config ? configs_ : modes_;
            settings.erase(key.subject);
            if (!value) return true;
            value->erase("subject");
            settings.emplace(key.subject, std::move(*value));
            return true;
        }
        case KeyType::delete_subject: {
            const auto last = value ? number_of(*value, "version") : std::nullopt;
            if (const auto found = subjects_.find(key.subject); last && found != subjects_.end())
                for (auto& [number, version] : found->second) version.is_deleted |= number <= *last;
            return last || !value;
        }
        case KeyType::clear_subject:
            if (value) clear_deleted(key.subject);
            return true;
        case KeyType::noop:
            if (!value || split_subject(key.subject).name != highest_id_subject) return true;
            if (const auto floor = number_of(*value, "floor")) raise_highest_id(key.subject, *floor);
            if (const auto id = number_of(*value, "id")) set_highest_id(split_subject(key.subject).context, *id);
            return true;
    }
    return false;
}

bool Store::put_version(const VersionKey& key, boost::json::object value) {
    const auto id = number_of(value, "id");
    // Records may carry the id even if its schema is unreadable.
    if (id) raise_highest_id(key.subject, *id);
    auto definition = read_definition(value);
    if (!id || *id < 0 || !definition) return false;
    const std::string context(split_subject(key.subject).context);
    const boost::json::value* deleted = member_of(value, "deleted");
    Version version{.id = *id, .is_deleted = deleted != nullptr && deleted->is_bool() && deleted->get_bool()};
    const std::string guid(string_of(value, "guid").value_or(""));
    for (const char* name :
         {"subject", "version", "id", "guid", "schema", "schemaType", "references", "metadata", "ruleSet", "deleted"})
        value.erase(name);
    if (!value.empty()) version.other_fields = boost::json::serialize(value);

    remove_version(key);
    const IdEntry* known = find_id(context, *id);
    if (known != nullptr && known->stored->definition == *definition) {
        version.stored = known->stored;
    } else {
        // If another registry gave one id to two schemas, each version keeps its own, and the id means the later one.
        version.stored = std::make_shared<Stored>(Stored{std::move(*definition), context, guid});
        set_id(context, *id, version.stored);
    }
    contexts_[context].ids.at(*id).users.insert(key);
    for (const Reference& reference : version.stored->definition.references)
        references_.emplace(target_of(reference, context), key);
    subjects_[key.subject].emplace(key.version, std::move(version));
    return true;
}

void Store::remove_version(const VersionKey& key) {
    const auto subject = subjects_.find(key.subject);
    if (subject == subjects_.end()) return;
    const auto removed = subject->second.extract(key.version);
    if (removed.empty()) return;
    if (subject->second.empty()) subjects_.erase(subject);
    ++removals_;
    const Version& version = removed.mapped();
    const std::string& context = version.stored->context;
    for (const Reference& reference : version.stored->definition.references)
        references_.erase({target_of(reference, context), key});
    IdEntry& entry = contexts_.at(context).ids.at(version.id);
    entry.users.erase(key);
    if (entry.users.empty()) return set_id(context, version.id, nullptr);
    if (entry.stored == version.stored) set_id(context, version.id, find(*entry.users.begin())->stored);
}

void Store::set_id(const std::string& context, SchemaId id, StoredPtr stored) {
    Context& ids = contexts_[context];
    IdEntry& entry = ids.ids[id];
    if (entry.stored == stored) return;
    if (entry.stored) {
        ids.by_words.erase({word_hash(entry.stored->definition.text), id});
        if (guids_) guids_->erase({entry.stored->guid(), context, id});
    }
    if (!stored) {
        ids.ids.erase(id);
        return;
    }
    ids.by_words.emplace(word_hash(stored->definition.text), id);
    if (guids_) guids_->emplace(stored->guid(), context, id);
    entry.stored = std::move(stored);
}

void Store::clear_deleted(std::string_view subject) {
    const SubjectName scope = split_subject(subject);
    std::vector<VersionKey> deleted;
    const auto collect = [&](std::string_view name, const Versions& versions) {
        for (const auto& [number, version] : versions)
            if (version.is_deleted) deleted.push_back({std::string(name), number});
    };
    if (scope.name.empty()) {
        for (const auto& [name, versions] : subjects_)
            if (split_subject(name).context == scope.context) collect(name, versions);
    } else {
        collect(subject, versions(subject));
    }
    for (const VersionKey& key : deleted) remove_version(key);
}

void Store::raise_highest_id(std::string_view subject, SchemaId id) {
    Context& context = contexts_[std::string(split_subject(subject).context)];
    context.highest_id = std::max(context.highest_id, id);
    if (id <= max_ordinary_id) context.id_floor = std::max(context.id_floor, id);
}

void Store::set_highest_id(std::string_view context, SchemaId id) {
    Context& ids = contexts_[std::string(context)];
    if (id <= max_ordinary_id) ids.id_floor = std::max(ids.id_floor, id);
    ids.highest_id = id >= ids.highest_id ? id : std::max({id, ids.id_floor, highest_used_id(context)});
}

SchemaId Store::id_floor(std::string_view context) const {
    const auto found = contexts_.find(context);
    return found == contexts_.end() ? 0 : found->second.id_floor;
}

const Versions& Store::versions(std::string_view subject) const {
    static const Versions none;
    const auto found = subjects_.find(subject);
    return found == subjects_.end() ? none : found->second;
}

const Version* Store::find(const VersionKey& key) const {
    return find_value(versions(key.subject), key.version);
}

const IdEntry* Store::find_id(std::string_view context, SchemaId id) const {
    const Context* ids = find_value(contexts_, context);
    return ids != nullptr ? find_value(ids->ids, id) : nullptr;
}

std::vector<const IdEntry*> Store::find_guid(const std::string& guid) const {
    if (!guids_) {
        guids_.emplace();
        for (const auto& [name, context] : contexts_)
            for (const auto& [id, entry] : context.ids) guids_->emplace(entry.stored->guid(), name, id);
    }
    std::vector<const IdEntry*> entries;
    for (auto at = guids_->lower_bound({guid, "", 0}); at != guids_->end() && std::get<0>(*at) == guid; ++at)
        entries.push_back(find_id(std::get<1>(*at), std::get<2>(*at)));
    return entries;
}

std::vector<SchemaId> Store::ids_by_words(std::string_view context, std::uint64_t hash) const {
    std::vector<SchemaId> ids;
    const auto found = contexts_.find(context);
    if (found == contexts_.end()) return ids;
    const auto& index = found->second.by_words;
    for (auto at = index.lower_bound({hash, 0}); at != index.end() && at->first == hash; ++at)
        ids.push_back(at->second);
    return ids;
}

SchemaId Store::highest_id(std::string_view context) const {
    const auto found = contexts_.find(context);
    return found == contexts_.end() ? 0 : found->second.highest_id;
}

SchemaId Store::highest_used_id(std::string_view context) const {
    SchemaId highest = 0;
    if (const auto found = contexts_.find(context); found != contexts_.end())
        for (const auto& [id, entry] : found->second.ids) highest = std::max(highest, id);
    return highest;
}

std::size_t Store::id_count() const {
    std::size_t count = 0;
    for (const auto& [name, context] : contexts_) count += context.ids.size();
    return count;
}

std::vector<VersionKey> Store::referrers(const VersionKey& target) const {
    std::vector<VersionKey> keys;
    for (auto at = references_.lower_bound({target, {}}); at != references_.end() && at->first == target; ++at)
        keys.push_back(at->second);
    return keys;
}

void Store::add_tombstones(const Key& key, std::vector<Record>& records) const {
    const std::string own = key.text();
    records.push_back({own, std::nullopt});
    for (auto at = spellings_.lower_bound({own, ""}); at != spellings_.end() && at->first == own; ++at)
        records.push_back({at->second, std::nullopt});
}

void Store::check_invariants() const {
    std::size_t unindexed_versions = 0;
    for (const auto& [subject, versions] : subjects_) {
        MOLDAU_ASSERT(!versions.empty());
        unindexed_versions += versions.size();
    }
    for (const auto& [name, context] : contexts_) {
        MOLDAU_ASSERT(context.by_words.size() == context.ids.size());
        for (const auto& [id, entry] : context.ids) {
            MOLDAU_ASSERT(id <= context.highest_id && !entry.users.empty());
            for (const VersionKey& user : entry.users) MOLDAU_ASSERT(find(user) != nullptr && find(user)->id == id);
            unindexed_versions -= entry.users.size();
        }
    }
    MOLDAU_ASSERT(unindexed_versions == 0);
    MOLDAU_ASSERT(!guids_ || guids_->size() == id_count());
    for (const auto& [target, referrer] : references_) MOLDAU_ASSERT(find(referrer) != nullptr);
}

}  // namespace moldau::registry
