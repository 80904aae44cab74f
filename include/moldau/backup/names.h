#pragma once
// The keys of backups and packs (docs/internals/formats/backups.md). All keys lack the store's prefix. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/ids.h>

namespace moldau::backup {

inline constexpr std::string_view own_objects_folder = "moldau/";

/// The setting in which a restored topic has the BackupName::text() of its backup.
inline constexpr std::string_view origin_key = "moldau.mirror.source.backup";

/// Returns the id under which one generation of a cluster stores its backups. `catalogue`: the id of
/// `__remote_log_metadata`, because clusters may share their own ids. `generation`: metadata::backup_generation().
TopicId owner_of(TopicId catalogue, std::int64_t generation);
std::string owner_folder(TopicId owner);
/// Returns the part of owner_folder() that all generations of a cluster share.
std::string generations_prefix(TopicId owner);
bool are_generations(TopicId owner, TopicId other);

struct BackupName {
    TopicId owner;
    Timestamp time;  ///< after all that the backup holds was read

    std::string key() const;
    /// Returns "<owner>/<time>", as users name it.
    std::string text() const;
    /// Reads a text().
    static std::optional<BackupName> parse(std::string_view text);
    friend auto operator<=>(const BackupName&, const BackupName&) = default;
};

/// An object with batches of several partitions. A writer gives later packs later times.
struct PackName {
    Timestamp time{0};
    std::int32_t nonce = 0;

    std::string key(TopicId owner) const;
    friend auto operator<=>(const PackName&, const PackName&) = default;
};

/// These return `nullopt` for the key of any other object.
std::optional<TopicId> parse_owner(std::string_view key);
std::optional<BackupName> parse_backup_name(std::string_view key);
std::optional<PackName> parse_pack_name(std::string_view key, TopicId owner);

}  // namespace moldau::backup
