#pragma once
// Changes of settings: of topics, brokers, all brokers, groups and client metrics.

#include <map>
#include <string>

#include <moldau/controller/controller.h>

#include "api_error.h"

namespace moldau::controller {

enum class ConfigOperation : std::int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

struct ConfigChange {
    std::string key;
    ConfigOperation operation = ConfigOperation::set;
    std::string value;  ///< empty when removed
};

/// `value`: `nullopt` removes the setting.
protocol::MetadataRecord config_record(const metadata::ConfigResource& resource, const std::string& key,
                                     const std::optional<std::string>& value);

/// Whether a resource may have these settings; the error is the answer.
ApiError check_settings(const metadata::ConfigView& config, const metadata::ConfigResource& resource,
                        const std::map<std::string, std::string>& settings);

/// Appends the records that make the changes. Nothing is appended in case of an error. `creating`: a resource that is
/// not there yet.
ApiError change_settings(const metadata::Image& image, const metadata::ConfigView& config,
                         const metadata::ConfigResource& resource, std::vector<ConfigChange> changes, bool creating,
                         Records& records);

/// Appends the records that eligible leader replicas need besides those in `records`. A replica became eligible because
/// its partition had less than min.insync.replicas in sync. Once that setting changes, the reason may be gone.
void clear_eligible_leaders(const metadata::Image& image, Records& records);

/// Returns the records that must precede the one that turns eligible leader replicas on. All controllers must know the
/// same min.insync.replicas, so it is set for the cluster and removed from single brokers.
Records settle_min_in_sync(const metadata::Image& image, const metadata::ConfigView& config);

/// Returns the record that sets min.insync.replicas for the cluster to the value in server.properties.
VersionedRecord min_in_sync_of_cluster(const metadata::ConfigView& config);

/// Of checking the settings of one resource.
inline constexpr Effort settings_effort{20};

}  // namespace moldau::controller
