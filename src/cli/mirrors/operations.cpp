// mirror pause, resume, promote, failover, switch, attach, restore and rejoin.

#include <algorithm>
#include <ranges>

#include <moldau/base/json.h>
#include <moldau/client/admin/mirror_operations.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/net_connector.h>
#include <moldau/config/quorum_settings.h>

#include "../groups/offset_file.h"
#include "../output/table.h"
#include "../security/commands.h"
#include "../topics/selection.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using metadata::MirrorState;
using MirrorVerb = MirrorCommand::Verb;
namespace log_differences = client::log_differences;
namespace round_problems = client::round_problems;

constexpr runtime::Duration quiet_time = std::chrono::seconds(2);

bool attaches(const MirrorCommand& asked) {
    return asked.verb == MirrorVerb::attach || asked.verb == MirrorVerb::rejoin;
}

/// Returns the states of the topics that a command is for, and the state in which it leaves them.
std::pair<std::vector<MirrorState>, MirrorState> states_for(const MirrorCommand& asked) {
    using enum MirrorState;
    switch (asked.verb) {
        case MirrorVerb::pause:
            return {{mirroring, paused}, paused};
        case MirrorVerb::resume:
            return {{mirroring, paused}, mirroring};
        case MirrorVerb::restore:
            return {{mirroring, restoring}, mirroring};
        case MirrorVerb::failover:
            return {{mirroring, paused, restoring, promoted, frozen}, promoted};
        default:
            return {{mirroring, paused, restoring, promoted}, asked.cancels || attaches(asked) ? mirroring : promoted};
    }
}

class MirrorRun {
 public:
    MirrorRun(const Context& context, const MirrorCommand& asked, MirrorOverview overview)
        : context_(context),
          asked_(asked),
          overview_(std::move(overview)),
          operation_{context.session,
                     asked.name,
                     {},
                     runtime::after(context.session.shard().now(), asked.wait),
                     waiting_notes(context),
                     asked.topics.empty(),
                     asked.accepts_loss} {}

    MirrorTask run() {
        if (hands_over() && asked_.executes) CLI_CO_CHECK(co_await find_new_topics());
        CLI_CO_CHECK(co_await select());
        json_.begin_object().field("name", asked_.name).field("executed", asked_.executes);
        if (asked_.verb == MirrorVerb::restore) {
            CLI_CO_CHECK(co_await show_tails());
        } else {
            show_topics();
        }
        if (attaches(asked_))
            co_await show_attachment(context_, asked_, definition_, operation_.topics, overview_, json_);
        CLI_CO_CHECK(co_await show_differences());
        if (asked_.verb == MirrorVerb::switch_roles)
            CLI_CO_CHECK(co_await switch_with_source());
        else
            CLI_CO_CHECK(co_await execute());
        if (asked_.executes &&
            (asked_.verb == MirrorVerb::restore || asked_.verb == MirrorVerb::rejoin || asked_.cancels))
            CLI_CO_CHECK(co_await check_result());
        if (context_.json()) context_.print(json_.end_object().take() + "\n");
        context_.note("{}", asked_.executes ? "Done." : "Nothing was changed; add --execute to do it.");
        co_return Outcome<>();
    }

 private:
    bool hands_over() const {
        return asked_.verb == MirrorVerb::promote || (asked_.verb == MirrorVerb::switch_roles && !asked_.cancels);
    }

    /// The source may have got a topic since the last round.
    MirrorTask find_new_topics() {
        // The comparison reports a failure.
        static_cast<void>(co_await synchronize_mirror(context_.session, asked_.name));
        CLI_CO_TRY(overview, co_await fetch_mirrors(context_.session));
        overview_.topics = std::move(overview.topics);
        co_return Outcome<>();
    }

    /// Shows what the command will find, or will leave behind. A failover does not wait for the source.
    MirrorTask show_differences() {
        std::vector<MirrorDifference> differences;
        if (asked_.verb == MirrorVerb::failover) {
            differences = known_differences(operation_, overview_);
        } else if (hands_over() || asked_.verb == MirrorVerb::restore) {
            // A promotion reads the records now, because the clients are stopped later.
            const bool reads = asked_.executes && hands_over();
            const RecordScope scope = reads ? RecordScope::doubtful : RecordScope::none;
            auto comparison = co_await compare_with_source(operation_, scope);
            if (!comparison)
                context_.note("moldau: the clusters cannot be compared now: {}", comparison.error().message);
            if (comparison) differences = std::move(comparison->differences);
            if (reads) CLI_CO_CHECK(check_no_loss(operation_, differences, {round_problems::source_ahead}));
            // The tables show these.
            std::erase_if(differences, [this](const MirrorDifference& each) {
                return is_of_kind(each, {log_differences::lag, round_problems::incomplete, round_problems::uncompared,
                                         round_problems::resetting}) ||
                       (asked_.verb == MirrorVerb::restore && each.kind == log_differences::diverged);
            });
        } else {
            co_return Outcome<>();
        }
        add_differences(json_, "differences", differences);
        for (const MirrorDifference& each : differences) context_.note("moldau: {}", each.to_text());
        co_return Outcome<>();
    }

