// `security init` and `security renew`. All listeners have TLS. Nodes and the administrator log in by PLAIN, whose
// passwords are in server.properties, so a cluster needs no user in its metadata to start. All others use SCRAM.

#include <filesystem>

#include <moldau/base/ip_address.h>
#include <moldau/config/config_def.h>
#include <moldau/config/supported.h>
#include <moldau/posix/private_files.h>
#include <moldau/runtime/endpoint_text.h>
#include <moldau/security/authority.h>
#include <moldau/security/crypto.h>
#include <moldau/security/host.h>
#include <moldau/security/node_settings.h>

#include "commands.h"

namespace moldau::cli {
namespace {

using runtime::join_path;

constexpr std::size_t max_new_nodes = 100;

struct NewNode {
    std::size_t id;
    runtime::Endpoint clients;
    runtime::Endpoint controller;  ///< port 0: it is none
    std::string written_to;
    std::string directory;  ///< on its host
};

struct NewCluster {
    std::vector<NewNode> nodes{};
    std::string node_password = security::random_text();
    std::string admin_password = security::random_text();
    std::string metrics_password = security::random_text();
    std::string token_secret = security::random_text() + security::random_text();
    std::string format_flags{};
};

std::string full_path(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::absolute(path, ignored).lexically_normal().string();
}

bool is_loopback(const std::string& host) {
    return host == "localhost" || host.starts_with("127.") || host == "::1";
}

Result<NewCluster> plan_cluster(const SecurityInit& asked, runtime::Random& random) {
    constexpr std::string_view of_names = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";
    const std::vector<std::string> hosts = asked.hosts.empty() ? std::vector<std::string>{"localhost"} : asked.hosts;
    if (hosts.size() > max_new_nodes)
        return fail(Errc::invalid, fmt::format("--hosts: at most {} nodes", max_new_nodes));
    NewCluster cluster;
    std::map<std::string, unsigned> nodes_on;
    std::vector<std::string> voters;
    for (const std::string& written : hosts) {
        const auto address = IpAddress::parse(written);
        const std::string host = address ? address->to_string() : std::string(trimmed(written));
        if (!address && (host.empty() || host.find_first_not_of(of_names) != std::string::npos))
            return fail(Errc::invalid,
                        fmt::format("--hosts: '{}' is not a host name or address; --port sets the port", host));
        if (nodes_on[host] > 0 && !(asked.node_directory + asked.log_directory).empty())
            return fail(Errc::invalid, fmt::format("--hosts: nodes on {} would share --node-dir or --log-dir", host));
        const std::size_t id = cluster.nodes.size() + 1;
        const auto port = static_cast<std::uint16_t>(asked.port + 2 * nodes_on[host]++);
        const bool is_controller = id <= (hosts.size() < 3 ? 1U : 3U);
        const std::string place = full_path(join_path(asked.directory, fmt::format("node{}", id)));
        cluster.nodes.push_back({id,
                                 {host, port},
                                 {host, static_cast<std::uint16_t>(is_controller ? port + 1 : 0)},
                                 place,
                                 asked.node_directory.empty() ? place : full_path(asked.node_directory)});
        if (is_controller)
            voters.push_back(fmt::format("{}@{}:{}", id, to_text(cluster.nodes.back().controller), random.uuid()));
    }
    cluster.format_flags = fmt::format("--cluster-id {} --initial-controllers '{}'", random.uuid(), joined(voters));
    return cluster;
}

std::string format_command_of(const NewCluster& cluster, const NewNode& node) {
    return fmt::format("moldau storage format --config '{}' {}", join_path(node.directory, "server.properties"),
                       node.controller.port != 0
                           ? cluster.format_flags
                           : cluster.format_flags.substr(0, cluster.format_flags.find(" --initial")));
}

std::string server_file(const SecurityInit& asked, const NewCluster& cluster, const NewNode& node) {
    const bool is_controller = node.controller.port != 0;
    const auto listeners = [&](const std::string& host) {
        return "SASL_SSL://" + runtime::to_text({host, node.clients.port}) +
               (is_controller ? ",CONTROLLER://" + runtime::to_text({host, node.controller.port}) : "");
    };
    std::vector<std::string> controllers;
    for (const NewNode& each : cluster.nodes)
        if (each.controller.port != 0) controllers.push_back(to_text(each.controller));
    const std::size_t replicas = std::min<std::size_t>(cluster.nodes.size(), 3);
    const std::string jaas =
        fmt::format(R"(org.apache.kafka.common.security.plain.PlainLoginModule required username="node" )"
                    R"(password="{0}" user_node="{0}" user_admin="{1}";)",
                    cluster.node_password, cluster.admin_password);

    std::string text = "# This file holds passwords. The node's directory is formatted once, by:\n# " +
                       visible(format_command_of(cluster, node)) + "\n";
    const auto add = [&text](std::string_view key, const auto& value) {
        text += property_line(key, fmt::format("{}", value));
    };
    add("node.id", node.id);
    add("process.roles", is_controller ? "broker,controller" : "broker");
    add("log.dirs", asked.log_directory.empty() ? join_path(node.directory, "data") : full_path(asked.log_directory));
    add("listeners", listeners(is_loopback(node.clients.host) ? node.clients.host : ""));
    add("advertised.listeners", listeners(node.clients.host));
    add("controller.listener.names", "CONTROLLER");
    add("controller.quorum.bootstrap.servers", joined(controllers));
    for (const char* key :
         {"default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor"})
        add(key, replicas);
    for (const char* key : {"min.insync.replicas", "transaction.state.log.min.isr"}) add(key, replicas < 3 ? 1 : 2);
    add("broker.heartbeat.interval.ms", 500);
    add("broker.session.timeout.ms", 3000);

    text += "\n# TLS. The node reloads both files when they change.\n";
    add("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL");
    add("inter.broker.listener.name", "SASL_SSL");
    add("ssl.keystore.type", "PEM");
    add("ssl.keystore.location", join_path(node.directory, "node.pem"));
    add("ssl.truststore.type", "PEM");
    add("ssl.truststore.location", join_path(node.directory, "ca.pem"));

    text += "\n# Nodes and the administrator log in by PLAIN. 'moldau user create' adds SCRAM users.\n";
    add("sasl.enabled.mechanisms", "SCRAM-SHA-512,SCRAM-SHA-256,PLAIN");
    add("sasl.mechanism.inter.broker.protocol", "PLAIN");
    add("sasl.mechanism.controller.protocol", "PLAIN");
    add("listener.name.sasl_ssl.plain.sasl.jaas.config", jaas);
    add("listener.name.controller.sasl.enabled.mechanisms", "PLAIN");
    add("listener.name.controller.plain.sasl.jaas.config", jaas);
    add("delegation.token.secret.key", cluster.token_secret);

    text += "\n# Prometheus logs in as 'metrics', once moldau.http.listener names an address such as :9644.\n";
    add("moldau.metrics.password", cluster.metrics_password);

    text += "\n# All others may do only what 'moldau acl grant' allows them.\n";
    add("authorizer.class.name", metadata::standard_authorizer);
    add("super.users", "User:node;User:admin");
    return text;
}

Result<> write_node_certificate(runtime::Disk& disk, const std::string& directory, const security::Store& authority,
                                const std::string& name, const std::vector<std::string>& hosts, int days) {
    MOLDAU_TRY(store, security::issue_certificate(authority, name, hosts, days));
    return posix::write_private(disk, join_path(directory, "node.pem"), bytes_of(security::to_pem(store)));
}

Result<std::string> write_cluster(Environment& environment, const SecurityInit& asked) {
    runtime::Disk& disk = environment.disk();
    MOLDAU_TRY(cluster, plan_cluster(asked, environment.random()));
    if (const auto entries = disk.list(asked.directory); entries && !entries->empty())
        return fail(Errc::exists, fmt::format("{} is not empty; name a new directory, or run 'moldau security renew'",
                                              asked.directory));
    MOLDAU_CHECK(disk.create_directories(asked.directory));
    const security::Store authority = security::make_authority("Moldau CA " + security::random_text().substr(0, 8));
    const std::string trusted = security::to_pem(authority.certificates.front().get());
    MOLDAU_CHECK(
        posix::write_private(disk, join_path(asked.directory, "ca-key.pem"), bytes_of(security::to_pem(authority))));
    MOLDAU_CHECK(runtime::write_atomically(disk, join_path(asked.directory, "ca.pem"), bytes_of(trusted)));

    std::vector<runtime::Endpoint> bootstrap;
    std::string steps;
    for (const NewNode& node : cluster.nodes) {
        std::vector<std::string> hosts{node.clients.host};
        for (const char* local : {"localhost", "127.0.0.1", "::1"})
            if (node.clients.host != local) hosts.emplace_back(local);
        MOLDAU_CHECK(disk.create_directories(node.written_to));
        MOLDAU_CHECK(write_node_certificate(disk, node.written_to, authority, fmt::format("node{}", node.id), hosts,
                                            asked.days));
        MOLDAU_CHECK(runtime::write_atomically(disk, join_path(node.written_to, "ca.pem"), bytes_of(trusted)));
        MOLDAU_CHECK(posix::write_private(disk, join_path(node.written_to, "server.properties"),
                                          bytes_of(server_file(asked, cluster, node))));
        bootstrap.push_back(node.clients);
        steps +=
            fmt::format("\nOn {}, with the files of {} in {}:\n  {}\n  moldau broker --config '{}'\n",
                        node.clients.host, join_path(asked.directory, fmt::format("node{}", node.id)), node.directory,
                        format_command_of(cluster, node), join_path(node.directory, "server.properties"));
    }
    const std::string admin = full_path(join_path(asked.directory, "admin.properties"));
    const std::string file =
        client_file(bootstrap, metadata::SecurityProtocol::sasl_ssl, trusted, "PLAIN", "admin", cluster.admin_password);
    MOLDAU_CHECK(posix::write_private(disk, admin, bytes_of(file)));
    MOLDAU_CHECK(posix::write_private(disk, join_path(asked.directory, "metrics.password"),
                                      bytes_of(cluster.metrics_password + "\n")));
    return fmt::format(
        "Wrote {}. Keep ca-key.pem off the nodes: it renews their certificates.\n"
        "Prometheus needs ca.pem, and metrics.password for the user '{}'.\n{}\nThen, as the administrator:\n"
        "  export MOLDAU_COMMAND_CONFIG='{}'\n",
        asked.directory, security::metrics_user, steps, admin);
}

Result<security::Store> read_pem_store(const std::string& path) {
    MOLDAU_TRY(content, posix::read_small_file(path, security::max_security_file_bytes));
    auto store = security::read_key_store(content, "", "");
    if (!store) return std::unexpected(std::move(store).error().within(path));
    return store;
}

Result<std::string> renew_certificates(Environment& environment, const SecurityRenew& asked) {
    MOLDAU_TRY(authority, read_pem_store(join_path(asked.directory, "ca-key.pem")));
    MOLDAU_TRY(entries, environment.disk().list(asked.directory));
    std::string report;
    for (const runtime::DirectoryEntry& entry : entries) {
        if (!entry.is_directory || !entry.name.starts_with("node")) continue;
        const std::string directory = join_path(asked.directory, entry.name);
        MOLDAU_TRY(old, read_pem_store(join_path(directory, "node.pem")));
        MOLDAU_CHECK(write_node_certificate(environment.disk(), directory, authority, entry.name,
                                            security::hosts_of(old.certificates.front().get()), asked.days));
        report += fmt::format("Renewed {}.\n", join_path(directory, "node.pem"));
    }
    return report + "Copy each file to its node, unless the node reads it here.\n";
}

ExitCode print_outcome(Environment& environment, const Result<std::string>& report) {
    if (report) {
        (void)environment.terminal().write_output(bytes_of(visible(*report)));
        return ExitCode::ok;
    }
    environment.terminal().write_error(visible(fmt::format("moldau: {}\n", report.error().message)));
    return report.error().code == Errc::invalid ? ExitCode::usage : exit_code_of(failure_of(report.error()).code);
}

}  // namespace

ExitCode run_command(Environment& environment, const SecurityInit& asked) {
    return print_outcome(environment, write_cluster(environment, asked));
}

ExitCode run_command(Environment& environment, const SecurityRenew& asked) {
    return print_outcome(environment, renew_certificates(environment, asked));
}

}  // namespace moldau::cli
