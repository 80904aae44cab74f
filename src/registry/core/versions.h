#pragma once
// Finds and deletes the versions of a subject. Pure.

#include "change.h"
#include "store.h"

namespace moldau::registry {

inline constexpr std::int32_t latest_version = -1;

/// Reads a positive number, "latest" or -1.
Outcome<std::int32_t> parse_version(std::string_view text);

/// Points into the store, until its next replay().
struct Found {
    VersionKey key;
    const Version* version;
};

/// Returns the versions in ascending order; an empty list if there are none.
std::vector<Found> list_versions(const Store& store, const std::string& subject, bool with_deleted);
Outcome<Found> find_version(const Store& store, const VersionKey& key, bool with_deleted);

std::unexpected<Problem> no_such_subject(std::string_view subject);
std::unexpected<Problem> no_such_schema();

/// Writes a version as the REST API shows it, with `definition` in place of its own.
void write_version(Json& json, const Found& found, const Definition& definition);

Outcome<Change> delete_version(const Store& store, const VersionKey& key, bool is_permanent);
Outcome<Change> delete_subject(const Store& store, const std::string& subject, bool is_permanent);

/// Makes the context's new ids begin after `id`. Rejects an id below one that is in use.
Outcome<Change> update_highest_id(const Store& store, std::string_view context, SchemaId id);

}  // namespace moldau::registry