    /// Fails for what the source has got while the command ran.
    MirrorTask check_nothing_is_left() {
        Outcome<MirrorComparison> comparison = co_await compare_with_source(operation_, RecordScope::none);
        if (!comparison && asked_.accepts_loss) co_return Outcome<>();
        if (!comparison)
            co_return failed(
                comparison.error().code,
                "the topics are writable here, but it is unknown whether the source got further records or "
                "topics meanwhile: " +
                    comparison.error().message + ". Run 'moldau mirror verify'");
        // ACLs stop following with the first promotion, and were compared before it.
        std::erase_if(comparison->differences, [](const auto& each) { return each.kind == round_problems::acls; });
        if (Outcome<> checked = check_no_loss(operation_, comparison->differences, {}); !checked)
            co_return failed(FailureKind::other, "the topics are writable here, but " + checked.error().message);
        if (!operation_.is_for_all) co_return Outcome<>();
        CLI_CO_TRY(overview, co_await fetch_mirrors(context_.session));
        for (const auto& [name, topic] : overview.topics)
            if (topic.mirror == asked_.name && is_copy(topic.state))
                co_return failed(FailureKind::other,
                                 fmt::format("topic '{}' has appeared meanwhile; repeat the command", name));
        co_return Outcome<>();
    }

    runtime::Task<Outcome<SourceInfo>> check_source() {
        if (asked_.verb == MirrorVerb::attach) co_return co_await check_mirror(context_.session, asked_.name, {});
        CLI_CO_TRY(checked, co_await check_definition(context_, asked_, overview_));
        definition_ = std::move(checked.first);
        if (!overview_.mirrors.contains(asked_.name))
            context_.note("Mirror '{}' will be created with cluster {} as its source.", asked_.name,
                          checked.second.cluster_id);
        co_return std::move(checked.second);
    }

    MirrorTask select() {
        std::vector<std::string> candidates;
        if (attaches(asked_)) {
            CLI_CO_TRY(source, co_await check_source());
            for (const auto& [name, topic] : source.topics) {
                if (topic.is_attachable) candidates.push_back(name);
                if (!topic.is_attachable && asked_.topics.empty() && topic.note == name_of(MirrorState::promoted))
                    context_.note("moldau: topic '{}' will stay writable here, because the source has created it again",
                                  name);
            }
        } else {
            for (const auto& [name, topic] : overview_.topics)
                if (topic.mirror == asked_.name && std::ranges::count(states_for(asked_).first, topic.state) > 0)
                    candidates.push_back(name);
        }
        const std::string_view what =
            attaches(asked_) ? "that both clusters have, one as the source and the other as its copy. A topic that was "
                               "restored from a backup does not count: delete it here, and the mirror copies it again"
                             : "of the mirror whose state allows this command. Is this the right cluster, and has a "
                               "former source been attached?";
        CLI_CO_TRY(topics, select_matching(asked_.topics, std::move(candidates), what, Purpose::change));
        if (topics.empty()) co_return failed(FailureKind::not_found, fmt::format("there is no topic {}", what));
        operation_.topics = std::move(topics);
        co_return Outcome<>();
    }

