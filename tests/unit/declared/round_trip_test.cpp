// Whatever brokers accept reads back unchanged from an export, by `apply` and from a backup.

#include <cmath>
#include <random>
#include <ranges>

#include <gtest/gtest.h>

#include <moldau/base/json.h>
#include <moldau/base/utf8.h>
#include <moldau/declared/declaration_reader.h>
#include <moldau/declared/exported_state.h>
#include <moldau/declared/state_writer.h>
#include <moldau/protocol/text.h>

namespace moldau::declared {
namespace {

using namespace std::string_literals;
using metadata::AclResource;

/// Draws states by the rules of the controller and the registry.
class StateDrawer {
 public:
    explicit StateDrawer(unsigned seed) : random_(seed) {}

    ClusterState draw() {
        ClusterState state;
        state.config = settings("listener.name.");
        for (auto count = below(4); count > 0; --count) {
            const std::string topic = pick({"a", "no", "007", "-", "1e3", "_", ".inf", "---", "NULL", "0x1F"});
            declare_section(state.topics)[topic] = {1 + below(9), 1 + below(3), settings("key")};
            declare_section(state.groups)[name()].config = settings("key");
            declare_section(state.acls).emplace(acl(), Place());
            declare_section(state.quotas)[entity()].limits = {{"request_percentage", limit()}};
            declare_section(state.schemas.subjects)[name()].versions = {version(), version()};
        }
        return state;
    }

 private:
    std::int32_t below(std::size_t end) { return static_cast<std::int32_t>(random_() % end); }
    std::string pick(const std::vector<std::string>& choices) { return choices[below(choices.size())]; }

    std::string text() {
        static const std::vector<std::string> words{
            "a",      "No",     "null",     "true",   "7",      "0",         "-1",     "1.5",
            "---",    "...",    "<<",       "x-",     "exact",  "<default>", "User:",  "user:",
            "GROUP:", "logs-*", "10.0.0.1", ": ",     " #",     "- ",        "? ",     "!!binary ",
            "\r\n",   " \n",    "\n ",      "\n\n",   "é",      "😀",        "\u00a0", "\u200b",
            "“",      "’",      "\u0085",   "\u2028", "\ufeff", "\uffff",    "\u0301", "\xED\xA0\x80"};
        constexpr std::string_view marks = " \n\r\t:#'\"\\-*{}[],|>~&%!?@`=/.";
        std::string text;
        for (auto count = below(3) == 0 ? 1 : below(7); count > 0; --count) {
            const auto kind = below(9);
            text += kind == 0  ? std::string(1, static_cast<char>(below(256)))
                    : kind < 5 ? std::string(1, marks[below(marks.size())])
                               : pick(words);
        }
        if (below(50) == 0) text.insert(0, below(10) == 0 ? protocol::max_text_bytes - 100 : 980 + below(60), 'a');
        return text;
    }

    std::string name() {
        const std::string name = text();
        return name.empty() ? "*" : name;
    }

    SettingStates settings(const std::string& key_prefix) {
        SettingStates settings;
        for (auto count = below(3); count > 0; --count) settings[key_prefix + text()] = {text()};
        return settings;
    }

    metadata::Acl acl() {
        using namespace metadata;
        const auto resource = static_cast<AclResource>(2 + below(6));
        return {resource,
                below(2) == 0 ? AclPattern::literal : AclPattern::prefixed,
                resource == AclResource::cluster ? std::string(cluster_resource) : name(),
                below(2) == 0 ? pick({"User:", "user:", "GROUP:"}) + text() : text().substr(0, 9) + ":" + text(),
                below(2) == 0 ? "*" : text(),
                static_cast<AclOperation>(2 + below(14)),
                below(2) == 0 ? AclPermission::allow : AclPermission::deny};
    }

    client::QuotaEntity entity() {
        client::QuotaEntity entity;
        const auto add = [&](const char* type) { entity[type] = below(4) == 0 ? std::nullopt : std::optional(name()); };
        const auto kind = below(4);
        if (kind == 0) add("ip");
        if (kind == 1 || kind == 3) add("user");
        if (kind == 2 || kind == 3) add("client-id");
        return entity;
    }

