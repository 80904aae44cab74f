#pragma once
// What the user asked for, as data: the command line is parsed to one of these, and each is executed by a function of
// its own. Nothing here knows the parser.

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/reset.h>
#include <moldau/client/admin/transaction_client.h>
#include <moldau/client/record_filter.h>
#include <moldau/client/start_position.h>
#include <moldau/protocol/compression.h>
#include <moldau/raft/types.h>
#include <moldau/runtime/time.h>
#include <moldau/runtime/transport.h>

#include "declared/plans.h"
#include "kafka_tools/plans.h"
#include "mirrors/plans.h"
#include "moment.h"
#include "moves/plans.h"
#include "remote/plans.h"
#include "sandbox/plans.h"
#include "schemas/plans.h"
#include "security/plans.h"
#include "topics/partition_filter.h"

namespace moldau::cli {

enum class OutputFormat { table, json, kafka };  ///< kafka: the text of Apache Kafka's tools

struct ConnectOptions {
    std::vector<runtime::Endpoint> bootstrap;
    runtime::Duration timeout = std::chrono::seconds(30);
    OutputFormat output = OutputFormat::table;
    std::string command_config{};       ///< a file; empty: no security
    bool is_bootstrap_default = false;  ///< the file's bootstrap.servers take precedence
    std::string registry{};             ///< URLs; empty: those of the file, or the default
    std::string profile{};              ///< its name; `command_config` becomes its file
    std::string further_settings{};     ///< lines that count as if they were at the end of that file
    std::string client_id{};            ///< empty: the default
};

struct TopicCreate {
    std::vector<std::string> names;
    std::int32_t partitions = -1;          ///< −1: the cluster's default
    std::int16_t replication_factor = -1;  ///< −1: the cluster's default
    KeyValues configs;
    bool if_not_exists = false;
    bool dry_run = false;
    std::vector<BrokerIds> assignment{};  ///< by partition; none: the controller places them
};

struct TopicList {
    std::vector<std::string> names;  ///< names and patterns, as in all commands below; none: all
    bool exclude_internal = false;   ///< not those that the cluster keeps for itself
};

/// The partitions that `topic describe` lists alone: those in one of the chosen states.
struct ReplicationFilters {
    bool under_replicated = false;
    bool unavailable = false;
    bool under_min_isr = false;
    bool at_min_isr = false;

