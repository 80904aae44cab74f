// The steps of a restore that bring back what the backup holds.

#include <algorithm>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/group_client.h>
#include <moldau/client/latest_records.h>
#include <moldau/client/offsets.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/declared/present_state.h>

#include "remote/restore_steps.h"

namespace moldau::cli {
namespace {

using runtime::Task;

Task<Outcome<>> execute_or_fail(Session& session, const BrokerChanges& changes) {
    CLI_CO_TRY(refusals, co_await execute_changes(session, changes));
    if (!refusals.empty()) co_return std::unexpected(refusals.front());
    co_return Outcome<>();
}

/// Removes the entries that the cluster already has, whatever their values.
template <class Section>
void keep_absent(std::optional<Section>& declared, const std::optional<Section>& present) {
    if (declared && present) std::erase_if(*declared, [&](const auto& each) { return present->contains(each.first); });
}

/// The registry writes such records to find the end of its topic.
bool is_noop(const std::string& key) {
    return key.contains(R"("keytype":"NOOP")");
}

Task<Outcome<std::vector<KeyedRecord>>> read_present_schemas(Session& session, const std::string& topic) {
    Outage outage(session.shard());
    const std::vector<std::int32_t> first{0};
    CLI_CO_TRY(starts, co_await list_offsets(session, topic, first, earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await list_offsets(session, topic, first, latest_offset, false, outage));
    const std::unique_ptr<Session> reading = session.another();
    co_return co_await read_latest_records(*reading, topic, 0, starts.at(0), ends.at(0));
}

/// Returns where a group goes on. A partition without restored records begins again at 0.
PartitionOffsets restored_offsets(const RestorePlan& plan, const tiering::Backup::Group& group) {
    PartitionOffsets offsets;
    for (const auto& [name, of_topic] : group.offsets) {
        const auto topic = plan.topics.find(name);
        if (topic == plan.topics.end()) continue;
        for (const auto& [index, offset] : of_topic) {
            const auto partition = topic->second.partitions.find(index);
            const tiering::OffsetRange range =
                partition == topic->second.partitions.end() ? tiering::OffsetRange() : partition->second.offsets;
            if (index < topic->second.state.partitions)
                offsets[{name, index}] = std::clamp(offset, range.start, range.end);
        }
    }
    return offsets;
}

/// Leaves out the topics that have other records than the backup's, so that no group is set to their beginning.
Task<Outcome<>> drop_foreign_topics(Session& session, RestorePlan& plan) {
    TopicPartitionSet existing;
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    for (const auto& [name, topic] : plan.topics)
        if (topic.step == RestoredTopic::Step::keep && topic.partitions.empty() && session.topic(name) != nullptr)
            for (const auto& [index, partition] : session.topic(name)->partitions) existing.insert({name, index});
    if (existing.empty()) co_return Outcome<>();
    Outage outage(session.shard());
    CLI_CO_TRY(ends, co_await list_offsets(session, existing, latest_offset, false, outage));
    for (const auto& [name, end] : ends)
        if (end > Offset(0))
            for (auto& [id, group] : plan.backup.groups) group.offsets.erase(name.topic);
    co_return Outcome<>();
}

Task<Outcome<>> restore_group(GroupClient& groups, const std::string& id, bool is_share, PartitionOffsets offsets) {
    PartitionOffsets present;
    if (is_share) {
        Outcome<ShareOffsets> shared = co_await groups.share_offsets(id);
        if (!shared && shared.error().code != FailureKind::not_found) co_return std::unexpected(shared.error());
        if (shared) present = std::move(shared->starts);
    } else {
        CLI_CO_TRY(committed, co_await groups.committed(id));
        present = std::move(committed);
    }
    std::erase_if(offsets, [&present](const auto& each) { return present.contains(each.first); });
    if (offsets.empty()) co_return Outcome<>();
    CLI_CO_TRY(errors, co_await (is_share ? groups.alter_share_offsets(id, offsets) : groups.commit(id, {}, offsets)));
    for (const auto& [name, error] : errors)
        if (error != protocol::ErrorCode::none) co_return std::unexpected(failure_of(error, to_text(name)));
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<>> restore_settings(const Context& context, ClusterState settings, RestorePlan& plan) {
    Declaration declaration{std::move(settings)};
    ClusterState& declared = declaration.state;
    if (declared.acls && !declared.acls->empty()) {
        const auto acls = co_await fetch_acls(context.session, std::vector<metadata::AclFilter>(1));
        if (!acls && are_acls_off(acls.error())) {
            plan.problems.push_back(
                fmt::format("{} ACLs are left out, because this cluster has no authorizer", declared.acls->size()));
            declared.acls.reset();
        }
    }
    CLI_CO_TRY(present, co_await fetch_declared_sections(context.session, declared));
    // Each new cluster has this setting.
    if (present.config) present.config->erase("min.insync.replicas");
    keep_absent(declared.config, present.config);
    keep_absent(declared.groups, present.groups);
    keep_absent(declared.quotas, present.quotas);
    DifferenceReport report(false);
    const BrokerChanges changes = find_broker_changes(declaration, present, report);
    CLI_CO_CHECK(co_await execute_or_fail(context.session, {.quotas = changes.quotas, .new_acls = changes.new_acls}));
    // A setting may name a listener or a file of the former cluster.
    for (const SettingsChange& change : changes.settings) {
        for (const auto& setting : change.set) {
            const BrokerChanges one{.settings = {{.entity = change.entity, .set = {setting}, .place = change.place}}};
            if (const Outcome<> set = co_await execute_or_fail(context.session, one); !set)
                plan.problems.push_back(fmt::format("{} is left out: {}", setting.first, set.error().message));
        }
    }
    co_return Outcome<>();
}

Task<Outcome<>> create_restored_topics(const Context& context, const RestorePlan& plan) {
    BrokerChanges changes;
    for (const auto& [name, topic] : plan.topics)
        if (topic.step == RestoredTopic::Step::create) changes.new_topics.push_back({name, topic.state});
    co_return co_await execute_or_fail(context.session, changes);
}

Task<Outcome<>> restore_schemas(const Context& context, RestorePlan& plan) {
    Session& session = context.session;
    const std::string topic(tiering::schemas_topic);
    std::map<std::string_view, const std::optional<std::string>*> missing;
    for (const auto& [key, value] : plan.backup.schemas)
        if (!is_noop(key)) missing[key] = &value;
    if (missing.empty()) co_return Outcome<>();
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic}));
    if (session.topic(topic)->partitions.empty()) {
        const auto replicas = static_cast<std::int32_t>(std::min<std::size_t>(3, session.cluster().brokers.size()));
        const BrokerChanges creation{.new_topics = {{topic, {1, replicas, {{"cleanup.policy", {"compact"}}}}}}};
        CLI_CO_CHECK(co_await execute_or_fail(session, creation));
        co_await wait_until_known(session, std::vector{topic});
    }
    CLI_CO_TRY(present, co_await read_present_schemas(session, topic));
    bool has_others = false;
    for (const KeyedRecord& record : present) {
        const auto found = missing.find(record.key);
        const bool is_same = found != missing.end() && *found->second == record.value;
        if (is_same) missing.erase(found);
        has_others = has_others || (!is_same && !is_noop(record.key));
    }
    if (has_others && !missing.empty()) {
        plan.problems.emplace_back(
            "the schemas are left out, because this cluster has others, whose ids could collide");
        co_return Outcome<>();
    }
    std::vector<RawRecord> records;
    for (const auto& [key, value] : plan.backup.schemas)
        if (missing.contains(key))
            records.push_back({bytes_of(key), value ? std::optional(bytes_of(*value)) : std::nullopt});
    const TopicPartition first{topic, 0};
    co_return co_await write_in_order(session, first, std::move(records));
}

Task<Outcome<>> restore_groups(const Context& context, RestorePlan& plan) {
    CLI_CO_CHECK(co_await drop_foreign_topics(context.session, plan));
    GroupClient groups(context.session, context.notices());
    for (const auto& [id, group] : plan.backup.groups) {
        PartitionOffsets offsets = restored_offsets(plan, group);
        if (offsets.empty()) continue;
        Outcome<> restored = co_await restore_group(groups, id, group.is_share, std::move(offsets));
        if (restored) continue;
        // Its members would otherwise begin where auto.offset.reset says.
        restored.error().message = fmt::format(
            "the offsets of group '{}' cannot be set, so the topics stay closed: {}. Stop its members, and "
            "repeat the command",
            id, restored.error().message);
        co_return restored;
    }
    co_return Outcome<>();
}

}  // namespace moldau::cli
