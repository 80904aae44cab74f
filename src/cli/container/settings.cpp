#include "container/settings.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/hints.h>
#include <moldau/config/listeners.h>
#include <moldau/config/supported.h>

#include "container/logins.h"
#include "container/values.h"

namespace moldau::cli {
namespace {

constexpr std::string_view secrets_directory = "/etc/kafka/secrets/";

/// Returns the setting's name: `_` stands for a dot, `__` for `_`, and `___` for `-`.
std::string setting_of(std::string_view name) {
    std::string key;
    while (!name.empty()) {
        const std::size_t underscores = std::min({name.find_first_not_of('_'), name.size(), std::size_t{3}});
        key += underscores == 0 ? static_cast<char>(std::tolower(static_cast<unsigned char>(name.front())))
                                : "._-"[underscores - 1];
        name.remove_prefix(std::max<std::size_t>(underscores, 1));
    }
    return key;
}

/// Returns whether the variable is for the JVM or the image, or one that Kubernetes sets for a service.
bool is_irrelevant(std::string_view name, std::string_view value) {
    constexpr std::string_view parts[] = {
        "_OPTS", "_JMX",          "_LOG4J",     "_SERVICE_HOST", "_SERVICE_PORT",    "_TCP",
        "_UDP",  "KAFKA_VERSION", "KAFKA_HOME", "_ENABLE_KRAFT", "KAFKA_CONFLUENT_", "KAFKA_REST_"};
    return value.starts_with("tcp://") || std::ranges::any_of(parts, [name](auto each) { return name.contains(each); });
}

struct ListenerText {
    std::string name;
    std::string host;
    std::string port;
};

std::vector<ListenerText> split_listeners(std::string_view value) {
    std::vector<ListenerText> listeners;
    for (const std::string& each : metadata::parse_list(value)) {
        const std::size_t scheme = each.find("://");
        const std::size_t colon = each.rfind(':');
        if (scheme == std::string::npos || colon == scheme) continue;  // the broker reports it
        listeners.push_back(
            {each.substr(0, scheme), each.substr(scheme + 3, colon - scheme - 3), each.substr(colon + 1)});
    }
    return listeners;
}

class SettingsReader {
 public:
    explicit SettingsReader(ContainerInput input) : input_(std::move(input)), properties_(std::move(input_.base)) {}

    Result<ContainerSettings> read() && {
        result_.format.ignore_formatted = true;
        for (const char* name : {"KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID", "CLUSTER_ID"})
            if (std::string id = take_variable(name); !id.empty()) result_.format.cluster_id = std::move(id);
        result_.format.initial_controllers = take_variable("KAFKA_INITIAL_CONTROLLERS");
        MOLDAU_CHECK(read_stores());
        MOLDAU_TRY(users, container::take_bitnami_users(input_));
        read_client_auth();
        report_topics();
        read_variables();
        read_old_address();
        MOLDAU_CHECK(leave_zookeeper());
        replace_zookeeper_authorizer();
        add_defaults();
        join_sasl_listener_names();
        choose_voters();
        result_.properties = std::move(properties_);
        MOLDAU_CHECK(container::add_bitnami_users(users, input_, result_));
        return std::move(result_);
    }

 private:
    std::string take_variable(const std::string& name) { return container::take_variable(input_.variables, name); }
    std::string setting(std::string_view key) const { return container::setting(properties_, key); }
    void set_default(const std::string& key, const std::string& value) {
        container::set_default(properties_, key, value);
    }

    /// The images of Apache and Confluent name stores and their passwords by files in a directory of secrets.
    Result<> read_stores() {
        for (const std::string store : {"KEYSTORE", "TRUSTSTORE", "KEY"}) {
            const std::string file = take_variable("KAFKA_SSL_" + store + "_FILENAME");
            if (!file.empty())
                properties_[setting_of("SSL_" + store + "_LOCATION")] = std::string(secrets_directory) + file;
            const std::string credentials = take_variable("KAFKA_SSL_" + store + "_CREDENTIALS");
            if (credentials.empty()) continue;
            MOLDAU_TRY(password, input_.read_secret(std::string(secrets_directory) + credentials));
            properties_[setting_of("SSL_" + store + "_PASSWORD")] = std::move(password);
        }
        return {};
    }