    bool any() const { return under_replicated || unavailable || under_min_isr || at_min_isr; }
};

struct TopicDescribe {
    std::vector<std::string> names;  ///< none: all
    bool exclude_internal = false;   ///< as of TopicList
    ReplicationFilters only = {};    ///< none: all partitions, with the settings of their topics
    bool only_overrides = false;     ///< only the first line of the topics with settings, as kafka-topics prints it
    bool if_exists = false;
};

struct TopicAlter {
    std::vector<std::string> names;
    std::optional<std::int32_t> partitions;  ///< the new count
    KeyValues add;
    std::vector<std::string> remove;
    bool dry_run = false;
    bool if_exists = false;
};

struct TopicDelete {
    std::vector<std::string> names;
    bool if_exists = false;
    bool internal = false;
    bool dry_run = false;
};

struct ClientList {};

struct ConfigDescribe {
    ConfigEntity entity;
    bool all = false;               ///< defaults too
    std::vector<std::string> keys;  ///< none: all keys
    bool is_of_all_entities = false;  ///< of the entity's kind: all topics, or all brokers
};

struct ConfigAlter {
    ConfigEntity entity;
    KeyValues add;
    std::vector<std::string> remove;
    bool dry_run = false;
    std::string file{};  ///< its settings are added to `add` before the command connects
};

struct ClusterId {};
struct ClusterDescribe {};
struct ClusterHealth {
    std::optional<runtime::Duration> wait{};  ///< how long to repeat the check while it finds problems
};
struct ClusterQuorum {};
struct ClusterFeatures {};

struct UpgradeFeatures {
    std::vector<std::pair<std::string, std::int16_t>> levels;
    bool dry_run = false;
};

/// A controller as the quorum is to know it.
struct NewController {
    std::string cluster_id;
    NodeId node = no_node;
    DirectoryId directory_id{};
    std::vector<raft::Endpoint> listeners;
};

struct AddController {
    std::string config;
    bool dry_run = false;
    NewController controller = {};  ///< read from `config` and the directory that it names, before the command connects
};

struct RemoveController {
    NodeId node = no_node;
    std::optional<DirectoryId> directory_id;  ///< none: the one that the quorum knows
    bool dry_run = false;
    bool unregisters = true;
};

struct UnregisterBroker {
    NodeId broker = no_node;
};

/// Partitions of a topic.
struct TopicPartitions {
    std::string topic;
    std::vector<std::int32_t> partitions;  ///< none: all
    friend bool operator==(const TopicPartitions&, const TopicPartitions&) = default;
};

/// Offsets that ListOffsets finds without a time.
enum class KnownOffset : std::int8_t {
    latest = -1,
    earliest = -2,
    max_timestamp = -3,
    earliest_local = -4,
    latest_tiered = -5,
    earliest_pending_upload = -6,
};

struct TopicOffsets {
    std::vector<PartitionFilter> filters;  ///< none: all
    std::vector<std::int32_t> partitions;  ///< of each topic; none: all
    bool exclude_internal = false;
    std::optional<std::variant<KnownOffset, Moment>> at;  ///< none: the first and the last
};

struct TopicSizes {
    std::vector<PartitionFilter> filters;  ///< none: all
    std::vector<std::int32_t> brokers;     ///< none: all
    bool exclude_internal = false;
};

/// Where a trimmed partition is to begin.
struct TrimTarget {
    enum class Kind { offset, time, end, file };
    Kind kind = Kind::offset;
    std::int64_t offset = 0;
    Moment time;
    std::string file;
};

struct TopicTrim {
    std::vector<PartitionFilter> filters;
    TrimTarget target;
    bool execute = false;       ///< else the plan is shown alone
};

struct GroupList {
    std::vector<std::string> states;  ///< none: all, as brokers name them
    std::vector<std::string> types;   ///< none: all
    bool shows_state = false;         ///< in the output of kafka-consumer-groups
    bool shows_type = false;          ///< likewise
};

struct GroupDescribe {
    enum class View { offsets, members, state };
    std::vector<std::string> groups;  ///< none: all
    View view = View::offsets;
    bool verbose = false;  ///< members with their partitions
};

/// Where the offsets of a group are to be.
struct GroupReset {
    std::vector<std::string> groups;
    bool all_groups = false;              ///< instead of `groups`
    std::vector<TopicPartitions> topics;  ///< none: those that it has offsets of
    ResetTarget target;
    std::string file;         ///< for Kind::file
    bool execute = false;     ///< else the plan is shown alone
    bool export_csv = false;  ///< rows as --from-file reads them
};

struct GroupDelete {
    std::vector<std::string> groups;
    bool all_groups = false;  ///< instead of `groups`
};

struct GroupDeleteOffsets {
    std::string group;
    std::vector<TopicPartitions> topics;
};

struct GroupRedrive {
    std::string group;
    std::string from;  ///< empty: the group's dead-letter topic
    bool execute = false;
};

struct TransactionDescribe {
    std::vector<std::string> ids;
};

struct TransactionProducers {
    std::string topic;
    std::int32_t partition = 0;
    std::optional<NodeId> broker;  ///< none: the leader
};

struct TransactionFindHanging {
    std::vector<PartitionFilter> filters;  ///< none: all
    std::vector<std::int32_t> partitions;  ///< of each topic; none: all
    std::optional<NodeId> broker;          ///< only its replicas; none: the leaders of all
    runtime::Duration max_transaction_timeout = std::chrono::minutes(15);
};

/// Names a transaction for brokers before Apache Kafka 3.0, which do not tell what producers they know.
struct TransactionOwner {
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    std::int32_t coordinator_epoch = 0;
};

struct TransactionAbort {
    std::string topic;
    std::int32_t partition = 0;
    std::variant<std::int64_t, TransactionOwner> transaction;  ///< its first offset in the partition, or its producer
    bool force = false;                                        ///< also if its coordinator will end it
};

struct TransactionFence {
    std::vector<std::string> ids;
};

/// How `log dump` shows keys and values.
enum class RecordDecoder { automatic, text, offsets, transactions, metadata, share_state };

struct LogDump {
    std::vector<std::string> files;
    bool records = false;   ///< with the records of each batch
    bool contents = false;  ///< and their keys and values
    bool metadata = true;   ///< the offsets, times and sizes of records
    RecordDecoder decoder = RecordDecoder::automatic;
    bool verify_only = false;              ///< of indexes, only what is wrong
    bool sanity_only = false;              ///< of indexes, only whether a start accepts them
    std::optional<std::size_t> max_bytes;  ///< of each log
    OutputFormat output = OutputFormat::table;
};

struct StorageRandomUuid {};

struct StorageInfo {
    std::string config;
};

struct StorageCheck {
    std::string config;
};

struct StorageRepair {
    std::string config;
    std::vector<std::string> partitions;  ///< names of directories; none: all
    bool ignores_replicas = false;        ///< repairs a partition although the metadata has other replicas in sync
    bool executes = false;
};

struct StorageTails {
    enum class Action { list, export_to, discard };
    Action action = Action::list;
    std::string config;
    std::vector<std::string> ids;  ///< none: all tails
    std::string target;            ///< the directory of an export
};

/// A statement of the operator about a volume, for the node's next start.
struct StorageDeclare {
    enum class Statement : std::uint8_t { restored, skip_recovery };
    Statement statement = Statement::restored;
    std::string config;
};

struct StorageFormat {
    std::string config;
    std::string cluster_id;
    bool standalone = false;
    bool no_initial_controllers = false;
    std::string initial_controllers;
    std::string release_version;
    std::vector<std::pair<std::string, std::int16_t>> features;
    bool ignore_formatted = false;
    std::vector<std::string> scram_users{};  ///< as --add-scram takes them
};

/// How `produce` puts records into transactions.
struct TransactionOptions {
    std::string id;                            ///< empty: one for this run
    std::optional<std::int64_t> max_records;   ///< in one; none: any number
    std::optional<runtime::Duration> max_age;  ///< after which it is committed; none: at the end of the input
    runtime::Duration timeout = std::chrono::seconds(60);  ///< after which the cluster aborts it
};

class ToolFormatter;
class ToolLineReader;

struct Produce {
    std::string topic;
    std::optional<std::int32_t> partition;  ///< none: by key, or sticky
    std::optional<std::string> key_separator;
    std::optional<std::string> header_separator;  ///< "k=v,k=v" before it
    KeyValues headers;                            ///< for every record
    std::optional<std::string> null_marker;
    bool raw = false;  ///< lines are bytes, not text: nothing at their ends is taken off
    protocol::Codec codec = protocol::Codec::none;
    std::int16_t acks = -1;  ///< −1: all
    bool idempotent = false;
    std::size_t batch_size_bytes = std::size_t{512} << 10;
    runtime::Duration linger = std::chrono::milliseconds(5);
    runtime::Duration delivery_timeout = std::chrono::seconds(120);
    std::optional<TransactionOptions> transactions;  ///< none: each record counts by itself
    std::optional<SchemaChoice> key_schema{};
    std::optional<SchemaChoice> value_schema{};
    bool json = false;          ///< each line is an object, as `consume --json` prints it
    bool repartitions = false;  ///< the partitions in such lines are ignored
    std::shared_ptr<const ToolLineReader> tool_reader{};  ///< replaces the separators and the null marker
};

struct Consume {
    std::string topic;
    StartPosition start;
    std::string group;                      ///< none: alone
    std::vector<std::int32_t> partitions;   ///< none: all
    std::optional<std::int64_t> max_count;  ///< records to print
    bool exit_at_end = false;               ///< at the end that the partitions had at the start
    std::string format;                     ///< empty: the value and a newline
    bool json = false;                      ///< an object a line instead
    std::string null_text;                  ///< stands for a null key or value
    bool read_committed = false;
    std::optional<runtime::Duration> idle_timeout{};  ///< ends the command if no record comes for so long
    std::string share_group{};                        ///< instead of `group`
    bool decode = false;
    std::vector<std::string> more_topics{};  ///< names and patterns beside `topic`
    std::optional<Moment> until{};
    std::shared_ptr<const RecordFilter> filter{};  ///< null: all records
    std::shared_ptr<const ToolFormatter> tool_formatter{};  ///< replaces `format`
    bool skips_unprintable = false;                         ///< records on which that formatter fails
    bool commits = true;                                    ///< as a member of `group`
};

struct ClusterApiVersions {};

struct Perf {
    std::int64_t records = 500'000;
    std::size_t record_bytes = 1024;
    std::int32_t partitions = 6;
    std::int16_t replication_factor = -1;  ///< −1: the cluster's default
    std::int16_t acks = -1;
};

struct ContainerSetup {
    std::string config;        ///< the file to write
    std::string base;          ///< a file whose settings the variables override; may be empty
    std::string default_data;  ///< for log.dirs
    bool formats = true;
};

struct MigrateCheck {
    std::vector<std::string> configs;  ///< files of nodes on this machine
    std::vector<std::string> obstacles{};  ///< found in them before the command connects
};

struct MigrateStatus {
    std::optional<NodeId> node;  ///< the one that is to stop
    std::optional<runtime::Duration> wait;
};

struct TableCommand {
    enum class Action : std::uint8_t { none, flush, resume };
    std::optional<std::string> topic{};  ///< to describe; `nullopt` lists all
    Action action = Action::none;        ///< before it describes
    std::string offsets{};               ///< to resume at
};

struct RuleCommand {
    enum class Verb : std::uint8_t { set, remove, list, check };
    Verb verb = Verb::list;
    std::string name{};
    std::map<std::string, std::string> parts{};
    bool is_dry_run = false;
};

using Command = std::variant<
    TopicCreate, TopicList, TopicDescribe, TopicAlter, TopicDelete, TopicOffsets, TopicSizes, TopicTrim, ConfigDescribe,
    ConfigAlter, ClusterId, ClusterDescribe, ClusterHealth, ClusterQuorum, AddController, RemoveController,
    UnregisterBroker, ClusterFeatures, GroupList, GroupDescribe, GroupReset, GroupDelete, GroupDeleteOffsets,
    GroupRedrive, ToolCommand, TransactionList, TransactionDescribe, TransactionProducers, TransactionFindHanging,
    TransactionAbort, TransactionFence, LogDump, StorageRandomUuid, StorageInfo, StorageCheck, StorageRepair,
    StorageFormat, StorageTails, StorageDeclare, UpgradeFeatures, Produce, Consume, SecurityCommand, SecurityInit,
    SecurityRenew, MoveCommand, ClusterApiVersions, Perf, ContainerSetup, MigrateCheck, MigrateStatus, SchemaCommand,
    Apply, Export, MirrorCommand, RemoteCommand, RuleCommand, TableCommand, ClientList, SandboxRun, SandboxControl>;

struct Plan {
    ConnectOptions connect;
    Command command;
};

}  // namespace moldau::cli
