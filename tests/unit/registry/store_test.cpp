#include <gtest/gtest.h>

#include "core/settings.h"
#include "memory_registry.h"

namespace moldau::registry {
namespace {

Record schema_record(const std::string& subject, std::int32_t version, std::string_view schema, std::string_view more) {
    return {Key{KeyType::schema, subject, version}.text(), body_with(schema, more)};
}

Store replayed(const std::vector<Record>& records) {
    Store store;
    for (const Record& record : records) {
        EXPECT_TRUE(store.replay(record)) << record.key;
        store.check_invariants();
    }
    return store;
}

TEST(RegistryStore, BrokenRecordsAreSkippedButTheirIdsStayUsed) {
    Store store;
    const std::string key = Key{KeyType::schema, "s", 1}.text();
    for (const Record& record : std::vector<Record>{{"", "{}"},
                                                    {R"({"keytype":"OTHER"})", "{}"},
                                                    {R"({"keytype":"SCHEMA","subject":"s"})", "{}"},
                                                    {key, "[]"},
                                                    {key, body_with("\"int\"")},
                                                    {key, R"({"id":12})"}})
        EXPECT_FALSE(store.replay(record)) << record.key;
    EXPECT_TRUE(store.replay({R"({"keytype":"NOOP","magic":0})", std::nullopt}));
    EXPECT_TRUE(store.subjects().empty());
    EXPECT_EQ(store.highest_id(""), 12);
}

TEST(RegistryStore, EmptyValueDeletesLikeATombstone) {
    const Record added = schema_record("s", 1, "\"int\"", R"("id":1)");
    EXPECT_TRUE(replayed({added, {added.key, ""}}).subjects().empty());
}

TEST(RegistryStore, RewriteKeepsUnknownFieldsAndTheGuid) {
    const Store store = replayed({schema_record("s", 1, "\"int\"", R"("id":1,"guid":"given","ts":5,"tags":["a"])")});
    const auto change = delete_version(store, {"s", 1}, false);
    ASSERT_TRUE(change);
    EXPECT_EQ(change->records[0].value, R"({"subject":"s","version":1,"id":1,"guid":"given","schemaType":"AVRO",)"
                                        R"("schema":"\"int\"","deleted":true,"ts":5,"tags":["a"]})");
    EXPECT_EQ(store.find_guid("given").size(), 1U);
}

TEST(RegistryStore, ClearSubjectDropsOnlySoftDeletedVersions) {
    const Store store = replayed({schema_record("s", 1, "\"int\"", R"("id":1)"),
                                  schema_record("s", 2, "\"long\"", R"("id":2)"),
                                  {Key{KeyType::delete_subject, "s"}.text(), R"({"subject":"s","version":1})"},
                                  {Key{KeyType::clear_subject, ""}.text(), "{}"}});
    EXPECT_EQ(store.find_id("", 1), nullptr);
    EXPECT_FALSE(store.find({"s", 2})->is_deleted);
}

TEST(RegistryStore, IdThatAnotherRegistryGaveTwiceMeansTheLaterSchema) {
    Store store =
        replayed({schema_record("a", 1, "\"int\"", R"("id":1)"), schema_record("b", 1, "\"long\"", R"("id":1)")});
    EXPECT_EQ(store.find_id("", 1)->stored->definition.text, "\"long\"");
    EXPECT_EQ(store.find({"a", 1})->stored->definition.text, "\"int\"");
    store.replay({Key{KeyType::schema, "b", 1}.text(), std::nullopt});
    EXPECT_EQ(store.find_id("", 1)->stored->definition.text, "\"int\"");
}

TEST(RegistryStore, SchemaMayPrecedeItsReferenceButNotFormACycle) {
    const auto referencing = [](const char* subject, int id) {
        return fmt::format(R"("id":{},"references":[{{"name":"R","subject":"{}","version":1}}])", id, subject);
    };
    const std::string outer = avro_record("Outer", R"({"name":"r","type":"R"})");
    const Store store = replayed({schema_record("outer", 1, outer, referencing("inner", 2)),
                                  schema_record("inner", 1, avro_record("R"), R"("id":1)"),
                                  schema_record("loop", 1, outer, referencing("loop", 3))});
    Schemas schemas(store);
    EXPECT_TRUE(schemas.parse(store.find_id("", 2)->stored));
    EXPECT_TRUE(schemas.parse(store.find_id("", 3)->stored).error().message.contains("cycle"));
}

TEST(RegistryStore, SubjectInheritsFromItsContextAndTheRegistry) {
    const Store store =
        replayed({{R"({"subject":null,"magic":0,"keytype":"CONFIG"})", R"({"compatibilityLevel":"FULL"})"},
                  {Key{KeyType::config, ":.c:"}.text(), R"({"compatibilityLevel":"NONE"})"},
                  {Key{KeyType::mode, ""}.text(), R"({"mode":"READONLY_OVERRIDE"})"},
                  {Key{KeyType::mode, "s"}.text(), R"({"mode":"READWRITE"})"}});
    EXPECT_EQ(string_of(config_in_force(store, "s"), "compatibilityLevel"), "FULL");
    EXPECT_EQ(string_of(config_in_force(store, ":.c:s"), "compatibilityLevel"), "NONE");
    EXPECT_FALSE(check_writable(store, "s"));
}

}  // namespace
}  // namespace moldau::registry
