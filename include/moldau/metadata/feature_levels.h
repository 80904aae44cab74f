#pragma once
// Feature levels: which of Kafka's cluster-wide features there are, what this build supports, and which versions of
// records a metadata.version allows. Constant data.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>
#include <moldau/protocol/records/metadata_record.h>

namespace moldau::metadata {

inline constexpr std::string_view metadata_version_feature = "metadata.version";
inline constexpr std::string_view kraft_version_feature = "kraft.version";
inline constexpr std::string_view transaction_version_feature = "transaction.version";
inline constexpr std::string_view elr_version_feature = "eligible.leader.replicas.version";

/// 4.0-IV1, the lowest metadata.version that can hold eligible leader replicas.
inline constexpr std::int16_t metadata_version_with_elr = 23;
/// 3.3-IV3, the lowest that Kafka 4 opens.
inline constexpr std::int16_t min_metadata_version = 7;
/// 4.4-IV2.
inline constexpr std::int16_t latest_metadata_version = 33;

struct FeatureRange {
    std::string_view name;
    std::int16_t min_version;
    std::int16_t max_version;
};

/// In the order in which Kafka registers them.
std::span<const FeatureRange> supported_features();
/// Null when unknown.
const FeatureRange* find_feature_range(std::string_view name);

/// Returns the level with which a cluster of this metadata.version begins: Apache Kafka's default.
/// 0 for metadata.version and kraft.version.
std::int16_t initial_level(std::string_view feature, std::int16_t metadata_version);

/// Returns the levels that registrations and ApiVersions announce.
std::vector<SupportedFeature> registered_features();

enum class ClusterState : std::uint8_t {
    stopped,  ///< this node is the only one: Apache Kafka must run on its directory for a while
    running,  ///< other nodes serve it
};

/// Checks that this build works with what the image has finalised. Errc::unsupported names feature and level, and the
/// command that lowers them. `bootstrap_server` is where Apache Kafka answers, once it runs.
Result<> check_finalized_features(const Image& image, std::string_view bootstrap_server = "localhost:9092",
                                  ClusterState state = ClusterState::stopped);

/// Returns the command of Apache Kafka that lowers what the image has finalised beyond what works here. Empty when
/// nothing is.
std::string downgrade_command(const Image& image, std::string_view bootstrap_server);

/// A record and the version in which it is to be written.
struct VersionedRecord {
    protocol::MetadataRecord record;
    std::int16_t version = 0;

    bool operator==(const VersionedRecord&) const = default;
};

/// Adds the version in which Kafka writes that record under `metadata_version`.
VersionedRecord versioned(protocol::MetadataRecord record, std::int16_t metadata_version);

/// The records of bootstrap.checkpoint: metadata.version first, then what else formatting finalises.
std::vector<VersionedRecord> bootstrap_records(std::int16_t metadata_version = latest_metadata_version);

}  // namespace moldau::metadata
