#pragma once
// The commands that exist only under the names of other programs, as data.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <moldau/client/admin/layout.h>
#include <moldau/metadata/acl.h>
#include <moldau/runtime/time.h>

#include "moves/move_file.h"
#include "security/plans.h"
#include "topics/partition_filter.h"

namespace moldau::cli {

/// The resources that ACLs are for, or a filter for them.
struct AclPlace {
    metadata::AclResource resource = metadata::AclResource::any;
    metadata::AclPattern pattern = metadata::AclPattern::literal;
    std::string name;
    friend auto operator<=>(const AclPlace&, const AclPlace&) = default;
};

struct AclsTool {
    enum class Action : std::uint8_t { list, add, remove };
    Action action = Action::list;
    /// A removal with no ACL for a place removes all of that place. A listing with no place shows all.
    std::map<AclPlace, std::set<metadata::Acl>> places;
    std::set<std::string> principals;  ///< to list; none: all
    bool asks = true;                  ///< before each removal
    std::vector<std::string> ignored;  ///< words that belong to no flag
};

struct QuorumTool {
    enum class View : std::uint8_t { status, replication, replication_with_ages };
    View view = View::status;
};

struct OffsetsTool {
    std::vector<PartitionFilter> filters;
    std::set<std::int32_t> partitions;  ///< of each topic; none: all
    bool exclude_internal = false;
    Timestamp time;  ///< as ListOffsets takes it
};

struct LogDirsTool {
    std::set<std::string> topics;  ///< none: all
    std::set<NodeId> brokers;      ///< none: all
};

/// kafka-metadata-shell ls /brokers.
struct StoredBrokersTool {
    std::string log_directory;
};

struct ReassignGenerate {
    std::set<std::string> topics;
    std::set<NodeId> brokers;
    bool uses_racks = true;
};

struct ReassignExecute {
    Reassignment wanted;
    bool is_additional = false;
    bool may_change_factor = true;
    std::int64_t throttle_bytes = -1;            ///< per second; negative: none
    std::int64_t directory_throttle_bytes = -1;  ///< the same
    runtime::Duration directory_timeout{};       ///< for a new replica to appear on its broker
};

struct ReassignVerify {
    Reassignment wanted;
    bool preserves_throttles = false;
};

struct ReassignCancel {
    Reassignment wanted;
    bool preserves_throttles = false;
    runtime::Duration directory_timeout{};
};

struct ReassignList {};

/// kafka-configs --describe for users, clients or addresses.
struct ClientConfigsDescribe {
    std::set<std::string> types;  ///< as in QuotaEntity
    QuotaEntity named;            ///< those of the types for which a name or the default is given
};

struct ScramPassword {
    std::string text;
    std::int32_t iterations = 0;
};

/// kafka-configs --alter for users, clients or addresses. Has quotas or passwords.
struct ClientConfigsAlter {
    QuotaEntity entity;
    std::map<std::string, std::optional<double>> quotas;            ///< `nullopt` removes one
    std::map<std::string, std::optional<ScramPassword>> passwords;  ///< by mechanism; the same
    std::string confirmation;                                       ///< to print
};

/// cub kafka-ready.
struct AwaitBrokers {
    std::size_t count = 0;
    runtime::Duration wait{};
};

/// cub sr-ready.
struct AwaitRegistry {
    std::string url;
    std::string user_info;  ///< user:password; may be empty
    runtime::Duration wait{};
};

/// cub zk-ready.
struct AwaitZooKeeper {};

using ToolCommand = std::variant<AclsTool, QuorumTool, OffsetsTool, LogDirsTool, StoredBrokersTool, ReassignGenerate,
                                 ReassignExecute, ReassignVerify, ReassignCancel, ReassignList, ClientConfigsDescribe,
                                 ClientConfigsAlter, AwaitBrokers, AwaitRegistry, AwaitZooKeeper>;

}  // namespace moldau::cli
