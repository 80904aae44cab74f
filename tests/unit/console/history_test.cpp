#include "history/history.h"

#include <gtest/gtest.h>

namespace moldau::console {
namespace {

std::string sums_of(const History& history, const std::vector<std::string>& names) {
    Json json;
    history.write_sums(json, names);
    return json.take();
}

TEST(History, SumsOnlyChosenSeriesAndLeavesGaps) {
    History history;
    history.add(Timestamp(1), std::nullopt);
    history.add(Timestamp(2), History::Values{{"a", 1.5}, {"b", 2}, {"hidden", 40}});
    history.add(Timestamp(3), History::Values{{"b", std::nullopt}});
    EXPECT_EQ(sums_of(history, {"a", "b"}), R"([{"x":1,"y":null},{"x":2,"y":3.5},{"x":3,"y":null}])");
    EXPECT_EQ(sums_of(history, {"a", "idle"}), R"([{"x":1,"y":null},{"x":2,"y":1.5},{"x":3,"y":0}])");
}

TEST(History, SeriesEndsWithItsLastValue) {
    History history;
    history.add(Timestamp(1), History::Values{{"a", 7}});
    for (std::size_t i = 1; i < History::max_samples; ++i) history.add(Timestamp(2), History::Values{{"a", 0}});
    EXPECT_TRUE(sums_of(history, {"a"}).starts_with(R"([{"x":1,"y":7},)"));
    history.add(Timestamp(2), History::Values{});
    EXPECT_TRUE(sums_of(history, {"a"}).starts_with(R"([{"x":2,"y":0},)"));
    EXPECT_EQ(history.series_count(), 0U);
}

TEST(History, SeriesBeyondLimitsAreUnknown) {
    const std::string long_name(History::max_name_bytes + 1, '0');
    History::Values values{{"last", 1}, {long_name, 1}};
    for (std::size_t i = 0; i < History::max_series; ++i) values[std::to_string(i)] = 1;
    History history;
    history.add(Timestamp(1), values);
    EXPECT_EQ(history.series_count(), History::max_series);
    EXPECT_EQ(sums_of(history, {"0", "999"}), R"([{"x":1,"y":2}])");
    EXPECT_EQ(sums_of(history, {"0", "last"}), R"([{"x":1,"y":null}])");
    EXPECT_EQ(sums_of(history, {long_name}), R"([{"x":1,"y":null}])");
}

}  // namespace
}  // namespace moldau::console