    /// Reads Bitnami's KAFKA_TLS_CLIENT_AUTH and KAFKA_TLS_<listener>_CLIENT_AUTH.
    void read_client_auth() {
        constexpr std::string_view prefix = "KAFKA_TLS_";
        constexpr std::string_view suffix = "_CLIENT_AUTH";
        for (const auto& [name, value] : std::map(input_.variables)) {
            if (!name.starts_with(prefix) || !name.ends_with(suffix)) continue;
            const std::string level = take_variable(name);
            if (level.empty()) continue;
            if (name.size() <= prefix.size() + suffix.size()) {
                properties_["ssl.client.auth"] = level;
            } else {
                const std::string listener = name.substr(prefix.size(), name.size() - prefix.size() - suffix.size());
                properties_[container::listener_key(listener, "ssl.client.auth")] = level;
            }
        }
    }

    /// The node explains a removed setting. It gives those with a prefix of remote storage to the store.
    bool is_setting(const std::string& key) const {
        const auto has_prefix = [&](const std::string& variable, std::string_view otherwise) {
            const auto found = input_.variables.find("KAFKA_" + variable);
            const std::string prefix = found == input_.variables.end() ? setting(setting_of(variable)) : found->second;
            return key.starts_with(prefix.empty() ? otherwise : trimmed(prefix));
        };
        return metadata::find_broker_config(key) != nullptr || metadata::is_removed_config(key) ||
               key == "advertised.host.name" || key == "advertised.port" || key == "port" ||
               key.starts_with("config.providers.") || key.starts_with("zookeeper.") ||
               has_prefix("REMOTE_LOG_STORAGE_MANAGER_IMPL_PREFIX", "rsm.config.") ||
               has_prefix("REMOTE_LOG_METADATA_MANAGER_IMPL_PREFIX", "rlmm.config.");
    }

    /// The image wurstmeister/kafka creates topics from NAME:PARTITIONS:REPLICAS:POLICY.
    void report_topics() {
        for (std::string topic : metadata::parse_list(take_variable("KAFKA_CREATE_TOPICS"))) {
            for (const char* flag : {" --partitions ", " --replication-factor ", " --config cleanup.policy="})
                if (const std::size_t colon = topic.find(':'); colon != std::string::npos)
                    topic.replace(colon, 1, flag);
            result_.warnings.push_back("KAFKA_CREATE_TOPICS is ignored; after the start, run: moldau topic create " +
                                       topic);
        }
    }

    /// Kafka 2 had these three settings for a broker without advertised.listeners.
    void read_old_address() {
        const std::string host = setting("advertised.host.name");
        if (host.empty() || !setting("advertised.listeners").empty()) return;
        set_default("listeners", "PLAINTEXT://:" + (setting("port").empty() ? "9092" : setting("port")));
        const std::vector<ListenerText> bound = split_listeners(setting("listeners"));
        if (bound.size() != 1) return;
        set_default("advertised.port", bound[0].port);
        properties_["advertised.listeners"] =
            fmt::format("{}://{}:{}", bound[0].name, host, setting("advertised.port"));
        for (const char* key : {"advertised.host.name", "advertised.port", "port"}) properties_.erase(key);
    }

    void read_variables() {
        std::vector<std::string> unknown;
        Properties of_bitnami;
        for (const auto& [name, value] : input_.variables) {
            if (name.starts_with("KAFKA_CFG_")) {
                of_bitnami[setting_of(std::string_view(name).substr(10))] = value;
            } else if (name.starts_with("KAFKA_") && !value.starts_with("tcp://")) {
                const std::string key = setting_of(std::string_view(name).substr(6));
                if (is_setting(key)) {
                    properties_[key] = value;
                } else if (!is_irrelevant(name, value)) {
                    unknown.push_back(name);
                }
            }
        }
        for (auto& [key, value] : of_bitnami) properties_[key] = std::move(value);
        if (!unknown.empty())
            result_.warnings.push_back(
                fmt::format("these variables name no setting and are ignored: {}", fmt::join(unknown, ", ")));
    }

