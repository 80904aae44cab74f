#pragma once
// The properties that tie a table to its topic and hold its Progress. Pure.

#include <moldau/iceberg/table_metadata.h>
#include <moldau/lake/table_writer.h>

namespace moldau::lake {

inline constexpr const char* topic_id_property = "moldau.topic.id";

iceberg::Properties properties_of(const Progress& progress);

/// Errc::unsupported if the table is not that of the topic, or if its offsets are lost.
Result<Progress> read_progress(const iceberg::TableMetadata& table, std::string_view topic_id);

}  // namespace moldau::lake
