// The part of a round that creates copies, and keeps their partitions, settings and leader epochs up to date.

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/topics.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/create_topics.h>

#include "sync/round.h"

namespace moldau::mirror {

using metadata::MirrorState;
using protocol::ErrorCode;
using runtime::Task;
namespace mirror_keys = metadata::mirror_keys;
namespace round_problems = client::round_problems;

namespace {

constexpr std::size_t topics_per_request = 200;
/// The controller creates at most 10,000 partitions for one request.
constexpr std::size_t partitions_per_creation = 2000;
constexpr std::int8_t topic_as_source_of_setting = 1;

LeaderEpoch last_epoch_of(const client::TopicInfo& topic) {
    LeaderEpoch last{0};
    for (const auto& [index, partition] : topic.partitions) last = std::max(last, partition.leader_epoch);
    return last;
}

std::pair<LeaderEpoch, LeaderEpoch> epoch_range_of(const metadata::Topic& topic) {
    std::pair range(LeaderEpoch(INT32_MAX), LeaderEpoch(0));
    for (const auto& [index, partition] : topic.partitions)
        range = {std::min(range.first, partition.leader_epoch), std::max(range.second, partition.leader_epoch)};
    return range;
}

/// Moves add replicas for a while, so the smallest number counts.
std::size_t replicas_of(const auto& topic) {
    std::size_t fewest = SIZE_MAX;
    for (const auto& [index, partition] : topic.partitions) fewest = std::min(fewest, partition.replicas.size());
    return fewest;
}

/// A topic of the source, and the one of the same name here.
struct Pair {
    std::string name;
    const client::TopicInfo& source;
    metadata::TopicPtr own;
    metadata::MirrorTopic mirror;
};

class TopicRound {
 public:
    explicit TopicRound(Round& round) : round_(round) {}

    Task<Outcome<>> run() {
        std::vector<Pair> pairs;
        std::vector<std::string> names;
        for (const auto& [name, info] : round_.source.cluster().topics) {
            if (info.error != ErrorCode::none || info.partitions.empty()) continue;
            Pair pair{name, info, round_.image->find_topic(std::string_view(name)),
                      metadata::mirror_topic_of(*round_.image, name)};
            if (pair.own && is_ours(pair) && is_copy(pair.mirror.state)) note_replicas(name, replicas_of(*pair.own));
            if (!needs_work(pair)) continue;
            names.push_back(name);
            pairs.push_back(std::move(pair));
        }
        MOLDAU_CO_TRY(settings, co_await ask_settings(round_.source, std::move(names)));
        for (const Pair& pair : pairs) {
            const Outcome<SourceSettings>& of_topic = settings.at(pair.name);
            if (of_topic) {
                plan(pair, *of_topic);
            } else {
                round_.report(round_problems::topic, pair.name, of_topic.error().message);
            }
        }
        MOLDAU_CO_CHECK(co_await create_topics());
        warn_of_few_replicas();
        co_return co_await alter_topics();
    }

 private:
    bool is_ours(const Pair& pair) const { return pair.mirror.mirror == round_.mirror; }

    bool needs_work(const Pair& pair) const {
        if (!is_ours(pair) || pair.mirror.state == MirrorState::none) return round_.selection.has_topic(pair.name);
        if (pair.mirror.state == MirrorState::frozen) return false;
        if (is_copy(pair.mirror.state) && !pair.mirror.source_epoch) return true;
        if (pair.mirror.state == MirrorState::promoted)
            return round_.selection.has_topic(pair.name) || obstacle_at_source(&pair.source, pair.mirror).empty();
        if (!obstacle_at_source(&pair.source, pair.mirror).empty() || pair.mirror.state == MirrorState::paused)
            return false;
        return round_.kind.is_full || needs_raise(pair) || pair.source.partitions.size() > pair.own->partitions.size();
    }

    static bool needs_raise(const Pair& pair) { return last_epoch_of(pair.source) >= epoch_range_of(*pair.own).first; }

