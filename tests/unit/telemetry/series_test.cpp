#include <bit>
#include <cmath>

#include <gtest/gtest.h>

#include <moldau/telemetry/series.h>

namespace moldau::telemetry {
namespace {

constexpr std::size_t push_limit = 1 << 20;
constexpr int gauge_field = 5;
constexpr int sum_field = 7;
constexpr std::string_view monotonic_delta = "\x10\x01\x18\x01";

/// Encodes a length-delimited field of protobuf.
std::string field(int number, const std::string& content) {
    std::string bytes(1, static_cast<char>((number << 3) | 2));
    std::size_t size = content.size();
    for (; size >= 0x80; size >>= 7U) bytes += static_cast<char>(size | 0x80U);
    return bytes + static_cast<char>(size) + content;
}

std::string point(double value, const std::vector<std::pair<std::string, std::string>>& attributes = {}) {
    const auto bits = std::bit_cast<std::array<char, sizeof value>>(value);
    std::string bytes = "!" + std::string(bits.begin(), bits.end());  // field 4, 64 bits
    for (const auto& [key, text] : attributes) bytes += field(7, field(1, key) + field(2, field(1, text)));
    return field(1, bytes);
}

std::string metric(const std::string& name, int kind, const std::string& points) {
    return field(1, field(2, field(2, field(1, name) + field(kind, points))));
}

Result<Points> decode(const std::string& payload, const std::string& client_id = "shop") {
    return decode_points(protocol::Codec::none, bytes_of(payload), push_limit,
                         {.id = client_id, .software_name = "java"}, {.prefixes = {"org."}});
}

std::string text_of(SeriesTable& table, std::int64_t now_ms) {
    std::string text;
    for (const Family& family : table.read(now_ms))
        for (const auto& [labels, value] : family.samples)
            text +=
                fmt::format("{} {}{{{}}} {}\n", family.is_counter ? "counter" : "gauge", family.name, labels, value);
    return text;
}

TEST(Series, DeltasAddUpAndGaugesShowTheLastPushUntilTheyExpire) {
    const std::string payload = metric("org.apache.kafka.sent", sum_field, point(2) + std::string(monotonic_delta)) +
                                metric("org.apache.kafka.sent.total", gauge_field, point(7) + point(NAN)) +
                                metric("unwanted", gauge_field, point(1));
    SeriesTable table;
    table.add("shop", decode(payload).value(), 0, 100);
    table.add("shop", decode(payload).value(), 50, 100);
    EXPECT_EQ(text_of(table, 149),
              "counter moldau_client_sent_total{client_id=\"shop\",software=\"java\"} 4\n"
              "gauge moldau_client_sent_total_value{client_id=\"shop\",software=\"java\"} 7\n");
    EXPECT_EQ(text_of(table, 150), "");
}

TEST(Series, AttributesBecomeDistinctValidLabels) {
    const auto points = decode(metric(
        "org.x y\n", gauge_field,
        point(
            1,
            {{"node.id", "a\"\n"}, {"node-id", "b"}, {"client_id", "c"}, {"__name__", "d"}, {"1st", "e"}, {"", "f"}})));
    ASSERT_EQ(points.value().points.size(), 1U);
    EXPECT_EQ(points->points[0].name, "moldau_client_org_x_y_");
    EXPECT_EQ(points->points[0].labels, R"(client_id="shop",software="java",node_id="a\"\n")");
}

TEST(Series, PointsAboveTheLimitsAreDroppedAndCounted) {
    const std::string too_long(max_text_bytes + 1, 'x');
    const std::vector<std::pair<std::string, std::string>> too_many(max_labels + 1, {"a", "b"});
    EXPECT_EQ(decode(metric("org." + too_long, gauge_field, point(1)) +
                     metric("org.a", gauge_field, point(1, {{"a", too_long}}) + point(1, too_many)))
                  .value()
                  .dropped,
              3U);

    SeriesTable table;
    const auto push = [&table](const std::string& client_id, const std::string& name) {
        std::string points;
        for (int i = 0; i < 600; ++i) points += point(1, {{"n", std::to_string(i)}});
        table.add(client_id, decode(metric(name, gauge_field, points), client_id).value(), 0, 100);
    };
    push("shop", "org.a");
    push("shop", "org.b");
    EXPECT_EQ(table.counters().dropped_points, 1200 - max_series_per_client_id);
    for (int i = 0; i < 20; ++i) push(std::to_string(i), "org.a");
    EXPECT_EQ(table.counters().dropped_points, (std::size_t{22} * 600) - max_series);
}

TEST(Series, DamagedOrOversizedPayloadIsAnError) {
    EXPECT_FALSE(decode("\x0a\x7f"));
    const Bytes bomb = protocol::Compressor().compress(protocol::Codec::zstd, Bytes(push_limit + 1));
    EXPECT_FALSE(decode_points(protocol::Codec::zstd, bomb, push_limit, {}, {}));

    std::string empty_points;
    while (empty_points.size() < push_limit - 100) empty_points += field(1, "");
    EXPECT_EQ(decode(metric("org.a", gauge_field, empty_points)).value().points.size(), max_series_per_client_id);
}

}  // namespace
}  // namespace moldau::telemetry
