#pragma once
// Files of offsets, as --export and Kafka's tools write them and spreadsheets save them. Pure but for
// read_offset_file().

#include <map>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/cli/cli.h>
#include <moldau/client/failure.h>
#include <moldau/client/topic_partition.h>

namespace moldau::cli {

/// The offsets of a file by group; those of rows that name no group are under "".
using OffsetFile = std::map<std::string, PartitionOffsets, std::less<>>;

/// Reads rows of topic,partition,offset or group,topic,partition,offset. A row of titles (topic, partition, offset or
/// new offset, group) may give another order, and further columns that do not count. Also reads the JSON file of
/// kafka-delete-records. Takes UTF-8 and UTF-16. Errc::invalid names line and value.
Result<OffsetFile> parse_offset_file(std::string_view text);

/// Reads a file as parse_offset_file() does. FailureKind::not_found where there is none.
runtime::Task<Outcome<OffsetFile>> read_offset_file(OnlineWorld& world, std::string path);

/// Returns the offsets for `group`: of rows that name it, or no group.
PartitionOffsets offsets_of(const OffsetFile& file, std::string_view group);

/// Returns a row as parse_offset_file() reads it; `group` may be empty.
std::string offset_row(std::string_view group, const TopicPartition& partition, Offset offset);

}  // namespace moldau::cli
