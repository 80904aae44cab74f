// The commands user, token, quota and security.

#include <cmath>

#include <moldau/base/number.h>
#include <moldau/config/listeners.h>

#include "definitions.h"

namespace moldau::cli {
namespace {

CLI::Option* add_user_name(CLI::App& command, std::string& name) {
    return command.add_option("NAME", name, "The user's name")->required()->transform([](std::string text) {
        return without_carriage_return(text.starts_with("User:") ? text.substr(5) : text);
    });
}

void define_user_set(CLI::App& user, Plan& plan, const std::string& verb, const std::string& help) {
    auto asked = std::make_shared<UserSet>();
    asked->must_be_new = verb == "create";
    CLI::App& command = *user.add_subcommand(verb, help);
    add_user_name(command, asked->name);
    auto* file =
        command.add_option("--password-file", asked->password_file, "Take the password from this file's first line")
            ->type_name("FILE");
    command.add_option("--password-env", asked->password_variable, "Take the password from this environment variable")
        ->type_name("NAME")
        ->excludes(file);
    command
        .add_option("--write-config", asked->client_file,
                    "Write a client properties file for this user; the password is random unless one is given")
        ->type_name("FILE");
    command
        .add_option("--mechanism", asked->mechanisms,
                    "Set the password only for this mechanism, and delete the user's password for the other (default: "
                    "set both)")
        ->transform(CLI::IsMember({"SCRAM-SHA-256", "SCRAM-SHA-512"}, CLI::ignore_case))
        ->allow_extra_args(false);
    command.add_option("--iterations", asked->iterations, "Iterations of the password hash (default 4096)")
        ->check(whole_number(4096, 16384));
    add_connect_options(command, plan, false);
    finish_command(command, plan, asked,
                   fmt::format("Without a flag for the password, the command prompts for it.\n\nExamples:\n"
                               "  moldau user {0} alice --write-config alice.properties\n"
                               "  moldau user {0} bob --password-env BOB_PASSWORD",
                               verb));
}

void add_quota_entity(CLI::App& command, QuotaEntity& entity) {
    for (const auto& [flag, type] :
         {std::pair("user", "user"), std::pair("client", "client-id"), std::pair("ip", "ip")}) {
        auto* named = command.add_option_function<std::string>(
            fmt::format("--{}", flag),
            [&entity, type](const std::string& name) {
                entity[type] = type == std::string_view("user") && name.starts_with("User:") ? name.substr(5) : name;
            },
            fmt::format("Select the quotas of this {}", type));
        command
            .add_flag_callback(
                fmt::format("--default-{}", flag), [&entity, type] { entity[type] = std::nullopt; },
                fmt::format("Select the default quotas, which apply to each {} that has no quota of its own", type))
            ->excludes(named);
    }
}

/// Reads a number, for bytes also with a unit such as MB or MiB.
double parse_quota(const std::string& flag, const std::string& text) {
    const std::size_t digits = text.find_first_not_of("0123456789.");
    const auto number = parse_number<double>(text.substr(0, digits));
    std::string unit = digits == std::string::npos ? "" : upper_case(text.substr(digits));
    std::erase(unit, ' ');
    if (unit.ends_with("/S")) unit.resize(unit.size() - 2);
    const std::map<std::string, double> factors{{"", 1},     {"B", 1},         {"KB", 1e3},      {"MB", 1e6},
                                                {"GB", 1e9}, {"KIB", 1 << 10}, {"MIB", 1 << 20}, {"GIB", 1 << 30}};
    const bool is_bytes = flag == "--produce" || flag == "--consume";
    const bool may_be_bits = text.contains("b/");
    if (!number || *number <= 0 || may_be_bits || !factors.contains(unit) || (!is_bytes && !unit.empty()))
        throw_wrong_value(flag, fmt::format("'{}' is not a number above 0{}", text,
                                            is_bytes ? ", such as 500000, 10MB or 1MiB" : ""));
    return is_bytes ? std::ceil(*number * factors.at(unit)) : *number;
}

void define_quota_change(CLI::App& quota, Plan& plan, bool is_removal) {
    struct Kind {
        const char* flag;
        const char* key;
        const char* help;
    };
    constexpr Kind kinds[] = {
        {"--produce", "producer_byte_rate", "Bytes per second that may be produced to each broker"},
        {"--consume", "consumer_byte_rate", "Bytes per second that may be fetched from each broker"},
        {"--request-percentage", "request_percentage",
         "Request time allowed on each broker, in percent of one processor"},
        {"--mutations", "controller_mutation_rate", "Partitions per second that may be created or deleted"},
        {"--connections", "connection_creation_rate", "New connections per second from an IP address"}};
    auto asked = std::make_shared<QuotaChange>();
    CLI::App& command =
        is_removal
            ? *quota.add_subcommand(
                  "remove", "Remove quotas of a user, client or address: those that you name, or else all of them")
            : *quota.add_subcommand("set", "Set quotas of a user, client or address");
    add_quota_entity(command, asked->entity);
    for (const Kind& kind : kinds) {
        if (is_removal) {
            command.add_flag_callback(
                kind.flag, [asked, kind] { asked->values[kind.key] = std::nullopt; },
                fmt::format("Remove the quota {}", kind.key));
        } else {
            command
                .add_option_function<std::string>(
                    kind.flag,
                    [asked, kind](const std::string& text) { asked->values[kind.key] = parse_quota(kind.flag, text); },
                    kind.help)
                ->type_name("N");
        }
    }
    add_connect_options(command, plan, false);
    command.footer(is_removal ? "Examples:\n  moldau quota remove --user alice --produce"
                              : "Examples:\n  moldau quota set --user alice --produce 10MB --consume 20MB\n"
                                "  moldau quota set --default-ip --connections 100");
    command.callback([asked, is_removal, &plan] {
        if (asked->entity.empty()) throw CLI::RequiredError("--user, --client, --ip or one of their defaults");
        if (asked->values.empty() && !is_removal) throw CLI::RequiredError("A quota such as --produce");
        plan.command = SecurityCommand(*asked);
    });
}

void define_security_init(CLI::App& security, Plan& plan) {
    auto asked = std::make_shared<SecurityInit>();
    CLI::App& command = *security.add_subcommand(
        "init", "Write certificates and settings for a new secured cluster and its administrator");
    command.add_option("DIR", asked->directory, "A new directory for the files")->required();
    command
        .add_option("--hosts", asked->hosts,
                    "The name or address of each node, separated by commas (default: one node on localhost)")
        ->delimiter(',');
    command.add_option("--port", asked->port, "The port for clients; the controller uses the next port (default 9092)")
        ->check(whole_number(1, 65000));
    command
        .add_option("--node-dir", asked->node_directory,
                    "The directory on each node into which you will copy DIR/node<n> (default: use the files in place)")
        ->type_name("DIR");
    command
        .add_option("--log-dir", asked->log_directory,
                    "Where each node keeps its data (default: the directory 'data' next to its files)")
        ->type_name("DIR");
    command.add_option("--days", asked->days, "How long the nodes' certificates are valid (default 730)")
        ->check(whole_number(1, 7000));
    finish_command(
        command, plan, asked,
        "The first three nodes are also the controllers. Nodes that share a host get the following "
        "ports.\n\nExamples:\n"
        "  moldau security init secure\n"
        "  moldau security init secure --hosts node1,node2,node3 --node-dir /etc/moldau --log-dir /var/lib/moldau");
}

CLI::Option* add_token_owner(CLI::App& command, std::string& owner, const std::string& help) {
    return command.add_option("--owner", owner, help)->type_name("NAME")->transform([](std::string name) {
        return without_carriage_return(name.starts_with("User:") ? name : "User:" + name);
    });
}

void define_tokens(CLI::App& root, Plan& plan) {
    CLI::App& token = add_command_group(root, "token", "List and expire delegation tokens");

    auto listing = std::make_shared<TokenList>();
    CLI::App& list = *token.add_subcommand("list", "List the tokens that you may describe, without their secrets");
    add_token_owner(list, listing->owner, "Only the tokens of this user");
    finish_online(list, plan, listing, "Examples:\n  moldau token list --owner alice");

    auto asked = std::make_shared<TokenExpire>();
    CLI::App& expire = *token.add_subcommand("expire", "Expire tokens now");
    auto* ids = expire.add_option("TOKEN", asked->ids, "The ids of the tokens");
    add_token_owner(expire, asked->owner, "Expire all tokens of this user")->excludes(ids);
    add_connect_options(expire, plan, false);
    expire.footer(
        "To expire other users' tokens, you need the Alter permission on the cluster.\n\n"
        "Examples:\n"
        "  moldau token expire --owner alice");
    expire.callback([asked, &plan] {
        if (asked->ids.empty() && asked->owner.empty()) throw CLI::RequiredError("TOKEN or --owner");
        plan.command = SecurityCommand(*asked);
    });
}

}  // namespace

void define_users(CLI::App& root, Plan& plan) {
    CLI::App& user = add_command_group(root, "user", "Create, list and delete users who log in by SCRAM");
    define_user_set(user, plan, "create", "Create a user");
    define_user_set(user, plan, "alter", "Replace a user's password");

    CLI::App& list = *user.add_subcommand("list", "List the users and their mechanisms");
    finish_online(list, plan, std::make_shared<UserList>(), "Examples:\n  moldau user list");

    auto asked = std::make_shared<UserDelete>();
    CLI::App& removal = *user.add_subcommand("delete", "Delete a user's passwords and delegation tokens");
    add_user_name(removal, asked->name);
    add_connect_options(removal, plan, false);
    finish_command(removal, plan, asked,
                   "This ends the user's connections. The user's ACLs stay until you revoke them.\n\n"
                   "Examples:\n"
                   "  moldau user delete alice\n"
                   "  moldau acl revoke alice --all");

    define_tokens(root, plan);
}

void define_quotas(CLI::App& root, Plan& plan) {
    CLI::App& quota = add_command_group(root, "quota", "Limit the throughput, requests and connections of clients");
    auto asked = std::make_shared<QuotaList>();
    CLI::App& list = *quota.add_subcommand("list", "List quotas");
    add_quota_entity(list, asked->entity);
    finish_online(list, plan, asked, "Examples:\n  moldau quota list");
    define_quota_change(quota, plan, false);
    define_quota_change(quota, plan, true);
}

void define_security(CLI::App& root, Plan& plan) {
    CLI::App& security =
        add_command_group(root, "security", "Set up a secured cluster, and test a client's connection to it");
    define_security_init(security, plan);

    auto renewal = std::make_shared<SecurityRenew>();
    CLI::App& renew = *security.add_subcommand(
        "renew", "Issue new certificates for nodes that were set up with 'moldau security init'");
    renew.add_option("DIR", renewal->directory, "The directory that 'moldau security init' wrote")->required();
    renew.add_option("--days", renewal->days, "How many days the certificates are valid (default 730)")
        ->check(whole_number(1, 7000));
    finish_command(renew, plan, renewal,
                   "Running nodes reload their node.pem within seconds.\n\nExamples:\n  moldau security renew secure");

    CLI::App& check =
        *security.add_subcommand("check", "Try TCP, TLS and the login step by step, at each bootstrap server");
    add_connect_options(check, plan, false);
    finish_command(check, plan, std::make_shared<SecurityCheck>(),
                   "Examples:\n  moldau security check --command-config secure/admin.properties");
}

}  // namespace moldau::cli
