#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/declared/reset_losses.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/enforced_settings.h>

namespace moldau::declared {

using namespace client;

namespace {

using metadata::ConfigMap;
using metadata::ConfigView;
using runtime::Task;

constexpr std::string_view backup_records_key = "moldau.remote.backup.records";
constexpr std::string_view delete_delay_key = "moldau.remote.delete.delay.ms";

/// The settings of brokers that decide which records stay.
constexpr auto keeping_broker_keys = std::to_array<std::string_view>(
    {"log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms", "log.cleanup.policy",
     "log.retention.bytes", "log.retention.hours", "log.retention.minutes", "log.retention.ms", backup_records_key,
     delete_delay_key});
constexpr auto keeping_topic_keys =
    std::to_array<std::string_view>({"cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms",
                                     "remote.storage.enable", "retention.bytes", "retention.ms", backup_records_key});

/// Returns the settings that `change` resets, and that decide which records stay.
std::vector<std::string> risky_resets(const SettingsChange& change) {
    std::vector<std::string> keys;
    for (const std::string& key : change.removed)
        if ((change.entity.kind == ConfigEntity::Kind::topic && std::ranges::contains(keeping_topic_keys, key)) ||
            (change.entity.kind == ConfigEntity::Kind::broker && std::ranges::contains(keeping_broker_keys, key)))
            keys.push_back(key);
    return keys;
}

enum class Stage : std::uint8_t { present, with_declared_values, with_resets };
constexpr std::array stages{Stage::present, Stage::with_declared_values, Stage::with_resets};

ConfigMap settings_at(Stage stage, ConfigMap settings, const SettingsChange& change) {
    if (stage == Stage::present) return settings;
    for (const auto& [key, setting] : change.set) settings.set(key, setting.value.value_or(""));
    if (stage == Stage::with_resets)
        for (const std::string& key : change.removed) settings.erase(key);
    return settings;
}

/// The settings of one broker, by their source.
struct BrokerDefaults {
    NodeId id;
    Properties file{};
    ConfigMap own{};
    ConfigMap cluster{};
};

Task<Outcome<BrokerDefaults>> fetch_broker_defaults(Session& session, NodeId id) {
    const ConfigEntity entity{ConfigEntity::Kind::broker, fmt::to_string(id)};
    auto request =
        configs_request(entity.kind, {entity.name}, {keeping_broker_keys.begin(), keeping_broker_keys.end()});
    request.include_synonyms = true;
    MOLDAU_CO_TRY(response, co_await session.call(request, {.node = id}));
    BrokerDefaults defaults{id};
    for (const auto& result : response->results) {
        MOLDAU_CO_CHECK(check_error(result.error_code, name_of(entity), result.error_message));
        for (const auto& config : result.configs) {
            for (const auto& synonym : config.synonyms) {
                if (!synonym.value) continue;
                using enum metadata::ConfigSource;
                const auto source = static_cast<metadata::ConfigSource>(synonym.source);
                if (source == static_broker) defaults.file[synonym.name.str()] = synonym.value->str();
                if (source == dynamic_broker) defaults.own.set(synonym.name.str(), synonym.value->str());
                if (source == dynamic_default_broker) defaults.cluster.set(synonym.name.str(), synonym.value->str());
            }
        }
    }
    co_return defaults;
}

/// The settings in force for one topic at one broker.
struct Keeping {
    metadata::TopicConfig log{};
    bool is_backed_up = false;
    std::int64_t delete_delay_ms = 0;
};

std::string loss_between(const Keeping& before, const Keeping& after) {
    if (std::string loss = metadata::find_loss("", before.log, after.log); !loss.empty()) return loss;
    if (before.is_backed_up && !after.is_backed_up) return "backups would no longer hold the records";
    if (after.delete_delay_ms < before.delete_delay_ms) return "the store would drop deleted records earlier";
    return "";
}

/// Returns how a topic with the settings `own` loses records at the broker; an empty text if it loses none by a reset.
std::string loss_by_reset(const BrokerDefaults& broker, const SettingsChange& of_cluster, const ConfigMap& own,
                          const SettingsChange& of_topic) {
    std::vector<Keeping> keeping;
    for (const Stage stage : stages) {
        metadata::Image image;
        image.configs.set({metadata::ResourceType::broker, ""}, settings_at(stage, broker.cluster, of_cluster));
        image.configs.set({metadata::ResourceType::broker, fmt::to_string(broker.id)}, broker.own);
        const ConfigView view(image, broker.id, broker.file);
        const ConfigMap settings = settings_at(stage, own, of_topic);
        keeping.push_back({view.topic(settings),
                           metadata::parse_boolean(view.topic_value(settings, backup_records_key).value_or("")),
                           metadata::parse_integer(view.broker_value(delete_delay_key).value_or("0"))});
    }
    if (loss_between(keeping[1], keeping[2]).empty()) return "";
    return loss_between(keeping[0], keeping[2]);
}

/// Returns the own settings of the topics that `change` concerns. For the cluster these are imagined topics with each
/// policy, because the user may not see the real ones.
std::vector<ConfigMap> concerned_topics(const ClusterState& present, const SettingsChange& change) {
    std::vector<ConfigMap> topics(1);
    if (change.entity.kind == ConfigEntity::Kind::topic) {
        for (const auto& [key, setting] : present.topics->at(change.entity.name).config)
            if (setting.value) topics.front().set(key, *setting.value);
    } else {
        for (const char* policy : {"delete", "compact"}) topics.emplace_back().set("cleanup.policy", policy);
    }
    return topics;
}

std::string first_loss(const std::vector<BrokerDefaults>& brokers, const ClusterState& present,
                       const SettingsChange& of_cluster, const SettingsChange& change) {
    const SettingsChange unchanged{};
    const SettingsChange& of_topic = change.entity.kind == ConfigEntity::Kind::topic ? change : unchanged;
    for (const ConfigMap& own : concerned_topics(present, change))
        for (const BrokerDefaults& broker : brokers)
            if (std::string loss = loss_by_reset(broker, of_cluster, own, of_topic); !loss.empty()) return loss;
    return "";
}

Task<Outcome<std::vector<BrokerDefaults>>> fetch_all_defaults(Session& session) {
    MOLDAU_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    const auto running = session.cluster().brokers;
    std::vector<BrokerDefaults> brokers;
    for (const auto& [id, broker] : running) {
        MOLDAU_CO_TRY(defaults, co_await fetch_broker_defaults(session, id));
        brokers.push_back(std::move(defaults));
    }
    if (brokers.empty()) co_return failed(FailureKind::other, "no broker is active");
    co_return brokers;
}

}  // namespace

Task<Outcome<std::vector<std::string>>> find_reset_losses(Session& session, const ClusterState& present,
                                                          const BrokerChanges& changes) {
    std::vector<std::string> losses;
    if (std::ranges::all_of(changes.settings, [](const auto& each) { return risky_resets(each).empty(); }))
        co_return losses;
    const Outcome<std::vector<BrokerDefaults>> brokers = co_await fetch_all_defaults(session);
    if (!brokers && brokers.error().code != FailureKind::denied) co_return std::unexpected(brokers.error());
    SettingsChange of_cluster{};
    for (const SettingsChange& change : changes.settings)
        if (change.entity.kind == ConfigEntity::Kind::broker) of_cluster = change;
    for (const SettingsChange& change : changes.settings) {
        const std::vector<std::string> keys = risky_resets(change);
        if (keys.empty()) continue;
        const std::string loss = brokers ? first_loss(*brokers, present, of_cluster, change)
                                         : "records may be lost; checking that needs DescribeConfigs on the cluster";
        if (loss.empty()) continue;
        const bool is_topic = change.entity.kind == ConfigEntity::Kind::topic;
        losses.push_back(fmt::format("--prune resets {} of {}, and then {}", fmt::join(keys, ", "),
                                     is_topic ? "topic " + change.entity.name : "the cluster", loss));
    }
    co_return losses;
}

}  // namespace moldau::declared