    void plan(const Pair& pair, const SourceSettings& settings) {
        const metadata::MirrorTopic theirs = mirror_topic_in(settings);
        const bool is_own_copy = is_ours(pair) && is_copy(pair.mirror.state);
        // Two copies of each other would raise their leader epochs for ever.
        if (is_copy(theirs.state)) {
            if (is_own_copy) round_.report(round_problems::topic, pair.name, "the source's topic is a copy too");
        } else if (is_own_copy) {
            plan_changes(pair, settings, theirs);
        } else if (!pair.own && has_taken_over_) {
            round_.report(round_problems::topic, pair.name,
                          "it is not copied, because all other topics are promoted; 'moldau mirror alter' copies it");
        } else if (!pair.own) {
            plan_creation(pair, settings);
        } else if (is_ours(pair) && pair.mirror.state == MirrorState::promoted &&
                   (obstacle_at_source(&pair.source, pair.mirror).empty() || theirs.source_id == pair.own->id)) {
            round_.promoted_topics.insert(pair.name);
        } else if (pair.name != metadata::registry_topic || theirs.source_id == pair.own->id) {
            // The schemas of an unrelated registry are added to this cluster's.
            round_.report(round_problems::conflict, pair.name,
                          theirs.source_id == pair.own->id
                              ? "the source has promoted its copy of this topic; run 'moldau mirror attach' to mirror "
                                "that topic back to this cluster"
                              : "this cluster has another topic of that name. Exclude it from the mirror, or delete it "
                                "here if nobody needs its records");
        }
    }

    void plan_creation(const Pair& pair, const SourceSettings& settings) {
        SettingChanges changes = changes_of_settings(settings, {}, round_.selection);
        copy_protection(settings, {}, changes);
        changes[std::string(mirror_keys::name)] = round_.mirror;
        changes[std::string(mirror_keys::state)] = name_of(MirrorState::mirroring);
        changes[std::string(mirror_keys::source_id)] = pair.source.id.to_string();
        changes[std::string(mirror_keys::source_epoch)] = fmt::to_string(last_epoch_of(pair.source));
        if (retention_in(settings).compacts)
            changes[std::string(mirror_keys::current_at)] = fmt::to_string(round_.now());
        if (creations_.empty() || new_partitions_ + pair.source.partitions.size() > partitions_per_creation) {
            creations_.emplace_back().timeout_ms =
                static_cast<std::int32_t>(source_timeout / std::chrono::milliseconds(1));
            new_partitions_ = 0;
        }
        new_partitions_ += pair.source.partitions.size();
        auto& topic = creations_.back().topics.emplace_back();
        topic.name = pair.name;
        topic.num_partitions = static_cast<std::int32_t>(pair.source.partitions.size());
        topic.replication_factor =
            static_cast<std::int16_t>(std::min(replicas_of(pair.source), round_.image->brokers.size()));
        for (const auto& [key, value] : changes) topic.configs.push_back({key, value});
    }

    void plan_changes(const Pair& pair, const SourceSettings& settings, const metadata::MirrorTopic& theirs) {
        const LeaderEpoch source_epoch = last_epoch_of(pair.source);
        const bool is_attached = !pair.mirror.source_epoch;
        if (is_attached) {
            std::string obstacle = obstacle_to_attachment({pair.own->id, pair.mirror, epoch_range_of(*pair.own).second},
                                                          {pair.source.id, theirs, source_epoch});
            if (!obstacle.empty()) return round_.report(round_problems::topic, pair.name, std::move(obstacle));
        }
        const metadata::ConfigMap& own = round_.image->configs_of({metadata::ResourceType::topic, pair.name});
        SettingChanges changes = changes_of_settings(settings, own, round_.selection);
        const Retention retention = round_.source_retentions[pair.name] = retention_in(settings);
        if (is_attached || may_have_own_records(pair)) postpone_deletions(pair, retention, changes);
        if (metadata::is_protected(*round_.image, pair.name)) withhold_deletions(pair, own, changes);
        SettingChanges checks = plan_inheritance(pair, changes, own);
        copy_protection(settings, own, changes);
        if (is_attached) checks[std::string(mirror_keys::resets_groups)] = "true";
        if (!retention.compacts) {
            checks.merge(watch_former_compaction(pair, theirs));
        } else if (const auto time = watch_tombstones(pair, theirs, retention)) {
            checks[std::string(mirror_keys::current_at)] = fmt::to_string(*time);
        }
        changes.merge(checks);
        if (is_attached) {
            changes[std::string(mirror_keys::source_id)] = pair.source.id.to_string();
            round_.attached_topics.push_back(pair.name);
        }
        if (is_attached || needs_raise(pair))
            changes[std::string(mirror_keys::source_epoch)] = fmt::to_string(source_epoch);
        if (!changes.empty())
            changes_.push_back({pair.name, pair.mirror.state, std::move(changes), pair.own->partitions.size()});
        if (pair.source.partitions.size() > pair.own->partitions.size())
            growths_.emplace_back(pair.name, static_cast<std::int32_t>(pair.source.partitions.size()));
    }

