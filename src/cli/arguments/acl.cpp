// The command acl.

#include <moldau/client/admin/acl_patterns.h>

#include "definitions.h"

namespace moldau::cli {
namespace {

using metadata::Acl;
using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;
using metadata::AclResource;

/// The flags that all commands share.
class AclFlags {
 public:
    void add_to(CLI::App& command, bool is_listing) {
        command
            .add_option("PRINCIPAL,--principal", principal_,
                        "A user's name, such as alice or User:alice, or Group:admins; '*' is everybody")
            ->required(!is_listing)
            ->transform(without_carriage_return)
            ->option_text(" ");
        const auto add_resource = [&](const char* flag, AclResource type, const char* help) {
            command.add_option(flag, names_[type], help)->allow_extra_args(false)->transform(without_carriage_return);
        };
        add_resource("-t,--topic", AclResource::topic, "A topic; '*' for all, 'logs-*' for a prefix; may be repeated");
        add_resource("-g,--group", AclResource::group, "A group; '*' and prefixes work as for --topic");
        add_resource("--transactional-id", AclResource::transactional_id,
                     "A transactional id; '*' and prefixes work as for --topic");
        add_resource("--delegation-token", AclResource::delegation_token,
                     "A delegation token's id; '*' and prefixes work as for --topic");
        add_resource("--user-principal", AclResource::user, "A user for whom tokens are created or described");
        command.add_flag_callback(
            "--cluster", [this] { names_[AclResource::cluster] = {std::string(metadata::cluster_resource)}; },
            "The cluster resource; this does not include its topics or groups");
        if (is_listing) return;
        command
            .add_option("--operation", operations_,
                        "Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, ClusterAction, "
                        "All and others, separated by commas")
            ->delimiter(',')
            ->allow_extra_args(false);
        command.add_flag("--producer", is_producer_,
                         "Write and Describe on the named topics and transactional ids; unlike in kafka-acls, Create "
                         "is not included");
        command.add_flag("--consumer", is_consumer_,
                         "Read and Describe on the topics of --topic, and Read on the groups of --group");
        command.add_option("--host", host_, "The client's address, or a range such as 10.0.0.0/8 (default: any)");
    }

    /// Returns one ACL for each resource and operation.
    std::vector<Acl> acls(AclPermission permission) const {
        if (const Result<> checked = check_acl_host(host_); !checked)
            throw_wrong_value("--host", checked.error().message);
        std::vector<Acl> result;
        for (Acl acl : resources()) {
            const std::set<AclOperation> operations = operations_on(acl.resource);
            if (operations.empty())
                throw CLI::RequiredError(
                    fmt::format("--operation for the {}, or --producer or --consumer,", name_of(acl.resource)));
            acl.permission = permission;
            for (const AclOperation operation : operations) {
                acl.operation = operation;
                result.push_back(acl);
            }
        }
        if (result.empty()) throw CLI::RequiredError("--topic, --group, --transactional-id or --cluster");
        return result;
    }

    std::vector<metadata::AclFilter> filters() const {
        metadata::AclFilter filter;
        if (!principal_.empty()) filter.principal = full_principal(principal_);
        std::vector<metadata::AclFilter> result;
        for (const Acl& acl : resources()) {
            filter.resource = acl.resource;
            filter.name = acl.name;
            filter.pattern = acl.pattern == AclPattern::prefixed ? acl.pattern : AclPattern::match;
            result.push_back(filter);
        }
        if (result.empty()) result.push_back(filter);
        return result;
    }

    AclClear clearing() const {
        if (!resources().empty() || names_operations() || host_ != "*")
            throw_wrong_value("--all", "it removes every ACL of the principal; name no resource, operation or host");
        return {full_principal(principal_)};
    }

    bool names_operations() const { return !operations_.empty() || is_producer_ || is_consumer_; }
    /// Lets acls() return one for each resource, with the operation Any.
    void take_any_operation() { takes_any_ = true; }

 private:
    static std::string full_principal(const std::string& name) {
        if (name.starts_with("user:")) return "User:" + name.substr(5);
        if (is_same_word(name.substr(0, 6), "Group:")) return "Group:" + name.substr(6);
        if (is_same_word(name.substr(0, 7), "Groups:"))
            throw CLI::ValidationError("PRINCIPAL", "write a group as Group:" + name.substr(7));
        return name.starts_with("User:") ? name : "User:" + name;
    }