    // Several brokers would each become a cluster of their own, so only a broker that seems to be alone goes on.
    Result<> leave_zookeeper() {
        had_zookeeper_ = !setting("zookeeper.connect").empty();
        std::erase_if(properties_, [](const auto& each) { return each.first.starts_with("zookeeper."); });
        if (had_zookeeper_ && setting("controller.quorum.voters").contains(',') && setting("node.id").empty() &&
            parse_number<std::int32_t>(setting("broker.id")).value_or(-1) < 0)
            return fail(Errc::invalid, "set KAFKA_BROKER_ID to this broker's id in KAFKA_CONTROLLER_QUORUM_VOTERS");
        if (!had_zookeeper_ || !setting("process.roles").empty()) return {};
        for (const char* key : {"broker.id", "offsets.topic.replication.factor", "default.replication.factor"})
            if (parse_number<std::int32_t>(setting(key)).value_or(1) > 1)
                return fail(
                    Errc::invalid,
                    fmt::format("the settings are for ZooKeeper, and {}={} suggests several brokers. Add the same two "
                                "variables to all brokers, and start them on empty volumes:\n"
                                "  KAFKA_PROCESS_ROLES: broker,controller\n"
                                "  KAFKA_CONTROLLER_QUORUM_VOTERS: {}\n"
                                "That list needs the id and the service's name of each broker; correct it where this "
                                "guess is wrong. A single broker lists only itself. The new cluster has no records, so "
                                "keep the old volumes if they have any. With TLS, SASL or ACLs, also give the "
                                "listener CONTROLLER a login (docs/start/containers.md)",
                                key, setting(key), guess_voters()));
        result_.warnings.emplace_back(
            "ZooKeeper is not used: this node forms a cluster of its own. Several brokers need "
            "KAFKA_CONTROLLER_QUORUM_VOTERS (docs/start/containers.md)");
        return {};
    }

    /// Assumes three brokers whose names differ by their ids.
    std::string guess_voters() const {
        const std::string own_id = setting("broker.id");
        std::string stem = "kafka";
        for (const ListenerText& each : split_listeners(setting("advertised.listeners")))
            if (!own_id.empty() && each.host.ends_with(own_id) && !each.host.contains('.'))
                stem = each.host.substr(0, each.host.size() - own_id.size());
        return fmt::format("1@{0}1:9190,2@{0}2:9190,3@{0}3:9190", stem);
    }

    /// Returns the port at which the other voters expect this one.
    std::optional<int> own_voter_port() const {
        const std::string id = setting(setting("node.id").empty() ? "broker.id" : "node.id");
        for (const std::string& voter : metadata::parse_list(setting("controller.quorum.voters")))
            if (voter.starts_with(id + "@")) return parse_number<int>(voter.substr(voter.rfind(':') + 1));
        return std::nullopt;
    }

    // Kafka's authorizer for KRaft has the same rules, but keeps its ACLs elsewhere.
    void replace_zookeeper_authorizer() {
        const std::string name = setting("authorizer.class.name");
        if ((!had_zookeeper_ && !setting("process.roles").empty()) ||
            (name != "kafka.security.authorizer.AclAuthorizer" && name != "kafka.security.auth.SimpleAclAuthorizer"))
            return;
        properties_["authorizer.class.name"] = metadata::standard_authorizer;
        const bool is_open = upper_case(setting("allow.everyone.if.no.acl.found")) == "TRUE";
        result_.warnings.push_back(fmt::format(
            "{} is replaced by {}. ACLs and SCRAM users in ZooKeeper are not taken over{}", name,
            metadata::standard_authorizer,
            is_open ? ", so allow.everyone.if.no.acl.found=true opens every resource until it gets an ACL here" : ""));
    }

    // Bitnami reads LISTENER_NAME_SASL_SSL_… as a setting of the listener SASL_SSL. Otherwise it would have no effect.
    void join_sasl_listener_names() {
        const std::vector<ListenerText> bound = split_listeners(upper_case(setting("listeners")));
        if (std::ranges::count(bound, "SASL", &ListenerText::name) > 0) return;
        for (const std::string_view protocol : {"ssl", "plaintext"}) {
            const std::string prefix = fmt::format("listener.name.sasl.{}.", protocol);
            for (const auto& [key, value] : Properties(properties_)) {
                if (!key.starts_with(prefix)) continue;
                properties_[fmt::format("listener.name.sasl_{}.{}", protocol, key.substr(prefix.size()))] = value;
                properties_.erase(key);
            }
        }
    }

