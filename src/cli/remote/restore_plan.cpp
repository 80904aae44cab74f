#include "remote/restore_plan.h"

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/client/admin/mirrors.h>
#include <moldau/config/config_def.h>
#include <moldau/declared/exported_state.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/topic_name.h>

#include "manifests.h"
#include "topics/selection.h"

namespace moldau::cli {
namespace {

using runtime::Task;
using tiering::BackupName;
using tiering::Manifest;

/// `own`: the owner of the cluster that is restored into.
Outcome<BackupName> choose_backup(std::vector<BackupName> all, const std::string& asked, TopicId own,
                                  const RemoteStore& store) {
    std::erase_if(all, [&](const BackupName& each) {
        return asked.empty() ? each.owner == own : asked != each.owner.to_string() && asked != backup_text(each);
    });
    if (all.empty())
        return failed(FailureKind::not_found,
                      fmt::format("the {} has no backup {} with the prefix '{}'; see 'moldau remote list --backups'",
                                  store.objects->name(), asked.empty() ? "of another cluster" : asked, store.prefix));
    if (all.front().owner != all.back().owner)
        return failed(FailureKind::invalid,
                      "the store has backups of several clusters; choose one of 'moldau remote list --backups' with "
                      "--backup");
    return all.back();
}

/// Mirrors and moves belong to the former cluster.
void drop_transient_settings(SettingStates& settings) {
    std::erase_if(settings, [](const auto& each) { return metadata::is_mirror_key(each.first); });
}

Result<storage::LeaderEpochCache> read_history(const RemoteStore& store, const Manifest& copy) {
    const std::string key = store.key_of(copy.segment, tiering::ObjectKind::indexes);
    const tiering::ObjectPart part = copy.index_parts.at(std::to_underlying(tiering::IndexKind::epochs));
    MOLDAU_TRY(text, store.objects->get(key, {part.position, std::max<std::uint64_t>(part.size_bytes, 1)}));
    const auto epochs = storage::LeaderEpochCache::decode(text_of(text));
    if (!epochs || copy.epochs.empty() || epochs->epoch_of(copy.end - 1) != copy.epochs.back().epoch)
        return fail(Errc::corrupt, fmt::format("the epochs in '{}' are damaged; move its three objects away", key));
    return epochs;
}

/// Fills in the copies of the planned topics. Waits for the store.
Result<> find_copies(const RemoteStore& store, tiering::GapRule rule, RestorePlan& plan) {
    MOLDAU_TRY(stored, list_segments(store));
    plan.stored = std::move(stored);
    StoredSegments wanted;
    for (const auto& [name, objects] : plan.stored) {
        const auto topic = plan.topics.find(name.topic);
        if (topic != plan.topics.end() && topic->second.source_id == name.topic_id &&
            objects.size_of(tiering::ObjectKind::manifest))
            wanted.emplace(name, objects);
    }
    MOLDAU_TRY(manifests, read_manifests(store, wanted));
    std::map<TopicPartition, std::vector<Manifest>> by_partition;
    auto manifest = manifests.begin();
    for (const auto& [name, objects] : wanted) {
        Result<Manifest>& each = *manifest++;
        if (each) by_partition[{name.topic, name.partition.value()}].push_back(std::move(*each));
        if (!each)
            plan.problems.push_back(
                fmt::format("{}{} is left out: {}", store.prefix, name.stem(), each.error().message));
    }
    const std::vector<std::pair<TopicPartition, std::vector<Manifest>>> partitions(
        std::move_iterator(by_partition.begin()), std::move_iterator(by_partition.end()));
    std::vector<tiering::Restoration> chosen(partitions.size());
    MOLDAU_CHECK(for_each_at_once(partitions.size(), [&](std::size_t index) -> Result<> {
        const auto& [name, copies] = partitions[index];
        MOLDAU_TRY(history, read_history(store, tiering::newest_copy(copies)));
        const tiering::Backup::Offsets& starts = plan.backup.topics.at(name.topic).log_starts;
        const Offset start = starts.contains(name.partition) ? starts.at(name.partition) : Offset(0);
        chosen[index] = tiering::choose_copies(copies, history, start, rule);
        return {};
    }));
    for (std::size_t index = 0; index < partitions.size(); ++index) {
        const TopicPartition& name = partitions[index].first;
        if (const auto& gap = chosen[index].gap)
            plan.problems.push_back(fmt::format("the store lacks the offsets {} to {} of {}, so the {}", gap->start,
                                                gap->end - 1, to_text(name),
                                                rule == tiering::GapRule::stop_before_first
                                                    ? "later ones are left out; --after-gaps takes those instead"
                                                    : "earlier ones are left out"));
        if (!chosen[index].copies.empty())
            plan.topics.at(name.topic).partitions[name.partition] = std::move(chosen[index]);
    }
    return {};
}

void set_adoption(RestoredTopic& topic) {
    LeaderEpoch newest(0);
    for (const auto& [index, partition] : topic.partitions) {
        newest = std::max(newest, partition.copies.back().epochs.back().epoch);
        // Partitions may have been added after the backup.
        topic.state.partitions = std::max(topic.state.partitions.value_or(1), index + 1);
    }
    for (const auto& [key, value] :
         {std::pair(metadata::mirror_keys::state, std::string(name_of(metadata::MirrorState::adopting))),
          {metadata::mirror_keys::source_id, topic.source_id.to_string()},
          {metadata::mirror_keys::source_epoch, fmt::to_string(newest)},
          {"remote.storage.enable", "true"}})
        topic.state.config[std::string(key)] = {value};
}

Outcome<> choose_steps(const ClusterInfo& cluster, const MirrorOverview& overview, RestorePlan& plan) {
    for (auto& [name, topic] : plan.topics) {
        if (!topic.partitions.empty()) set_adoption(topic);
        if (!cluster.topics.contains(name)) continue;
        const auto begun = overview.topics.find(name);
        const bool is_ours = begun != overview.topics.end() && begun->second.source_id == topic.source_id;
        const bool is_unfinished = is_ours && begun->second.state == metadata::MirrorState::adopting;
        topic.step = is_unfinished ? RestoredTopic::Step::resume : RestoredTopic::Step::keep;
        if (!is_ours && !topic.partitions.empty())
            return failed(FailureKind::invalid,
                          fmt::format("topic '{}' exists already; a client may have created it. Stop the clients and "
                                      "delete it, or leave it out with --topics",
                                      name));
    }
    return {};
}

Outcome<> select_topics(const RemoteCommand& asked, std::size_t brokers, RestorePlan& plan) {
    MOLDAU_TRY(declaration, read_exported_state(plan.name.key(), plan.backup.declaration));
    plan.problems.insert(plan.problems.end(), declaration.skipped.begin(), declaration.skipped.end());
    std::map<std::string, TopicState> declared =
        std::exchange(declaration.state.topics, {}).value_or(decltype(declared)());
    std::vector<std::string> names;
    for (const auto& [name, topic] : declared)
        if (plan.backup.topics.contains(name)) names.push_back(name);
    MOLDAU_TRY(selected, select_matching(asked.topics, std::move(names), "in the backup"));
    bool has_fewer_replicas = false;
    for (const std::string& name : selected) {
        RestoredTopic& topic =
            plan.topics[name] = {.source_id = plan.backup.topics.at(name).id, .state = declared.at(name)};
        drop_transient_settings(topic.state.config);
        has_fewer_replicas = has_fewer_replicas || std::cmp_greater(topic.state.replicas.value_or(1), brokers);
        topic.state.replicas = std::min(topic.state.replicas.value_or(1), static_cast<std::int32_t>(brokers));
    }
    if (has_fewer_replicas)
        plan.notes.push_back(fmt::format("topics get only as many replicas as this cluster has brokers: {}", brokers));
    if (asked.topics.empty()) plan.settings = std::move(declaration.state);
    if (plan.settings.config) drop_transient_settings(*plan.settings.config);
    return {};
}

/// The owner of a topic has deleted its copies if it has ended the tiering; the rest are leftovers.
void drop_ended_topics(RestorePlan& plan) {
    for (auto& [name, topic] : plan.topics) {
        const auto setting = topic.state.config.find("remote.storage.enable");
        if (setting != topic.state.config.end() && !metadata::parse_boolean(setting->second.value.value_or("true")))
            topic.partitions.clear();
    }
}

void add_topic_notes(Timestamp now, RestorePlan& plan) {
    for (const auto& [name, topic] : plan.topics) {
        if (topic.step == RestoredTopic::Step::keep) continue;
        const auto setting = [&topic](const std::string& key) {
            return topic.state.config.contains(key) ? topic.state.config.at(key).value.value_or("") : "";
        };
        if (topic.partitions.empty() && metadata::parse_boolean(setting("remote.storage.enable")))
            plan.notes.push_back(fmt::format("topic '{}' was tiered, but the store has none of its segments", name));
        constexpr std::int64_t default_retention_ms = 7 * 86'400'000LL;
        const std::int64_t retention_ms =
            parse_number<std::int64_t>(setting("retention.ms")).value_or(default_retention_ms);
        const auto is_old = [&](const auto& each) {
            return each.second.copies.front().max_timestamp < now - retention_ms;
        };
        if (retention_ms >= 0 && std::ranges::any_of(topic.partitions, is_old))
            plan.notes.push_back(fmt::format("topic '{}' has records older than {} ms; its retention applies at once",
                                             name, retention_ms));
    }
}

/// A cluster that has backups of its own may well mean those, unless it goes on with a restore.
Outcome<> check_choice(const RemoteCommand& asked, bool has_own_backups, const MirrorOverview& overview,
                       const RestorePlan& plan) {
    const bool goes_on = std::ranges::any_of(overview.topics, [&plan](const auto& each) {
        const auto source = plan.backup.topics.find(each.first);
        return source != plan.backup.topics.end() && source->second.id == each.second.source_id;
    });
    if (!asked.backup.empty() || !has_own_backups || goes_on) return {};
    return failed(FailureKind::invalid,
                  "the store has backups of this cluster and of another; choose one of 'moldau remote list --backups' "
                  "with --backup");
}

}  // namespace

Task<Outcome<RestorePlan>> plan_restore(const Context& context, const RemoteCommand& asked) {
    const RemoteStore& store = *asked.store;
    CLI_CO_TRY(overview, co_await fetch_mirrors(context.session));
    CLI_CO_CHECK(co_await context.session.refresh(std::nullopt));
    const ClusterInfo cluster = context.session.cluster();
    const auto own = cluster.topics.find(std::string(metadata::remote_metadata_topic));
    CLI_CO_TRY(backups, co_await with_store(context, [&store] { return list_backups(store); }));
    const TopicId owner = own == cluster.topics.end() ? TopicId() : own->second.id;
    const bool has_own_backups = std::ranges::count(backups, owner, &BackupName::owner) > 0;
    CLI_CO_TRY(name, choose_backup(std::move(backups), asked.backup, owner, store));
    CLI_CO_TRY(backup, co_await with_store(context, [&] { return read_backup(store, name); }));
    RestorePlan plan{name, std::move(backup)};
    CLI_CO_CHECK(check_choice(asked, has_own_backups, overview, plan));
    CLI_CO_CHECK(select_topics(asked, cluster.brokers.size(), plan));
    const auto rule =
        asked.begins_after_gaps ? tiering::GapRule::begin_after_last : tiering::GapRule::stop_before_first;
    CLI_CO_CHECK(co_await with_store(context, [&] { return find_copies(store, rule, plan); }));
    drop_ended_topics(plan);
    CLI_CO_CHECK(choose_steps(cluster, overview, plan));
    add_topic_notes(context.world.shard.clock().wall_time(), plan);
    co_return plan;
}

}  // namespace moldau::cli
