#pragma once
// Decides which segments of a log have expired, by log start, size and time. It deletes nothing. The log creates one
// for each search, on its shard; a change of the log invalidates it.

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include <moldau/storage/log_config.h>

#include "segment.h"

namespace moldau::storage {

struct ExpiredSegments {
    std::size_t count = 0;  ///< from the first segment on
    std::string reason{};   ///< of the last, which holds for those before it, too
};

/// Where the age of a segment comes from.
enum class AgeBy : std::uint8_t {
    records,
    records_or_file,  ///< the older of both, so that a timestamp in the future delays nothing
};

class RetentionScan {
 public:
    RetentionScan(const LogConfig& config, std::span<const std::unique_ptr<Segment>> segments, Offset log_start,
                  Offset log_end, Bytes& scratch)
        : config_(config), segments_(segments), log_start_(log_start), log_end_(log_end), scratch_(scratch) {}

    /// Returns the expired segments that end at or before `limit`. May read from the disk.
    Result<ExpiredSegments> list_expired(Timestamp now, Offset limit, AgeBy age = AgeBy::records) const;

 private:
    const LogConfig& config_;
    std::span<const std::unique_ptr<Segment>> segments_;
    Offset log_start_;
    Offset log_end_;
    Bytes& scratch_;
};

}  // namespace moldau::storage