    void show_topics() {
        Table table({{"TOPIC"},
                     {"STATE"},
                     {"NEW STATE"},
                     {"LAG RECORDS", Align::right},
                     {"LAG", Align::right},
                     {"OPEN TRANSACTIONS", Align::right}});
        bool has_frozen = false;
        json_.key("topics").begin_array();
        for (const std::string& name : operation_.topics) {
            const auto found = overview_.topics.find(name);
            const MirroredTopic topic = found == overview_.topics.end() ? MirroredTopic{} : found->second;
            MirrorState next = states_for(asked_).second;
            if (asked_.cancels && topic.state == MirrorState::promoted) next = topic.state;
            if (asked_.verb == MirrorVerb::failover && topic.state == MirrorState::frozen) {
                has_frozen = true;
                if (!topic.was_writable) next = MirrorState::none;
            }
            std::int64_t transactions = 0;
            for (const auto& partition : topic.partitions) transactions += partition ? partition->open_transactions : 0;
            const std::optional<std::int64_t> lag = topic.lag_records();
            // A leader that has never reached the source does not know how far it is behind.
            const bool is_known = std::ranges::all_of(
                topic.partitions, [](const auto& each) { return each && each->source_end != no_offset; });
            const std::optional<std::int64_t> lag_ms = is_known ? topic.lag_ms() : std::nullopt;
            table.add({name, std::string(name_of(topic.state)), std::string(name_of(next)), lag_records_text(lag),
                       mirror_lag_text(lag_ms), std::to_string(transactions)});
            json_.begin_object()
                .field("name", name)
                .field("state", name_of(topic.state))
                .field("new_state", name_of(next));
            json_.field("lag_records", lag).field("lag_ms", lag_ms);
            json_.field("open_transactions", transactions).end_object();
        }
        json_.end_array();
        if (!context_.json()) context_.print(table.text());
        if (asked_.verb == MirrorVerb::failover)
            context_.note(
                "Records that the source accepted after its last response to the mirror will not be copied, and "
                "open transactions will be aborted.");
        if (has_frozen)
            context_.note(
                "The switch that has frozen topics here may have made them writable in the other cluster. Keep clients "
                "away from that cluster.");
    }

    MirrorTask show_tails() {
        CLI_CO_TRY(tails, co_await find_diverged_tails(operation_));
        CLI_CO_TRY(groups, co_await find_groups_in_tails(context_.session, tails));
        Table table(
            {{"TOPIC"}, {"PARTITION", Align::right}, {"FIRST OFFSET", Align::right}, {"OFFSETS", Align::right}});
        json_.key("tails").begin_array();
        for (const auto& [name, tail] : tails) {
            table.add({name.topic, std::to_string(name.partition), fmt::to_string(tail.first),
                       std::to_string(tail.end - tail.first)});
            json_.begin_object().field("topic", name.topic).field("partition", name.partition);
            json_.field("first", tail.first.value()).field("end", tail.end.value()).end_object();
        }
        json_.end_array().key("groups").begin_array();
        std::string text =
            table.empty()
                ? "No partition has diverged.\n"
                : table.text() +
                      "\nThe brokers will save these records in files, and then remove them from the topics; see "
                      "'moldau cluster tails --help'.\n";
        for (const OffsetInTail& each : groups) {
            text += visible(
                each.has_members
                    ? fmt::format("Group '{}' reads these partitions, and must stop first.\n", each.group)
                    : fmt::format("Group '{}' will be reset to the offset at which the logs diverge.\n", each.group));
            json_.begin_object().field("group", each.group).field("has_members", each.has_members).end_object();
        }
        json_.end_array();
        if (!context_.json()) context_.print(text);
        co_return co_await check_tails_are_local(tails);
    }

    /// The brokers save only the local part of a tail.
    MirrorTask check_tails_are_local(const DivergedTails& tails) {
        if (tails.empty()) co_return Outcome<>();
        const RemoteOverview remote = co_await fetch_remote_logs(context_.session, operation_.topics);
        bool has_remote = false;
        for (const auto& [name, tail] : tails) {
            const RemoteReplica* leader = remote.leader_of(name);
            if (leader == nullptr || leader->remote_bytes == 0 || leader->local_start <= tail.first) continue;
            has_remote = true;
            context_.note(
                "moldau: the offsets {0} to {1} of {2} are only in remote storage, and will be removed WITHOUT "
                "being saved. To keep them: moldau consume {3} --partition {4} --offset {0} --exit-at-end --json",
                tail.first, leader->local_start - 1, to_text(name), name.topic, name.partition);
        }
        const bool is_rejoin = asked_.verb == MirrorVerb::rejoin;
        if (has_remote && asked_.executes && !(is_rejoin ? asked_.accepts_loss : asked_.discards_remote))
            co_return failed(FailureKind::other, fmt::format("save these records first, and then add {}",
                                                             is_rejoin ? "--accept-loss" : "--discard-remote"));
        co_return Outcome<>();
    }

    void show_offsets(const std::vector<OffsetInTail>& saved) const {
        std::string rows;
        for (const OffsetInTail& each : saved)
            for (const auto& [name, offset] : each.present) rows += offset_row(each.group, name, offset);
        context_.note(
            "{}These group offsets will be removed with their topics, and then set again. If this command does not "
            "end with 'Done', save these rows as offsets.csv and repeat the command. Once 'moldau mirror verify' "
            "passes, run this for each group that the mirror does not copy: moldau group reset-offsets GROUP "
            "--from-file offsets.csv --execute",
            rows);
    }

