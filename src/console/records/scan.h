#pragma once
// Decides what a search reads next, and merges the matches of all partitions by time into one page. It holds two pages
// of matches at most, however many partitions there are. Pure; owned by one search.
//
// Each partition has a range of offsets that are left. A page takes a run of records from one end of each range, so the
// next page continues with rest() and shows every record once, also if timestamps are out of order or offsets have
// gaps. Fetches only go forward. For the newest records first, a partition is therefore read in growing windows from
// its end.

#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <moldau/base/ids.h>

namespace moldau::console {

enum class Order : std::uint8_t { newest_first, oldest_first };

struct OffsetRange {
    Offset begin{0};
    Offset end{0};  ///< exclusive

    std::int64_t size() const { return end > begin ? end - begin : 0; }
};

/// By partition.
using OffsetRanges = std::map<std::int32_t, OffsetRange>;

class Scan {
 public:
    static constexpr std::int32_t max_read_bytes = 4 << 20;

    struct Read {
        std::int32_t partition = 0;
        OffsetRange range;
        std::int32_t max_bytes = 0;
    };

    /// `limit`: the matches of a page.
    Scan(Order order, std::size_t limit, const OffsetRanges& ranges);

    /// Returns the next fetch, or `nullopt` if the page is complete. Until end_read(), it returns the same one.
    std::optional<Read> next_read();
    /// Notes a record of the read, whether it matches or not.
    void see(Timestamp time) {
        if (order_ == Order::oldest_first || !edge_time_) edge_time_ = time;
    }
    /// Takes a match of the read, in the order of offsets. Returns false if the rest of the read is not needed.
    bool add(Offset offset, Timestamp time, std::string line);
    /// `reached`: the offset after the last batch that was fetched. `bytes`: of the records in the range.
    void end_read(Offset reached, std::size_t bytes);
    /// Instead of end_read(), if the records before `log_start` have been deleted.
    void skip_to(Offset log_start);

    /// Returns the lines that no record still to be read can precede.
    std::string take_ready();
    /// Returns all lines, for a page that is complete or ends early. Nothing may be read afterwards.
    std::string take_all();

    /// Returns the ranges that are not empty.
    OffsetRanges rest() const;
    std::size_t matches() const { return taken_ + held_.size(); }

 private:
    /// Lower ranks come first on the page. Within a partition they never fall.
    using Rank = std::int64_t;

    struct Partition {
        OffsetRange range;
        Rank rank = std::numeric_limits<Rank>::min();
        bool is_cut = false;  ///< one of its matches did not fit on the page
        std::int64_t window_offsets = 16;
        std::int32_t read_bytes = 32 << 10;
    };
    struct Match {
        std::int32_t partition;
        Offset offset;
        Timestamp time;
        std::string line;
    };
    struct Window {
        Offset begin;
        std::size_t bytes = 0;
        std::deque<Match> matches{};  ///< the newest ones
        bool has_dropped = false;
    };

    Rank rank_of(Timestamp time) const { return order_ == Order::oldest_first ? time.value() : ~time.value(); }
    /// Puts a match on the page and, if that is full, removes the last one. Returns false if that was this match.
    bool offer(Match match);
    void end_window_read(Partition& partition, Offset reached, std::size_t bytes);
    void complete_window(Partition& partition);
    void finish_read();
    std::string take_up_to(Rank rank);

    Order order_;
    std::size_t limit_;
    std::map<std::int32_t, Partition> partitions_;
    std::set<std::pair<Rank, std::int32_t>> queue_;  // the partitions with records left, but for the one being read
    std::multimap<Rank, Match> held_;                // equal ranks keep the order of their arrival
    std::size_t taken_ = 0;
    std::optional<Read> read_;
    std::optional<Window> window_;
    std::optional<Timestamp> edge_time_;  // of the record read so far that comes last on the page
};

}  // namespace moldau::console
