#pragma once
// Keys and values of the internal topics' records as JSON, in the shape that kafka-dump-log prints. Pure.

#include <optional>
#include <string>

#include <moldau/base/result.h>
#include <moldau/protocol/record.h>

#include "plans.h"

namespace moldau::cli {

/// JSON texts.
struct DecodedRecord {
    std::optional<std::string> key;
    std::optional<std::string> value;  ///< none: a tombstone
};

/// kafka-console-consumer writes the type and the version of a coordinator's record as numbers, and not as texts.
enum class JsonShape : std::uint8_t { dump_log, console_consumer };

/// Chooses the decoder by the name of the partition's directory in `path`; text for all other topics.
RecordDecoder decoder_for(const std::string& path);

/// Errc::unsupported: a record that is not known here. Errc::invalid: bytes that do not follow its schema.
/// Requires: neither automatic nor text.
Result<DecodedRecord> decode_record(RecordDecoder decoder, const protocol::RecordView& record,
                                    JsonShape shape = JsonShape::dump_log);

}  // namespace moldau::cli
