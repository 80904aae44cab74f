// remote forget: shows the plan of backup::plan_forgetting(), and executes it.

#include <algorithm>

#include <moldau/backup/forgetting.h>
#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/runtime/endpoint_text.h>

#include "../arguments/values.h"
#include "../output/progress.h"
#include "../output/table.h"
#include "store.h"

namespace moldau::cli {
namespace {

using backup::Forgetting;

/// A busy cluster writes a backup every minute.
constexpr std::int64_t min_silence_ms = 5 * 60'000;
constexpr runtime::Duration probe_timeout = std::chrono::seconds(3);

/// An idle cluster writes few backups, so its address is tried too. The new cluster may have taken that over. Fails if
/// both signs agree, because --accept-loss is the usual flag for a last copy, and must not cover a running cluster.
runtime::Task<Outcome<std::string>> find_sign_of_life(const Context& context, const Forgetting& plan) {
    runtime::Shard& shard = context.world.shard;
    const Result<std::vector<runtime::Endpoint>> address = parse_endpoints(plan.writer.address);
    if (!plan.writer.address.empty() && address && address->size() == 1) {
        const auto has_it = [&](const auto& broker) {
            return to_text(broker.second.endpoint) == to_text(address->front());
        };
        const bool is_taken_over = std::ranges::any_of(context.session.cluster().brokers, has_it);
        if (!is_taken_over)
            if (co_await context.world.transport.connect(shard, address->front(), shard.now() + probe_timeout)) {
                const std::string sign =
                    fmt::format("its broker's address {} accepts connections", plan.writer.address);
                if (shard.clock().wall_time() - plan.newest.time - min_silence_ms >= plan.writer.renewal_ms)
                    co_return sign;
                co_return failed(FailureKind::other,
                                 fmt::format("nothing was removed, because that cluster may still run: {}, and its "
                                             "next backup is not overdue. Stop it first",
                                             sign));
            }
    }
    if (plan.newest.time != no_timestamp && shard.clock().wall_time() - plan.newest.time < min_silence_ms)
        co_return "it has written a backup within the last five minutes";
    co_return "";
}

void print_forgetting(const Context& context, const Forgetting& plan, const std::vector<std::string>& losses,
                      bool is_executed) {
    Table table({{"TOPIC"}, {"ID"}, {"SEGMENTS", Align::right}, {"RECORDS ALSO IN"}});
    Json json;
    json.begin_object().field("owner", plan.newest.owner.to_string()).field("cluster_id", plan.cluster_id);
    json.field("executed", is_executed).field("backups", plan.backup_keys.size()).field("size_bytes", plan.size_bytes);
    json.key("topics").begin_array();
    for (const auto& [id, topic] : plan.topics) {
        table.add({visible(topic.name) + (topic.is_deleted ? " (deleted)" : ""), id.to_string(),
                   std::to_string(topic.segments),
                   !topic.copy.empty() ? topic.copy
                   : topic.has_records ? "no other backup"
                                       : "-"});
        json.begin_object().field("topic", topic.name).field("id", id.to_string()).field("segments", topic.segments);
        json.field("copy", topic.copy).field("deleted", topic.is_deleted).end_object();
    }
    json.end_array().key("losses").begin_array();
    for (const std::string& loss : losses) json.value(loss);
    if (context.json()) return context.print(json.end_array().end_object().take() + "\n");
    context.print(
        fmt::format("Cluster {}, last written {}: {} and {}, {}.\n{}", visible(plan.cluster_id),
                    plan.newest.time == no_timestamp ? "-" : utc(plan.newest.time),
                    counted(plan.backup_keys.size(), "backup"), counted(plan.record_keys.size(), "other object"),
                    size_text(static_cast<std::int64_t>(plan.size_bytes)), table.empty() ? "" : "\n" + table.text()));
}

runtime::Task<Outcome<>> forget_cluster(const Context& context, const RemoteCommand& asked) {
    const std::optional<Uuid> owner = Uuid::parse(asked.backup);
    if (!owner)
        co_return failed(FailureKind::invalid,
                         fmt::format("'{}' is not the id of a backup's owner; use the part before the slash of a name "
                                     "that 'moldau remote list --config FILE --backups' shows",
                                     asked.backup));
    CLI_CO_CHECK(co_await refresh_all_topics(context.session));
    std::set<TopicId> live_topics;
    for (const auto& [name, topic] : context.session.cluster().topics) live_topics.insert(topic.id);
    CLI_CO_TRY(live_owner, co_await backup::fetch_owner(context.session));
    if (*owner == live_owner)
        co_return failed(FailureKind::invalid,
                         fmt::format("{} is the cluster that this command is connected to", *owner));
    const auto beside = [&context](auto work) {
        return runtime::run_blocking(context.world.disk, context.world.shard, work);
    };
    const Result<Forgetting> plan =
        co_await beside([&] { return backup::plan_forgetting(*asked.store, *owner, live_owner, live_topics); });
    if (!plan)
        co_return failed(plan.error().code == Errc::not_found ? FailureKind::not_found : FailureKind::other,
                         plan.error().message);

    std::vector<std::string> losses;
    if (plan->newest.time == no_timestamp && backup::are_generations(*owner, live_owner))
        losses.emplace_back(
            "that generation has no backup yet, because its cluster was locked out. If that cluster still runs, it "
            "would lose remote segments");
    CLI_CO_TRY(sign, co_await find_sign_of_life(context, *plan));
    if (!sign.empty()) losses.push_back("that cluster may still run, and would lose its remote segments: " + sign);
    if (const bool is_live = plan->unlisted_generation == live_owner; plan->undecided_segments > 0)
        losses.push_back(fmt::format(
            "{} could stay in the store for good, because {} has no complete backup that lists its own. {}",
            counted(plan->undecided_segments, "remote segment"),
            is_live ? "this cluster" : fmt::format("the generation {}", plan->unlisted_generation),
            is_live ? "Wait for one" : "Run 'moldau remote new-generation' in its cluster, or forget it first"));
    std::set<TopicId> with_lost_records;
    for (const backup::LostRecords& lost : plan->lost_records) with_lost_records.insert(lost.id);
    std::vector<std::string> last_copies;
    std::size_t with_deleted_records = 0;
    for (const auto& [id, topic] : plan->topics) {
        with_deleted_records += topic.has_deleted_records && !with_lost_records.contains(id) ? 1 : 0;
        if (!topic.has_records || !topic.copy.empty()) continue;
        if (!topic.is_deleted) last_copies.push_back(topic.name);
        if (topic.is_deleted && !with_lost_records.contains(id))
            losses.push_back(fmt::format(
                "topic '{0}' was deleted in that cluster, and these objects are the last copy of its records. To keep "
                "them, first run 'moldau remote restore --config FILE --topics {0} --backup={1} --execute'",
                topic.name, *owner));
    }
    for (const backup::LostRecords& lost : plan->lost_records)
        losses.push_back(fmt::format(
            "topic '{0}' may have lost records in that cluster, and these objects are their last copy. To keep them, "
            "first run 'moldau remote restore --config FILE --topics {0} --as NEW_NAME --backup={1} --set "
            "retention.ms=-1 --set retention.bytes=-1 --execute', and "
            "wait for the next backup",
            lost.topic, backup::BackupName{*owner, lost.backup}.text()));
    for (const backup::BackupName& name : plan->last_schemas)
        losses.push_back(fmt::format(
            "these objects are the last copy of some schemas. To keep them, first run 'moldau remote restore --config "
            "FILE --topics _schemas --backup={} --execute', and wait for the next backup. If this cluster has given "
            "their ids to other schemas, restore that backup into a cluster without schemas",
            name.text()));
    if (!last_copies.empty())
        losses.push_back(fmt::format(
            "{0} records that no other cluster's newest backup has, such as '{1}'. To keep them, first run 'moldau "
            "remote restore --config FILE --topics {1} --as NEW_NAME --backup={2} --execute', and wait for the next "
            "backup",
            counted(last_copies.size(), "topic has", "topics have"), last_copies.front(), *owner));
    if (with_deleted_records > 0)
        context.note(
            "moldau: records that retention or a trim had deleted from {} will no longer be restorable "
            "once these objects are removed",
            counted(with_deleted_records, "topic"));
    const bool is_allowed = losses.empty() || asked.accepts_loss;
    if (asked.executes && is_allowed)
        if (const Result<> done = co_await beside([&] { return backup::forget(*asked.store, *plan); }); !done)
            co_return failed(FailureKind::other, done.error().message + ". The command can be repeated");
    print_forgetting(context, *plan, losses, asked.executes && is_allowed);
    for (const std::string& loss : losses) context.note("moldau: {}", loss);
    if (!is_allowed)
        co_return failed(FailureKind::other, "nothing was removed; --accept-loss removes the objects anyway");
    context.note("{}",
                 asked.executes ? "Done." : "Nothing was changed; add --execute to remove these objects for good.");
    co_return Outcome<>();
}

}  // namespace

CommandTask remote_forget(const Context& context, const RemoteCommand& asked) {
    const Outcome<> done = co_await forget_cluster(context, asked);
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
