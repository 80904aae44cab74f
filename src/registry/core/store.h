#pragma once
// The registry's state: the result of replaying _schemas. Only replay() changes it. Pure; on the registry's shard.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "definition.h"
#include "records.h"

namespace moldau::registry {

/// A stored definition, shared by the versions that have it.
struct Stored {
    Definition definition;
    std::string context;

    /// Returns the stored GUID, or else derives one.
    const std::string& guid() const {
        if (known_guid.empty()) known_guid = derive_guid(definition);
        return known_guid;
    }

    mutable std::string known_guid{};
    mutable std::optional<std::size_t> normalized_hash{};  ///< of the parsed schema; set by Schemas
    mutable std::optional<std::size_t> identity_hash{};    ///< the same
};

using StoredPtr = std::shared_ptr<const Stored>;

struct Version {
    SchemaId id = 0;
    StoredPtr stored{};
    bool is_deleted = false;
    std::string other_fields{};  ///< a JSON object of the record's unknown fields; empty: none
};

using Versions = std::map<std::int32_t, Version>;

struct IdEntry {
    StoredPtr stored;
    std::set<VersionKey> users;  ///< never empty
};

/// Only an import leads to higher ids. Above it the ids are about to run out, so they may be lowered.
inline constexpr SchemaId max_ordinary_id = 2'000'000'000;

class Store {
 public:
    /// Applies a record. Returns false, and changes nothing but the highest id, if it is unknown or broken.
    bool replay(const Record& record);

    using Subjects = std::map<std::string, Versions, std::less<>>;
    /// Returns the subjects that have a version, deleted or not.
    const Subjects& subjects() const { return subjects_; }
    /// Returns an empty map for an unknown subject.
    const Versions& versions(std::string_view subject) const;
    const Version* find(const VersionKey& key) const;

    const IdEntry* find_id(std::string_view context, SchemaId id) const;
    /// Returns one entry for each context that has the GUID. The first call indexes all schemas.
    std::vector<const IdEntry*> find_guid(const std::string& guid) const;
    /// Returns the ids whose text has that word_hash(), in ascending order.
    std::vector<SchemaId> ids_by_words(std::string_view context, std::uint64_t hash) const;
    /// Returns the id after which new ones begin: the highest that the context has ever had, unless it was set lower.
    SchemaId highest_id(std::string_view context) const;
    /// Returns the highest id up to max_ordinary_id that the context has ever had. highest_id() never falls below it.
    SchemaId id_floor(std::string_view context) const;
    /// Returns the highest id that a version has, deleted or not; 0 if there is none.
    SchemaId highest_used_id(std::string_view context) const;
    std::size_t id_count() const;

    /// Returns the versions, deleted or not, that reference `target`.
    std::vector<VersionKey> referrers(const VersionKey& target) const;

    using Settings = std::map<std::string, boost::json::object, std::less<>>;
    /// Returns the values of CONFIG or MODE records without `subject`, by subject. The global one is under "".
    const Settings& settings(KeyType type) const { return type == KeyType::config ? configs_ : modes_; }

    /// Appends a tombstone for each spelling of the key.
    void add_tombstones(const Key& key, std::vector<Record>& records) const;

    /// Counts the versions that were removed or replaced. References may resolve differently after a change.
    std::uint64_t removals() const { return removals_; }

    /// Asserts that the indexes agree with the subjects. For tests.
    void check_invariants() const;

 private:
    struct Context {
        std::unordered_map<SchemaId, IdEntry> ids;
        std::set<std::pair<std::uint64_t, SchemaId>> by_words;
        SchemaId highest_id = 0;
        SchemaId id_floor = 0;
    };
    using GuidIndex = std::set<std::tuple<std::string, std::string, SchemaId>>;  // GUID, context, id

    bool apply(const Key& key, std::optional<boost::json::object> value);
    bool put_version(const VersionKey& key, boost::json::object value);
    void remove_version(const VersionKey& key);
    void clear_deleted(std::string_view subject);
    /// Gives an id its definition, or with null removes the id.
    void set_id(const std::string& context, SchemaId id, StoredPtr stored);
    void raise_highest_id(std::string_view subject, SchemaId id);
    /// Lowers it too, but not below an id in use or the floor.
    void set_highest_id(std::string_view context, SchemaId id);

    Subjects subjects_;
    std::map<std::string, Context, std::less<>> contexts_;
    std::set<std::pair<VersionKey, VersionKey>> references_;  ///< target, referrer
    mutable std::optional<GuidIndex> guids_;
    Settings configs_;
    Settings modes_;
    std::set<std::pair<std::string, std::string>> spellings_;  ///< our spelling of a key, and another one in the log
    std::uint64_t removals_ = 0;
};

/// Returns the version that a reference of a definition in `context` names.
VersionKey target_of(const Reference& reference, std::string_view context);

/// Returns the SCHEMA record of a version.
Record record_of(const VersionKey& key, const Version& version);

}  // namespace moldau::registry
