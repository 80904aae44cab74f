// mirror create, alter and delete.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/metadata/mirrors.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {
namespace {

constexpr runtime::Duration definition_poll = std::chrono::milliseconds(50);

void print_source(const Context& context, const MirrorCommand& asked, const SourceInfo& source) {
    Table table({{"TOPIC"}, {"PARTITIONS", Align::right}, {"NOTE"}});
    Json json;
    json.begin_object().field("name", asked.name).field("executed", asked.executes);
    json.field("source_cluster_id", source.cluster_id).field("groups", source.groups).key("topics").begin_array();
    for (const auto& [name, topic] : source.topics) {
        table.add({visible(name), std::to_string(topic.log_ends.size()), topic.note});
        json.begin_object()
            .field("name", name)
            .field("partitions", topic.log_ends.size())
            .field("note", topic.note)
            .end_object();
    }
    if (context.json()) return context.print(json.end_array().end_object().take() + "\n");
    context.print(fmt::format("Source:  cluster {}\nTopics:  {}\nGroups:  {}\n{}", visible(source.cluster_id),
                              source.topics.size(), source.groups, table.empty() ? "" : "\n" + table.text()));
    if (source.topics.empty() || source.groups == 0)
        context.note(
            "moldau: no {} of the source matches so far. If some should, the mirror's user lacks Describe on them",
            source.topics.empty() ? "topic" : "group");
}

/// Waits until a round has used the new settings, and shows its problems.
MirrorTask await_first_round(const Context& context, const MirrorCommand& asked, const MirrorChanges& changes) {
    const auto has_changes = [&changes](const MirrorInfo& mirror) {
        return std::ranges::all_of(changes, [&mirror](const auto& change) {
            const auto found = mirror.settings.find(change.first);
            return found == mirror.settings.end() ? !change.second : found->second == change.second;
        });
    };
    runtime::Shard& shard = context.session.shard();
    const runtime::TimePoint deadline = context.session.deadline();
    while (true) {
        const Outcome<MirrorInfo> round =
            co_await synchronize_mirror(context.session, asked.name, protocol::MirrorAction::define);
        if (round && has_changes(*round)) {
            for (const RoundProblem& problem : round->problems)
                if (asked.verb != MirrorCommand::Verb::rejoin && (problem.needs_operator() || problem.is_warning()))
                    context.note("moldau: {}", problem.to_text());
            co_return Outcome<>();
        }
        if (shard.now() >= deadline)
            co_return failed(FailureKind::timed_out,
                             fmt::format("the mirror is saved, but its first synchronisation with the source has not "
                                         "finished; see 'moldau mirror describe {}'",
                                         asked.name));
        co_await runtime::sleep_until(shard, shard.now() + definition_poll);
    }
}

void warn_of_excluded_retention(const Context& context, const MirrorChanges& changes) {
    metadata::MirrorSettings settings;
    for (const auto& [key, value] : changes)
        if (value) static_cast<void>(settings.set(key, *value));
    const auto copied = settings.copied_settings();
    if (!copied.contains("retention.ms") || !copied.contains("retention.bytes") || !copied.contains("cleanup.policy"))
        context.note(
            "moldau: the source's deletions still apply: records that its retention or a trim removes are deleted here "
            "too. To keep them longer, give the topics here the setting moldau.protected=true");
}

/// Names the records and topics that only the source has, because nothing reports them after the deletion.
runtime::Task<std::vector<MirrorDifference>> find_stranded(const Context& context, const MirrorCommand& asked) {
    const Outcome<MirrorInfo> round = co_await synchronize_mirror(context.session, asked.name);
    std::vector<MirrorDifference> stranded;
    if (round) stranded = round->problems;
    if (!round) stranded.push_back({std::string(client::round_problems::round), "", round.error().message});
    std::erase_if(stranded, [](const MirrorDifference& each) { return !each.needs_operator(); });
    for (MirrorDifference& each : stranded)
        if (each.kind == client::round_problems::round)
            each.message = "it is unknown whether the source has further records: " + each.message;
    co_return stranded;
}

MirrorTask save_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview) {
    CLI_CO_TRY(checked, co_await check_definition(context, asked, overview));
    const auto& [changes, source] = checked;
    if (asked.executes) CLI_CO_CHECK(co_await change_mirror(context.session, asked.name, changes, false));
    print_source(context, asked, source);
    warn_of_excluded_retention(context, changes);
    if (!asked.executes) {
        context.note("Nothing was changed; add --execute to save the mirror.");
        co_return Outcome<>();
    }
    CLI_CO_CHECK(co_await await_first_round(context, asked, changes));
    context.note("Mirror '{0}' is saved; 'moldau mirror describe {0}' shows its progress.", asked.name);
    co_return Outcome<>();
}

MirrorTask delete_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview) {
    MirrorChanges changes;
    for (const auto& [key, value] : overview.mirrors.at(asked.name).settings) changes[key] = std::nullopt;
    CLI_CO_CHECK(co_await change_mirror(context.session, asked.name, changes, true));
    const std::vector<MirrorDifference> stranded = co_await find_stranded(context, asked);
    if (asked.executes) CLI_CO_CHECK(co_await change_mirror(context.session, asked.name, changes, false));
    for (const MirrorDifference& each : stranded) context.note("moldau: {}", each.to_text());
    Json json;
    json.begin_object().field("name", asked.name).field("executed", asked.executes);
    add_differences(json, "differences", stranded);
    if (context.json()) context.print(json.end_object().take() + "\n");
    if (asked.executes) {
        context.note("Mirror '{}' is deleted. Its topics remain.", asked.name);
    } else {
        context.note("Nothing was changed; add --execute to delete the mirror. Its topics will remain.");
    }
    co_return Outcome<>();
}

}  // namespace

runtime::Task<Outcome<std::pair<MirrorChanges, SourceInfo>>> check_definition(const Context& context,
                                                                              const MirrorCommand& asked,
                                                                              const MirrorOverview& overview) {
    MirrorChanges changes = asked.settings;
    const auto existing = overview.mirrors.find(asked.name);
    if (asked.verb != MirrorCommand::Verb::alter && existing != overview.mirrors.end())
        for (const auto& [key, value] : changes)
            if (const auto found = existing->second.settings.find(key);
                found == existing->second.settings.end() || found->second != value)
                co_return failed(
                    FailureKind::exists,
                    fmt::format("mirror '{}' exists with another value of {}; 'moldau mirror alter' changes it",
                                asked.name, key));
    if (existing == overview.mirrors.end()) changes.try_emplace(std::string(metadata::mirror_defining_key), ".*");
    if (const Result<> valid = metadata::check_mirror_name(asked.name); !valid)
        co_return failed(FailureKind::invalid, valid.error().message);
    CLI_CO_CHECK(co_await change_mirror(context.session, asked.name, changes, true));
    CLI_CO_TRY(source, co_await check_mirror(context.session, asked.name, changes));
    if (!source.cluster_id.empty()) changes["source.cluster.id"] = source.cluster_id;
    co_return std::pair(std::move(changes), std::move(source));
}

MirrorTask save_definition(const Context& context, const MirrorCommand& asked, const MirrorChanges& changes) {
    CLI_CO_CHECK(co_await change_mirror(context.session, asked.name, changes, false));
    co_return co_await await_first_round(context, asked, changes);
}

MirrorTask define_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview) {
    return asked.verb == MirrorCommand::Verb::remove ? delete_mirror(context, asked, overview)
                                                     : save_mirror(context, asked, overview);
}

}  // namespace moldau::cli
