// mirror pause, resume, promote, failover, switch, attach and restore.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/client/admin/mirror_operations.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/net_connector.h>
#include <moldau/config/quorum_settings.h>

#include "../output/table.h"
#include "../security/commands.h"
#include "../topics/selection.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using metadata::MirrorState;
using Verb = MirrorCommand::Verb;

constexpr runtime::Duration quiet_time = std::chrono::seconds(2);

/// Returns the states of the topics that a command is for, and the state in which it leaves them.
std::pair<std::vector<MirrorState>, MirrorState> states_for(const MirrorCommand& asked) {
    using enum MirrorState;
    switch (asked.verb) {
        case Verb::pause:
            return {{mirroring, paused}, paused};
        case Verb::resume:
            return {{mirroring, paused}, mirroring};
        case Verb::restore:
            return {{mirroring, restoring}, mirroring};
        default:
            return {{mirroring, paused, restoring, promoted},
                    asked.cancels || asked.verb == Verb::attach ? mirroring : promoted};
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
                     [this](const std::string& reason) { show_waiting(reason); }},
          shown_at_(context.session.shard().now()) {}

    MirrorTask run() {
        if (promotes_all()) CLI_CO_CHECK(co_await find_new_topics());
        CLI_CO_CHECK(co_await select());
        json_.begin_object().field("name", asked_.name).field("executed", asked_.executes);
        if (asked_.verb == Verb::restore) {
            CLI_CO_CHECK(co_await show_tails());
        } else {
            show_topics();
        }
        CLI_CO_CHECK(co_await (asked_.verb == Verb::switch_roles ? switch_with_source() : execute()));
        if (asked_.executes && (asked_.verb == Verb::restore || asked_.cancels)) CLI_CO_CHECK(co_await check_result());
        if (context_.json()) context_.print(json_.end_object().take() + "\n");
        context_.note("{}", asked_.executes ? "Done." : "Nothing was changed; --execute does it.");
        co_return Outcome<>();
    }

 private:
    bool promotes_all() const { return asked_.verb == Verb::promote && asked_.executes && asked_.topics.empty(); }

    /// The source may have got a topic since the last round.
    MirrorTask find_new_topics() {
        if (const Outcome<MirrorInfo> round = co_await synchronize_mirror(context_.session, asked_.name))
            CLI_CO_CHECK(check_all_copied(*round));
        CLI_CO_TRY(overview, co_await fetch_mirrors(context_.session));
        overview_.topics = std::move(overview.topics);
        co_return Outcome<>();
    }

    static Outcome<> check_all_copied(const MirrorInfo& round) {
        for (const RoundProblem& problem : round.problems)
            if (problem.kind == client::round_problems::conflict || problem.kind == client::round_problems::topic)
                return failed(
                    FailureKind::other,
                    fmt::format("{}. To promote only the other topics, name them with --topics", problem.to_text()));
        return {};
    }

    MirrorTask select() {
        std::vector<std::string> candidates;
        if (asked_.verb == Verb::attach) {
            CLI_CO_TRY(source, co_await check_mirror(context_.session, asked_.name, {}));
            for (const auto& [name, topic] : source.topics)
                if (topic.is_attachable) candidates.push_back(name);
        } else {
            for (const auto& [name, topic] : overview_.topics)
                if (topic.mirror == asked_.name && std::ranges::count(states_for(asked_).first, topic.state) > 0)
                    candidates.push_back(name);
        }
        const std::string_view what = asked_.verb == Verb::attach
                                          ? "that both clusters have, as a source and its copy"
                                          : "of the mirror that is in a state for this command. Is this the right "
                                            "cluster, and has a former source been attached?";
        CLI_CO_TRY(topics, select_matching(asked_.topics, std::move(candidates), what));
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
        json_.key("topics").begin_array();
        for (const std::string& name : operation_.topics) {
            const auto found = overview_.topics.find(name);
            const MirroredTopic topic = found == overview_.topics.end() ? MirroredTopic{} : found->second;
            const MirrorState next =
                asked_.cancels && topic.state == MirrorState::promoted ? topic.state : states_for(asked_).second;
            std::int64_t transactions = 0;
            for (const auto& partition : topic.partitions) transactions += partition ? partition->open_transactions : 0;
            // A leader that has never reached the source does not know how far it is behind.
            const bool is_known = std::ranges::all_of(
                topic.partitions, [](const auto& each) { return each && each->source_end != no_offset; });
            const auto lag = is_known && topic.lag_ms() ? std::optional(topic.lag_records()) : std::nullopt;
            table.add({name, std::string(name_of(topic.state)), std::string(name_of(next)),
                       lag ? std::to_string(*lag) : "-", mirror_lag_text(lag ? topic.lag_ms() : std::nullopt),
                       std::to_string(transactions)});
            json_.begin_object()
                .field("name", name)
                .field("state", name_of(topic.state))
                .field("new_state", name_of(next));
            json_.field("lag_records", lag).field("lag_ms", lag ? topic.lag_ms() : std::nullopt);
            json_.field("open_transactions", transactions).end_object();
        }
        json_.end_array();
        if (!context_.json()) context_.print(table.text());
        if (asked_.verb == Verb::failover)
            context_.note(
                "Records that the source took after its last response stay there, and open transactions are aborted.");
        if (asked_.verb == Verb::attach)
            context_.note(
                "These topics become read-only here, in cluster {}, so their producers must use the other "
                "cluster. 'moldau mirror failover' undoes that.",
                context_.session.cluster().id);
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
                      "\nThe brokers save these records before they remove them; see 'moldau storage tails --help'.\n";
        for (const OffsetInTail& each : groups) {
            text += visible(each.has_members
                                ? fmt::format("Group '{}' reads these partitions, and must stop first.\n", each.group)
                                : fmt::format("Group '{}' moves back to where the logs agree.\n", each.group));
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
                "moldau: the offsets {0} to {1} of {2} are only in remote storage, and are NOT saved. To keep them: "
                "moldau consume {3} --partition {4} --offset {0} --exit-at-end --json",
                tail.first, leader->local_start - 1, to_text(name), name.topic, name.partition);
        }
        if (has_remote && asked_.executes && !asked_.discards_remote)
            co_return failed(FailureKind::other, "save these records first, and then add --discard-remote");
        co_return Outcome<>();
    }

    MirrorTask execute() {
        if (!asked_.executes) co_return Outcome<>();
        switch (asked_.verb) {
            case Verb::pause:
                co_return co_await pause_copies(operation_);
            case Verb::resume:
                co_return co_await resume_copies(operation_);
            case Verb::failover:
                co_return co_await fail_over(operation_);
            case Verb::attach:
                co_return co_await attach_topics(operation_);
            case Verb::restore:
                co_return co_await restore_copies(operation_);
            default:
                break;
        }
        CLI_CO_CHECK(co_await await_quiet_source());
        CLI_CO_TRY(groups, co_await promote_copies(operation_));
        for (const std::string& group : groups)
            context_.note(
                "moldau: group '{}' still has members at the source. What they commit from now on is read again here",
                group);
        if (const Outcome<MirrorInfo> round = co_await synchronize_mirror(context_.session, asked_.name)) {
            if (promotes_all()) CLI_CO_CHECK(check_all_copied(*round));
            for (const RoundProblem& problem : round->problems)
                if (problem.needs_operator()) context_.note("moldau: {}", problem.to_text());
        }
        if (!promotes_all()) co_return Outcome<>();
        CLI_CO_TRY(overview, co_await fetch_mirrors(context_.session));
        for (const auto& [name, topic] : overview.topics)
            if (topic.mirror == asked_.name && is_copy(topic.state))
                co_return failed(FailureKind::other,
                                 fmt::format("topic '{}' has appeared meanwhile; repeat the command", name));
        co_return Outcome<>();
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
            show_waiting(reason);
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
            for (std::int32_t index = 0; !asked_.cancels && std::cmp_less(index, topic.partitions.size()); ++index)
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
            context_.note("The source's frozen topics become writable again.");
            if (asked_.executes) CLI_CO_CHECK(co_await cancel_switch(operation_, back));
            co_return Outcome<>();
        }
        CLI_CO_CHECK(co_await check_mirror(source, name, {}));
        context_.note("The source's topics become copies in its mirror '{}'.", name);
        if (!asked_.executes) co_return Outcome<>();
        CLI_CO_CHECK(co_await switch_roles(operation_, back));
        MirrorOperation briefly = back;
        briefly.deadline = source.shard().now() + quiet_time;
        if (const auto tails = co_await find_diverged_tails(briefly); tails && !tails->empty())
            context_.note(
                "moldau: {} partitions of the former source have diverged; run 'moldau mirror restore {}' there",
                tails->size(), name);
        co_return Outcome<>();
    }

    void show_waiting(const std::string& reason) {
        const runtime::TimePoint now = context_.session.shard().now();
        if (now - shown_at_ < quiet_time || reason == shown_) return;
        context_.note("moldau: waiting: {}", reason);
        shown_ = reason;
        shown_at_ = now;
    }

    const Context& context_;
    const MirrorCommand& asked_;
    MirrorOverview overview_;
    MirrorOperation operation_;
    Json json_;
    std::string shown_;
    runtime::TimePoint shown_at_;
};

}  // namespace

MirrorTask operate_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview) {
    MirrorRun command(context, asked, overview);
    co_return co_await command.run();
}

}  // namespace moldau::cli
