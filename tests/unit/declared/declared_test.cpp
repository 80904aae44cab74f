// The pure parts of `moldau apply` and `moldau export`: reading, writing and comparing.

#include <gtest/gtest.h>

#include <moldau/declared/declaration_reader.h>
#include <moldau/declared/difference.h>
#include <moldau/declared/state_writer.h>

namespace moldau::declared {
namespace {

/// Returns the declaration, or the first mistake.
std::expected<Declaration, std::string> read_declared(std::string_view text) {
    const DocumentSources sources{.password_file = {},
                                  .variable = [](const std::string& name) { return std::optional(name); },
                                  .schema_file = {}};
    DeclarationReader reader;
    if (const auto read = reader.read("f", text, sources); !read) return std::unexpected(read.error().message);
    const auto declaration = reader.finish();
    if (!declaration) return std::unexpected(declaration.error().message);
    return *declaration;
}

/// Returns the file as `moldau export` would write it, or the first mistake.
std::string rewritten(std::string_view text) {
    const auto declaration = read_declared(text);
    return declaration ? write_state(declaration->state) : declaration.error();
}

struct Comparison {
    DifferenceReport report;
    BrokerChanges changes;
};

Comparison compare_files(std::string_view declared, std::string_view present, bool prunes) {
    Comparison result{DifferenceReport(prunes), {}};
    result.changes = find_broker_changes(read_declared(declared).value(), read_declared(present)->state, result.report);
    return result;
}

TEST(DeclaredTest, SpellingsOfOneFileReadAlike) {
    const std::string clean =
        "topics:\n  - name: a\n    partitions: 2\n    config:\n      cleanup.policy: compact,delete\n";
    ASSERT_EQ(rewritten(clean), clean);
    for (const char* text : {
             "\xEF\xBB\xBFtopics:\r\n- name: a\r\n\r\n  partitions: 2\r\n  config: {cleanup.policy: [compact, delete]}",
             "Topics:\r- NAME: a\r  partitions: '2'\r  config:\r    cleanup.policy: compact,delete\r",
             "---\n# caf\xE9\n---\n{\"topics\": [{\"name\": \"a\", \"partitions\": 2, \"config\": {\"cleanup.policy\": "
             "\"compact,delete\"}}]}\n...\n",
             "x-usual: &usual {partitions: 9, config: {cleanup.policy: 'compact,delete'}}\n"
             "topics: [{<<: *usual, name: a, partitions: 2}]\nacls:\n",
         })
        EXPECT_EQ(rewritten(text), clean) << text;
}

TEST(DeclaredTest, MistakeNamesLineAndCause) {
    for (const auto& [text, message] : std::vector<std::pair<std::string, std::string>>{
             {"topics:\n- name: a\n  partition: 2\n", "f:3: unknown key 'partition'; did you mean partitions?"},
             {"topics:\n- name: a\n  name: b\n", "f:3: the key 'name' appears twice"},
             {"topics:\n- name: a\n- name: a\n", "f:3: topic a is also declared at f:2"},
             {"topics:\n- name: a\n  config:\n    a: \"5\n- name: b\n", "f:4: a quote in or after this line"},
             {"topics:\n- name: a\n\tpartitions: 2\n", "f:3: YAML is indented by spaces"},
             {"topics:\n- name: a\n  partitions: 010\n", "f:3: partitions is '010'"},
             {"topics:\n- name: a\n  partitions:\n", "f:3: partitions has no value"},
             {"topics:\n- name: a\n\x04- name: b\n", "f:3: the line has a control character"},
             {"topics:\n  name: a\n", "f:1: topics must be a list"},
             {"{\"topics\": []},\n", "f:1: unexpected character"},
             {"```yaml\ntopics: []\n```\n", "f:1: this Markdown code fence"},
             {"config:\n  a:\u00a05\n", "f:1: a no-break space follows a key"},
             {"topics: &a [*a]\n", "f:1: an alias refers to a value that contains it"},
             {"config:\n  a: caf\xE9\n", "f:2: this is not UTF-8"},
             {"users:\n- name: a\n  password: secret\n", "f:3: a password does not belong"},
             {"acls:\n- principal: “User:a”\n", "f:2: principal begins or ends with a typographic quote"},
             {"acls:\n- principal: a\n  topic: *\n", "f:3: the alias is not defined; quote"},
             {"acls:\n- {principal: a, group: 'g-*', operations: Read}\n", "f:2: 'g-*' is not read as a prefix here"},
             {"acls:\n- {principal: a, topic: t, operations: Read, permission: }\n", "f:2: permission has no value"},
             {"acls:\n- {principal: a, topic: 't-*', pattern: literal, operations: Read}\n",
              "f:2: 't-*' is not a valid topic name"},
             {"acls:\n- {principal: a, topic: t, host: web, operations: Read}\n", "f:2: 'web' is not an IP address"},
             {"groups:\n- name: {exact: a, b: c}\n", "f:2: name must be a single value"},
             {"groups:\n- name: !!binary 'a b?'\n", "f:2: a value after !!binary must be base64"},
             {"acls:\n- {principal: a, cluster: false, operations: Alter}\n", "f:2: cluster is 'false'"},
             {"quotas:\n- {user: a, limits: {producer_byte_rate: 1MB}}\n", "f:2: producer_byte_rate is '1MB'"},
             {"keep: {topics: ['a*b']}\n", "f:1: 'a*b' is neither a name nor a prefix"},
             {"keep: {topics: ['a-.+']}\n", "f:1: 'a-.+' is neither a name nor a prefix"},
             {"keep: {subjects: ['a\\..*']}\n", "f:1: 'a\\..*' is neither a name nor a prefix"},
             {"apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopik\n", "f:2: unknown kind 'KafkaTopik'"},
         })
        EXPECT_EQ(rewritten(text).substr(0, message.size()), message) << text;
}

TEST(DeclaredTest, NestedAliasesPastTheLimitAreRejected) {
    std::string text = "x-0: &a0 [a, a]\n";
    for (int i = 1; i < 40; ++i) text += fmt::format("x-{0}: &a{0} [*a{1}, *a{1}]\n", i, i - 1);
    EXPECT_TRUE(rewritten(text).contains("with its aliases the file is larger than 256 MiB"));
    EXPECT_FALSE(read_declared(std::string(100'000, '[')).has_value());
}

TEST(DeclaredTest, StrimziUserGetsPrincipalRightsQuotaAndPassword) {
    const std::string text = R"(kind: List
items:
- kind: KafkaUser
  metadata: {name: bob}
  spec:
    authentication: {type: tls}
    authorization:
      type: simple
      acls:
      - {resource: {type: topic, name: logs-, patternType: prefix}, operations: [Read], type: deny}
      - {resource: {type: cluster}, operation: Describe}
    quotas: {producerByteRate: 1024}
- {kind: KafkaUser, metadata: {name: amy}, spec: {authentication: {type: scram-sha-512}}}
- {kind: Secret, metadata: {name: amy}, data: {password: c2VjcmV0}}
- {kind: KafkaTopic, metadata: {name: a-b}, spec: {topicName: A_B, partitions: 2}}
- {kind: KafkaTopic, metadata: {name: offsets}, spec: {topicName: __consumer_offsets, partitions: 99}}
)";
    EXPECT_EQ(rewritten(text), R"(topics:
  - name: A_B
    partitions: 2
acls:
  - principal: User:CN=bob
    topic: logs-
    pattern: prefixed
    operations: [Read]
    permission: deny
  - principal: User:CN=bob
    cluster: true
    operations: [Describe]
quotas:
  - user: CN=bob
    limits:
      producer_byte_rate: 1024
)");
    EXPECT_EQ(read_declared(text)->state.users->at("amy").password, "secret");
}

TEST(DeclaredTest, OtherSpellingOfAValueIsNoDifference) {
    const Comparison result = compare_files(
        "topics: [{name: a, config: {min.cleanable.dirty.ratio: 0.50, cleanup.policy: 'compact, delete', preallocate: "
        "True}}]",
        "topics: [{name: a, partitions: 3, replicas: 1, config: {min.cleanable.dirty.ratio: 0.5, cleanup.policy: "
        "'compact,delete', preallocate: true}}]",
        true);
    EXPECT_EQ(result.report.text(), "");
    EXPECT_TRUE(result.report.problems().empty());
}

TEST(DeclaredTest, OnlyPruneRemovesAndOnlyInDeclaredSections) {
    const char* declared = "config: {}\ntopics: [{name: a}]\nkeep: {topics: ['app-*']}";
    const char* present = R"(
config: {min.insync.replicas: 2, log.retention.ms: 5}
topics:
- {name: a, config: {retention.ms: -1, leader.replication.throttled.replicas: '0:1'}}
- {name: app-changelog}
- {name: old}
acls: [{principal: a, topic: a, operations: Read}]
)";
    const Comparison kept = compare_files(declared, present, false);
    EXPECT_TRUE(kept.changes.settings.empty());
    EXPECT_TRUE(kept.changes.deleted_topics.empty());
    EXPECT_TRUE(kept.report.summary(false).contains("no file declares: 3."));
    EXPECT_EQ(compare_files(declared, present, true).report.text(),
              "- config: log.retention.ms 5 -> (default)\n- topic a: retention.ms -1 -> (default)\n- topic old\n");
}

TEST(DeclaredTest, KeepTakesARegularExpressionForAPrefix) {
    const char* present = "topics: [{name: connect-offsets}, {name: logs.a}, {name: old}]";
    EXPECT_EQ(compare_files("topics: []\nkeep: {topics: ['connect-.*', 'logs.*']}", present, true).report.text(),
              "- topic old\n");
}

TEST(DeclaredTest, SectionWithoutValueIsSkippedWithAWarning) {
    const Declaration declaration = read_declared("topics: []\nacls:\n").value();
    EXPECT_FALSE(declaration.state.acls.has_value());
    ASSERT_EQ(declaration.notes.size(), 1U);
    EXPECT_TRUE(declaration.notes[0].starts_with("f:2: warning: acls has no value")) << declaration.notes[0];
}

TEST(DeclaredTest, PausedResourcesAreNeitherChangedNorPruned) {
    const char* declared = R"(kind: List
items:
- kind: KafkaTopic
  metadata: {name: a, annotations: &paused {strimzi.io/pause-reconciliation: "true"}}
  spec: {partitions: 9}
- {kind: KafkaUser, metadata: {name: u, annotations: *paused}, spec: {authentication: {type: tls}}}
---
{topics: [], acls: []}
)";
    const char* present =
        "topics: [{name: a, partitions: 1}, {name: old}]\nacls: [{principal: CN=u, topic: a, operations: Read}]";
    EXPECT_EQ(compare_files(declared, present, true).report.text(), "- topic old\n");
}

TEST(DeclaredTest, DenialsAreAddedFirstAndRemovedLast) {
    const char* acls = R"(acls:
- {principal: a, topic: a, operations: Read}
- {principal: a, topic: b, operations: Read, permission: deny}
- {principal: a, topic: c, operations: Read}
)";
    EXPECT_EQ(compare_files(acls, "acls: []", true).changes.new_acls.front().name, "b");
    EXPECT_EQ(compare_files("acls: []", acls, true).changes.deleted_acls.back().name, "b");
}

TEST(DeclaredTest, ImpossibleChangesAreProblems) {
    const Comparison result = compare_files(
        "topics:\n- {name: a, partitions: 1}\n- {name: b, replicas: 3}\n- {name: c.d}\n- {name: c_d}\nusers: [{name: "
        "u}]",
        "topics: [{name: a, partitions: 2}, {name: b, replicas: 1}]\nusers: []", false);
    const std::vector<std::string> beginnings{"f:2: topic a has 2 partitions",
                                              "f:3: topic b has the replication factor 1",
                                              "f:5: topic c_d collides with c.d", "f:6: user u does not exist"};
    ASSERT_EQ(result.report.problems().size(), beginnings.size());
    for (std::size_t i = 0; i < beginnings.size(); ++i)
        EXPECT_TRUE(result.report.problems()[i].starts_with(beginnings[i])) << result.report.problems()[i];
}

}  // namespace
}  // namespace moldau::declared