    double limit() { return std::ldexp(1 + below(1'000'000), below(2) == 0 ? 0 : below(2'070) - 1'074); }

    VersionState version() {
        VersionState version{{.text = name() + pick({"", "\n"})}};
        if (below(2) == 0) version.schema.references.push_back({text(), name(), 1 + below(3)});
        return version;
    }

    std::mt19937 random_;
};

using Facts = std::vector<std::vector<std::string>>;

/// Lists a state without its places, and without the help of the writer.
Facts facts_of(const ClusterState& state) {
    Facts facts;
    const auto add_settings = [&facts](const SettingStates& settings) {
        for (const auto& [key, setting] : settings) facts.push_back({"setting", key, *setting.value});
    };
    const auto entries = []<class Section>(const std::optional<Section>& section) {
        return section.value_or(Section());
    };
    add_settings(entries(state.config));
    for (const auto& [name, topic] : entries(state.topics)) {
        facts.push_back({"topic", name, fmt::format("{} {}", *topic.partitions, *topic.replicas)});
        add_settings(topic.config);
    }
    for (const auto& [name, group] : entries(state.groups)) {
        facts.push_back({"group", name, ""});
        add_settings(group.config);
    }
    for (const auto& [acl, place] : entries(state.acls))
        facts.push_back({"acl", acl.to_string(), acl.name, acl.principal, acl.host});
    for (const auto& [entity, quota] : entries(state.quotas)) {
        for (const auto& [type, name] : entity) facts.push_back({type, name ? "named" : "default", name.value_or("")});
        for (const auto& [key, value] : quota.limits) facts.push_back({"limit", key, fmt::format("{:a}", value)});
    }
    for (const auto& [name, subject] : entries(state.schemas.subjects)) {
        for (const VersionState& version : subject.versions) {
            facts.push_back({"schema", name, version.schema.text});
            for (const client::SchemaReference& reference : version.schema.references)
                facts.push_back({reference.name, reference.subject, std::to_string(reference.version)});
        }
    }
    return facts;
}

void expect_read_back(const std::string& text, const ClusterState& state) {
    const auto exported = read_exported_state("f", text);
    ASSERT_TRUE(exported.has_value()) << exported.error().message;
    ASSERT_EQ(exported->skipped, std::vector<std::string>());
    ASSERT_EQ(facts_of(exported->state), facts_of(state));
}

TEST(RoundTripTest, DrawnStatesReadBackEqual) {
    for (unsigned seed = 0; seed < 1'000; ++seed) {
        const ClusterState state = StateDrawer(seed).draw();
        const std::string text = write_state(state);
        SCOPED_TRACE(fmt::format("seed {}:\n{:.3000}", seed, client::visible(text)));
        ASSERT_TRUE(is_utf8(text));
        DeclarationReader reader;
        const client::Outcome<> read = reader.read("f", text, {});
        ASSERT_TRUE(read.has_value()) << read.error().message;
        ASSERT_EQ(facts_of(reader.finish()->state), facts_of(state));
        ASSERT_NO_FATAL_FAILURE(expect_read_back(text, state));
    }
}

/// Quotes as earlier releases did all texts that are more than a word.
std::string formerly_quoted(std::string_view text) {
    if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7F; }))
        return Json().value(text).take();
    std::string quoted = "'";
    for (const char c : text) quoted.append(c == '\'' ? 2 : 1, c);
    return quoted + "'";
}

/// Writes the sections with free names as earlier releases did: without {exact: …}, !!binary and long keys.
std::string formerly_written(const ClusterState& state) {
    std::string text = state.config->empty() ? "config: {}\n" : "config:\n";
    for (const auto& [key, setting] : *state.config)
        text += fmt::format("  {}: {}\n", formerly_quoted(key), formerly_quoted(*setting.value));
    text += "groups:\n";
    for (const auto& [name, group] : *state.groups) text += fmt::format("  - name: {}\n", formerly_quoted(name));
    text += "acls:\n";
    for (const auto& [acl, place] : *state.acls)
        text += fmt::format(
            "  - principal: {}\n    {}: {}\n    pattern: {}\n    operations: [{}]\n    permission: {}\n    host: {}\n",
            formerly_quoted(acl.principal), resource_key(acl.resource),
            acl.resource == AclResource::cluster ? "true" : formerly_quoted(acl.name),
            acl.pattern == metadata::AclPattern::prefixed ? "prefixed" : "literal", name_of(acl.operation),
            acl.permission == metadata::AclPermission::deny ? "deny" : "allow", formerly_quoted(acl.host));
    text += "quotas:\n";
    for (const auto& [entity, quota] : *state.quotas) {
        std::string_view start = "  - ";
        for (const auto& [type, name] : std::views::reverse(entity))
            text += fmt::format("{}{}: {}\n", std::exchange(start, "    "), type,
                                formerly_quoted(name.value_or("<default>")));
        text += fmt::format("    limits:\n      request_percentage: {}\n", quota.limits.at("request_percentage"));
    }
    return text;
}

