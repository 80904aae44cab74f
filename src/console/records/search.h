#pragma once
// Finds one page of records, and returns a cursor for the next. It joins no group.

#include "records/feed.h"
#include "records/scan.h"

namespace moldau::console {

struct SearchOptions {
    Order order = Order::newest_first;
    std::size_t limit = 50;
    /// Where the search begins, inclusive. Without one of the three, it begins at an end of the logs.
    std::optional<Offset> offset{};
    std::optional<Timestamp> time{};
    std::optional<OffsetRanges> cursor{};
};

/// Reads the `cursor` of a search's last line.
std::optional<OffsetRanges> parse_cursor(std::string_view text);

std::shared_ptr<Feed> make_search(const Call& call, FeedOptions feed, SearchOptions search);

}  // namespace moldau::console
