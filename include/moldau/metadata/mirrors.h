#pragma once
// Mirrors as the metadata has them: settings of the cluster define a mirror, and settings of a topic tie it to one
// (ADR 0019). Pure.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>
#include <moldau/metadata/mirror_state.h>

namespace moldau::metadata {

inline constexpr std::string_view mirror_client_id = "moldau-mirror";

/// The settings of a topic.
namespace mirror_keys {
inline constexpr std::string_view name = "moldau.mirror.name";
inline constexpr std::string_view state = "moldau.mirror.state";
inline constexpr std::string_view source_id = "moldau.mirror.source.id";
/// Of a topic that was restored under another name.
inline constexpr std::string_view source_topic = "moldau.mirror.source.topic";
inline constexpr std::string_view source_epoch = "moldau.mirror.source.epoch";
inline constexpr std::string_view first_own_epoch = "moldau.mirror.first.own.epoch";
inline constexpr std::string_view current_at = "moldau.mirror.current.at";
inline constexpr std::string_view resets_groups = "moldau.mirror.resets.groups";
inline constexpr std::string_view inherited = "moldau.mirror.inherited";
/// Not stored. Replaces a mirrored topic by an empty one with the same replicas and settings.
inline constexpr std::string_view copy_again = "moldau.mirror.copy.again";
/// Not stored. A request names the state that it expects, so that a late or repeated one changes nothing.
inline constexpr std::string_view expected_state = "moldau.mirror.expected.state";
/// Not stored. The sum of the leader epochs, by which a request notices that the expected state has come back.
inline constexpr std::string_view expected_epochs = "moldau.mirror.expected.epochs";
}  // namespace mirror_keys

/// Separates the leader epochs of a copy from those that its source may still use.
inline constexpr std::int32_t mirror_epoch_margin = 10'000;

/// Returns whether a setting of a topic or of the cluster belongs to a mirror.
bool is_mirror_key(std::string_view key);

struct MirrorTopic {
    std::string mirror{};
    MirrorState state = MirrorState::none;
    std::optional<TopicId> source_id{};            ///< zero if the source has no topic ids
    std::optional<LeaderEpoch> source_epoch{};     ///< the highest that was seen; absent until the source is checked
    std::optional<LeaderEpoch> first_own_epoch{};  ///< absent if clients have never been able to write
    /// Of a compacted topic: at this time it had all records of the source, and had missed no deletion.
    std::optional<Timestamp> current_at{};
    bool resets_groups = false;            ///< it was attached, and some groups may not have the source's offsets yet
    std::vector<std::string> inherited{};  ///< settings that only the mirror has set; a promotion removes them

    /// Batches of an earlier leader epoch were written in another cluster.
    LeaderEpoch foreign_end() const;
    /// Returns the leader epoch with which a new partition begins.
    LeaderEpoch initial_epoch() const;
};

MirrorTopic mirror_topic_of(const ConfigMap& settings);
MirrorTopic mirror_topic_of(const Image& image, std::string_view topic);
/// Returns the topics that have settings of a mirror, by name.
std::map<std::string, MirrorTopic> mirror_topics_of(const Image& image);

/// The definition of a mirror. Lists hold regular expressions that match whole names.
struct MirrorSettings {
    std::string bootstrap_servers{};
    std::string source_cluster_id{};
    std::vector<std::string> topics_include{};
    std::vector<std::string> topics_exclude{"__.*"};
    std::vector<std::string> groups_include{".*"};
    std::vector<std::string> groups_exclude{};
    std::vector<std::string> topic_properties_exclude{};
    std::vector<std::string> acls_principals{};
    std::vector<std::string> schemas_exclude{};  ///< topics whose schemas are neither copied nor compared
    std::int64_t throttle_bytes = INT64_MAX;
    std::int32_t connections = 1;

    /// `key` lacks the prefix with the mirror's name. Errc::invalid names what is wrong.
    Result<> set(std::string_view key, std::string_view value);
    /// Returns the settings of a topic that come from the source.
    std::set<std::string_view> copied_settings() const;
    bool operator==(const MirrorSettings&) const = default;
};

/// A mirror exists while it has this setting.
inline constexpr std::string_view mirror_defining_key = "topics.include";

/// A name becomes the name of a file, so it has only small letters, digits and hyphens.
Result<> check_mirror_name(std::string_view name);
/// Returns "moldau.mirror.<mirror>.<key>".
std::string mirror_key(std::string_view mirror, std::string_view key);
/// The reverse. Requires: is_mirror_key().
std::pair<std::string_view, std::string_view> split_mirror_key(std::string_view full_key);

/// Returns the mirrors by name.
std::map<std::string, MirrorSettings> mirrors_of(const Image& image);
/// Returns the stored settings of a mirror, by their short keys.
std::map<std::string, std::string> stored_mirror_settings(const Image& image, std::string_view mirror);
bool has_mirrors(const Image& image);
/// Returns the settings of the topic that only its mirror may change.
std::set<std::string_view> settings_owned_by_mirror(const Image& image, std::string_view topic);

/// Clusters with mirrors take their producer ids from a random range above this, so that they differ from those of the
/// source.
inline constexpr ProducerId first_separate_producer_id{std::int64_t{1} << 40};

}  // namespace moldau::metadata