TEST(RoundTripTest, TextsOfEarlierReleasesReadBackEqual) {
    for (unsigned seed = 0; seed < 1'000; ++seed) {
        ClusterState state = StateDrawer(seed).draw();
        if (!state.groups) continue;
        state.topics.reset();
        state.schemas = {};
        // They could not write long keys, which Moldau's brokers reject.
        std::erase_if(*state.config, [](const auto& setting) { return setting.first.size() > 500; });
        for (auto& [name, group] : *state.groups) group.config.clear();
        std::erase_if(*state.quotas, [](const auto& quota) {
            return std::ranges::any_of(quota.first, [](const auto& part) { return part.second == "<default>"; });
        });
        const std::string text = formerly_written(state);
        SCOPED_TRACE(fmt::format("seed {}:\n{:.3000}", seed, client::visible(text)));
        ASSERT_NO_FATAL_FAILURE(expect_read_back(text, state));
    }
}

TEST(RoundTripTest, OrderOfEarlierQuotasTellsTheNameFromTheDefault) {
    ClusterState state{.config = SettingStates()};
    declare_section(state.groups);
    declare_section(state.acls);
    for (const client::QuotaEntity& entity : std::vector<client::QuotaEntity>{
             {{"client-id", "1"s}}, {{"client-id", "<default>"s}}, {{"user", std::nullopt}}, {{"user", "<default>"s}}})
        declare_section(state.quotas)[entity].limits = {{"request_percentage", 5}};
    expect_read_back(formerly_written(state), state);
}

TEST(RoundTripTest, BadEntryCostsOnlyItself) {
    const auto exported = read_exported_state("f", R"(config:
  a: 'open
  b: 2
topics:
  - name: first
    partitions: many
  - name: second
    partitions: 2
  - name: second
later:
  - name: x
acls:
  - principal: User:a
    topic: t
    operations: [Eat]
  - principal: User:a
    topic: t
    operations: [Read]
)");
    ASSERT_TRUE(exported.has_value());
    EXPECT_EQ(write_state(exported->state),
              "config:\n  b: 2\ntopics:\n  - name: second\n    partitions: 2\n"
              "acls:\n  - principal: User:a\n    topic: t\n    operations: [Read]\n");
    const std::vector<std::string> beginnings{
        "f:2: a quote", "f:6: partitions is 'many'", "f:9: an earlier entry has the same name", "f:10: unknown key",
        "f:15: there is no operation 'Eat' (in acls: - principal: User:a topic: t operations: [Eat])"};
    ASSERT_EQ(exported->skipped.size(), beginnings.size());
    for (std::size_t i = 0; i < beginnings.size(); ++i)
        EXPECT_TRUE(exported->skipped[i].starts_with(beginnings[i])) << exported->skipped[i];
}

TEST(RoundTripTest, TextWithoutAGoodEntryIsRejected) {
    EXPECT_FALSE(read_exported_state("f", "<html>\n").has_value());
    EXPECT_TRUE(read_exported_state("f", "").has_value());
    EXPECT_TRUE(read_exported_state("f", "topics: []\n")->state.topics.has_value());
}

TEST(RoundTripTest, RuleAboutAThrottleIsExported) {
    const std::string key = "moldau.rule.r.allowed.leader.replication.throttled.replicas";
    EXPECT_EQ(write_state({.config = SettingStates{{key, {"a"}}, {"leader.replication.throttled.rate", {"1"}}}}),
              fmt::format("config:\n  {}: a\n", key));
}

}  // namespace
}  // namespace moldau::declared