    std::vector<Acl> resources() const {
        std::vector<Acl> result;
        for (const auto& [type, names] : names_) {
            for (const std::string& name : names) {
                Acl acl{.resource = type,
                        .name = type == AclResource::user && name != "*" ? full_principal(name) : name,
                        .principal = full_principal(principal_),
                        .host = host_};
                if (name.size() > 1 && name.ends_with('*')) {
                    acl.pattern = AclPattern::prefixed;
                    acl.name.pop_back();
                }
                if (names_impossible_topic(acl))
                    throw_wrong_value(
                        "--topic",
                        fmt::format(
                            "'{}' is not a valid topic name; repeat the flag for each topic, and use * only at the end",
                            name));
                result.push_back(std::move(acl));
            }
        }
        return result;
    }

    std::set<AclOperation> operations_on(AclResource type) const {
        using enum AclOperation;
        if (takes_any_) return {any};
        std::set<AclOperation> result;
        for (const std::string& name : operations_) {
            const auto operation = metadata::parse_acl_operation(name);
            if (!operation) throw_wrong_value("--operation", fmt::format("there is no operation '{}'", name));
            result.insert(*operation);
        }
        if (is_producer_ && (type == AclResource::topic || type == AclResource::transactional_id))
            result.insert({write, describe});
        if (is_consumer_ && type == AclResource::topic) result.insert({read, describe});
        if (is_consumer_ && type == AclResource::group) result.insert(read);
        return result;
    }

    std::string principal_;
    std::map<AclResource, std::vector<std::string>> names_;
    std::vector<std::string> operations_;
    std::string host_ = "*";
    bool is_producer_ = false;
    bool is_consumer_ = false;
    bool takes_any_ = false;
};

}  // namespace

void define_acls(CLI::App& root, Plan& plan) {
    CLI::App& acl = add_command_group(root, "acl", "Grant, revoke and explain permissions (ACLs)");
    const auto add = [&](const std::string& name, const std::string& help, std::string_view footer,
                         std::function<SecurityCommand(AclFlags&)> make) {
        auto flags = std::make_shared<AclFlags>();
        CLI::App* command = acl.add_subcommand(name, help);
        flags->add_to(*command, name == "list");
        add_connect_options(*command, plan, name == "list");
        command->footer(std::string(footer));
        command->callback([flags, make, &plan] { plan.command = make(*flags); });
        return command;
    };
    add("list", "List ACLs, or those of a principal or resource",
        "Examples:\n  moldau acl list\n  moldau acl list --topic orders",
        [](AclFlags& flags) { return AclList{flags.filters()}; });
    add("grant", "Allow operations",
        "Examples:\n  moldau acl grant alice --producer --topic orders\n"
        "  moldau acl grant bob --consumer --topic 'logs-*' --group readers\n"
        "  moldau acl grant prometheus --cluster --operation Describe",
        [](AclFlags& flags) { return AclChange{flags.acls(AclPermission::allow)}; });
    add("deny", "Deny operations; a denial overrides every grant",
        "Examples:\n  moldau acl deny bob --topic logs-audit --operation Read",
        [](AclFlags& flags) { return AclChange{flags.acls(AclPermission::deny)}; });

    auto removes_denials = std::make_shared<bool>(false);
    auto removes_all = std::make_shared<bool>(false);
    CLI::App* revoke = add(
        "revoke",
        "Remove a principal's grants on the named resources: for the named operations, or else for all operations",
        "Examples:\n  moldau acl revoke alice --topic orders\n  moldau acl revoke bob --topic logs-audit --denials\n"
        "  moldau acl revoke carl --all",
        [removes_denials, removes_all](AclFlags& flags) -> SecurityCommand {
            if (*removes_all) return flags.clearing();
            if (!flags.names_operations()) flags.take_any_operation();
            return AclChange{flags.acls(*removes_denials ? AclPermission::deny : AclPermission::allow), true};
        });
    auto* denials =
        revoke->add_flag("--denials", *removes_denials, "Remove denials (added by 'acl deny') instead of grants");
    revoke->add_flag("--all", *removes_all, "Remove every ACL that names the principal, denials too")
        ->excludes(denials);
    auto groups = std::make_shared<std::vector<std::string>>();
    CLI::App* explain =
        add("explain", "Show whether a principal may perform operations, and why",
            "The exit code is 6 if one of the operations is denied.\n\n"
            "Examples:\n"
            "  moldau acl explain alice --producer --topic orders",
            [groups](AclFlags& flags) { return AclExplain{flags.acls(AclPermission::allow), *groups}; });
    explain->add_option("--member-of", *groups, "A group in the user's OAuth token; may be repeated")
        ->type_name("NAME")
        ->allow_extra_args(false)
        ->transform([](const std::string& name) {
            return "Group:" + name.substr(is_same_word(name.substr(0, 6), "Group:") ? 6 : 0);
        });
}

}  // namespace moldau::cli