    MirrorTask execute() {
        if (!asked_.executes) co_return Outcome<>();
        switch (asked_.verb) {
            case MirrorVerb::pause:
                co_return co_await pause_copies(operation_);
            case MirrorVerb::resume:
                co_return co_await resume_copies(operation_);
            case MirrorVerb::failover:
                co_return co_await fail_over(operation_);
            case MirrorVerb::attach:
                co_return co_await attach_topics(operation_);
            case MirrorVerb::restore:
                co_return co_await restore_copies(operation_, [this](const auto& saved) { show_offsets(saved); });
            case MirrorVerb::rejoin:
                CLI_CO_CHECK(co_await save_definition(context_, asked_, definition_));
                co_return co_await rejoin_topics(
                    operation_, [this](const DivergedTails& tails) { return check_tails_are_local(tails); },
                    [this](const auto& saved) { show_offsets(saved); });
            default:
                break;
        }
        CLI_CO_CHECK(co_await await_quiet_source());
        CLI_CO_TRY(groups, co_await promote_copies(operation_));
        for (const std::string& group : groups)
            context_.note(
                "moldau: group '{}' still has members at the source. Offsets that they commit from now on are not "
                "copied, so the group will read those records again here",
                group);
        co_return co_await check_nothing_is_left();
    }

    /// A copy keeps up with a slow producer, so equal ends alone do not show that it has stopped.
    MirrorTask await_quiet_source() {
        runtime::Shard& shard = context_.session.shard();
        Outcome<SourceInfo> before = co_await fetch_source_ends(context_.session, asked_.name);
        while (before && !before->topics.empty()) {
            co_await runtime::sleep_until(shard, shard.now() + quiet_time);
            Outcome<SourceInfo> after = co_await fetch_source_ends(context_.session, asked_.name);
            if (!after) break;
            const auto growing = std::ranges::find_if(operation_.topics, [&](const std::string& name) {
                return before->topics[name].log_ends != after->topics[name].log_ends;
            });
            if (growing == operation_.topics.end()) break;
            const std::string reason =
                fmt::format("topic '{}' still grows at the source, whose producers must stop", *growing);
            if (shard.now() >= operation_.deadline)
                co_return failed(FailureKind::timed_out, "not done in time: " + reason);
            operation_.on_waiting(reason);
            before = std::move(after);
        }
        co_return Outcome<>();
    }

    /// Fails for what restore or a cancellation could not change.
    MirrorTask check_result() {
        CLI_CO_TRY(overview, co_await fetch_mirrors(context_.session));
        for (const std::string& name : operation_.topics) {
            const MirroredTopic& topic = overview.topics[name];
            if (topic.state == MirrorState::promoted)
                co_return failed(FailureKind::other, fmt::format("topic '{}' is promoted already, so the source stays "
                                                                 "read-only; repeat the switch without --cancel",
                                                                 name));
            for (std::int32_t index = 0;
                 !asked_.cancels && !asked_.accepts_loss && std::cmp_less(index, topic.partitions.size()); ++index)
                if (const MirrorPartition* partition = topic.find(index);
                    partition != nullptr && partition->needs_operator())
                    co_return failed(FailureKind::other,
                                     fmt::format("{}-{} is still not copied: {}", name, index, partition->problem));
        }
        co_return Outcome<>();
    }

    Outcome<std::vector<runtime::Endpoint>> source_endpoints() const {
        std::vector<runtime::Endpoint> endpoints = asked_.source_bootstrap;
        // A login goes only to an address that the user has named.
        const auto& settings = overview_.mirrors.at(asked_.name).settings;
        if (const auto stored = settings.find("bootstrap.servers");
            endpoints.empty() && asked_.source_config.empty() && stored != settings.end())
            for (const auto& server :
                 metadata::parse_bootstrap_servers(stored->second, "").value_or(std::vector<metadata::Endpoint>()))
                endpoints.push_back({server.host, server.port});
        if (endpoints.empty())
            return failed(FailureKind::invalid,
                          "name the source's brokers with --source, or in the file of --source-command-config");
        return endpoints;
    }

    /// Returns the source's mirror that leads back to this cluster.
    runtime::Task<Outcome<std::string>> find_mirror_back(Session& source) {
        CLI_CO_TRY(theirs, co_await fetch_mirrors(source));
        const std::string& own_id = context_.session.cluster().id;
        std::vector<std::string> names;
        for (auto& [name, mirror] : theirs.mirrors)
            if (mirror.settings["source.cluster.id"] == own_id && (asked_.back.empty() || asked_.back == name))
                names.push_back(name);
        if (names.size() == 1) co_return names.front();
        co_return failed(
            FailureKind::invalid,
            names.empty() ? "the source has no mirror of this cluster; run 'moldau mirror create' there first"
                          : fmt::format("the source has several mirrors of this cluster ({}); choose one with --back",
                                        joined(names)));
    }

