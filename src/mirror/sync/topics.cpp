// The part of a round that creates copies, and keeps their partitions, settings and leader epochs up to date.

#include <algorithm>
#include <span>

#include <moldau/base/log.h>
#include <moldau/client/admin/topics.h>
#include <moldau/config/config_def.h>
#include <moldau/protocol/messages/create_topics.h>

#include "source_offsets.h"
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

/// A topic of the source, and the one of the same name here.
struct Pair {
    std::string name;
    const client::TopicInfo& source;
    metadata::TopicPtr own;
    metadata::MirrorTopic mirror;
};

class TopicRound {
 public:
    explicit TopicRound(Round& round)
        : round_(round),
          has_taken_over_(!round.is_defining && round.has_own_topic() && !round.has_topic_in(metadata::is_copy)) {}

    Task<Outcome<>> run() {
        std::vector<Pair> pairs;
        std::vector<std::string> names;
        for (const auto& [name, info] : round_.source.cluster().topics) {
            if (info.error != ErrorCode::none || info.partitions.empty()) continue;
            Pair pair{name, info, round_.image->find_topic(std::string_view(name)),
                      metadata::mirror_topic_of(*round_.image, name)};
            if (!needs_work(pair)) continue;
            names.push_back(name);
            pairs.push_back(std::move(pair));
        }
        CLI_CO_TRY(settings, co_await ask_settings(round_.source, std::move(names)));
        for (const Pair& pair : pairs) {
            const Outcome<SourceSettings>& of_topic = settings.at(pair.name);
            if (of_topic) {
                plan(pair, *of_topic);
            } else {
                round_.report(round_problems::topic, pair.name, of_topic.error().message);
            }
        }
        CLI_CO_CHECK(co_await create_topics());
        CLI_CO_CHECK(co_await alter_topics());
        co_return co_await watch_promoted();
    }

 private:
    bool is_ours(const Pair& pair) const { return pair.mirror.mirror == round_.mirror; }

    bool needs_work(const Pair& pair) const {
        if (!is_ours(pair) || pair.mirror.state == MirrorState::none) return round_.selection.has_topic(pair.name);
        if (pair.mirror.state == MirrorState::frozen) return false;
        if (is_copy(pair.mirror.state) && !pair.mirror.source_epoch) return true;
        if (!obstacle_at_source(&pair.source, pair.mirror).empty() || pair.mirror.state == MirrorState::paused)
            return false;
        return round_.is_full || pair.mirror.state == MirrorState::promoted || needs_raise(pair) ||
               pair.source.partitions.size() > pair.own->partitions.size();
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
        } else if (is_ours(pair) && pair.mirror.state == MirrorState::promoted) {
            promoted_.push_back(pair.name);
        } else {
            round_.report(
                round_problems::conflict, pair.name,
                theirs.source_id == pair.own->id
                    ? "the source has promoted its copy of this topic; 'moldau mirror attach' follows it"
                    : "this cluster has another topic of that name; delete it, or exclude it from the mirror");
        }
    }

    void plan_creation(const Pair& pair, const SourceSettings& settings) {
        SettingChanges changes = changes_of_settings(settings, {}, round_.selection);
        changes[std::string(mirror_keys::name)] = round_.mirror;
        changes[std::string(mirror_keys::state)] = name_of(MirrorState::mirroring);
        changes[std::string(mirror_keys::source_id)] = pair.source.id.to_string();
        changes[std::string(mirror_keys::source_epoch)] = fmt::to_string(last_epoch_of(pair.source));
        if (creations_.empty() || new_partitions_ + pair.source.partitions.size() > partitions_per_creation) {
            creations_.emplace_back().timeout_ms =
                static_cast<std::int32_t>(source_timeout / std::chrono::milliseconds(1));
            new_partitions_ = 0;
        }
        new_partitions_ += pair.source.partitions.size();
        auto& topic = creations_.back().topics.emplace_back();
        topic.name = pair.name;
        topic.num_partitions = static_cast<std::int32_t>(pair.source.partitions.size());
        topic.replication_factor = -1;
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
        SettingChanges changes = changes_of_settings(
            settings, round_.image->configs_of({metadata::ResourceType::topic, pair.name}), round_.selection);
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

    Task<Outcome<>> create_topics() {
        for (const protocol::CreateTopicsRequest& request : creations_) {
            CLI_CO_TRY(answer, co_await round_.local.call(request));
            for (const auto& topic : answer->topics) {
                if (topic.error_code == ErrorCode::none) {
                    log::info("mirror {}: created topic {}", round_.mirror, topic.name);
                } else if (topic.error_code != ErrorCode::topic_already_exists) {
                    round_.report(round_problems::topic, topic.name.str(),
                                  "it cannot be created: " + client::reason_of(topic.error_code, topic.error_message));
                }
            }
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> alter_topics() {
        CLI_CO_TRY(failures, co_await client::change_mirror_topics(round_.local, std::move(changes_)));
        for (const auto& [name, failure] : failures)
            round_.report(failure.retriable ? round_problems::incomplete : round_problems::topic, name,
                          failure.message);
        for (const auto& [name, count] : growths_)
            if (const Outcome<> added = co_await client::add_partitions(round_.local, name, count, false); !added)
                round_.report(round_problems::topic, name, added.error().message);
        co_return Outcome<>();
    }

    Task<Outcome<>> watch_promoted() {
        CLI_CO_TRY(ends, co_await ask_log_ends(round_.source, promoted_));
        for (const auto& [name, source_ends] : ends) {
            const auto own = round_.overview.topics.find(name);
            if (own == round_.overview.topics.end()) continue;
            std::int64_t missing = 0;
            for (std::size_t i = 0; i < std::min(source_ends.size(), own->second.partitions.size()); ++i)
                if (const auto& partition = own->second.partitions[i]; partition && partition->own_start != no_offset)
                    missing += std::max<std::int64_t>(source_ends[i] - partition->own_start, 0);
            if (missing > 0)
                round_.report(
                    round_problems::source_ahead, name,
                    fmt::format("the source has {} records that were not copied before the promotion", missing));
        }
        co_return Outcome<>();
    }

    Round& round_;
    /// A source that returns after a failover must not bring back topics that were deleted here.
    const bool has_taken_over_;
    std::vector<protocol::CreateTopicsRequest> creations_;
    std::size_t new_partitions_ = 0;  ///< in the last of them
    std::vector<client::MirrorTopicChange> changes_;
    std::vector<std::pair<std::string, std::int32_t>> growths_;
    std::vector<std::string> promoted_;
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
    for (std::span<const std::string> rest = topics; !rest.empty();) {
        const auto part = rest.first(std::min(rest.size(), topics_per_request));
        rest = rest.subspan(part.size());
        for (const std::string& name : part)
            settings[name] = client::failed(client::FailureKind::other, "the source does not describe its settings");
        const auto request =
            client::configs_request(client::ConfigEntity::Kind::topic, {part.begin(), part.end()}, keys);
        CLI_CO_TRY(answer, co_await source.call(request));
        for (const auto& result : answer->results) settings[result.resource_name.str()] = settings_in(result);
    }
    co_return settings;
}

Task<Outcome<>> synchronize_topics(Round& round) {
    TopicRound topics(round);
    co_return co_await topics.run();
}

}  // namespace moldau::mirror
