#pragma once
// Topics with an Apache Iceberg table: their settings, and the broker that writes each (ADR 0024). Pure.

#include <chrono>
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
inline constexpr std::string_view table_resume_key = "moldau.table.resume";
inline constexpr std::string_view table_schema_wait_key = "moldau.table.schema.wait.ms";

// Nodes announce these features in their registrations. They are never finalised.

/// The node's retention waits for tables.
inline constexpr std::string_view table_hold_feature = "moldau.tables.hold";
/// The broker has a catalog.
inline constexpr std::string_view tables_feature = "moldau.tables";
/// The place of its tables follows this prefix: the marker of its directory, if it has one, and the namespace.
inline constexpr std::string_view table_place_prefix = "moldau.tables.in.";

/// The group with a table's offsets and state has this prefix and the topic's name.
inline constexpr std::string_view table_group_prefix = "moldau-table-";

struct Table {
    std::string topic;
    TopicId topic_id;
    std::string name;
    std::string mode;  ///< "schema", "text" or "bytes"
    std::chrono::milliseconds interval{300'000};
    SubjectStrategy strategy = SubjectStrategy::topic;
    std::string context{};  ///< of the schemas
    std::chrono::milliseconds schema_wait{0};
    bool resumes = false;  ///< it may take the table over from a topic that is gone

    bool operator==(const Table&) const = default;
};

/// Returns `nullopt` if the topic has no table. `settings`: its own.
std::optional<Table> table_of(const std::string& topic, const TopicId& id, const ConfigMap& settings);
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
