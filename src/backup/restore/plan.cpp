// Plans a restore from the present state of the store and the cluster.

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/config/config_def.h>
#include <moldau/config/effective_settings.h>
#include <moldau/declared/exported_state.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/topic_name.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::failed;
using client::FailureKind;
using client::Outcome;
using runtime::Task;
using Step = RestoredTopic::Step;

namespace {

/// Mirrors and moves belong to the former cluster.
void drop_transient_settings(declared::SettingStates& settings) {
    std::erase_if(settings, [](const auto& each) { return metadata::is_mirror_key(each.first); });
}

Outcome<> select_topics(const RestoreOptions& options, std::size_t brokers, RestorePlan& plan) {
    MOLDAU_TRY(exported, declared::read_exported_state(plan.name.key(), plan.backup.declaration));
    for (const std::string& entry : exported.skipped) plan.problems.push_back(entry + "; the entry is left out");
    bool has_fewer_replicas = false;
    std::vector<std::string> mirrored;
    for (auto& [name, state] : declared::declare_section(exported.state.topics)) {
        if (!plan.backup.topics.contains(name) || !options.selects(name)) continue;
        if (!options.new_name.empty() && !plan.topics.empty())
            return failed(FailureKind::invalid, fmt::format("--as takes one topic, but --topics selects '{}' and '{}'",
                                                            plan.topics.begin()->second.source, name));
        const auto mirror_state = state.config.find(std::string(metadata::mirror_keys::state));
        if (mirror_state != state.config.end() &&
            mirror_state->second.value != name_of(metadata::MirrorState::promoted))
            mirrored.push_back(name);
        // The records' schemas are in the subjects of the topic's first name.
        const auto first_name = state.config.extract(std::string(metadata::mirror_keys::source_topic));
        drop_transient_settings(state.config);
        if (first_name || !options.new_name.empty())
            state.config[std::string(metadata::mirror_keys::source_topic)] =
                first_name ? first_name.mapped() : declared::SettingState{name};
        has_fewer_replicas = has_fewer_replicas || std::cmp_greater(state.replicas.value_or(1), brokers);
        state.replicas = std::min(state.replicas.value_or(1), static_cast<std::int32_t>(brokers));
        plan.topics[options.new_name.empty() ? name : options.new_name] = {
            .source = name, .source_id = plan.backup.topics.at(name).id, .state = std::move(state)};
    }
    if (has_fewer_replicas)
        plan.notes.push_back(fmt::format("topics get only as many replicas as this cluster has brokers: {}", brokers));
    if (!mirrored.empty())
        plan.notes.push_back(
            fmt::format("mirrors are not restored, so these topics are restored as writable topics: {}",
                        fmt::join(mirrored, ", ")));
    exported.state.topics.reset();
    if (exported.state.config) drop_transient_settings(*exported.state.config);
    plan.settings = std::move(exported.state);
    return {};
}

void complete_settings(const RestoreOptions& options, const BackupName& backup, RestoredTopic& topic) {
    for (const auto& [key, value] : options.settings) topic.state.config[key] = {value};
    if (topic.partitions.empty()) {
        topic.state.config.erase(std::string(metadata::mirror_keys::source_topic));
        return;
    }
    LeaderEpoch newest(0);
    for (const auto& [index, partition] : topic.partitions) {
        newest = std::max(newest, partition.history.epochs.latest_epoch().value_or(newest));
        if (!partition.extents.empty()) newest = std::max(newest, partition.extents.back().last_epoch);
        if (!partition.segments.empty()) topic.state.config["remote.storage.enable"] = {"true"};
        // Partitions may have been added after the backup.
        topic.state.partitions = std::max(topic.state.partitions.value_or(1), index + 1);
    }
    for (const auto& [key, value] :
         {std::pair(metadata::mirror_keys::state, std::string(name_of(metadata::MirrorState::adopting))),
          {metadata::mirror_keys::source_id, topic.source_id.to_string()},
          {origin_key, backup.text()},
          {metadata::mirror_keys::source_epoch, fmt::to_string(newest)}})
        topic.state.config[std::string(key)] = {value};
}

Task<Outcome<>> fetch_defaults(client::Session& session, Target& target) {
    if (target.cluster.brokers.empty()) co_return Outcome<>();
    const client::ConfigEntity broker{client::ConfigEntity::Kind::broker,
                                      fmt::to_string(target.cluster.brokers.begin()->first)};
    MOLDAU_CO_TRY(entries, co_await client::fetch_configs(session, broker, {}));
    for (const client::ConfigEntry& entry : entries)
        if (entry.value) target.defaults[entry.name] = *entry.value;
    for (const auto& [key, unit_ms] : {std::pair("log.retention.minutes", 60'000), {"log.retention.hours", 3'600'000}})
        if (const auto count = parse_number<std::int32_t>(target.defaults.contains(key) ? target.defaults.at(key) : ""))
            target.defaults.try_emplace("log.retention.ms",
                                        std::to_string(*count < 0 ? -1 : std::int64_t{unit_ms} * *count));
    co_return Outcome<>();
}

/// Returns the brokers' default for a topic's setting in the cluster that is restored into; empty if it is not known.
std::string present_default(const Target& target, std::string_view key) {
    const auto found = target.defaults.find(std::string(metadata::broker_key_of_topic_key(key)));
    return found == target.defaults.end() ? "" : found->second;
}

/// Returns the default that was set for all brokers of the backup's cluster.
std::optional<std::string> declared_default(const RestorePlan& plan, std::string_view key) {
    const std::string broker_key(metadata::broker_key_of_topic_key(key));
    const auto& declared = plan.settings.config;
    return declared && declared->contains(broker_key) ? declared->at(broker_key).value : std::nullopt;
}

/// Returns the value with which a setting removes no record, for those that remove the newest value of a key too.
std::optional<std::string> lossless_value(std::string_view key) {
    if (key == "cleanup.policy") return "delete";
    if (key.starts_with("retention.")) return "-1";
    return std::nullopt;
}

/// Sets the defaults of the backup's cluster for the topics, where this cluster has others. An older backup lacks the
/// defaults from the brokers' files, so its records must not expire at all. Requires: the plan has its settings.
void keep_effective_settings(const RestoreOptions& options, const Target& target, RestorePlan& plan) {
    const auto& recorded = plan.backup.topic_defaults;
    std::set<std::string> unlimited;
    for (const std::string_view view : metadata::effective_topic_keys) {
        const std::string key(view);
        const std::optional<std::string> declared = declared_default(plan, key);
        const std::optional<std::string> known = recorded.contains(key) ? recorded.at(key) : declared;
        const std::optional<std::string> value = known ? known : lossless_value(key);
        const bool is_inherited = value == present_default(target, key) && (!declared || declared == value);
        if (!value || is_inherited || options.settings.contains(key)) continue;
        for (auto& [name, topic] : plan.topics) {
            if (topic.state.config.contains(key) || (!known && !topic.has_records())) continue;
            topic.state.config[key] = {value};
            if (!known && !target.cluster.topics.contains(name)) unlimited.insert(name);
        }
    }
    if (!unlimited.empty())
        plan.notes.push_back(
            fmt::format("the backup does not have its cluster's defaults for retention and compaction, so these topics "
                        "get none of this cluster's, and may grow until you set limits: {}",
                        fmt::join(unlimited, ", ")));
}

/// Returns the setting that will be in force for the topic; an empty text if it is not known.
std::string setting_of(const RestoredTopic& topic, const Target& target, const std::string& key) {
    return topic.state.config.contains(key) ? topic.state.config.at(key).value.value_or("")
                                            : present_default(target, key);
}

/// A topic may be compacted while the end of its tiering waits. With its remote segments it is tiered again.
void drop_compaction(const RestoreOptions& options, const std::string& name, RestoredTopic& topic, const Target& target,
                     RestorePlan& plan) {
    const std::string policy = setting_of(topic, target, "cleanup.policy");
    const auto has_segments = [](const auto& each) { return !each.second.segments.empty(); };
    if (!policy.contains("compact") || options.settings.contains("cleanup.policy") ||
        std::ranges::none_of(topic.partitions, has_segments))
        return;
    topic.state.config["cleanup.policy"] = {"delete"};
    for (const std::string key : {"retention.ms", "retention.bytes"})
        if (!policy.contains("delete") && !options.settings.contains(key)) topic.state.config[key] = {"-1"};
    plan.notes.push_back(
        fmt::format("topic '{}' is restored as a tiered topic without compaction{}, because some of its records are "
                    "only in remote segments",
                    name, policy.contains("delete") ? "" : " and with unlimited retention"));
}

void check_retention(const RestoreOptions& options, const std::string& name, const RestoredTopic& topic,
                     const Target& target, RestorePlan& plan) {
    if (!setting_of(topic, target, "cleanup.policy").contains("delete")) return;
    const auto limit_ms = parse_number<std::int64_t>(setting_of(topic, target, "retention.ms")).value_or(-1);
    const auto limit_bytes = parse_number<std::int64_t>(setting_of(topic, target, "retention.bytes")).value_or(-1);
    const Timestamp now = target.now;
    bool loses_some = false;
    bool loses_all = limit_ms >= 0;
    for (const auto& [index, each] : topic.partitions) {
        if (each.offsets.start == each.offsets.end) continue;
        const Timestamp first = !each.segments.empty() ? each.segments.front().max_timestamp
                                : each.tail            ? each.tail->max_timestamp
                                                       : each.extents.front().max_timestamp;
        loses_some = loses_some || (limit_ms >= 0 && first < now - limit_ms) ||
                     (limit_bytes >= 0 && std::cmp_greater(each.size_bytes(), limit_bytes));
        loses_all = loses_all && std::max(each.max_timestamp(), each.tail ? each.tail->max_timestamp : no_timestamp) <
                                     now - limit_ms;
    }
    if (!loses_some) return;
    const std::string loss = fmt::format(
        "topic '{}' has {}records beyond its retention (retention.ms={}, retention.bytes={}), which applies at once",
        name, loses_all ? "only " : "", limit_ms, limit_bytes);
    constexpr std::string_view remedy = "'--set retention.ms=-1 --set retention.bytes=-1' keeps them";
    // A whole cluster often has topics with a short retention.
    const bool is_protected = metadata::parse_boolean(setting_of(topic, target, std::string(metadata::protected_key)));
    if (loses_all && (!options.topics.empty() || is_protected))
        return add_loss(plan, options.accepts_loss, loss, remedy);
    plan.notes.push_back(fmt::format("{}; {}", loss, remedy));
}

void add_topic_notes(const RestoreOptions& options, const Target& target, RestorePlan& plan) {
    std::vector<std::string> never_backed_up;
    for (const auto& [name, topic] : plan.topics) {
        if (topic.step == Step::keep) continue;
        if (topic.has_records()) check_retention(options, name, topic, target, plan);
        if (topic.has_records()) continue;
        const auto is_unlisted = [&topic](const Omission& each) {
            return each.id == topic.source_id && each.offsets && !each.is_deleted;
        };
        if (!options.topics.empty() && !options.at && !options.takes_all_segments && !target.is_absent &&
            std::ranges::any_of(plan.omissions, is_unlisted))
            add_loss(plan, options.accepts_loss, fmt::format("this backup lists no remote segment of topic '{}'", name),
                     "--all-segments takes those in the store, and --accept-loss restores the topic empty");
        else if (!plan.backup.topics.at(topic.source).holds_records)
            never_backed_up.push_back(name);
    }
    if (!never_backed_up.empty())
        plan.notes.push_back(
            fmt::format("these topics are restored empty, because the backup has none of their records: {}",
                        fmt::join(never_backed_up, ", ")));
}

}  // namespace

bool RestoreOptions::names_schemas() const {
    return std::ranges::count(topics, client::schemas_topic, &TopicPattern::text) > 0;
}

bool RestoreOptions::selects(const std::string& topic) const {
    return topics.empty() ||
           std::ranges::any_of(topics, [&topic](const TopicPattern& each) { return each.matches(topic); });
}

bool RestoredTopic::has_records() const {
    return std::ranges::any_of(partitions,
                               [](const auto& each) { return each.second.offsets.start < each.second.offsets.end; });
}

void add_loss(RestorePlan& plan, bool is_accepted, const std::string& loss, std::string_view remedy) {
    if (is_accepted) {
        plan.notes.push_back(loss);
        plan.accepted_losses.push_back(loss);
    } else {
        plan.losses.push_back(fmt::format("{}; {}", loss, remedy));
    }
}

std::string advice_on_missing_objects(const RestorePlan& plan, Timestamp now) {
    constexpr std::size_t max_listed = 20;
    constexpr std::int64_t day_ms = 86'400'000;
    // The backup is protected again, with a week for the work.
    const std::int64_t delay_ms = (std::max<std::int64_t>(now - plan.name.time, 0) / day_ms + 8) * day_ms;
    std::string text = fmt::format(
        "The store lacks objects. They are removed once moldau.remote.delete.delay.ms has passed since the deletion of "
        "their records. If the bucket keeps versions, you can get them back:\n"
        "1. If the cluster that wrote the backup still runs, keep it from removing them again. Skip this if "
        "its delay is higher already:\n"
        "   moldau config alter --brokers --add moldau.remote.delete.delay.ms={}\n"
        "2. Put back these objects, and all removed objects in these folders:\n",
        delay_ms);
    for (const std::string& key : plan.missing_objects | std::views::take(max_listed)) text += "   " + key + "\n";
    if (plan.missing_objects.size() > max_listed)
        text += fmt::format("   and {} more; -o json lists all\n", plan.missing_objects.size() - max_listed);
    return text + fmt::format(
                      "3. Repeat this command with --backup={}.\n"
                      "4. When you have the records, give the setting its former value.",
                      plan.name.text());
}

Task<Outcome<>> with_store(const RestoreContext& context, std::function<Result<>()> work) {
    const Result<> done = co_await runtime::run_blocking(context.disk, context.session.shard(), std::move(work));
    co_return done ? Outcome<>() : failed(FailureKind::other, done.error().message);
}

Outcome<> plan_from_store(const Store& store, const RestoreOptions& options, const Target& target, RestorePlan& plan) {
    Result<StoredSegments> stored = list_segments(store);
    if (!stored) return failed(FailureKind::other, stored.error().message);
    plan.stored = std::move(*stored);
    MOLDAU_CHECK(choose_backup(store, options, target, plan));
    if (target.brokers > target.cluster.brokers.size())
        plan.notes.emplace_back(
            "some brokers are down. The restore waits for them if a partition has fewer replicas "
            "than min.insync.replicas without them");
    MOLDAU_CHECK(select_topics(options, target.is_absent ? INT16_MAX : target.brokers, plan));
    const Result<> found = find_records(store, options, plan);
    return found ? Outcome<>() : failed(FailureKind::other, found.error().message);
}

Task<Outcome<RestorePlan>> plan_restore(const RestoreContext& context, const RestoreOptions& options) {
    client::Session& session = context.session;
    MOLDAU_CO_CHECK(client::check_target_of_copies(options.new_name));
    MOLDAU_CO_TRY(registered, co_await client::fetch_brokers(session));
    MOLDAU_CO_TRY(mirrors, co_await client::fetch_mirrors(session));
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    Target target{session.cluster(), std::move(mirrors)};
    std::erase_if(target.cluster.topics, [](const auto& each) { return each.second.partitions.empty(); });
    MOLDAU_CO_TRY(owner, co_await fetch_owner(session));
    target.owner = owner;
    target.brokers = std::max(registered.by_id.size(), target.cluster.brokers.size());
    target.now = session.shard().clock().wall_time();
    MOLDAU_CO_CHECK(co_await fetch_defaults(session, target));
    MOLDAU_CO_CHECK(co_await fetch_origins(session, target));
    RestorePlan plan;
    const Outcome<> chosen = co_await runtime::run_blocking(
        context.disk, session.shard(), [&] { return plan_from_store(context.store, options, target, plan); });
    MOLDAU_CO_CHECK(chosen);
    // An earlier run has copied segments to its new topics.
    std::erase_if(plan.omissions, [&](const Omission& omission) {
        const auto present = target.mirrors.topics.find(omission.topic);
        const auto planned = plan.topics.find(omission.topic);
        return present != target.mirrors.topics.end() && planned != plan.topics.end() &&
               present->second.id == omission.id && present->second.source_id == planned->second.source_id;
    });
    keep_effective_settings(options, target, plan);
    if (!options.topics.empty()) plan.settings = {};
    for (auto& [name, topic] : plan.topics) {
        complete_settings(options, plan.name, topic);
        drop_compaction(options, name, topic, target, plan);
    }
    MOLDAU_CO_CHECK(co_await choose_steps(session, target, plan));
    MOLDAU_CO_CHECK(co_await plan_schemas(context, options, plan));
    add_topic_notes(options, target, plan);
    co_return plan;
}

}  // namespace moldau::backup