    MirrorTask switch_with_source() {
        CLI_CO_TRY(endpoints, source_endpoints());
        NetConnector connector(context_.world.shard, context_.world.transport, asked_.source_security->credentials());
        Session source(context_.world.shard, connector, {std::move(endpoints), context_.session.timeout()});
        if (const Outcome<> opened = co_await source.refresh(std::vector<std::string>()); !opened)
            co_return failed(opened.error().code, "the source: " + opened.error().message);
        const auto& settings = overview_.mirrors.at(asked_.name).settings;
        if (const auto id = settings.find("source.cluster.id");
            id != settings.end() && id->second != source.cluster().id)
            co_return failed(FailureKind::invalid,
                             fmt::format("the address leads to cluster {}, but the mirror's source is {}",
                                         source.cluster().id, id->second));
        CLI_CO_TRY(name, co_await find_mirror_back(source));
        const MirrorOperation back{source, name, operation_.topics, operation_.deadline, operation_.on_waiting};
        if (asked_.cancels) {
            context_.note("The source's frozen topics will become writable again, unless they are promoted here.");
            if (asked_.executes) CLI_CO_CHECK(co_await cancel_switch(operation_, back));
            co_return Outcome<>();
        }
        CLI_CO_CHECK(co_await check_mirror(source, name, {}));
        context_.note("The source's topics will become read-only copies in its mirror '{}'.", name);
        if (!asked_.executes) co_return Outcome<>();
        if (Outcome<> switched = co_await switch_roles(operation_, back); !switched) {
            const std::string advice = co_await end_freeze(back);
            switched.error().message += "\n" + advice;
            co_return switched;
        }
        CLI_CO_CHECK(co_await check_nothing_is_left());
        co_return co_await check_former_source(back);
    }

    /// Leaves one side of each topic writable after a failed switch. Returns the outcome as a sentence.
    runtime::Task<std::string> end_freeze(MirrorOperation back) {
        MirrorOperation operation = operation_;
        operation.deadline = back.deadline = context_.session.deadline();
        const Outcome<bool> is_frozen = co_await has_frozen_topics(back);
        if (is_frozen && !*is_frozen) co_return "No topic of the source is frozen.";
        Outcome<> cancelled = is_frozen ? Outcome<>() : std::unexpected(is_frozen.error());
        if (is_frozen) cancelled = co_await cancel_switch(operation, back);
        if (!cancelled)
            co_return fmt::format("The source may still be frozen ({}). Repeat the switch, or add --cancel.",
                                  cancelled.error().message);
        if (const Outcome<bool> is_left = co_await has_frozen_topics(back); is_left && !*is_left)
            co_return "The source is writable again.";
        co_return "Some topics are writable here already, and the others at the source. Repeat the switch.";
    }

    /// Its groups follow once their members have moved here.
    static MirrorTask check_former_source(const MirrorOperation& back) {
        Outcome<MirrorComparison> comparison = co_await compare_with_source(back, RecordScope::none);
        std::string problem = comparison ? "" : comparison.error().message;
        for (const MirrorDifference& each : comparison ? comparison->differences : std::vector<MirrorDifference>())
            if (!passes_by_itself(each) && each.kind != round_problems::acls) problem = each.to_text();
        if (problem.empty()) co_return Outcome<>();
        co_return failed(FailureKind::other, fmt::format("the topics are writable here, but the former source is not a "
                                                         "complete copy yet: {}. Run 'moldau mirror verify {}' there",
                                                         problem, back.mirror));
    }

    const Context& context_;
    const MirrorCommand& asked_;
    MirrorOverview overview_;
    MirrorOperation operation_;
    MirrorChanges definition_;  ///< that rejoin saves
    Json json_;
};

}  // namespace

MirrorTask operate_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview) {
    // The --topics of a rejoin define a new mirror, and limit the command for one that exists.
    MirrorCommand limited = asked;
    const std::string key(metadata::mirror_defining_key);
    if (const auto mirror = overview.mirrors.find(asked.name);
        mirror != overview.mirrors.end() && limited.settings.contains(key) && mirror->second.settings.contains(key)) {
        const std::string patterns = limited.settings.extract(key).mapped().value_or("");
        if (patterns != mirror->second.settings.at(key))
            for (const auto part : std::views::split(patterns, ','))
                limited.topics.emplace_back(std::string_view(part));
    }
    MirrorRun command(context, limited, overview);
    co_return co_await command.run();
}

}  // namespace moldau::cli
