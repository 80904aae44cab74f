#pragma once
// Reads the values of flags. Pure; errors name the value and the forms that are understood.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/base/text.h>
#include <moldau/runtime/time.h>
#include <moldau/runtime/transport.h>

#include "plans.h"

namespace moldau::cli {

/// Returns the parts between the separators. An empty text has one part.
std::vector<std::string_view> split_at(std::string_view text, char separator);

/// "host", "host:port", "[::1]:9092", several with commas between. The port is 9092 where none is named.
Result<std::vector<runtime::Endpoint>> parse_endpoints(std::string_view text);

/// "key=value"; the value may hold further '='.
Result<std::pair<std::string, std::string>> parse_key_value(std::string_view text);
/// Parses "kraft.version=1".
Result<std::pair<std::string, std::int16_t>> parse_feature_level(std::string_view text);

/// "250ms", "30s", "5m", "1h", "7d", "0": no other number goes without a unit, of which each user would think another.
Result<runtime::Duration> parse_duration(std::string_view text);

/// The same, but not 0: for how long to try.
Result<runtime::Duration> parse_timeout(std::string_view text);

/// As parse_duration(); a number alone counts in the unit of Kafka's flag of that name.
Result<runtime::Duration> parse_milliseconds(std::string_view text);
Result<runtime::Duration> parse_minutes(std::string_view text);

/// "latest", "earliest", N, or -N for the last N records.
Result<StartPosition> parse_start_offset(std::string_view text);

/// Reads "latest" or -1, "earliest" or -2, and the other offsets of kafka-get-offsets.
std::optional<KnownOffset> parse_known_offset(std::string_view text);

/// "64KiB", "1MiB", "1000": a number of bytes.
Result<std::size_t> parse_size(std::string_view text);
/// Bytes a second: a size of at least 1KiB, with or without "/s".
Result<std::size_t> parse_rate(std::string_view text);

/// "1,2,3", or with another separator.
Result<BrokerIds> parse_broker_ids(std::string_view text, char separator = ',');
/// "1:2,2:3" as kafka-topics takes it: commas between partitions, colons between their replicas.
Result<std::vector<BrokerIds>> parse_replica_assignment(std::string_view text);

/// 22 characters, as `storage random-uuid` prints them.
Result<DirectoryId> parse_directory_id(std::string_view text);

/// Escapes \n \t \r \0 \\ \xHH as the bytes that they name. A backslash at the end is one.
Result<std::string> unescape(std::string_view text);

}  // namespace moldau::cli