    /// A mirror never removes the protection, and respects a value that the operator has set here.
    void copy_protection(const SourceSettings& source, const metadata::ConfigMap& own, SettingChanges& changes) const {
        const std::string key(metadata::protected_key);
        const auto theirs = source.find(key);
        if (theirs != source.end() && theirs->second.value == "true" && own.find(key) == nullptr &&
            !metadata::find_kafka_node(*round_.image))
            changes[key] = "true";
    }

    /// Returns whether some records here may exist nowhere else.
    bool may_have_own_records(const Pair& pair) const {
        const auto topic = round_.overview.topics.find(pair.name);
        const auto agrees = [](const auto& each) { return each && each->phase == protocol::MirrorPhase::copying; };
        return topic == round_.overview.topics.end() || !std::ranges::all_of(topic->second.partitions, agrees);
    }

    /// The source's retention or compaction would remove diverged records before a restore has saved them.
    void postpone_deletions(const Pair& pair, const Retention& theirs, SettingChanges& changes) {
        // A topic that has been compacted must be so at its truncation, which then copies the older values again.
        if (pair.mirror.current_at > Timestamp(0) && !theirs.deletes) return;
        const auto value_of = [&](std::string_view key) { return round_.config.topic_value(pair.name, key); };
        if (!theirs.removes_more_than(Retention::of(value_of))) return;
        const std::size_t postponed = std::erase_if(changes, [&](const auto& change) {
            const auto& [key, value] = change;
            return (key == "cleanup.policy" || key.starts_with("retention.")) && value != value_of(key);
        });
        if (postponed > 0)
            round_.report(round_problems::incomplete, pair.name,
                          "it takes the source's retention and compaction once all partitions are being copied");
    }

    /// A protected topic takes no setting of its source with which it would keep fewer records.
    void withhold_deletions(const Pair& pair, const metadata::ConfigMap& own, SettingChanges& changes) {
        metadata::ConfigMap after = own;
        for (const auto& [key, value] : changes) {
            if (value) {
                after.set(key, *value);
            } else {
                after.erase(key);
            }
        }
        const std::string loss = metadata::find_loss(pair.name, round_.config.topic(own), round_.config.topic(after));
        if (loss.empty()) return;
        std::erase_if(changes, [](const auto& change) {
            const std::string& key = change.first;
            return key == "cleanup.policy" || key.contains("retention.") || key.ends_with(".compaction.lag.ms");
        });
        round_.report(round_problems::topic, pair.name,
                      fmt::format("it is protected here, and with the source's settings {}. To take them, set "
                                  "moldau.protected=false here",
                                  loss));
    }

    SettingChanges plan_inheritance(const Pair& pair, const SettingChanges& changes,
                                    const metadata::ConfigMap& own) const {
        Defaults defaults;
        if (!pair.mirror.source_epoch)
            defaults = [this](std::string_view key) { return round_.config.topic_value(metadata::ConfigMap(), key); };
        std::vector<std::string> keys = inherited_settings(pair.mirror.inherited, changes, own, defaults);
        // An excluded setting is the operator's from then on.
        std::erase_if(keys, [this](const std::string& key) { return !round_.selection.has_setting(key); });
        if (keys == pair.mirror.inherited) return {};
        const auto text = keys.empty() ? std::nullopt : std::optional(fmt::to_string(fmt::join(keys, ",")));
        return {{std::string(mirror_keys::inherited), text}};
    }

