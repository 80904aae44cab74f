#include <map>

#include <gtest/gtest.h>

#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/tables.h>

namespace moldau::metadata {
namespace {

class TablesTest : public testing::Test {
 protected:
    void add_broker(std::int32_t id, const std::vector<std::string_view>& features, bool is_fenced = false) {
        BrokerRegistration broker;
        broker.id = NodeId(id);
        broker.fenced = is_fenced;
        for (const std::string_view name : features) broker.features.push_back({std::string(name), 0, 1});
        image.brokers.set(NodeId(id), broker);
    }

    /// Returns the reason why the topic cannot get these settings, or an empty text.
    std::string rejection(const std::string& topic, const std::map<std::string, std::string>& values) const {
        ConfigMap settings;
        for (const auto& [key, value] : values) settings.set(key, value);
        Image after = image;
        after.configs.set({ResourceType::topic, topic}, settings);
        const Result<> checked = check_table_change(image, after, topic);
        return checked ? "" : checked.error().message;
    }

    Image image;
    const std::map<std::string, std::string> text_mode{{"moldau.table.mode", "text"}};
};

TEST_F(TablesTest, NameComesFromTheTopicUnlessItIsSet) {
    ConfigMap settings;
    EXPECT_FALSE(table_of("Shop.orders-EU", {}, settings));
    settings.set("moldau.table.mode", " schema ");
    EXPECT_EQ(table_of("Shop.orders-EU", {}, settings).value_or(Table()).name, "shop_orders_eu");
    settings.set("moldau.table.name", "Orders");
    EXPECT_EQ(table_of("Shop.orders-EU", {}, settings).value_or(Table()).name, "Orders");
    settings.set("moldau.table.mode", "off");
    EXPECT_FALSE(table_of("Shop.orders-EU", {}, settings));
}

TEST_F(TablesTest, OptionsAreChecked) {
    const auto reason = [this](const char* key, const char* value) {
        return rejection("t", {{"moldau.table.mode", "schema"}, {key, value}});
    };
    add_broker(1, {moldau_feature, tables_feature});
    EXPECT_EQ(reason("moldau.table.key.mode", "text"), "");
    for (const char* text : {"none", "Hour", "days( created_at )"})
        EXPECT_EQ(reason("moldau.table.partitioning", text), "");
    for (const char* text : {"week", "day(", "day()", "none(a)", "bucket(4, id)"})
        EXPECT_NE(reason("moldau.table.partitioning", text), "") << text;
    EXPECT_EQ(reason("moldau.table.properties", "comment=a b, write.delete.mode=merge-on-read"), "");
    for (const char* text : {"write.data.path=/etc", "moldau.offsets={}", "gc.enabled=false", "comment",
                             "write.metadata.previous-versions-max=9999999", "history.expire.max-snapshot-age-ms=1d"})
        EXPECT_NE(reason("moldau.table.properties", text), "") << text;
}

TEST_F(TablesTest, ModeNeedsACatalogAndNodesThatHoldRecords) {
    add_broker(1, {moldau_feature});
    EXPECT_TRUE(rejection("t", text_mode).contains("no broker has a catalog"));
    EXPECT_EQ(rejection("t", {{"moldau.table.mode", "off"}}), "");
    add_broker(2, {moldau_feature, tables_feature});
    EXPECT_EQ(rejection("t", text_mode), "");
    EXPECT_TRUE(rejection("__consumer_offsets", text_mode).contains("internal"));
    EXPECT_TRUE(rejection("t", {{"moldau.table.mode", "text"}, {"moldau.table.name", "../x"}}).contains("letters"));
    add_broker(3, {}, true);
    EXPECT_TRUE(rejection("t", text_mode).contains("node 3"));
}

TEST_F(TablesTest, BrokersMustShareTheirDirectory) {
    add_broker(1, {moldau_feature, tables_feature, "moldau.tables.in.a"});
    add_broker(2, {moldau_feature, tables_feature, "moldau.tables.in.a"});
    EXPECT_EQ(rejection("t", text_mode), "");
    add_broker(3, {moldau_feature, tables_feature, "moldau.tables.in.b"});
    EXPECT_TRUE(rejection("t", text_mode).contains("brokers 1 and 3 do not share"));
    add_broker(3, {moldau_feature, tables_feature});
    EXPECT_FALSE(check_table_catalogs(image)) << "one has a REST catalog";
    add_broker(3, {moldau_feature, tables_feature}, true);
    EXPECT_TRUE(check_table_catalogs(image)) << "it is stopped";
}

TEST_F(TablesTest, WritersShareTheTablesAndOnlyThoseOfALostOneMove) {
    for (const std::int32_t id : {1, 2, 3}) add_broker(id, {moldau_feature, tables_feature});
    add_broker(4, {moldau_feature});
    std::map<TopicId, NodeId> writers;
    std::map<NodeId, int> counts;
    for (std::uint64_t i = 0; i < 900; ++i) {
        const TopicId topic = Uuid::from_halves(7, i);
        ++counts[writers[topic] = table_writer_of(image, topic)];
    }
    ASSERT_EQ(counts.size(), 3U);
    for (const auto& [broker, count] : counts) EXPECT_NEAR(count, 300, 60) << broker.value();
    add_broker(2, {moldau_feature, tables_feature}, true);
    for (const auto& [topic, writer] : writers) EXPECT_EQ(table_writer_of(image, topic) == writer, writer != NodeId(2));
    for (const std::int32_t id : {1, 3}) add_broker(id, {moldau_feature, tables_feature}, true);
    EXPECT_EQ(table_writer_of(image, writers.begin()->first), NodeId(4)) << "it reports the lack of a catalog";
}

}  // namespace
}  // namespace moldau::metadata