    void add_defaults() {
        if (setting("broker.id") == "-1") properties_.erase("broker.id");
        if (setting("broker.id").empty()) set_default("node.id", "1");
        if (setting("log.dir").empty()) set_default("log.dirs", input_.default_data);
        properties_.try_emplace("moldau.http.listener", ":9644");
        set_default("controller.listener.names", "CONTROLLER");
        const bool is_single = setting("process.roles").empty();
        set_default("process.roles", "broker,controller");
        if (is_single) set_default("group.initial.rebalance.delay.ms", "0");
        if (setting("listeners").empty() && setting("process.roles").contains("broker")) {
            set_default("advertised.listeners", "PLAINTEXT://localhost:9092");
            std::vector<std::string> bound;
            for (const ListenerText& each : split_listeners(setting("advertised.listeners")))
                bound.push_back(fmt::format("{}://:{}", each.name, each.port));
            properties_["listeners"] = fmt::to_string(fmt::join(bound, ","));
        }
        if (setting("process.roles").contains("controller")) add_controller_listener(is_single);
    }

    void add_controller_listener(bool is_single) {
        const std::vector<std::string> names = metadata::parse_list(setting("controller.listener.names"));
        const std::vector<ListenerText> bound = split_listeners(setting("listeners"));
        if (names.empty() || std::ranges::count(bound, names.front(), &ListenerText::name) > 0) return;
        int port = 9093;
        while (std::ranges::count(bound, std::to_string(port), &ListenerText::port) > 0) ++port;
        result_.replaces_zookeeper = had_zookeeper_ && setting("controller.quorum.voters").contains(',');
        if (had_zookeeper_ && !is_single) port = own_voter_port().value_or(port);
        properties_["listeners"] +=
            fmt::format("{}{}://{}:{}", bound.empty() ? "" : ",", names.front(), is_single ? "127.0.0.1" : "", port);
        // Several nodes cannot share a random login, so the owner of a secured cluster must choose the protocol.
        if (is_single || (had_zookeeper_ && !needs_controller_login())) choose_controller_protocol(names.front());
    }

    // A controller without a login would be a way around the other listeners' security. And under ACLs the node would
    // reach it only if User:ANONYMOUS were a super user, which every client without a login then is too.
    void choose_controller_protocol(const std::string& name) {
        const std::string protocols = setting("listener.security.protocol.map");
        if (upper_case(protocols).contains(upper_case(name) + ":")) return;
        const bool needs_login = needs_controller_login();
        if (needs_login) container::require_controller_login(name, input_.own_login, properties_);
        if (needs_login || !protocols.empty())
            properties_["listener.security.protocol.map"] =
                fmt::format("{}{}{}:{}", protocols, protocols.empty() ? "" : ",", name,
                            needs_login ? "SASL_PLAINTEXT" : "PLAINTEXT");
    }

    bool needs_controller_login() const { return !setting("authorizer.class.name").empty() || has_secured_listener(); }

    bool has_secured_listener() const {
        const auto listeners = metadata::parse_listeners(properties_);
        return listeners && std::ranges::any_of(listeners->bound, [&](const metadata::ListenerAddress& each) {
                   const auto protocol = metadata::protocol_of(properties_, *listeners, each.name);
                   return protocol && *protocol != metadata::SecurityProtocol::plaintext;
               });
    }

    bool is_own_host(const std::string& host) const {
        if (host == "localhost" || host == "127.0.0.1") return true;
        if (const auto name = input_.variables.find("HOSTNAME"); name != input_.variables.end() && name->second == host)
            return true;
        const auto listeners = split_listeners(setting("listeners") + "," + setting("advertised.listeners"));
        return std::ranges::count(listeners, host, &ListenerText::host) > 0;
    }

    // A controller that begins a quorum of its own by mistake splits the cluster. In doubt it waits to be added.
    void choose_voters() {
        if (!setting("process.roles").contains("controller") || !setting("controller.quorum.voters").empty() ||
            !result_.format.initial_controllers.empty())
            return;
        const std::vector<std::string> servers = metadata::parse_list(setting("controller.quorum.bootstrap.servers"));
        result_.format.standalone =
            servers.empty() || (servers.size() == 1 && is_own_host(servers[0].substr(0, servers[0].rfind(':'))));
        result_.format.no_initial_controllers = !result_.format.standalone;
    }

    ContainerInput input_;
    Properties properties_;
    ContainerSettings result_;
    bool had_zookeeper_ = false;
};

}  // namespace

Result<ContainerSettings> read_container_settings(ContainerInput input) {
    return SettingsReader(std::move(input)).read();
}

}  // namespace moldau::cli