    /// Returns the lag of the slowest partition, if it is known.
    std::optional<std::int64_t> lag_ms_of(const std::string& name) const {
        const auto topic = round_.overview.topics.find(name);
        const auto is_known = [](const auto& partition) { return partition && partition->has_caught_up; };
        if (topic == round_.overview.topics.end() || !std::ranges::all_of(topic->second.partitions, is_known))
            return std::nullopt;
        return topic->second.lag_ms();
    }

    /// Reports a compacted topic that may have missed deletions. Returns the time to record as `current_at`, if any.
    std::optional<Timestamp> watch_tombstones(const Pair& pair, const metadata::MirrorTopic& theirs,
                                              const Retention& retention) {
        const bool is_attached = !pair.mirror.source_epoch;
        std::optional<Timestamp> known = pair.mirror.current_at;
        // The source's later records were written after one of the clusters had last caught up with the other.
        if (is_attached) known = std::max(known, theirs.current_at).value_or(Timestamp(0));
        if (const auto equal = round_.verdicts.equal_at.find(pair.own->id); equal != round_.verdicts.equal_at.end())
            known = std::max(known, std::optional(equal->second));
        const Currency currency = judge_currency(known, round_.now(), retention.tombstone_ms,
                                                 is_attached ? std::nullopt : lag_ms_of(pair.name));
        if (currency.kind != Currency::Kind::current && !round_.verdicts.differences.contains(pair.own->id))
            round_.report(
                currency.kind == Currency::Kind::unverified ? round_problems::unverified : round_problems::unwatched,
                pair.name,
                "it may have been behind the source for longer than delete.retention.ms, and may serve deleted keys; "
                "'moldau mirror verify' compares its records");
        if (currency.new_time) return currency.new_time;
        return known == pair.mirror.current_at ? std::nullopt : known;
    }

    /// Reports a topic that one side has compacted although the source no longer does, until its records are compared.
    SettingChanges watch_former_compaction(const Pair& pair, const metadata::MirrorTopic& theirs) {
        const std::string key(mirror_keys::current_at);
        const bool is_attached = !pair.mirror.source_epoch;
        if (!pair.mirror.current_at && !(is_attached && theirs.current_at)) return {};
        const auto equal = round_.verdicts.equal_at.find(pair.own->id);
        if (!is_attached && equal != round_.verdicts.equal_at.end() && equal->second >= pair.mirror.current_at)
            return {{key, std::nullopt}};
        if (!round_.verdicts.differences.contains(pair.own->id))
            round_.report(round_problems::unverified, pair.name,
                          "one cluster has compacted it for a while; 'moldau mirror verify' compares its records");
        return is_attached ? SettingChanges{{key, "0"}} : SettingChanges();
    }

    void note_replicas(const std::string& name, std::size_t here) {
        const client::TopicInfo* source = round_.source.topic(name);
        if (source != nullptr && here < replicas_of(*source))
            few_replicas_.push_back(fmt::format("'{}' with {} instead of {}", name, here, replicas_of(*source)));
    }

    void warn_of_few_replicas() {
        if (few_replicas_.empty()) return;
        round_.report(round_problems::replicas, "",
                      fmt::format("{} fewer replicas than at the source, such as {}; see "
                                  "'moldau topic alter --replication-factor'",
                                  counted(few_replicas_.size(), "topic has", "topics have"), few_replicas_.front()));
    }

