// Bounds and memory. tests/interop/parquet_test.py lets other programs read the files.

#include <cmath>

#include <gtest/gtest.h>

#include <moldau/parquet/file_writer.h>

namespace moldau::parquet {
namespace {

Statistics statistics_of(Kind kind, const std::vector<Value>& values) {
    FileWriter writer({{"column", 7, kind}});
    for (const Value& value : values) writer.add_row({&value, 1});
    return std::move(writer).finish().statistics.at(7);
}

TEST(ParquetWriter, BoundsOfALongStringAreCutBetweenCharacters) {
    const std::string start(Statistics::max_bound_bytes - 2, 'a');
    const Statistics statistics = statistics_of(Kind::string, {{start + "b€"}});
    EXPECT_EQ(std::get<std::string>(statistics.lower_bound().content), start + "b");
    EXPECT_EQ(std::get<std::string>(statistics.upper_bound().content), start + "c");
}

TEST(ParquetWriter, BytesThatCannotBeRaisedHaveNoUpperBound) {
    EXPECT_TRUE(statistics_of(Kind::binary, {{std::string(100, '\xff')}}).upper_bound().is_null());
}

TEST(ParquetWriter, BoundsLeaveOutNanAndIncludeBothZeros) {
    const Statistics statistics = statistics_of(Kind::float64, {{std::nan("")}, {0.0}, {}, {2.5}});
    EXPECT_EQ(std::tuple(statistics.values(), statistics.nulls(), statistics.nans()), std::tuple(4, 1, 1));
    EXPECT_TRUE(std::signbit(std::get<double>(statistics.lower_bound().content)));
    EXPECT_EQ(std::get<double>(statistics.upper_bound().content), 2.5);
}

TEST(ParquetWriter, FullPagesAreHeldCompressed) {
    FileWriter writer({{"column", 1, Kind::string}});
    for (int i = 0; i < 20'000; ++i) writer.add_row(std::vector<Value>{{std::string(1000, 'a') + std::to_string(i)}});
    EXPECT_LT(writer.memory_bytes(), 4U << 20);
}

}  // namespace
}  // namespace moldau::parquet
