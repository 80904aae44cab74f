#pragma once
// Topics with an Apache Iceberg table: their settings, and the broker that writes each (ADR 0024). Pure.

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>
#include <moldau/metadata/record_checks.h>

namespace moldau::metadata {

inline constexpr std::string_view table_mode_key = "moldau.table.mode";
inline constexpr std::string_view table_name_key = "moldau.table.name";
inline constexpr std::string_view table_interval_key = "moldau.table.interval.ms";
inline constexpr std::string_view table_flush_key = "moldau.table.flush";
/// Stops the writes to a topic before its deletion (ADR 0024). The value identifies that deletion.
inline constexpr std::string_view table_closure_key = "moldau.table.closure";
inline constexpr std::string_view table_resume_key = "moldau.table.resume";
inline constexpr std::string_view table_schema_wait_key = "moldau.table.schema.wait.ms";
inline constexpr std::string_view table_latest_schema_key = "moldau.table.schema.latest";
inline constexpr std::string_view table_key_mode_key = "moldau.table.key.mode";
inline constexpr std::string_view table_partitioning_key = "moldau.table.partitioning";
inline constexpr std::string_view table_properties_key = "moldau.table.properties";
inline constexpr std::string_view table_lower_case_key = "moldau.table.lower.case.names";

/// Requests with this client id may remove records that a table lacks.
inline constexpr std::string_view accept_loss_client_id = "moldau-accept-loss";

// Nodes announce these features in their registrations. They are never finalised.

/// The broker has a catalog.
inline constexpr std::string_view tables_feature = "moldau.tables";
/// The place of its tables follows this prefix: the marker of its directory, if it has one, and the namespace.
inline constexpr std::string_view table_place_prefix = "moldau.tables.in.";

/// The group with a table's offsets and state has this prefix and the topic's name.
inline constexpr std::string_view table_group_prefix = "moldau-table-";

/// The settings that are off by default.
struct TableOptions {
    bool uses_latest_schema = false;    ///< for keys and values without an id
    std::string key_mode = "bytes";     ///< like Table::mode
    std::string partition_transform{};  ///< "none", "hour", "day" or "month"; empty leaves it to the catalog
    std::string partition_column{};
    std::map<std::string, std::string, std::less<>> properties{};
    bool has_lower_case_names = false;

    bool operator==(const TableOptions&) const = default;
};

struct Table {
    std::string topic;
    TopicId topic_id;
    std::string name;
    std::string mode;  ///< "schema", "text" or "bytes"
    std::chrono::milliseconds interval{300'000};
    SubjectStrategy strategy = SubjectStrategy::topic;
    std::string context{};  ///< of the schemas
    std::chrono::milliseconds schema_wait{0};
    bool resumes = false;                              ///< it may take the table over from a topic that is gone
    std::map<std::int32_t, Offset> resumed_offsets{};  ///< for such a table if it has rows without offsets
    SubjectStrategy key_strategy = SubjectStrategy::topic;
    TableOptions options{};
    std::string former_topic{};  ///< its name before a restore with --as, whose subjects count too

    bool operator==(const Table&) const = default;
};

/// Returns `nullopt` if the topic has no table. `settings`: its own.
std::optional<Table> table_of(const std::string& topic, const TopicId& id, const ConfigMap& settings);
/// Reads offsets as in "0:42,1:7". The value of table_resume_key is the table's name, and may have a space and these.
std::optional<std::map<std::int32_t, Offset>> parse_table_offsets(std::string_view text);
/// Returns the value of table_closure_key. Empty if the topic takes writes.
std::string_view closure_of(const Image& image, const std::string& topic);
/// Returns them by their topics' names.
std::vector<Table> list_tables(const Image& image);

/// Returns the active broker that writes the topic's table. If none has a catalog, another one reports that. no_node if
/// there is none either.
NodeId table_writer_of(const Image& image, const TopicId& topic);

/// Fails if no broker has a catalog, or if running brokers have different places for tables.
Result<> check_table_catalogs(const Image& image);
/// Checks a change of the topic's settings, which leads from `before` to `after`.
Result<> check_table_change(const Image& before, const Image& after, const std::string& topic);

}  // namespace moldau::metadata
