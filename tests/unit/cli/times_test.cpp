#include "arguments/times.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

constexpr std::int64_t noon_ms = 1'797'595'200'000;  // 2026-12-18T12:00:00Z

TEST(Times, AreReadAsPeopleWriteThem) {
    const std::pair<const char*, std::int64_t> times[] = {
        {"2026-12-18", noon_ms - 12 * 3'600'000},
        {"2026-12-18 12:00", noon_ms},
        {"2026-12-18T12:00", noon_ms},
        {"2026-12-18T12:00:00Z", noon_ms},
        {"2026-12-18t12:00:00z", noon_ms},
        {"2026-12-18 12:00:00 UTC", noon_ms},
        {" 2026-12-18  12:00 ", noon_ms},
        {"2026-12-18T12:00:00.5", noon_ms + 500},
        {"2026-12-18 12:00:00,123", noon_ms + 123},  // as Kafka's log writes it
        {"2026-12-18T12:00:00.123456789Z", noon_ms + 123},
        {"2026-12-18T13:00:00+01:00", noon_ms},
        {"2026-12-18 13:00 +0100", noon_ms},
        {"2026-12-18T06:30-0530", noon_ms},
        {"2026-12-18+01", noon_ms - 13 * 3'600'000},
        {"2026/12/18 12:00", noon_ms},
        {"2026-1-5", 1'767'571'200'000},
        {"20261218", noon_ms - 12 * 3'600'000},
        {"20261218120000", noon_ms},
        {"202612181200", noon_ms},
        {"2026121812", noon_ms},
        {"20261218T120000Z", noon_ms},
        {"20261218T1200", noon_ms},
    };
    for (const auto& [text, ms] : times) {
        const auto parsed = parse_time_ms(text);
        ASSERT_TRUE(parsed) << text << ": " << parsed.error().message;
        EXPECT_EQ(*parsed, ms) << text;
    }
}

TEST(Times, AreCountsWhoseSizeTellsTheirUnit) {
    const std::pair<const char*, std::int64_t> counts[] = {
        {"1797595200", noon_ms},
        {"1797595200000", noon_ms},
        {"1797595200000000", noon_ms},
        {"1797595200000000000", noon_ms},
        {"1797595200.25", noon_ms + 250},
        {"1797595200.123456789", noon_ms + 123},
        {"0", 0},
        {"77", 77},
        {"99999999", 99'999'999},
        {"100000000", 100'000'000'000},
        {"99999999999", 99'999'999'999'000},
        {"100000000000", 100'000'000'000},
    };
    for (const auto& [text, ms] : counts) EXPECT_EQ(*parse_time_ms(text), ms) << text;
}

TEST(Times, WhoseDayAndMonthCouldBeSwappedAreRefused) {
    EXPECT_EQ(parse_time_ms("01/02/2026").error().message,
              "'01/02/2026' could be two days: write 2026-02-01 or 2026-01-02");
    EXPECT_EQ(parse_time_ms("1.2.2026 10:00").error().message,
              "'1.2.2026 10:00' could be two days: write 2026-02-01 or 2026-01-02");
    EXPECT_EQ(*parse_time_ms("18/12/2026"), noon_ms - 12 * 3'600'000);
    EXPECT_EQ(*parse_time_ms("12/18/2026 12:00"), noon_ms);
    EXPECT_EQ(*parse_time_ms("18.12.2026"), noon_ms - 12 * 3'600'000);
    EXPECT_EQ(*parse_time_ms("05/05/2026"), *parse_time_ms("2026-05-05"));
}

TEST(Times, ThatThereAreNotAreRefused) {
    for (const char* text : {"2023-13-01", "2023-02-29", "2023-02-01T25:00", "31/31/2026"})
        EXPECT_EQ(parse_time_ms(text).error().message,
                  fmt::format("'{}': there is no such day or no such time of day", text));
    for (const char* text : {"", "-5", "soon", "2023-02-01T10", "2023-02-01Tx", "2023-02-01T", "2023-02-01T10:00:00+",
                             "2023-02-01T10:00Zx", "2023-02-01 10:00 CET", "18-12-26", "2026-12-18 10:0100",
                             "2026-12/18", "1.79e12", "99999999999999999999"}) {
        const auto parsed = parse_time_ms(text);
        ASSERT_FALSE(parsed) << text;
        EXPECT_TRUE(parsed.error().message.contains("is not a time; use a form such as 2026-12-18, "))
            << parsed.error().message;
    }
}

TEST(Ages, AreSpansWithAUnitOrOfIso8601) {
    const std::pair<const char*, std::int64_t> durations[] = {
        {"P7D", 7 * 86'400'000LL}, {"PT1H30M", 5'400'000}, {"pt5s", 5000},    {"P1DT0.25S", 86'400'250},
        {"PT0.1239S", 123},        {"PT90M", 5'400'000},   {"P0D", 0},        {"P1DT2H3M4S", 93'784'000},
        {"PT1.S", 1000},           {"90m", 5'400'000},     {"1h", 3'600'000}, {"7d", 7 * 86'400'000LL}};
    for (const auto& [text, ms] : durations) {
        const auto parsed = parse_age_ms(text);
        ASSERT_TRUE(parsed) << text;
        EXPECT_EQ(*parsed, ms) << text;
    }
    for (const char* text : {"", "P", "PT", "7D", "P7", "P1H", "PT1D", "P1DT", "PT1M1H", "PT1H1H", "P-1D", "PT1.5M",
                             "P1D ", "PT1S1", "PTT1S", "P1Y", "P1W", "P9223372036854775807D"})
        EXPECT_FALSE(parse_age_ms(text)) << text;
}

TEST(Moments, AreTimesOrSpansBeforeNow) {
    EXPECT_EQ(*parse_moment("7d"), (Moment{7 * 86'400'000LL, true}));
    EXPECT_EQ(*parse_moment("PT1H"), (Moment{3'600'000, true}));
    EXPECT_EQ(*parse_moment("0"), (Moment{0, false}));
    EXPECT_EQ(*parse_moment("2026-12-18 12:00"), (Moment{noon_ms, false}));
    EXPECT_FALSE(parse_moment(""));
}

TEST(Times, ArePrintedInUtc) {
    EXPECT_EQ(time_text(noon_ms), "2026-12-18T12:00:00Z");
    EXPECT_EQ(time_text(noon_ms + 7), "2026-12-18T12:00:00.007Z");
    EXPECT_EQ(time_text(0), "1970-01-01T00:00:00Z");
}

}  // namespace
}  // namespace moldau::cli
