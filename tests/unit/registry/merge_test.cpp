#include <fmt/format.h>
#include <gtest/gtest.h>

#include <moldau/registry/merge.h>

namespace moldau::registry {
namespace {

using Records = std::vector<TopicRecord>;
using Fates = std::vector<MergedId::Fate>;
using enum MergedId::Fate;

TopicRecord first_version(std::string_view subject, int id, std::string_view type, std::string_view referenced = "") {
    const std::string references =
        referenced.empty() ? ""
                           : fmt::format(R"("references":[{{"name":"r","subject":"{}","version":1}}],)", referenced);
    return {fmt::format(R"({{"keytype":"SCHEMA","subject":"{}","version":1,"magic":1}})", subject),
            fmt::format(R"({{"subject":"{}","version":1,"id":{},{}"schema":"\"{}\"","deleted":false}})", subject, id,
                        references, type)};
}

Merge merge_all(const Records& now, const Records& earlier) {
    return merge_schemas(now, earlier, {[](std::string_view) { return true; }});
}

Fates fates_of(const Merge& merge) {
    Fates fates;
    for (const MergedId& each : merge.ids) fates.push_back(each.fate);
    return fates;
}

TEST(SchemaMerge, OnlyMissingIdsAreAddedAndASecondMergeAddsNothing) {
    const Records earlier{first_version("a", 1, "int"), first_version("b", 2, "long"), first_version("c", 3, "bytes")};
    Records now{first_version("a", 1, "int"), first_version("other", 3, "string")};
    const Merge merge = merge_all(now, earlier);
    EXPECT_EQ(fates_of(merge), (Fates{present, added, taken}));
    ASSERT_EQ(merge.records.size(), 1U);
    now.push_back(merge.records.front());
    EXPECT_TRUE(merge_all(now, earlier).records.empty());
}

TEST(SchemaMerge, IdWhoseVersionIsTakenReturnsAsADeletedVersion) {
    const Merge merge = merge_all({first_version("a", 2, "long")}, {first_version("a", 1, "int")});
    ASSERT_EQ(merge.records.size(), 1U);
    EXPECT_TRUE(merge.records.front().key.contains(R"("version":2)"));
    EXPECT_TRUE(merge.records.front().value.value_or("").contains(R"("deleted":true)"));
}

TEST(SchemaMerge, SchemaWhoseReferenceMeansAnotherOneIsTaken) {
    const Merge merge = merge_all({first_version("base", 7, "string")},
                                  {first_version("base", 1, "int"), first_version("a", 2, "r", "base")});
    EXPECT_EQ(fates_of(merge), (Fates{added, taken}));
}

}  // namespace
}  // namespace moldau::registry
