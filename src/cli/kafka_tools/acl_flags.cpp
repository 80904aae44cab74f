// The command line of kafka-acls, and the ACLs that it stands for.

#include <algorithm>

#include <moldau/config/config_def.h>

#include "arguments/values.h"
#include "kafka_tools/tools.h"

namespace moldau::cli {
namespace {

using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;
using metadata::AclResource;
using AclOperations = std::vector<AclOperation>;

/// A principal at a host, which is allowed or denied.
struct AclSubject {
    std::string principal;
    std::string host;
    AclPermission permission;
};

AclPlace cluster_place() {
    return {AclResource::cluster, AclPattern::literal, std::string(metadata::cluster_resource)};
}

Words take_trimmed(ToolFlags& flags, std::string_view flag) {
    Words values = flags.take({flag});
    for (std::string& value : values) value = std::string(trimmed(value));
    return values;
}

Result<Words> take_principals(ToolFlags& flags, std::string_view flag) {
    Words principals = take_trimmed(flags, flag);
    for (const std::string& principal : principals)
        if (!principal.contains(':'))
            return fail(Errc::invalid, fmt::format("{}: '{}' is not a principal such as User:alice", flag, principal));
    return principals;
}

Result<std::vector<AclSubject>> take_subjects(ToolFlags& flags) {
    std::vector<AclSubject> subjects;
    for (const AclPermission permission : {AclPermission::allow, AclPermission::deny}) {
        const std::string prefix = permission == AclPermission::allow ? "--allow" : "--deny";
        MOLDAU_TRY(principals, take_principals(flags, prefix + "-principal"));
        Words hosts = take_trimmed(flags, prefix + "-host");
        if (hosts.empty()) hosts.emplace_back("*");
        for (const std::string& principal : principals)
            for (const std::string& host : hosts) subjects.push_back({principal, host, permission});
    }
    return subjects;
}

Result<AclPattern> take_pattern_type(ToolFlags& flags) {
    const std::string text = flags.take_one({"--resource-pattern-type"}).value_or("literal");
    for (const auto& [name, pattern] :
         {std::pair("literal", AclPattern::literal), std::pair("prefixed", AclPattern::prefixed),
          std::pair("match", AclPattern::match), std::pair("any", AclPattern::any)})
        if (is_same_word(text, name)) return pattern;
    return fail(Errc::invalid,
                fmt::format("--resource-pattern-type: '{}' is not literal, prefixed, match or any", text));
}

std::set<AclPlace> take_places(ToolFlags& flags, AclPattern pattern) {
    std::set<AclPlace> places;
    for (const auto& [flag, resource] :
         {std::pair("--topic", AclResource::topic), std::pair("--group", AclResource::group),
          std::pair("--delegation-token", AclResource::delegation_token),
          std::pair("--user-principal", AclResource::user)})
        for (const std::string& name : take_trimmed(flags, flag)) places.insert({resource, pattern, name});
    // As in Kafka's tool, these keep their blanks, and --cluster counts only with the literal pattern.
    for (const std::string& name : flags.take({"--transactional-id"}))
        places.insert({AclResource::transactional_id, pattern, name});
    if (flags.take_switch("--cluster") && pattern == AclPattern::literal) places.insert(cluster_place());
    return places;
}

Result<AclOperations> take_operations(ToolFlags& flags) {
    AclOperations operations;
    for (const std::string& name : take_trimmed(flags, "--operation")) {
        const auto operation = metadata::parse_acl_operation(name);
        if (!operation)
            return fail(Errc::invalid, fmt::format("--operation: '{}' is not one operation, such as Read", name));
        operations.push_back(*operation);
    }
    if (operations.empty()) operations.push_back(AclOperation::all);
    return operations;
}

AclOperations operations_on(AclResource resource) {
    using enum AclOperation;
    if (resource == AclResource::topic)
        return {all, read, write, create, describe, remove, alter, describe_configs, alter_configs};
    if (resource == AclResource::group) return {all, read, describe, remove, describe_configs, alter_configs};
    if (resource == AclResource::cluster)
        return {all, create, cluster_action, describe_configs, alter_configs, idempotent_write, alter, describe};
    if (resource == AclResource::transactional_id) return {all, describe, write, two_phase_commit};
    if (resource == AclResource::user) return {all, create_tokens, describe_tokens};
    return {all, describe};
}

Result<> check_operation(AclResource resource, AclOperation operation) {
    const AclOperations valid = operations_on(resource);
    if (std::ranges::count(valid, operation) > 0) return {};
    std::vector<std::string_view> names;
    for (const AclOperation each : valid) names.push_back(name_of(each));
    return fail(Errc::invalid, fmt::format("a {} has no operation {}; it has {}", name_of(resource), name_of(operation),
                                           fmt::join(names, ", ")));
}

Result<> check_roles(const ToolFlags& flags) {
    const bool is_producer = flags.has({"--producer"});
    const bool is_consumer = flags.has({"--consumer"});
    if ((is_producer || is_consumer) && flags.has({"--operation", "--deny-principal", "--deny-host"}))
        return fail(Errc::invalid, "--producer and --consumer exclude --operation, --deny-principal and --deny-host");
    if (is_producer && !flags.has({"--topic"})) return fail(Errc::invalid, "--producer needs --topic");
    if (!is_producer && flags.has({"--idempotent"})) return fail(Errc::invalid, "--idempotent needs --producer");
    if (is_consumer && (!flags.has({"--topic"}) || !flags.has({"--group"})))
        return fail(Errc::invalid, "--consumer needs --topic and --group");
    if (is_consumer && !is_producer && flags.has({"--cluster", "--transactional-id"}))
        return fail(Errc::invalid,
                    "--consumer without --producer cannot be combined with --cluster or --transactional-id");
    return {};
}

/// Returns the operations for each place. A role leaves out the places that it does not need.
Result<std::map<AclPlace, AclOperations>> take_rights(ToolFlags& flags, AclPattern pattern) {
    MOLDAU_CHECK(check_roles(flags));
    const bool is_producer = flags.take_switch("--producer");
    const bool is_consumer = flags.take_switch("--consumer");
    MOLDAU_TRY(named, take_operations(flags));
    std::map<AclPlace, AclOperations> rights;
    for (const AclPlace& place : take_places(flags, pattern)) {
        const auto grant = [&](AclResource resource, const AclOperations& operations) {
            if (place.resource == resource) std::ranges::copy(operations, std::back_inserter(rights[place]));
        };
        if (!is_producer && !is_consumer) rights[place] = named;
        if (is_producer) {
            grant(AclResource::topic, {AclOperation::write, AclOperation::describe, AclOperation::create});
            grant(AclResource::transactional_id, {AclOperation::write, AclOperation::describe});
        }
        if (is_consumer) {
            grant(AclResource::topic, {AclOperation::read, AclOperation::describe});
            grant(AclResource::group, {AclOperation::read});
        }
    }
    if (flags.take_switch("--idempotent")) rights[cluster_place()] = {AclOperation::idempotent_write};
    if (rights.empty())
        return fail(Errc::invalid,
                    "a resource is required: --topic, --group, --transactional-id, --delegation-token, "
                    "--user-principal, or --cluster with the literal pattern type");
    return rights;
}

Result<> take_change(ToolFlags& flags, AclPattern pattern, AclsTool& asked) {
    if (flags.has({"--principal"}))
        return fail(Errc::invalid, "--principal is for --list; use --allow-principal or --deny-principal");
    MOLDAU_TRY(rights, take_rights(flags, pattern));
    MOLDAU_TRY(subjects, take_subjects(flags));
    if (asked.action == AclsTool::Action::add) {
        if (pattern != AclPattern::literal && pattern != AclPattern::prefixed)
            return fail(Errc::invalid, "--add needs the --resource-pattern-type literal or prefixed");
        if (subjects.empty()) return fail(Errc::invalid, "--add needs --allow-principal or --deny-principal");
    }
    for (const auto& [place, operations] : rights) {
        std::set<metadata::Acl>& acls = asked.places[place];
        for (const auto& [principal, host, permission] : subjects) {
            for (const AclOperation operation : operations) {
                MOLDAU_CHECK(check_operation(place.resource, operation));
                acls.insert({place.resource, place.pattern, place.name, principal, host, operation, permission});
            }
        }
    }
    return {};
}

Result<> take_listing(ToolFlags& flags, AclPattern pattern, AclsTool& asked) {
    if (flags.has({"--allow-principal", "--deny-principal"}))
        return fail(Errc::invalid, "--list takes --principal, not --allow-principal or --deny-principal");
    flags.take({"--operation"});  // Kafka's tool ignores it too
    for (const AclPlace& place : take_places(flags, pattern)) asked.places[place];
    MOLDAU_TRY(principals, take_principals(flags, "--principal"));
    asked.principals.insert(principals.begin(), principals.end());
    return {};
}

}  // namespace

Result<Plan> parse_acls_tool(const Words& arguments) {
    ToolFlags flags(
        arguments, {"--add", "--remove", "--list", "--cluster", "--producer", "--consumer", "--idempotent", "--force"});
    MOLDAU_TRY(action, flags.take_action({"--list", "--add", "--remove"}));
    MOLDAU_TRY(pattern, take_pattern_type(flags));
    AclsTool asked;
    asked.asks = !flags.take_switch("--force");
    // Kafka's tool ignores them, and scripts have such words: `--cluster kafka-cluster`.
    asked.ignored = flags.take_operands();
    if (action != "list") asked.action = action == "add" ? AclsTool::Action::add : AclsTool::Action::remove;
    MOLDAU_CHECK(action == "list" ? take_listing(flags, pattern, asked) : take_change(flags, pattern, asked));
    return flags.finish_plan(ToolCommand(std::move(asked)));
}

}  // namespace moldau::cli
