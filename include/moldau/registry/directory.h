#pragma once
// Finds schemas by their ids, for the checks of records. It follows _schemas itself, so it needs no registry on this
// node. On its own shard.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/registry/registry.h>
#include <moldau/schema/schema.h>

namespace moldau::registry {

struct ListedSchema {
    std::set<std::string, std::less<>> subjects{};         ///< without their context; none for an unknown or deleted id
    schema::SchemaPtr schema{};                            ///< null if it cannot be parsed
    std::set<std::string, std::less<>> former_subjects{};  ///< in which its version is soft-deleted
};

struct Listing {
    std::uint64_t revision = 0;
    std::map<schema::SchemaId, ListedSchema> schemas{};
};

struct VersionOfSubject {
    schema::SchemaId id;
    schema::SchemaPtr schema;  ///< null if it cannot be parsed, or the newer ones have used the memory
    bool is_deleted = false;   ///< softly, so records may still have been written with it
};

class Directory {
 public:
    virtual ~Directory() = default;

    /// Lists each of `ids`. With `needs_proof` it knows every schema that was registered before the call. Otherwise it
    /// responds from memory, also while _schemas is not available. Errors: would_block.
    virtual runtime::Task<Result<Listing>> find(std::string context, std::set<schema::SchemaId> ids,
                                                bool needs_proof) = 0;
    /// Like find() with proof, but lists only as many of the first ids as a bounded memory holds; at least two.
    virtual runtime::Task<Result<Listing>> find_first(std::string context, std::vector<schema::SchemaId> ids) = 0;
    /// Returns the subject's versions, newest first and the deleted ones last, with proof. Errors: would_block.
    virtual runtime::Task<Result<std::vector<VersionOfSubject>>> find_versions(std::string context,
                                                                               std::string subject) = 0;
    /// Changes whenever the registry does, within about a second. On any thread.
    virtual std::uint64_t revision() const = 0;
    /// Fails the calls in progress and all later ones.
    virtual runtime::Task<void> stop() = 0;
};

/// Requires: on `shard`.
std::unique_ptr<Directory> make_directory(runtime::Shard& shard, runtime::Transport& transport, Brokers brokers);

}  // namespace moldau::registry
