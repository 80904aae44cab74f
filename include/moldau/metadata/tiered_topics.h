#pragma once
// Topics with tiered storage. A node without a store must not open their replicas: it would raise the log start to the
// first local segment, and the leader would then delete the remote segments. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/config/properties.h>
#include <moldau/metadata/image.h>

namespace moldau::metadata {

inline constexpr std::string_view remote_storage_key = "remote.log.storage.system.enable";
/// A node with a store announces it in its registration. It is never finalised.
inline constexpr std::string_view tiering_feature = "moldau.tiering";

/// A setting of the cluster, which is locked out of the store while it is set. `true`: the store has a backup that
/// another copy of the cluster has written. `false`: the operator asks for a new generation.
inline constexpr std::string_view clone_key = "moldau.remote.clone";
/// A setting of the cluster, set with the lockout: the random number of the generation that will end it.
inline constexpr std::string_view next_generation_key = "moldau.remote.next.generation";
/// A setting of the cluster, with the owner of its backups once it has written one. From then on, a store without these
/// backups is the wrong store.
inline constexpr std::string_view backup_owner_key = "moldau.remote.backup.owner";
/// A setting of `__remote_log_metadata`: the id of the cluster's last backup, recorded before that backup is written.
/// It never falls.
inline constexpr std::string_view backup_sequence_key = "moldau.remote.backup.sequence";
/// A setting of `__remote_log_metadata`: a random number for the generation of the backups. Absent in the first one.
inline constexpr std::string_view backup_generation_key = "moldau.remote.backup.generation";
/// Of the requests of the backups' writer.
inline constexpr std::string_view backup_client_id = "moldau-backup";

/// Returns 0 before the first backup.
std::int64_t backup_sequence(const Image& image);
/// Returns 0 for the first generation.
std::int64_t backup_generation(const Image& image);
/// Returns the value of `clone_key`; null unless the cluster is locked out of the store.
const std::string* find_lockout(const Image& image);
/// Returns whether the images differ in any setting but those of `__remote_log_metadata`.
bool have_settings_changed(const Image& before, const Image& after);
/// Returns whether the cluster has written a backup as `owner`.
bool has_written_backups(const Image& image, TopicId owner);

/// `file`: a node's properties.
bool has_remote_storage(const Properties& file);
/// Returns true for a key that belongs to the store or to the topic of remote segments.
bool is_remote_storage_setting(const Properties& file, std::string_view key);

bool is_tiered(const Image& image, const std::string& topic);

/// Fails with Errc::unsupported, naming the topic and the remedy, if the topic is tiered and the node has no store.
Result<> check_tiering_of(const Image& image, const std::string& topic, bool has_store);

/// The same for all topics that have a replica on `node`.
Result<> check_tiered_replicas(const Image& image, NodeId node, const Properties& file);

}  // namespace moldau::metadata
