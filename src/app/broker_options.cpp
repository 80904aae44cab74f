#include "broker_options.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <unistd.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/config/config_def.h>
#include <moldau/config/config_providers.h>
#include <moldau/config/directory_path.h>
#include <moldau/config/supported.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/single_node.h>
#include <moldau/posix/host_name.h>

#include "http_listener.h"

namespace moldau::app {
namespace {

using metadata::Properties;

/// A broker without --config: Kafka's keys, for one machine.
Properties embedded(const std::string& default_directory) {
    return {{"node.id", "1"},
            {"process.roles", "broker,controller"},
            {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
            {"controller.listener.names", "CONTROLLER"},
            {"log.dirs", default_directory},
            {"offsets.topic.replication.factor", "1"},
            {"group.initial.rebalance.delay.ms", "0"},
            {std::string(http_listener_key), "127.0.0.1:9644"},
            {std::string(registry_listener_key), "127.0.0.1:8081"},
            {std::string(console_listener_key), "127.0.0.1:8080"},
            {"transaction.state.log.replication.factor", "1"},
            {"transaction.state.log.min.isr", "1"},
            {"share.coordinator.state.topic.replication.factor", "1"},
            {"share.coordinator.state.topic.min.isr", "1"}};
}

/// Takes what was told as it is; where a key or one that stands for it was told, the default gives way.
void add_defaults(Properties defaults, Properties& told) {
    static constexpr std::pair<const char*, const char*> synonyms[] = {{"broker.id", "node.id"},
                                                                       {"log.dir", "log.dirs"}};
    for (const auto& [name, key] : synonyms)
        if (told.contains(name)) defaults.erase(key);
    told.merge(defaults);
}

Result<std::string> content_of(const std::string& path) {
    errno = 0;
    std::ifstream file(path, std::ios::binary);
    int why = file ? 0 : errno;
    std::error_code ignored;
    if (why == 0 && std::filesystem::is_directory(path, ignored)) why = EISDIR;  // it opens, and reads as empty
    if (why != 0)
        return fail(why == ENOENT ? Errc::not_found : Errc::io,
                    fmt::format("{}: {}", path, std::generic_category().message(why)));
    return std::string((std::istreambuf_iterator<char>(file)), {});
}

Result<Properties> from_file(const std::string& path) {
    auto content = content_of(path);
    if (!content) {
        content.error().message += "; --config names a server.properties";
        return std::unexpected(std::move(content).error());
    }
    return metadata::parse_properties(*content);
}

std::optional<std::string> environment_variable(const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

Result<> apply_overrides(const std::vector<std::string>& overrides, Properties& properties) {
    for (const std::string& argument : overrides) {
        const std::string each(without_utf8_mark(argument));  // a script may have read it from a file
        const std::size_t equals = each.find('=');
        if (equals == std::string::npos || equals == 0)
            return fail(Errc::invalid, fmt::format("--override {}: it must be key=value", each));
        properties[std::string(trimmed(each.substr(0, equals)))] = each.substr(equals + 1);
    }
    return {};
}

/// Names are looked up: who is let in must not depend on a name service later.
Result<std::map<std::string, std::size_t>> connection_overrides(const std::string& value) {
    MOLDAU_TRY(by_host, metadata::parse_connection_overrides(value));
    std::map<std::string, std::size_t> by_address;
    for (const auto& [host, count] : by_host) {
        const auto address = posix::address_of(host);
        if (!address)
            return fail(Errc::invalid,
                        fmt::format("max.connections.per.ip.overrides={}: {}", value, address.error().message));
        by_address.insert_or_assign(*address, static_cast<std::size_t>(std::max(count, 0)));
    }
    return by_address;
}

/// Keys without effect. Each file for Apache Kafka has some.
std::vector<std::string> notes_on(const metadata::PropertiesReview& review) {
    std::vector<std::string> notes;
    if (!review.ignored.empty())
        notes.push_back(fmt::format("these Kafka settings do not apply to Moldau and are ignored: {}",
                                    fmt::join(review.ignored, ", ")));
    if (!review.later.empty())
        notes.push_back(
            fmt::format("these keys have no effect so far, because Moldau does not have their features yet: {}",
                        fmt::join(review.later, ", ")));
    return notes;
}

/// `told`: the properties without the defaults.
Result<HttpOptions> http_options(const Properties& properties, const Properties& told, std::string_view key) {
    const std::string value = property_of(properties, key);
    if (value.empty()) return HttpOptions{};
    MOLDAU_TRY(listener, parse_http_listener(key, value));
    return HttpOptions{.listener = std::move(listener), .is_optional = !told.contains(key)};
}

Result<ServiceOptions> service_options(const Properties& properties, const Properties& told, std::string_view key,
                                       std::string_view security_key, const BrokerOptions& options) {
    MOLDAU_TRY(http, http_options(properties, told, key));
    if (!http.listener || (!options.node.is_broker && http.is_optional)) return ServiceOptions{};
    if (!options.node.is_broker)
        return fail(Errc::invalid,
                    fmt::format("{} is set, but this node is only a controller; set it on brokers", key));
    std::string name = upper_case(property_of(properties, security_key));
    const auto is_named = [&](const ListenerOptions& each) { return each.name == name && !each.controller; };
    if (!name.empty() && std::ranges::none_of(options.listeners.all, is_named))
        return fail(Errc::invalid,
                    fmt::format("{}={}: 'listeners' has no such listener for clients", security_key, name));
    return ServiceOptions{std::move(http), std::move(name)};
}

Result<> set_http_options(const Properties& properties, const Properties& told, BrokerOptions& options) {
    MOLDAU_TRY(http, http_options(properties, told, http_listener_key));
    MOLDAU_TRY(registry, service_options(properties, told, registry_listener_key, "moldau.registry.security", options));
    MOLDAU_TRY(console, service_options(properties, told, console_listener_key, "moldau.console.security", options));
    options.http = std::move(http);
    options.registry = std::move(registry);
    options.console = std::move(console);
    options.cluster_name = trimmed(property_of(properties, "moldau.cluster.name"));
    options.is_console_read_only = upper_case(property_of(properties, "moldau.console.read.only")) == "TRUE";
    return {};
}

struct Told {
    Properties properties;              ///< as the user wrote them, with what config providers gave
    std::vector<std::string> warnings;  ///< of config providers
    ProvidedStores provided_stores;
};

Result<Told> told_by(const BrokerArguments& arguments) {
    Told told;
    if (arguments.config_file) {
        MOLDAU_TRY(read, from_file(*arguments.config_file));
        told.properties = std::move(read);
    }
    MOLDAU_CHECK(apply_overrides(arguments.overrides, told.properties));
    const Properties written = told.properties;
    MOLDAU_TRY(warnings, metadata::resolve_variables(told.properties, {environment_variable, content_of}));
    told.warnings = std::move(warnings);
    told.provided_stores = ProvidedStores(written, told.properties);
    return told;
}

void set_directories(const Properties& properties, const metadata::DirectorySettings& directories,
                     BrokerOptions& options) {
    if (property_of(properties, "log.dirs").empty() && property_of(properties, "log.dir").empty() &&
        directories.log_dirs.front() == metadata::default_log_directory)
        options.warnings.emplace_back(metadata::doubt_about_default_directory);
    std::error_code ignored;
    const std::string here = std::filesystem::current_path(ignored).string();
    const auto resolve = [&](const std::string& path) {
        const std::string doubt = metadata::doubt_about_path(path, here);
        if (!doubt.empty() && std::ranges::count(options.warnings, doubt) == 0) options.warnings.push_back(doubt);
        return metadata::absolute_path(path, here);
    };
    options.node.metadata_dir = resolve(directories.metadata_dir);
    for (const std::string& path : directories.log_dirs) options.node.log_dirs.push_back(resolve(path));
}

Result<BrokerOptions> options_of(const BrokerArguments& arguments, const std::string& default_directory,
                                 Properties properties, const metadata::PropertiesReview& told) {
    const Properties without_defaults = properties;
    if (!arguments.config_file) {
        if (default_directory.empty() && !properties.contains("log.dirs") && !properties.contains("log.dir"))
            return fail(Errc::invalid,
                        "neither XDG_DATA_HOME nor HOME is set, so there is no default data directory; add --override "
                        "log.dirs=<directory>");
        add_defaults(embedded(default_directory), properties);
    }
    const metadata::PropertiesReview review = metadata::review_properties(properties);
    if (!review.errors.empty()) return fail(Errc::invalid, fmt::format("{}", fmt::join(review.errors, "\n")));
    metadata::normalise(properties);

    BrokerOptions options;
    options.warnings = told.warnings;
    options.notes = notes_on(told);
    if (property_of(properties, "node.id").empty())
        return fail(Errc::invalid, "node.id is not set; it is this node's number, unique in its cluster");
    options.node.id = NodeId(static_cast<std::int32_t>(metadata::parse_integer(property_of(properties, "node.id"))));
    MOLDAU_TRY(supported, metadata::check_supported(properties));
    options.node.is_broker = supported.is_broker;
    options.node.is_controller = supported.is_controller;
    options.node.controller_listener = supported.controller_listener;
    options.node.inter_broker_listener = supported.inter_broker_listener;
    options.node.static_voters = supported.static_voters;
    options.node.bootstrap_servers = supported.bootstrap_servers;
    set_directories(properties, supported.directories, options);
    // A single voter is often named localhost, also if tools on other machines use its listener.
    const auto& voters = supported.static_voters;
    const bool has_voter_name = voters.size() > 1 && voters.contains(options.node.id);
    MOLDAU_TRY(listeners, listeners_of(properties, posix::canonical_host_name,
                                       has_voter_name ? &voters.at(options.node.id) : nullptr));
    options.listeners = std::move(listeners);
    for (const ListenerOptions& listener : options.listeners.all)
        (listener.controller ? options.node.controller_endpoints : options.node.advertised)
            .push_back(listener.advertised);
    std::ranges::copy(options.listeners.warnings, std::back_inserter(options.warnings));
    if (const std::string rack = property_of(properties, "broker.rack"); !rack.empty()) options.node.rack = rack;
    MOLDAU_CHECK(set_http_options(properties, without_defaults, options));
    options.node.format_if_empty = !arguments.config_file && !metadata::expects_other_nodes(properties);
    if (const std::string shards = property_of(properties, "moldau.shards"); !shards.empty())
        options.shards = static_cast<unsigned>(metadata::parse_integer(shards));

    const metadata::Image empty;
    const metadata::BrokerConfig config = metadata::ConfigView(empty, options.node.id, properties).broker();
    options.server.max_request_bytes = static_cast<std::size_t>(config.socket_request_max_bytes);
    options.server.max_connections = static_cast<std::size_t>(config.max_connections);
    options.server.max_connections_per_ip = static_cast<std::size_t>(config.max_connections_per_ip);
    MOLDAU_TRY(overrides, connection_overrides(property_of(properties, "max.connections.per.ip.overrides")));
    options.server.max_connections_of = std::move(overrides);
    // -1: never, as in Kafka.
    options.server.max_idle = config.connections_max_idle_ms < 0
                                  ? runtime::Duration::max()
                                  : runtime::duration_of_ms(config.connections_max_idle_ms);
    options.sockets = {.send_buffer_bytes = config.socket_send_buffer_bytes,
                       .receive_buffer_bytes = config.socket_receive_buffer_bytes,
                       .backlog = config.socket_listen_backlog_size};
    options.node.file = std::move(properties);
    return options;
}

}  // namespace

std::string default_data_directory() {
    if (const char* data = std::getenv("XDG_DATA_HOME"); data != nullptr && *data != '\0')
        return std::string(data) + "/moldau";
    if (::geteuid() == 0) return "/var/lib/moldau";
    const char* home = std::getenv("HOME");
    return home == nullptr || *home == '\0' ? "" : std::string(home) + "/.local/share/moldau";
}

Result<BrokerOptions> resolve(const BrokerArguments& arguments, const std::string& default_directory) {
    const auto told = told_by(arguments);
    const bool of_the_file = arguments.config_file && arguments.overrides.empty();
    const auto refuse = [&](Error error) -> Result<BrokerOptions> {
        if (!of_the_file || error.code == Errc::not_found || error.code == Errc::io)
            return std::unexpected(std::move(error));
        return std::unexpected(std::move(error).within(*arguments.config_file));
    };
    if (!told) return refuse(told.error());
    metadata::PropertiesReview review = metadata::review_properties(told->properties);
    review.warnings.insert(review.warnings.begin(), told->warnings.begin(), told->warnings.end());
    auto options = options_of(arguments, default_directory, told->properties, review);
    if (options) {
        options->provided_stores = told->provided_stores;
        return options;
    }
    Error error = std::move(options).error();
    // A key that was not understood may be the one that is missed.
    for (const std::string& warning : review.warnings) error.message += "\nwarning: " + warning;
    return refuse(std::move(error));
}

}  // namespace moldau::app
