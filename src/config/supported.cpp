#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/config/directory_path.h>
#include <moldau/config/java_classes.h>
#include <moldau/config/listeners.h>
#include <moldau/config/quorum_settings.h>
#include <moldau/config/supported.h>

namespace moldau::metadata {

namespace {

struct Roles {
    bool broker = false;
    bool controller = false;
};

Result<Roles> roles_of(const Properties& properties) {
    const std::vector<std::string> names = parse_list(property_of(properties, "process.roles"));
    if (names.empty()) return fail(Errc::unsupported, advice_on_missing_roles(properties));
    const auto has = [&names](std::string_view role) { return std::ranges::count(names, role) > 0; };
    return Roles{.broker = has("broker"), .controller = has("controller")};
}

/// Returns the listener over which nodes reach the controllers.
std::string controller_listener(const Properties& properties) {
    const std::vector<std::string> names = parse_list(property_of(properties, "controller.listener.names"));
    return names.empty() ? std::string() : upper_case(names.front());
}

Result<> check_quorum(const Properties& properties, const Roles& roles) {
    const std::string listener = controller_listener(properties);
    const std::string value = property_of(properties, "controller.quorum.voters");
    MOLDAU_TRY(voters, parse_quorum_voters(value, listener));
    MOLDAU_TRY(servers,
               parse_bootstrap_servers(property_of(properties, "controller.quorum.bootstrap.servers"), listener));
    const auto self = static_cast<std::int32_t>(parse_integer(property_of(properties, "node.id")));
    const bool votes = voters.contains(NodeId(self));
    if (roles.controller && !voters.empty() && !votes)
        return fail(Errc::invalid,
                    fmt::format("controller.quorum.voters={}: node {} is a controller and must be one of "
                                "them; add it, or correct node.id",
                                value, self));
    if (!roles.controller && votes)
        return fail(Errc::invalid,
                    fmt::format("controller.quorum.voters={}: node {} is listed, but its process.roles is "
                                "broker; add controller to process.roles, or correct node.id",
                                value, self));
    if (!roles.controller && voters.empty() && servers.empty())
        return fail(Errc::invalid,
                    "controller.quorum.bootstrap.servers is not set; it tells this broker where the "
                    "controllers are, e.g. node1:9093,node2:9093,node3:9093");
    return {};
}

/// Returns the listener over which brokers reach each other. Apache Kafka requires one named PLAINTEXT unless
/// inter.broker.listener.name names another. The first one for clients serves here if there is none of that name,
/// because a single node never uses it.
Result<std::string> inter_broker_listener(const Properties& properties, const ListenerSettings& settings) {
    const std::string name = upper_case(property_of(properties, "inter.broker.listener.name"));
    const std::string protocol = property_of(properties, "security.inter.broker.protocol");
    std::string wanted = !name.empty() ? name : !protocol.empty() ? protocol : "PLAINTEXT";
    std::string first;
    for (const ListenerAddress& each : settings.bound) {
        if (settings.is_controller(each.name)) continue;
        if (each.name == wanted) return wanted;
        if (first.empty()) first = each.name;
    }
    if (!name.empty())
        return fail(Errc::invalid, fmt::format("inter.broker.listener.name={0}: listeners has no listener {0} for "
                                               "brokers; add it, or name another",
                                               name));
    if (wanted != "PLAINTEXT")
        return fail(Errc::invalid, fmt::format("security.inter.broker.protocol={0}: listeners has no listener {0}; add "
                                               "it, or name another with inter.broker.listener.name",
                                               wanted));
    return first;
}

Result<> check_listeners(const Properties& properties, const Roles& roles) {
    MOLDAU_TRY(settings, parse_listeners(properties));
    std::vector<std::string> for_clients;
    for (const ListenerAddress& each : settings.bound)
        if (!settings.is_controller(each.name)) for_clients.push_back(each.name);
    // A broker without the role of controller connects to the controllers' listener, although it is not in `listeners`.
    for (const std::string& name : settings.controllers) MOLDAU_CHECK(protocol_of(properties, settings, name));
    for (const std::string& name : for_clients) MOLDAU_CHECK(protocol_of(properties, settings, name));
    if (roles.broker && for_clients.empty())
        return fail(Errc::invalid,
                    "listeners has none for clients, e.g. listeners=PLAINTEXT://:9092,CONTROLLER://:9093");
    if (!roles.broker && !for_clients.empty())
        return fail(Errc::invalid, fmt::format("listeners: {} is for clients, but process.roles={} makes this node no "
                                               "broker; remove it, or add broker to process.roles",
                                               for_clients.front(), property_of(properties, "process.roles")));
    if (roles.broker) MOLDAU_CHECK(inter_broker_listener(properties, settings));
    return {};
}

}  // namespace

std::string advice_on_missing_roles(const Properties& properties) {
    const std::string zookeeper = property_of(properties, "zookeeper.connect");
    if (zookeeper.empty())
        return "process.roles is not set; a single node is broker and controller: process.roles=broker,controller";
    std::string node = property_of(properties, "node.id");
    if (node.empty() || node == "-1") node = "1";
    std::string listeners = property_of(properties, "listeners");
    if (listeners.empty()) listeners = "PLAINTEXT://:9092";
    return fmt::format(
        "process.roles is not set, and zookeeper.connect={} is: the file is for Apache Kafka with ZooKeeper, which "
        "neither Apache Kafka 4 nor Moldau uses. To keep the data of that cluster, migrate it to KRaft with Apache "
        "Kafka "
        "3.9 first. For a new node, remove zookeeper.connect and broker.id, let log.dirs name an empty directory, and "
        "set:\n"
        "  process.roles=broker,controller\n"
        "  node.id={}\n"
        "  listeners={},CONTROLLER://:9093\n"
        "  controller.listener.names=CONTROLLER",
        zookeeper, node, listeners);
}

DirectorySettings directory_settings(const Properties& properties, bool is_broker) {
    std::vector<std::string> named = parse_list(property_of(properties, "log.dirs"));
    if (named.empty()) named = parse_list(property_of(properties, "log.dir"));
    if (named.empty()) named.emplace_back(default_log_directory);
    DirectorySettings settings{.log_dirs = {}, .metadata_dir = property_of(properties, "metadata.log.dir")};
    if (settings.metadata_dir.empty()) settings.metadata_dir = named.front();
    if (!is_broker) named = {settings.metadata_dir};
    for (const std::string& path : named) {
        const auto is_same = [&path](const std::string& other) { return is_same_directory(path, other); };
        if (std::ranges::any_of(settings.log_dirs, is_same)) continue;
        settings.log_dirs.push_back(path);
        if (is_same(settings.metadata_dir)) settings.metadata_dir = path;
    }
    return settings;
}

std::vector<Error> unsupported_settings(const Properties& properties) {
    std::vector<Error> reasons;
    const auto note = [&reasons](auto&& checked) {
        if (!checked) reasons.push_back(checked.error());
    };
    const Result<Roles> roles = roles_of(properties);
    note(roles);
    if (!roles) return reasons;  // the other checks depend on the roles
    for (const ForeignClass& each : find_foreign_classes(properties))
        if (each.role == ForeignClass::Role::decides) reasons.push_back(fail(Errc::unsupported, each.message).error());
    note(check_quorum(properties, *roles));
    note(check_listeners(properties, *roles));
    return reasons;
}

Result<Supported> check_supported(const Properties& properties) {
    if (auto reasons = unsupported_settings(properties); !reasons.empty())
        return std::unexpected(std::move(reasons.front()));
    const Roles roles = *roles_of(properties);
    Supported supported{.directories = directory_settings(properties, roles.broker),
                        .is_broker = roles.broker,
                        .is_controller = roles.controller};
    supported.controller_listener = controller_listener(properties);
    supported.static_voters =
        *parse_quorum_voters(property_of(properties, "controller.quorum.voters"), supported.controller_listener);
    supported.bootstrap_servers = *parse_bootstrap_servers(
        property_of(properties, "controller.quorum.bootstrap.servers"), supported.controller_listener);
    if (roles.broker)
        supported.inter_broker_listener = *inter_broker_listener(properties, *parse_listeners(properties));
    return supported;
}

}  // namespace moldau::metadata