    /// Only a trial shows the controller's default. One of 0.6 gives a single replica if nothing is set.
    Task<Outcome<bool>> has_default_replicas() {
        for (const metadata::DescribedConfig& config : round_.config.describe_broker())
            if (config.name == "default.replication.factor" && config.source != metadata::ConfigSource::default_value)
                co_return true;
        protocol::CreateTopicsRequest trial = creations_.front();
        trial.validate_only = true;
        for (auto& topic : trial.topics) topic.replication_factor = -1;
        MOLDAU_CO_TRY(answer, co_await round_.local.call(trial));
        co_return std::ranges::any_of(answer->topics, [](const auto& topic) { return topic.replication_factor > 1; });
    }

    Task<Outcome<>> create_topics() {
        if (creations_.empty()) co_return Outcome<>();
        MOLDAU_CO_TRY(has_default, co_await has_default_replicas());
        for (protocol::CreateTopicsRequest& request : creations_) {
            for (auto& topic : request.topics)
                if (has_default) topic.replication_factor = -1;
            MOLDAU_CO_TRY(answer, co_await round_.local.call(request));
            for (const auto& topic : answer->topics) {
                if (topic.error_code == ErrorCode::none) {
                    log::info("mirror {}: created topic {}", round_.mirror, topic.name);
                    note_replicas(topic.name.str(), static_cast<std::size_t>(topic.replication_factor));
                } else if (topic.error_code != ErrorCode::topic_already_exists) {
                    round_.report(round_problems::topic, topic.name.str(),
                                  "it cannot be created: " + client::reason_of(topic.error_code, topic.error_message));
                }
            }
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> alter_topics() {
        MOLDAU_CO_TRY(failures, co_await client::change_mirror_topics(round_.local, std::move(changes_)));
        for (const auto& [name, failure] : failures)
            round_.report(failure.retriable ? round_problems::incomplete : round_problems::topic, name,
                          failure.message);
        for (const auto& [name, count] : growths_)
            if (const Outcome<> added = co_await client::add_partitions(round_.local, name, count, false); !added)
                round_.report(round_problems::topic, name, added.error().message);
        co_return Outcome<>();
    }

    Round& round_;
    const bool has_taken_over_ = round_.has_taken_over();
    std::vector<protocol::CreateTopicsRequest> creations_;
    std::size_t new_partitions_ = 0;  ///< in the last of them
    std::vector<client::MirrorTopicChange> changes_;
    std::vector<std::pair<std::string, std::int32_t>> growths_;
    std::vector<std::string> few_replicas_;
};

Outcome<SourceSettings> settings_in(const protocol::DescribeConfigsResponse::DescribeConfigsResult& result) {
    if (result.error_code == ErrorCode::topic_authorization_failed)
        return client::failed(client::FailureKind::denied,
                              "the mirror's user lacks DescribeConfigs on it at the source");
    if (result.error_code != ErrorCode::none)
        return std::unexpected(
            client::failure_of(result.error_code, "its settings at the source", result.error_message));
    SourceSettings settings;
    for (const auto& config : result.configs)
        if (config.value)
            settings[config.name.str()] = {config.value->str(), config.config_source == topic_as_source_of_setting};
    return settings;
}

}  // namespace

Task<Outcome<std::map<std::string, Outcome<SourceSettings>>>> ask_settings(client::Session& source,
                                                                           std::vector<std::string> topics) {
    // A Moldau broker shows the keys of mirrors only if they are named.
    std::vector<std::string_view> keys;
    for (const metadata::ConfigDef& def : metadata::topic_configs()) keys.push_back(def.name);
    std::map<std::string, Outcome<SourceSettings>> settings;
    for (const auto part : std::views::chunk(topics, topics_per_request)) {
        for (const std::string& name : part)
            settings[name] = client::failed(client::FailureKind::other, "the source does not describe its settings");
        const auto request =
            client::configs_request(client::ConfigEntity::Kind::topic, {part.begin(), part.end()}, keys);
        MOLDAU_CO_TRY(answer, co_await source.call(request));
        for (const auto& result : answer->results) settings[result.resource_name.str()] = settings_in(result);
    }
    co_return settings;
}

Task<Outcome<>> synchronize_topics(Round& round) {
    TopicRound topics(round);
    co_return co_await topics.run();
}

}  // namespace moldau::mirror
