#pragma once
// The backup of topics, settings, group offsets and schemas (docs/formats/remote-segments.md). Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>

namespace moldau::tiering {

inline constexpr std::string_view schemas_topic = "_schemas";
inline constexpr std::size_t max_backup_bytes = 256 << 20;

struct Backup {
    using Offsets = std::map<std::int32_t, Offset>;  ///< by partition
    struct Topic {
        TopicId id;
        Offsets log_starts{};  ///< those above 0, of a tiered topic
        bool operator==(const Topic&) const = default;
    };
    struct Group {
        bool is_share = false;
        std::map<std::string, Offsets> offsets{};  ///< by topic
        bool operator==(const Group&) const = default;
    };
    struct SchemaRecord {
        std::string key;
        std::optional<std::string> value;
        bool operator==(const SchemaRecord&) const = default;
    };

    std::string cluster_id{};
    std::string declaration{};  ///< as `moldau export` writes it, without schemas
    std::map<std::string, Topic> topics{};
    std::map<std::string, Group> groups{};
    std::vector<SchemaRecord> schemas{};  ///< the last record of each key in `_schemas`, in their order

    bool operator==(const Backup&) const = default;
};

std::string write_backup(const Backup& backup);
/// Errors: corrupt; unsupported for a later version.
Result<Backup> parse_backup(std::string_view text);

struct BackupName {
    TopicId owner;  ///< the id of the cluster's `__remote_log_metadata`, because clusters may share their own ids
    Timestamp time;

    /// Returns its key, without the prefix.
    std::string key() const;
    friend auto operator<=>(const BackupName&, const BackupName&) = default;
};

inline constexpr std::string_view own_objects_folder = "moldau/";
std::string backup_folder(TopicId owner);
/// `key` lacks the prefix. Returns `nullopt` for the key of any other object.
std::optional<BackupName> parse_backup_name(std::string_view key);

}  // namespace moldau::tiering
