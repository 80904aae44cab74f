// The steps of a restore that bring back what the backup holds.

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/retry.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/declared/present_state.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/protocol/messages/metadata.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::FailureKind;
using client::GroupClient;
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

/// Returns the texts of the offsets that have not moved. Applications keep state there that belongs to one offset.
client::OffsetMetadata restored_metadata(const RestoreOptions& options, const Backup::Group& group,
                                         const PartitionOffsets& offsets) {
    client::OffsetMetadata texts;
    for (const auto& [source, text] : group.metadata) {
        const auto restored = offsets.find({options.new_name.empty() ? source.first : options.new_name, source.second});
        const auto topic = group.offsets.find(source.first);
        if (restored != offsets.end() && options.selects(source.first) && topic != group.offsets.end() &&
            topic->second.contains(source.second) && topic->second.at(source.second) == restored->second)
            texts[restored->first] = text;
    }
    return texts;
}

/// A broker that still has a former topic would take its logs and its groups' offsets for those of the new one.
Task<Outcome<std::optional<client::WaitReason>>> check_replaced(Session& session, const RestorePlan& plan) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (const auto& [name, topic] : plan.topics)
        if (topic.step == RestoredTopic::Step::restart)
            request.topics->emplace_back().name = protocol::Text::borrow(name);
    if (request.topics->empty()) co_return std::nullopt;
    MOLDAU_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    const auto brokers = session.cluster().brokers;
    for (const auto& [id, broker] : brokers) {
        MOLDAU_CO_TRY(answer, co_await session.call(request, {.node = id}));
        for (const auto& topic : answer->topics)
            if (topic.name && plan.topics.contains(topic.name->str()) &&
                topic.topic_id == plan.topics.at(topic.name->str()).former_id)
                co_return fmt::format("broker {} still has the former topic '{}'", id, *topic.name);
    }
    co_return std::nullopt;
}

Task<Outcome<>> delete_unfinished(Session& session, const RestorePlan& plan) {
    const auto restarts = [](const auto& each) { return each.second.step == RestoredTopic::Step::restart; };
    if (std::ranges::none_of(plan.topics, restarts)) co_return Outcome<>();
    // Another run may have opened a topic since the plan.
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(session));
    std::vector<std::string> names;
    for (const auto& [name, topic] : plan.topics) {
        if (topic.step != RestoredTopic::Step::restart) continue;
        if (overview.topics[name].id != topic.former_id ||
            overview.topics[name].state != metadata::MirrorState::adopting)
            co_return client::failed(FailureKind::other,
                                     fmt::format("topic '{}' has changed meanwhile; repeat the command", name));
        names.push_back(name);
    }
    MOLDAU_CO_TRY(results, co_await client::delete_topics(session, names));
    for (const client::TopicResult& result : results)
        if (!result.is_done()) co_return std::unexpected(result.failure());
    co_return co_await client::retry_until(session, session.deadline(), [&] { return check_replaced(session, plan); });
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

Task<Outcome<>> restore_group(GroupClient& groups, const std::string& id, bool is_share, PartitionOffsets offsets,
                              client::OffsetMetadata texts) {
    MOLDAU_CO_TRY(present, co_await groups.offsets_of(id, is_share));
    std::erase_if(offsets, [&present](const auto& each) { return present.contains(each.first); });
    co_return co_await groups.set_offsets(id, is_share, std::move(offsets), std::move(texts));
}

std::int32_t minimum_in_sync_of(const declared::ClusterState& state) {
    if (!state.config) return 1;
    const auto found = state.config->find(std::string(metadata::min_in_sync_key));
    return found == state.config->end() ? 1 : parse_number<std::int32_t>(found->second.value.value_or("")).value_or(1);
}

}  // namespace

Task<Outcome<>> restore_settings(const RestoreContext& context, declared::ClusterState settings, RestorePlan& plan) {
    declared::Declaration declaration{std::move(settings)};
    declared::ClusterState& wanted = declaration.state;
    if (wanted.acls && !wanted.acls->empty()) {
        const auto acls = co_await client::fetch_acls(context.session, std::vector<metadata::AclFilter>(1));
        if (!acls && client::are_acls_off(acls.error())) {
            plan.problems.push_back(fmt::format("{} left out, because this cluster has no authorizer",
                                                counted(wanted.acls->size(), "ACL is", "ACLs are")));
            wanted.acls.reset();
        }
    }
    MOLDAU_CO_TRY(present, co_await declared::fetch_declared_sections(context.session, wanted));
    // Each new cluster has this setting, so the higher value holds.
    if (minimum_in_sync_of(present) < minimum_in_sync_of(wanted) && present.config)
        present.config->erase(std::string(metadata::min_in_sync_key));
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

Task<Outcome<>> create_restored_topics(const RestoreContext& context, const RestoreOptions& options,
                                       RestorePlan& plan) {
    MOLDAU_CO_CHECK(co_await delete_unfinished(context.session, plan));
    BrokerChanges changes;
    for (const auto& [name, topic] : plan.topics)
        if (topic.is_new()) changes.new_topics.push_back({name, topic.state});
    for (const auto& [name, topic] : plan.topics) {
        if (topic.step != RestoredTopic::Step::resume || options.settings.empty()) continue;
        const client::ConfigEntity entity{client::ConfigEntity::Kind::topic, name};
        const client::KeyValues settings(options.settings.begin(), options.settings.end());
        MOLDAU_CO_CHECK(co_await client::change_configs(context.session, entity, settings, {}, false));
    }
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

Task<Outcome<>> restore_groups(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    MOLDAU_CO_CHECK(co_await drop_foreign_topics(context.session, plan));
    GroupClient groups(context.session, context.notice);
    runtime::Shard& shard = context.session.shard();
    const runtime::TimePoint known_by = context.session.deadline();
    for (const auto& [id, group] : plan.backup.groups) {
        const PartitionOffsets offsets = restored_offsets(options, plan, group);
        if (offsets.empty()) continue;
        const client::OffsetMetadata texts = restored_metadata(options, group, offsets);
        Outcome<> restored = co_await restore_group(groups, id, group.is_share, offsets, texts);
        // The group's coordinator may learn of the new topics a little later.
        while (!restored && restored.error().code == client::FailureKind::not_found && shard.now() < known_by) {
            co_await runtime::sleep_until(shard, shard.now() + std::chrono::milliseconds(100));
            restored = co_await restore_group(groups, id, group.is_share, offsets, texts);
        }
        if (restored) continue;
        if (options.accepts_loss || !options.new_name.empty()) {
            plan.notes.push_back(
                fmt::format("the offsets of group '{}' are not set: {}", id, restored.error().message));
            continue;
        }
        // Its members would otherwise begin where auto.offset.reset says.
        restored.error().message = fmt::format(
            "the offsets of group '{}' cannot be set, so the topics stay closed to clients: {}. Stop its members, and "
            "repeat the command; --accept-loss opens the topics without them",
            id, restored.error().message);
        co_return restored;
    }
    co_return Outcome<>();
}

}  // namespace moldau::backup
