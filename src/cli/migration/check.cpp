#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/runtime/endpoint_text.h>

#include "../commands.h"
#include "migration/commands.h"
#include "migration/findings.h"
#include "storage/readiness.h"

namespace moldau::cli {
namespace {

using runtime::Task;

Task<Outcome<>> read_broker_files(Session& session, MigrationFacts& facts) {
    for (const auto& [id, broker] : facts.cluster.brokers) {
        const ConfigEntity entity{ConfigEntity::Kind::broker, fmt::to_string(id)};
        CLI_CO_TRY(entries, co_await fetch_configs(session, entity, {}));
        if (has_own_settings(entries)) continue;
        Properties& file = facts.broker_files[id];
        for (const ConfigEntry& entry : entries)
            if (!entry.is_default && entry.value) file[entry.name] = *entry.value;
    }
    co_return Outcome<>();
}

Task<Outcome<MigrationFacts>> gather_facts(const Context& context) {
    Session& session = context.session;
    CLI_CO_CHECK(require_broker(session));
    MigrationFacts facts;
    facts.bootstrap_server = to_text(session.bootstrap().front());
    CLI_CO_TRY(features, co_await fetch_features(session));
    facts.features = std::move(features);
    CLI_CO_CHECK(co_await refresh_all_topics(session));
    facts.cluster = session.cluster();
    CLI_CO_CHECK(co_await read_broker_files(session, facts));
    const std::vector<std::string> topics = keys_of(facts.cluster.topics);
    CLI_CO_TRY(settings, co_await fetch_topic_settings(session, topics, {"remote.storage.enable"}));
    for (const auto& [topic, values] : settings)
        for (const auto& [key, value] : values)
            if (value == "true") facts.tiered_topics.push_back(topic);
    CLI_CO_TRY(targets, co_await fetch_replication_targets(session, topics));
    facts.targets = std::move(targets);
    co_return facts;
}

std::string findings_text(const MigrationFindings& findings) {
    std::string text = findings.obstacles.empty() ? "No obstacles found.\n" : "Obstacles:\n";
    for (std::size_t i = 0; i < findings.obstacles.size(); ++i)
        text += fmt::format("{}. {}\n", i + 1, visible(findings.obstacles[i]));
    if (!findings.notes.empty()) text += "\nNotes:\n";
    for (const std::string& note : findings.notes) text += fmt::format("- {}\n", visible(note));
    return text;
}

std::string findings_json(const MigrationFindings& findings) {
    Json json;
    json.begin_object().array_field("obstacles", findings.obstacles).array_field("notes", findings.notes);
    return json.end_object().take() + "\n";
}

}  // namespace

Outcome<> check_node_files(Environment& environment, MigrateCheck& asked) {
    for (const std::string& path : asked.configs) {
        const Outcome<NodeProperties> node = load_node_properties(environment, path);
        if (!node && node.error().code == FailureKind::not_found) return std::unexpected(node.error());
        if (!node) {
            asked.obstacles.push_back(node.error().message);
            continue;
        }
        for (const Step& step : check_readiness(environment.disk(), *node, path).steps)
            asked.obstacles.push_back(fmt::format("{}: {}{}{}", path, step.reason, step.commands.empty() ? "" : "\n   ",
                                                  fmt::join(step.commands, "\n   ")));
    }
    return {};
}

CommandTask run_command(const Context& context, const MigrateCheck& asked) {
    CLI_CO_TRY(facts, co_await gather_facts(context));
    MigrationFindings findings = judge_migration(facts);
    findings.obstacles.insert(findings.obstacles.end(), asked.obstacles.begin(), asked.obstacles.end());
    if (asked.configs.empty())
        findings.notes.emplace_back(
            "directories and the files of controllers were not checked; run this command with --config on each node");
    context.print(context.json() ? findings_json(findings) : findings_text(findings));
    co_return findings.obstacles.empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
