// The steps of a restore that bring back what the backup holds.

#include <algorithm>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/group_client.h>
#include <moldau/client/latest_records.h>
#include <moldau/client/offsets.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/declared/present_state.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::FailureKind;
using client::GroupClient;
using client::KeyedRecord;
using client::Outage;
using client::Outcome;
using client::PartitionOffsets;
using client::Session;
using declared::BrokerChanges;
using runtime::Task;

namespace {

Task<Outcome<>> execute_or_fail(Session& session, const BrokerChanges& changes) {
    MOLDAU_CO_TRY(refusals, co_await declared::execute_changes(session, changes));
    if (!refusals.empty()) co_return std::unexpected(refusals.front());
    co_return Outcome<>();
}

/// Makes one change. If the cluster rejects it, it costs only itself.
Task<Outcome<>> execute_or_leave_out(Session& session, const BrokerChanges& one, std::string_view name,
                                     RestorePlan& plan) {
    MOLDAU_CO_TRY(refusals, co_await declared::execute_changes(session, one));
    if (refusals.empty()) co_return Outcome<>();
    if (refusals.front().retriable || refusals.front().code == FailureKind::denied)
        co_return std::unexpected(refusals.front());
    plan.problems.push_back(fmt::format("{} is left out: {}", name, refusals.front().message));
    co_return Outcome<>();
}

/// Removes the entries that the cluster already has, whatever their values.
template <class Section>
void keep_absent(std::optional<Section>& wanted, const std::optional<Section>& present) {
    if (wanted && present) std::erase_if(*wanted, [&](const auto& each) { return present->contains(each.first); });
}

/// The registry writes such records to find the end of its topic.
bool is_noop(const std::string& key) {
    return key.contains(R"("keytype":"NOOP")");
}

Task<Outcome<std::vector<KeyedRecord>>> read_present_schemas(Session& session, const std::string& topic) {
    Outage outage(session.shard());
    const std::vector<std::int32_t> first{0};
    MOLDAU_CO_TRY(starts, co_await client::list_offsets(session, topic, first, client::earliest_offset, false, outage));
    MOLDAU_CO_TRY(ends, co_await client::list_offsets(session, topic, first, client::latest_offset, false, outage));
    const std::unique_ptr<Session> reading = session.another();
    co_return co_await client::read_latest_records(*reading, topic, 0, starts.at(0), ends.at(0));
}

/// Returns where a group goes on. A partition without restored records begins again at 0.
PartitionOffsets restored_offsets(const RestoreOptions& options, const RestorePlan& plan, const Backup::Group& group) {
    PartitionOffsets offsets;
    for (const auto& [source, of_topic] : group.offsets) {
        const std::string& name = options.new_name.empty() ? source : options.new_name;
        const auto topic = plan.topics.find(name);
        if (topic == plan.topics.end() || topic->second.source != source) continue;
        for (const auto& [index, offset] : of_topic) {
            const auto partition = topic->second.partitions.find(index);
            const OffsetRange range =
                partition == topic->second.partitions.end() ? OffsetRange() : partition->second.offsets;
            if (index < topic->second.state.partitions)
                offsets[{name, index}] = std::clamp(offset, range.start, range.end);
        }
    }
    return offsets;
}

/// Leaves out the topics that have other records than the backup's, so that no group is set to their beginning.
Task<Outcome<>> drop_foreign_topics(Session& session, RestorePlan& plan) {
    client::TopicPartitionSet existing;
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    for (const auto& [name, topic] : plan.topics)
        if (topic.step == RestoredTopic::Step::keep && !topic.has_records() && session.topic(name) != nullptr)
            for (const auto& [index, partition] : session.topic(name)->partitions) existing.insert({name, index});
    if (existing.empty()) co_return Outcome<>();
    Outage outage(session.shard());
    MOLDAU_CO_TRY(ends, co_await client::list_offsets(session, existing, client::latest_offset, false, outage));
    for (const auto& [name, end] : ends)
        if (end > Offset(0))
            for (auto& [id, group] : plan.backup.groups) group.offsets.erase(plan.topics.at(name.topic).source);
    co_return Outcome<>();
}

Task<Outcome<>> restore_group(GroupClient& groups, const std::string& id, bool is_share, PartitionOffsets offsets) {
    PartitionOffsets present;
    if (is_share) {
        Outcome<client::ShareOffsets> shared = co_await groups.share_offsets(id);
        if (!shared && shared.error().code != FailureKind::not_found) co_return std::unexpected(shared.error());
        if (shared) present = std::move(shared->starts);
    } else {
        MOLDAU_CO_TRY(committed, co_await groups.committed(id));
        present = std::move(committed);
    }
    std::erase_if(offsets, [&present](const auto& each) { return present.contains(each.first); });
    if (offsets.empty()) co_return Outcome<>();
    MOLDAU_CO_TRY(errors,
                  co_await (is_share ? groups.alter_share_offsets(id, offsets) : groups.commit(id, {}, offsets)));
    for (const auto& [name, error] : errors)
        if (error != protocol::ErrorCode::none) co_return std::unexpected(client::failure_of(error, to_text(name)));
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<>> restore_settings(const RestoreContext& context, declared::ClusterState settings, RestorePlan& plan) {
    declared::Declaration declaration{std::move(settings)};
    declared::ClusterState& wanted = declaration.state;
    if (wanted.acls && !wanted.acls->empty()) {
        const auto acls = co_await client::fetch_acls(context.session, std::vector<metadata::AclFilter>(1));
        if (!acls && client::are_acls_off(acls.error())) {
            plan.problems.push_back(
                fmt::format("{} ACLs are left out, because this cluster has no authorizer", wanted.acls->size()));
            wanted.acls.reset();
        }
    }
    MOLDAU_CO_TRY(present, co_await declared::fetch_declared_sections(context.session, wanted));
    // Each new cluster has this setting, so its lowest value counts as absent.
    if (present.config)
        std::erase_if(*present.config,
                      [](const auto& each) { return each.first == "min.insync.replicas" && each.second.value == "1"; });
    keep_absent(wanted.config, present.config);
    keep_absent(wanted.groups, present.groups);
    keep_absent(wanted.quotas, present.quotas);
    declared::DifferenceReport report(false);
    const BrokerChanges changes = declared::find_broker_changes(declaration, present, report);
    if (!co_await execute_or_fail(context.session, {.quotas = changes.quotas, .new_acls = changes.new_acls})) {
        for (const declared::LimitsChange& quota : changes.quotas)
            MOLDAU_CO_CHECK(co_await execute_or_leave_out(context.session, {.quotas = {quota}}, "a quota", plan));
        for (const metadata::Acl& acl : changes.new_acls)
            MOLDAU_CO_CHECK(co_await execute_or_leave_out(context.session, {.new_acls = {acl}}, "an ACL", plan));
    }
    // A setting may name a listener or a file of the former cluster.
    for (const declared::SettingsChange& change : changes.settings) {
        for (const auto& setting : change.set) {
            const BrokerChanges one{.settings = {{.entity = change.entity, .set = {setting}, .place = change.place}}};
            MOLDAU_CO_CHECK(co_await execute_or_leave_out(context.session, one, setting.first, plan));
        }
    }
    co_return Outcome<>();
}

Task<Outcome<>> create_restored_topics(const RestoreContext& context, RestorePlan& plan) {
    BrokerChanges changes;
    for (const auto& [name, topic] : plan.topics)
        if (topic.step == RestoredTopic::Step::create) changes.new_topics.push_back({name, topic.state});
    // A topic that the brokers reject costs only itself.
    MOLDAU_CO_TRY(refusals, co_await declared::validate_changes(context.session, changes));
    if (refusals.empty()) co_return co_await execute_or_fail(context.session, changes);
    for (const declared::TopicChange& topic : changes.new_topics) {
        const std::size_t problems = plan.problems.size();
        MOLDAU_CO_CHECK(co_await execute_or_leave_out(context.session, {.new_topics = {topic}},
                                                      fmt::format("topic '{}'", topic.name), plan));
        if (plan.problems.size() == problems) continue;
        plan.problems.back() += "; --set replaces a setting, and 'moldau rule' changes a rule";
        plan.topics.erase(topic.name);
    }
    co_return Outcome<>();
}

Task<Outcome<>> restore_schemas(const RestoreContext& context, RestorePlan& plan) {
    Session& session = context.session;
    const std::string topic(client::schemas_topic);
    std::map<std::string_view, const std::optional<std::string>*> missing;
    for (const auto& [key, value] : plan.backup.schemas)
        if (!is_noop(key)) missing[key] = &value;
    if (missing.empty()) co_return Outcome<>();
    MOLDAU_CO_CHECK(co_await session.refresh(std::vector{topic}));
    if (session.topic(topic)->partitions.empty()) {
        MOLDAU_CO_CHECK(co_await client::create_schemas_topic(session));
        co_await client::wait_until_known(session, std::vector{topic});
    }
    MOLDAU_CO_TRY(present, co_await read_present_schemas(session, topic));
    bool has_others = false;
    for (const KeyedRecord& record : present) {
        const auto found = missing.find(record.key);
        const bool is_same = found != missing.end() && *found->second == record.value;
        if (is_same) missing.erase(found);
        has_others = has_others || (!is_same && !is_noop(record.key));
    }
    // Its own registry has gone on since the backup.
    if (has_others && plan.is_own_backup) co_return Outcome<>();
    if (has_others && !missing.empty()) {
        plan.problems.emplace_back(
            "the schemas are left out, because this cluster has others, whose ids could collide");
        co_return Outcome<>();
    }
    std::vector<RawRecord> records;
    for (const auto& [key, value] : plan.backup.schemas)
        if (missing.contains(key))
            records.push_back({bytes_of(key), value ? std::optional(bytes_of(*value)) : std::nullopt});
    const client::TopicPartition first{topic, 0};
    co_return co_await write_in_order(session, first, std::move(records));
}

Task<Outcome<>> restore_groups(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    MOLDAU_CO_CHECK(co_await drop_foreign_topics(context.session, plan));
    GroupClient groups(context.session, context.notice);
    for (const auto& [id, group] : plan.backup.groups) {
        PartitionOffsets offsets = restored_offsets(options, plan, group);
        if (offsets.empty()) continue;
        Outcome<> restored = co_await restore_group(groups, id, group.is_share, std::move(offsets));
        if (restored) continue;
        if (options.accepts_loss || !options.new_name.empty()) {
            plan.notes.push_back(
                fmt::format("the offsets of group '{}' are not set: {}", id, restored.error().message));
            continue;
        }
        // Its members would otherwise begin where auto.offset.reset says.
        restored.error().message = fmt::format(
            "the offsets of group '{}' cannot be set, so the topics stay closed: {}. Stop its members, and "
            "repeat the command; --accept-loss opens the topics without them",
            id, restored.error().message);
        co_return restored;
    }
    co_return Outcome<>();
}

}  // namespace moldau::backup
