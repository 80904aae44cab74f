#include <algorithm>
#include <ranges>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/users.h>
#include <moldau/declared/present_state.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/messages/list_config_resources.h>

namespace moldau::declared {

using namespace client;

namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::size_t entities_per_request = 500;

/// Returns the settings that are set on the entities themselves.
Task<Outcome<std::map<std::string, SettingStates>>> fetch_own_settings(Session& session, ConfigEntity::Kind kind,
                                                                       std::vector<std::string> names) {
    // As DescribeConfigs numbers the sources.
    const std::int8_t own_source = kind == ConfigEntity::Kind::topic ? 1 : kind == ConfigEntity::Kind::group ? 8 : 3;
    std::map<std::string, SettingStates> settings;
    for (const auto batch : std::views::chunk(names, entities_per_request)) {
        const auto request = configs_request(kind, {batch.begin(), batch.end()}, {});
        MOLDAU_CO_TRY(response, co_await session.call(request));
        for (const auto& result : response->results) {
            const std::string name = result.resource_name.str();
            // The topic was deleted meanwhile.
            if (result.error_code == ErrorCode::unknown_topic_or_partition) continue;
            MOLDAU_CO_CHECK(check_error(result.error_code, name_of(ConfigEntity{kind, name}), result.error_message));
            for (const auto& config : result.configs)
                if (config.config_source == own_source)
                    settings[name][config.name.str()] = {config.value ? std::optional(config.value->str())
                                                                      : std::nullopt};
        }
    }
    co_return settings;
}

Task<Outcome<>> fetch_cluster_settings(Session& session, ClusterState& state) {
    MOLDAU_CO_TRY(settings,
                  co_await fetch_own_settings(session, ConfigEntity::Kind::broker, std::vector<std::string>(1)));
    state.config = std::move(settings[""]);
    co_return Outcome<>();
}

/// Returns the number of replicas that most partitions have once their moves have ended.
std::int32_t usual_replicas(const std::string& name, const TopicInfo& topic, const Moves& moves) {
    std::map<std::size_t, std::size_t> partitions_by_replicas;
    for (const auto& [index, partition] : topic.partitions) {
        const auto move = moves.find({name, index});
        ++partitions_by_replicas[move == moves.end() ? partition.replicas.size() : move->second.to.size()];
    }
    const auto most =
        std::ranges::max_element(partitions_by_replicas, {}, [](const auto& each) { return each.second; });
    return static_cast<std::int32_t>(most->first);
}

/// Returns whether the result names the mirror of a read-only topic.
bool note_mirror(const protocol::DescribeConfigsResponse::DescribeConfigsResult& result, TopicState& topic) {
    metadata::ConfigMap settings;
    for (const auto& config : result.configs) {
        if (config.value) settings.set(config.name.str(), config.value->str());
        if (config.read_only && !topic.mirror.empty()) topic.mirrored_settings.insert(config.name.str());
    }
    const metadata::MirrorTopic mirrored = metadata::mirror_topic_of(settings);
    if (!is_read_only(mirrored.state) || mirrored.state == metadata::MirrorState::adopting) return false;
    topic.mirror = mirrored.mirror;
    return true;
}

/// Brokers show the settings of mirrors only if they are named. A topic that the user may not describe counts as an
/// ordinary one.
Task<Outcome<>> mark_mirrored_topics(Session& session, std::map<std::string, TopicState>& topics) {
    namespace mirror_keys = metadata::mirror_keys;
    std::vector<std::string> names = keys_of(topics);
    for (const bool reads_all_keys : {false, true}) {
        std::vector<std::string_view> keys;
        if (!reads_all_keys) keys = {mirror_keys::name, mirror_keys::state};
        const std::vector<std::string> asked = std::exchange(names, {});
        for (const auto batch : std::views::chunk(asked, entities_per_request)) {
            const auto request = configs_request(ConfigEntity::Kind::topic, {batch.begin(), batch.end()}, keys);
            MOLDAU_CO_TRY(response, co_await session.call(request));
            for (const auto& result : response->results)
                if (const auto topic = topics.find(result.resource_name.str());
                    topic != topics.end() && note_mirror(result, topic->second))
                    names.push_back(topic->first);
        }
    }
    co_return Outcome<>();
}

/// `described`: the topics whose settings are needed; null for all.
Task<Outcome<>> fetch_topic_states(Session& session, const std::map<std::string, TopicState>* described,
                                   ClusterState& state) {
    // A user who manages only some topics may lack the right to list moves.
    const Outcome<Moves> running = co_await fetch_running_moves(session);
    if (!running && running.error().code != FailureKind::denied) co_return std::unexpected(running.error());
    const Moves moves = running.value_or(Moves());
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    auto& topics = state.topics.emplace();
    std::vector<std::string> names;
    for (const auto& [name, topic] : session.cluster().topics) {
        if (is_cluster_topic(name) || topic.error == ErrorCode::unknown_topic_or_partition) continue;
        if (topic.partitions.empty())
            co_return std::unexpected(failure_of(topic.error, fmt::format("topic '{}'", name)));
        topics[name] = {static_cast<std::int32_t>(topic.partitions.size()), usual_replicas(name, topic, moves)};
        if (described == nullptr || described->contains(name)) names.push_back(name);
    }
    MOLDAU_CO_TRY(settings, co_await fetch_own_settings(session, ConfigEntity::Kind::topic, std::move(names)));
    for (auto& [name, config] : settings) topics[name].config = std::move(config);
    if (!session.offers(protocol::DescribeMirrorsRequest::api_key)) co_return Outcome<>();
    co_return co_await mark_mirrored_topics(session, topics);
}

/// Returns the groups that have settings. Brokers before Kafka 4.1 do not list them.
Task<Outcome<std::set<std::string>>> list_configured_groups(Session& session) {
    std::set<std::string> names;
    if (!session.offers(protocol::ListConfigResourcesRequest::api_key)) co_return names;
    protocol::ListConfigResourcesRequest request;
    request.resource_types.push_back(static_cast<std::int8_t>(ConfigEntity::Kind::group));
    MOLDAU_CO_TRY(response, co_await session.ask(request, "the settings of groups"));
    for (const auto& resource : response->config_resources)
        if (resource.resource_type == request.resource_types.front()) names.insert(resource.resource_name.str());
    co_return names;
}

Task<Outcome<>> fetch_group_states(Session& session, std::set<std::string> declared, ClusterState& state) {
    Outcome<std::set<std::string>> listed = co_await list_configured_groups(session);
    if (listed)
        declared.merge(*listed);
    else if (listed.error().code != FailureKind::denied || declared.empty())
        co_return std::unexpected(listed.error());
    std::vector<std::string> names(declared.begin(), declared.end());
    MOLDAU_CO_TRY(settings, co_await fetch_own_settings(session, ConfigEntity::Kind::group, std::move(names)));
    auto& groups = state.groups.emplace();
    for (auto& [name, config] : settings) groups[name].config = std::move(config);
    co_return Outcome<>();
}

Task<Outcome<>> fetch_acl_states(Session& session, ClusterState& state) {
    MOLDAU_CO_TRY(acls, co_await fetch_acls(session, std::vector<metadata::AclFilter>(1)));
    auto& section = state.acls.emplace();
    for (const metadata::Acl& acl : acls) section.emplace(acl, Place());
    co_return Outcome<>();
}

Task<Outcome<>> fetch_quota_states(Session& session, ClusterState& state) {
    const QuotaEntity any;
    MOLDAU_CO_TRY(quotas, co_await fetch_quotas(session, any));
    auto& section = state.quotas.emplace();
    for (auto& [entity, limits] : quotas) section[entity].limits = std::move(limits);
    co_return Outcome<>();
}

Task<Outcome<>> fetch_user_states(Session& session, const std::map<std::string, UserState>& declared,
                                  const PasswordCheck& has_password, ClusterState& state) {
    MOLDAU_CO_TRY(users, co_await fetch_users(session, std::nullopt));
    auto& section = state.users.emplace();
    for (const auto& [name, credentials] : users) {
        UserState& user = section[name];
        for (const auto& [mechanism, iterations] : credentials) user.mechanisms.insert(mechanism);
        const auto wanted = declared.find(name);
        if (wanted == declared.end() || !wanted->second.password || !has_password) continue;
        for (auto mechanism = user.mechanisms.rbegin(); mechanism != user.mechanisms.rend(); ++mechanism) {
            if (!co_await has_password(*mechanism, name, *wanted->second.password)) continue;
            user.password = wanted->second.password;
            break;
        }
    }
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<ClusterState>> fetch_whole_state(Session& session) {
    ClusterState state;
    MOLDAU_CO_CHECK(co_await fetch_cluster_settings(session, state));
    MOLDAU_CO_CHECK(co_await fetch_topic_states(session, nullptr, state));
    MOLDAU_CO_CHECK(co_await fetch_group_states(session, {}, state));
    if (const Outcome<> read = co_await fetch_acl_states(session, state); !read && !are_acls_off(read.error()))
        co_return std::unexpected(read.error());
    MOLDAU_CO_CHECK(co_await fetch_quota_states(session, state));
    co_return state;
}

Task<Outcome<ClusterState>> fetch_declared_sections(Session& session, const ClusterState& declared,
                                                    PasswordCheck has_password) {
    ClusterState state;
    if (declared.config) MOLDAU_CO_CHECK(co_await fetch_cluster_settings(session, state));
    if (declared.topics) MOLDAU_CO_CHECK(co_await fetch_topic_states(session, &*declared.topics, state));
    if (declared.groups) {
        auto names = *declared.groups | std::views::keys | std::ranges::to<std::set>();
        MOLDAU_CO_CHECK(co_await fetch_group_states(session, std::move(names), state));
    }
    if (declared.acls) {
        const Outcome<> read = co_await fetch_acl_states(session, state);
        if (!read && !are_acls_off(read.error())) co_return std::unexpected(read.error());
        if (!read && !declared.acls->empty())
            co_return failed(FailureKind::invalid, at_place(declared.acls->begin()->second, read.error().message));
        declare_section(state.acls);
    }
    if (declared.quotas) MOLDAU_CO_CHECK(co_await fetch_quota_states(session, state));
    if (declared.users) MOLDAU_CO_CHECK(co_await fetch_user_states(session, *declared.users, has_password, state));
    co_return state;
}

}  // namespace moldau::declared
