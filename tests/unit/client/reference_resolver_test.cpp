#include <gtest/gtest.h>

#include <moldau/client/reference_resolver.h>

namespace moldau::client {
namespace {

SchemaText record_referencing(const std::string& name, const std::vector<std::string>& subjects) {
    SchemaText schema{.text = fmt::format(R"({{"type":"record","name":"{}","fields":[]}})", name)};
    for (const std::string& subject : subjects) schema.references.push_back({subject, subject, 1});
    return schema;
}

TEST(ReferenceResolver, SharedReferenceIsRequestedOnce) {
    std::map<std::string, std::vector<std::string>> references{{"b", {"d"}}, {"c", {"d"}}};
    ReferenceResolver::Cache cache;
    ReferenceResolver resolver(record_referencing("a", {"b", "c"}), cache);
    std::string order;
    while (const auto request = resolver.advance()) {
        order += request->subject;
        resolver.supply(record_referencing(request->subject, references[request->subject]));
    }
    EXPECT_EQ(order, "bdc");
    ASSERT_TRUE(resolver.result()) << resolver.result().error().message;
    EXPECT_FALSE(ReferenceResolver(record_referencing("e", {"b"}), cache).advance());
}

TEST(ReferenceResolver, CycleIsRejected) {
    ReferenceResolver::Cache cache;
    ReferenceResolver resolver(record_referencing("a", {"b"}), cache);
    ASSERT_TRUE(resolver.advance());
    resolver.supply(record_referencing("b", {"b"}));
    ASSERT_FALSE(resolver.advance());
    ASSERT_FALSE(resolver.result());
    EXPECT_EQ(resolver.result().error().code, FailureKind::invalid);
}

TEST(ReferenceResolver, EndlessChainStopsAtTheLimit) {
    ReferenceResolver::Cache cache;
    ReferenceResolver resolver(record_referencing("a", {"b"}), cache);
    std::size_t count = 0;
    while (const auto request = resolver.advance())
        resolver.supply(record_referencing(request->subject, {fmt::format("s{}", ++count)}));
    EXPECT_EQ(count, schema::max_references);
    EXPECT_FALSE(resolver.result());
}

}  // namespace
}  // namespace moldau::client
