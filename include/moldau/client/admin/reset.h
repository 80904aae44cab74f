#pragma once
// The arithmetic of resetting a group's offsets. Pure.

#include <optional>
#include <string>
#include <vector>

#include <moldau/client/failure.h>
#include <moldau/client/topic_partition.h>

namespace moldau::cli {

struct ResetTarget {
    enum class Kind { earliest, latest, current, offset, shift, time, ago, file };
    Kind kind = Kind::latest;
    std::int64_t value = 0;  ///< an offset, a distance, ms since 1970, or ms before now
    friend bool operator==(const ResetTarget&, const ResetTarget&) = default;
};

/// A partition whose offset is to be reset, with what that is reckoned from.
struct ResetInput {
    TopicPartition partition;
    std::optional<Offset> committed;
    Offset log_start{0};
    Offset log_end{0};
    Offset at_time = no_offset;  ///< for times: no_offset where no record is as late
    Offset in_file{0};           ///< for files
};

struct ResetStep {
    TopicPartition partition;
    std::optional<Offset> committed;
    Offset offset{0};
    std::string notice;  ///< what the user does not expect; mostly empty
};

/// FailureKind::other where an offset is to be shifted that there is not.
Outcome<std::vector<ResetStep>> plan_reset(const ResetTarget& target, const std::vector<ResetInput>& inputs,
                                           Advisor advisor = no_advice);

}  // namespace moldau::cli
