#include <gtest/gtest.h>

#include "memory_registry.h"

namespace moldau::registry {
namespace {

using http::Method;
using http::Operation;

const std::string empty_record = avro_record("R");
const std::string with_optional = avro_record("R", R"({"name":"a","type":"int","default":0})");
const std::string with_required = avro_record("R", R"({"name":"a","type":"int"})");
const std::string outer_record = avro_record("Outer", R"({"name":"r","type":"R"})");
constexpr std::string_view reference_to_inner = R"("references":[{"name":"R","subject":"inner","version":1}])";

class RegistryApi : public testing::Test {
 protected:
    Reply add(const std::string& subject, std::string_view schema, std::string_view more = {}) {
        return post("/subjects/" + subject + "/versions", body_with(schema, more));
    }
    Reply get(const std::string& target) { return node_->call(Method::get, target); }
    Reply post(const std::string& target, const std::string& body) { return node_->call(Method::post, target, body); }
    Reply put(const std::string& target, const std::string& body) { return node_->call(Method::put, target, body); }
    Reply remove(const std::string& target) { return node_->call(Method::remove, target); }
    void compact_and_restart() {
        log_.compact();
        node_.emplace(shard_, log_);
    }

    MemoryLog log_;
    runtime::ManualShard shard_;
    std::optional<MemoryRegistry> node_{std::in_place, shard_, log_};
};

TEST_F(RegistryApi, EqualSchemasShareAnIdAndAreWrittenOncePerSubject) {
    EXPECT_EQ(add("a", empty_record).id(), 1);
    EXPECT_EQ(add("a", R"({ "name": "R", "type": "record", "fields": [] })").id(), 1);
    EXPECT_EQ(log_.end, 1);
    EXPECT_EQ(add("b%2Fc", empty_record).id(), 1);
    EXPECT_EQ(get("/schemas/ids/1/subjects").body, R"(["a","b/c"])");
    EXPECT_EQ(get("/schemas/ids/1").text("schema"), empty_record);
    EXPECT_EQ(get("/schemas/guids/" + add("a", empty_record).text("guid")).text("schema"), empty_record);
    EXPECT_EQ(post("/subjects/a?normalize=False", body_with(empty_record)).number("version"), 1);
    EXPECT_EQ(post("/subjects/a", body_with(with_optional)).error(), 40403);
    EXPECT_EQ(log_.records[0].key, R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1})");
}

TEST_F(RegistryApi, LevelDecidesWhichVersionsAreCompared) {
    add("s", empty_record);
    const Reply rejected = add("s", with_required);
    EXPECT_EQ(rejected.error(), 409);
    EXPECT_TRUE(rejected.text("message").contains("default")) << rejected.body;
    EXPECT_EQ(add("s", with_optional).id(), 2);
    const auto is_compatible = [&] {
        return post("/compatibility/subjects/s/versions", body_with(with_required)).body.contains("true");
    };
    EXPECT_TRUE(is_compatible());
    put("/config", R"({"compatibility":"backward_transitive"})");
    EXPECT_FALSE(is_compatible());
    put("/config/s", R"({"compatibility":"FORWARD_TRANSITIVE"})");
    EXPECT_TRUE(is_compatible());
    remove("/config/s");
    EXPECT_FALSE(is_compatible());
    remove("/subjects/s/versions/1");
    EXPECT_TRUE(is_compatible());
    EXPECT_EQ(put("/config", R"({"compatibility":"SIDEWAYS"})").error(), 42203);
}

TEST_F(RegistryApi, SoftDeleteKeepsIdsAndVersionNumbers) {
    add("s", empty_record);
    EXPECT_EQ(remove("/subjects/s?permanent=true").error(), 40405);
    EXPECT_EQ(remove("/subjects/s/versions/1?permanent=true").error(), 40407);
    EXPECT_EQ(remove("/subjects/s").body, "[1]");
    compact_and_restart();
    EXPECT_EQ(remove("/subjects/s").error(), 40404);
    EXPECT_EQ(remove("/subjects/s/versions/1").error(), 40406);
    EXPECT_EQ(get("/subjects").body, "[]");
    EXPECT_EQ(get("/subjects?deleted=TRUE").body, R"(["s"])");
    EXPECT_EQ(get("/schemas/ids/1").status, 200U);
    const Reply again = add("s", empty_record);
    EXPECT_EQ(again.id(), 1);
    EXPECT_EQ(again.number("version"), 2);
}

TEST_F(RegistryApi, IdOfAPermanentlyDeletedSchemaIsNotGivenAgainAfterCompaction) {
    for (const std::string subject : {"s", ":.other:s"}) {
        add(subject, empty_record);
        remove("/subjects/" + subject);
        EXPECT_EQ(remove("/subjects/" + subject + "?permanent=true").body, "[1]");
        compact_and_restart();
        EXPECT_EQ(get("/schemas/ids/1?subject=" + subject).error(), 40403);
        EXPECT_EQ(add(subject, with_required).id(), 2);
    }
}

TEST_F(RegistryApi, ReferencedVersionCannotBeDeleted) {
    EXPECT_EQ(add("outer", outer_record, reference_to_inner).error(), 42201);
    add("inner", empty_record);
    EXPECT_EQ(add("outer", outer_record, reference_to_inner).id(), 2);
    EXPECT_EQ(get("/subjects/inner/versions/latest/referencedby").body, "[2]");
    EXPECT_EQ(remove("/subjects/inner").error(), 42206);
    EXPECT_EQ(remove("/subjects/inner/versions/1").error(), 42206);
    remove("/subjects/outer");
    EXPECT_EQ(remove("/subjects/inner").status, 200U);
    EXPECT_EQ(add("other", outer_record, reference_to_inner).error(), 42201);
}

TEST_F(RegistryApi, ImportKeepsIdsAndNeverGivesOneAnotherSchema) {
    EXPECT_EQ(add("s", empty_record, R"("id":7)").error(), 42205);
    EXPECT_EQ(put("/mode", R"({"mode":"IMPORT"})").status, 200U);
    EXPECT_EQ(add("s", empty_record).error(), 42205);
    EXPECT_EQ(add("s", empty_record, R"("id":7,"version":3)").id(), 7);
    EXPECT_EQ(add("s", with_required, R"("id":5,"version":4)").id(), 5);
    EXPECT_EQ(add("t", with_optional, R"("id":7)").error(), 42205);
    EXPECT_EQ(add("s", with_optional, R"("id":9,"version":3)").error(), 42205);
    remove("/mode");
    EXPECT_EQ(add("t", with_optional).id(), 8);
    EXPECT_EQ(put("/mode", R"({"mode":"IMPORT"})").error(), 42205);
    EXPECT_EQ(put("/mode?force=true", R"({"mode":"IMPORT"})").status, 200U);
}

TEST_F(RegistryApi, ReadOnlyModeAllowsOnlyKnownSchemas) {
    add("s", empty_record);
    put("/mode/s", R"({"mode":"READONLY"})");
    EXPECT_EQ(add("s", empty_record).id(), 1);
    EXPECT_EQ(add("s", with_optional).error(), 42205);
    EXPECT_EQ(remove("/subjects/s").error(), 42205);
    EXPECT_EQ(add("t", with_optional).id(), 2);
}

TEST_F(RegistryApi, ContextsHaveTheirOwnIdsAndReferences) {
    add("inner", with_required);
    EXPECT_EQ(add(":.c:inner", empty_record).id(), 1);
    EXPECT_EQ(post("/contexts/.c/subjects/outer/versions", body_with(outer_record, reference_to_inner)).id(), 2);
    EXPECT_EQ(get("/schemas/ids/1?subject=:.c:").text("schema"), empty_record);
    EXPECT_EQ(get("/contexts").body, R"([".",".c"])");
    EXPECT_EQ(get("/subjects?subjectPrefix=:.c:&offset=1&limit=1").body, R"([":.c:outer"])");
    EXPECT_EQ(remove("/subjects/:.c:inner").error(), 42206);
    EXPECT_EQ(remove("/subjects/:.:inner").status, 200U);
}

TEST_F(RegistryApi, RulesArePartOfAnIdAndAreInherited) {
    put("/config/s", R"({"overrideMetadata":{"properties":{"owner":"team"}}})");
    const std::string_view rules = R"("ruleSet":{"domainRules":[{"name":"positive","mode":"WRITE"}]})";
    EXPECT_EQ(add("plain", empty_record).id(), 1);
    EXPECT_EQ(add("s", empty_record, rules).id(), 2);
    EXPECT_EQ(add("s", empty_record).id(), 2);
    EXPECT_EQ(add("s", with_optional, R"("metadata":{"properties":{"major":"2"}})").id(), 3);
    const std::string third = get("/schemas/ids/3").body;
    EXPECT_TRUE(third.contains("positive") && third.contains(R"({"major":"2","owner":"team"})")) << third;
    EXPECT_EQ(get("/subjects/s/metadata?key=major&value=2").id(), 3);
    EXPECT_EQ(add("s", empty_record, R"("ruleSet":{"domainRules":[{"mode":"WRITE"}]})").error(), 42210);
}

TEST_F(RegistryApi, SchemaInAnotherSpellingKeepsItsId) {
    const std::string spelling = R"({"fields": [], "name": "R", "type": "record"})";
    log_.add({R"({"subject":"old","version":1,"magic":1,"keytype":"SCHEMA"})", body_with(spelling, R"("id":40)")});
    log_.add({R"({"subject":"bad","version":1,"magic":1,"keytype":"SCHEMA"})", body_with("no Avro", R"("id":41)")});
    EXPECT_EQ(add("old", empty_record).id(), 40);
    EXPECT_EQ(add("new", empty_record).id(), 40);
    EXPECT_EQ(get("/schemas/ids/40").text("schema"), spelling);
    EXPECT_EQ(get("/schemas/ids/41").text("schema"), "no Avro");
    EXPECT_EQ(add("bad", empty_record).error(), 409);
    remove("/subjects/old");
    remove("/subjects/old?permanent=true");
    compact_and_restart();
    EXPECT_EQ(get("/subjects?deleted=true").body, R"(["bad","new"])");
}

TEST_F(RegistryApi, WithoutALeaderKnownDataIsServedAndAMissIsRetriable) {
    add("s", empty_record);
    log_.is_available = false;
    EXPECT_EQ(get("/schemas/ids/1").status, 200U);
    EXPECT_EQ(get("/subjects/s/versions/latest").id(), 1);
    EXPECT_EQ(add("s", empty_record).id(), 1);
    EXPECT_EQ(get("/schemas/ids/2").error(), 50004);
    EXPECT_EQ(get("/subjects/t/versions").error(), 50004);
    EXPECT_EQ(add("s", with_optional).status, 500U);
    log_.is_available = true;
    EXPECT_EQ(add("s", with_optional).id(), 2);
    log_.is_available = false;
    node_.emplace(shard_, log_);
    EXPECT_EQ(get("/subjects").error(), 50004);
}

TEST_F(RegistryApi, RightsOnTopicsGovernSubjects) {
    add("inner", empty_record);
    add("orders-value", outer_record, reference_to_inner);
    add("secret-key", with_required);
    put("/config/orders-key", R"({"alias":"secret-key"})");
    node_->users.rights = {{"orders", Operation::describe}, {"mine", Operation::write}};
    EXPECT_EQ(get("/subjects").body, R"(["orders-value"])");
    EXPECT_FALSE(get("/schemas").body.contains("secret"));
    for (const char* target : {"/schemas/ids/1", "/schemas/ids/2", "/subjects/inner/versions/1", "/config"})
        EXPECT_EQ(get(target).status, 200U) << target;
    for (const char* target : {"/schemas/ids/3", "/subjects/secret-key/versions/1", "/subjects/inner/versions",
                               "/subjects/absent/versions", "/subjects/orders-key/versions/1", "/config/secret-key"})
        EXPECT_EQ(get(target).error(), 40301) << target;
    EXPECT_EQ(add("orders-value", outer_record, reference_to_inner).error(), 40301);
    EXPECT_EQ(add("mine", outer_record, R"("references":[{"name":"R","subject":"secret-key","version":1}])").error(),
              40301);
    EXPECT_EQ(add("mine", outer_record, reference_to_inner).id(), 2);
    EXPECT_EQ(remove("/subjects/mine").error(), 40301);
    EXPECT_EQ(put("/config/mine", R"({"compatibility":"NONE"})").error(), 40301);
    node_->users.rights = {{"mine", Operation::remove}, {"mine", Operation::alter_configs}};
    EXPECT_EQ(put("/config/mine", R"({"compatibility":"NONE"})").status, 200U);
    EXPECT_EQ(put("/config", R"({"compatibility":"NONE"})").error(), 40301);
    EXPECT_EQ(put("/mode/:.c:", R"({"mode":"READONLY"})").error(), 40301);
    EXPECT_EQ(remove("/subjects/mine").status, 200U);
}

TEST_F(RegistryApi, ReferencedVersionIsFoundByItsSchemaWithoutRightsOnItsSubject) {
    add("inner", empty_record);
    add("orders-value", outer_record, reference_to_inner);
    add("inner", with_optional);
    node_->users.rights = {{"orders", Operation::write}};
    EXPECT_EQ(post("/subjects/inner", body_with(empty_record)).number("version"), 1);
    EXPECT_EQ(add("inner", empty_record).id(), 1);
    EXPECT_EQ(add("inner", empty_record, R"("version":3)").error(), 40301);
    for (const std::string& schema : {with_optional, with_required}) {
        EXPECT_EQ(post("/subjects/inner", body_with(schema)).error(), 40301);
        EXPECT_EQ(add("inner", schema).error(), 40301);
    }
    EXPECT_EQ(log_.end, 3);
}

TEST_F(RegistryApi, InvalidNamesAreImportedAndTheirSubjectStaysUsable) {
    const std::string dashed = avro_record("R", R"({"name":"a-b","type":"int"})");
    EXPECT_EQ(add("s", dashed).error(), 42201);
    put("/mode/s", R"({"mode":"IMPORT"})");
    EXPECT_EQ(add("s", dashed, R"("id":7)").id(), 7);
    remove("/mode/s");
    EXPECT_EQ(add("s", dashed).id(), 7);
    EXPECT_EQ(add("s", avro_record("R", R"({"name":"a-b","type":"long"})")).id(), 8);
    EXPECT_EQ(add("other", dashed).error(), 42201);
}

TEST_F(RegistryApi, AvroIsFoundOnceParsed) {
    const std::string inlined = avro_record("Outer", R"({"name":"r","type":)" + empty_record + "}");
    add("inner", empty_record);
    add("other", empty_record);
    add("outer", outer_record, reference_to_inner);
    EXPECT_EQ(post("/subjects/outer", body_with(inlined)).id(), 2);
    EXPECT_EQ(add("outer", inlined).number("version"), 1);
    const std::string_view other_reference = R"("references":[{"name":"R","subject":"other","version":1}])";
    EXPECT_EQ(post("/subjects/outer", body_with(outer_record, other_reference)).error(), 40403);
    for (const std::string target : {"/schemas/ids/2", "/subjects/outer/versions/1"}) {
        EXPECT_EQ(get(target + "?format=resolved").text("schema"), inlined);
        EXPECT_EQ(get(target + "/schema?format=resolved").body, inlined);
    }
}

TEST_F(RegistryApi, StoredVersionsThatAreEqualOnceParsedKeepTheirIds) {
    const std::string first = R"({"type":"int","a":1,"b":2,"c":3})";
    const std::string second = R"({"type":"int","b":2,"a":1,"c":3})";
    log_.add({Key{KeyType::schema, "s", 1}.text(), body_with(first, R"("id":1)")});
    log_.add({Key{KeyType::schema, "s", 2}.text(), body_with(second, R"("id":2)")});
    EXPECT_EQ(add("s", first).id(), 1);
    EXPECT_EQ(add("s", second).id(), 2);
    EXPECT_EQ(add("s", R"({"type":"int","c":3,"b":2,"a":1})").id(), 2);
    EXPECT_EQ(log_.end, 2);
}

TEST_F(RegistryApi, InvalidDefaultIsRejectedUnlessTheSubjectHasIt) {
    const std::string old_field = R"({"name":"a","type":"int","default":null})";
    const std::string stored = avro_record("R", old_field);
    const std::string worse = avro_record("R", old_field + R"(,{"name":"b","type":"int","default":""})");
    EXPECT_EQ(add("new", stored).error(), 42201);
    EXPECT_EQ(post("/compatibility/subjects/new/versions", body_with(stored)).error(), 42201);

    log_.add({Key{KeyType::schema, "old", 1}.text(), body_with(stored, R"("id":7)")});
    EXPECT_TRUE(add("old", worse).text("message").contains("field 'b'"));
    EXPECT_EQ(add("old", avro_record("R", old_field + R"(,{"name":"b","type":"int","default":0})")).id(), 8);
    EXPECT_EQ(add("old", with_optional).id(), 9);
    EXPECT_EQ(add("old", stored).id(), 7);
    EXPECT_EQ(post("/subjects/old", body_with(stored)).id(), 7);
    EXPECT_EQ(post("/compatibility/subjects/old/versions", body_with(stored)).status, 200U);

    put("/config/new", R"({"validateNewSchemas":false})");
    EXPECT_EQ(add("new", stored).id(), 7);
}

TEST_F(RegistryApi, UnimplementedOptionsAreRejectedUnlessTheConfigIgnoresThem) {
    add("s", empty_record);
    const auto expect_status = [&](unsigned status) {
        for (const char* target :
             {"/schemas/ids/1?findTags=*", "/schemas/ids/1?format=logical", "/subjects/s/versions/1?referenceFormat=x",
              "/schemas?aliases=true", "/schemas?resourceType=topic", "/schemas?associationType=key",
              "/schemas?lifecycle=WEAK"})
            EXPECT_EQ(get(target).status, status) << target;
        for (const char* field : {R"("propagateSchemaTags":true)", R"("schemaTagsToAdd":[{"tags":["a"]}])",
                                  R"("schemaTagsToRemove":[{"tags":["a"]}])"})
            EXPECT_EQ(add("s", empty_record, field).status, status) << field;
        for (const char* body :
             {R"({"validateFields":true})", R"({"aliasForDeks":"t"})", R"({"compatibilityPolicy":"LOGICAL"})"})
            EXPECT_EQ(put("/config/s", body).status, status) << body;
    };
    expect_status(422);
    EXPECT_EQ(log_.end, 1);
    EXPECT_EQ(get("/schemas/ids/1?format=&findTags=&unknown=1").status, 200U);
    EXPECT_EQ(get("/schemas?aliases=False").status, 200U);
    EXPECT_EQ(add("s", empty_record, R"("propagateSchemaTags":false,"schemaTagsToAdd":[],"id":-1,"version":0)").id(),
              1);
    put("/config", R"({"ignoreUnsupported":true})");
    expect_status(200);
}

TEST_F(RegistryApi, ParametersSelectFromLists) {
    add(":.c:inner", empty_record, R"("ruleSet":{"domainRules":[{"name":"r","type":"CEL"}]})");
    const std::string guid = add(":.c:outer", outer_record, reference_to_inner).text("guid");
    EXPECT_EQ(get("/contexts?contextPrefix=.c").body, R"([".c"])");
    EXPECT_EQ(get("/schemas/guids/" + guid + "/ids").body, R"([{"context":".c","id":2}])");
    EXPECT_TRUE(get("/subjects/:.c:outer/versions/1?referenceFormat=qualified").body.contains(":.c:inner"));
    const std::string with_rules = get("/schemas?subjectPrefix=:*:&ruleType=CEL").body;
    EXPECT_TRUE(with_rules.contains(":.c:inner") && !with_rules.contains(":.c:outer")) << with_rules;
    remove("/subjects/:.c:outer");
    add(":.c:outer", empty_record);
    EXPECT_EQ(get("/subjects/:.c:outer/versions?deletedAsNegative=true").body, "[-1,2]");
    EXPECT_EQ(get("/subjects/:.c:inner/versions/1/referencedby").body, "[]");
    EXPECT_EQ(get("/subjects/:.c:inner/versions/1/referencedby?deleted=true").body, "[2]");
}

TEST_F(RegistryApi, ModesAndConfigsFollowTheirScopes) {
    for (const std::string scope : {"s", ":.c:s", ":.c:t"}) put("/mode/" + scope, R"({"mode":"READONLY"})");
    EXPECT_EQ(remove("/mode/:.c:?recursive=true").status, 200U);
    EXPECT_EQ(get("/mode/:.c:t").error(), 40409);
    EXPECT_EQ(get("/mode/s").text("mode"), "READONLY");
    put("/config/:.__GLOBAL:", R"({"compatibility":"FULL"})");
    put("/config/:.c:s", R"({"compatibility":"NONE"})");
    put("/config/:.c:s", R"({"compatibility":null})");
    EXPECT_EQ(get("/config/:.c:s").text("compatibilityLevel"), "FULL");
    put("/config/t", R"({"validateRules":false})");
    EXPECT_EQ(add("t", empty_record, R"("ruleSet":{"domainRules":[{"mode":"WRITE"}]})").status, 200U);
}

TEST_F(RegistryApi, VersionOfMinusOneMakesTheSchemaTheLatest) {
    add("s", empty_record, R"("metadata":{"properties":{"confluent:version":"1","owner":"a"}})");
    EXPECT_EQ(add("s", empty_record, R"("metadata":{"properties":{"owner":"a"}})").number("version"), 1);
    EXPECT_TRUE(add("s", with_optional).body.contains(R"("confluent:version":"2")"));
    for (int i = 0; i < 2; ++i) EXPECT_EQ(add("s", empty_record, R"("version":-1)").number("version"), 3);
}

TEST_F(RegistryApi, ForcedRegistrationNeedsTheRightToChangeTheLevel) {
    add("s", empty_record);
    const auto force = [&] { return post("/subjects/s/versions?force=true", body_with(with_required)); };
    node_->users.rights = {{"s", Operation::write}};
    EXPECT_EQ(force().error(), 40301);
    node_->users.rights->emplace("s", Operation::alter_configs);
    EXPECT_EQ(force().id(), 2);
}

TEST_F(RegistryApi, ImportNeedsRightsOnTheCluster) {
    add("mine", empty_record);
    put("/config", R"({"alias":"mine"})");
    node_->users.rights = {{"mine", Operation::write}, {"mine", Operation::alter_configs}};
    EXPECT_EQ(put("/mode/mine?force=true", R"({"mode":"import"})").error(), 40301);
    EXPECT_EQ(put("/schemas/highest-id", R"({"id":2147483647})").error(), 40301);
    EXPECT_EQ(add("mine", empty_record, R"("id":1)").id(), 1);
    const auto cluster_right = node_->users.rights->emplace("", Operation::alter_configs);
    EXPECT_EQ(put("/mode/mine?force=true", R"({"mode":"IMPORT"})").status, 200U);
    EXPECT_EQ(add("mine", with_optional, R"("id":5)").id(), 5);
    node_->users.rights->erase(cluster_right);
    EXPECT_EQ(add("mine", with_required, R"("id":2147483647)").error(), 40301);
}

TEST_F(RegistryApi, HighestIdIsLoweredOnceItsVersionsAreGone) {
    for (const std::string context : {"", "/contexts/.c"}) {
        const auto add_here = [&](const std::string& subject, std::string_view more = {}) {
            return post(context + "/subjects/" + subject + "/versions", body_with(avro_record(subject), more));
        };
        const auto lower = [&](int id) {
            return put(context + "/schemas/highest-id", fmt::format(R"({{"id":{}}})", id));
        };
        add_here("a");
        put(context + "/mode/high", R"({"mode":"IMPORT"})");
        add_here("high", R"("id":2147483647)");
        EXPECT_TRUE(add_here("b").text("message").contains("set-highest-id"));
        remove(context + "/subjects/high");
        EXPECT_EQ(lower(10).error(), 42205);
        remove(context + "/subjects/high?permanent=true");
        EXPECT_EQ(lower(0).error(), 42205);
        EXPECT_EQ(lower(-1).error(), 422);
        EXPECT_EQ(lower(10).id(), 10);
        node_.emplace(shard_, log_);
        EXPECT_EQ(add_here("b").id(), 11);
        EXPECT_EQ(lower(20).id(), 20);
        compact_and_restart();
        EXPECT_EQ(add_here("c").id(), 21);
    }
}

TEST_F(RegistryApi, RepairGivesNoIdOfAPermanentlyDeletedSchemaAgain) {
    add("gone", empty_record);
    put("/mode/high", R"({"mode":"IMPORT"})");
    add("high", with_optional, R"("id":2147483647)");
    for (const std::string subject : {"gone", "high"}) {
        remove("/subjects/" + subject);
        remove("/subjects/" + subject + "?permanent=true");
    }
    compact_and_restart();
    EXPECT_EQ(put("/schemas/highest-id", R"({"id":0})").error(), 42205);
    EXPECT_EQ(put("/schemas/highest-id", R"({"id":2147483646})").error(), 42205);
    EXPECT_EQ(put("/schemas/highest-id", R"({"id":1})").id(), 1);
    EXPECT_EQ(add("new", with_required).id(), 2);
}

TEST_F(RegistryApi, BadRequestsAreRejectedWithoutAWrite) {
    EXPECT_EQ(post("/subjects/s/versions", "{").error(), 400);
    EXPECT_EQ(post("/subjects/s/versions", std::string(100'000, '[')).error(), 400);
    EXPECT_EQ(post("/subjects/s/versions", R"({"schema":{}})").error(), 42201);
    EXPECT_EQ(add("s", empty_record, R"("schemaType":"XML")").error(), 42201);
    EXPECT_EQ(add("s", empty_record, R"("references":[1])").error(), 42201);
    EXPECT_EQ(add("s", empty_record + std::string(1 << 20, ' ')).error(), 42209);
    for (const std::string& subject :
         {std::string("a%00"), std::string("%FF"), std::string(":.c:"), std::string(2000, 's')})
        EXPECT_EQ(add(subject, empty_record).error(), 42208) << subject;
    EXPECT_EQ(get("/subjects/%FF/versions").error(), 40401);
    EXPECT_EQ(get("/subjects/s/versions/0").error(), 42202);
    EXPECT_EQ(get("/associations/resources/x").error(), 404);
    EXPECT_EQ(put("/subjects", "{}").error(), 405);
    EXPECT_EQ(log_.end, 0);
}

}  // namespace
}  // namespace moldau::registry
