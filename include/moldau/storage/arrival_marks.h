#pragma once
// A few times at which offsets were appended, because the timestamps of records may be old or in the future. Soft
// state. Pure.

#include <vector>

#include <moldau/base/ids.h>

namespace moldau::storage {

class ArrivalMarks {
 public:
    void note(Offset offset, Timestamp now) {
        if (marks_.empty() || now - marks_.back().time >= spacing_ms || offset <= marks_.back().offset)
            add(offset, now);
    }
    /// Returns the time nearest to `timestamp` at which the batch at `offset` can have come.
    Timestamp estimate(Offset offset, Timestamp timestamp, Timestamp now) const;

 private:
    static constexpr std::int64_t spacing_ms = 1000;
    struct Mark {
        Offset offset;
        Timestamp time;
    };

    void add(Offset offset, Timestamp now);

    std::vector<Mark> marks_;  ///< the older, the further apart
};

}  // namespace moldau::storage
