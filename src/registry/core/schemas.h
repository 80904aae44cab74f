#pragma once
// Parses definitions with their references, and caches a limited number of stored ones. They are parsed on first use,
// because after a compaction a schema may precede one that it references. Pure; on the registry's shard.

#include <map>

#include <moldau/schema/schema.h>

#include "store.h"

namespace moldau::registry {

class Schemas {
 public:
    explicit Schemas(const Store& store) : store_(store) {}

    /// References may name soft-deleted versions.
    Outcome<schema::SchemaPtr> parse(const Definition& definition, std::string_view context, schema::Origin origin);
    Outcome<schema::SchemaPtr> parse(const StoredPtr& stored);

    /// Returns whether `stored` is the schema `parsed` with these references. With `normalize` the order of parts that
    /// has no meaning is ignored. Ignores metadata and rules.
    class Matcher {
     public:
        Matcher(Schemas& schemas, const Definition& definition, const schema::Schema& parsed, bool normalize);
        bool operator()(const StoredPtr& stored) const;

     private:
        Schemas& schemas_;
        const Definition& definition_;
        const schema::Schema& parsed_;
        const bool normalize_;
        const std::string normalized_text_;
        const std::size_t normalized_hash_;
    };

    /// Returns whether `stored` has this Schema::identity().
    bool has_identity(const StoredPtr& stored, const std::string& identity, std::size_t identity_hash);

    /// Call it after the store was replaced.
    void clear();

 private:
    /// The schemas of one call of parse(). They stay while the cache may be cleared.
    struct Walk {
        std::map<StoredPtr, schema::SchemaPtr> parsed;  ///< null while its references are parsed
    };

    Outcome<schema::SchemaPtr> parse_within(const Definition& definition, std::string_view context,
                                            schema::Origin origin, Walk& walk);
    Outcome<schema::SchemaPtr> parse_within(const StoredPtr& stored, Walk& walk);

    const Store& store_;
    std::map<StoredPtr, schema::SchemaPtr> cache_;
    std::size_t cached_text_bytes_ = 0;
    std::uint64_t removals_ = 0;  ///< of the store, when the cache was last valid
};

}  // namespace moldau::registry
