// CreateAcls and DeleteAcls.

#include <fmt/format.h>

#include <moldau/controller/controller.h>

#include "api_error.h"

namespace moldau::controller {
namespace {

using metadata::Acl;

/// As in Apache Kafka.
constexpr std::size_t max_acl_changes = 10'000;
constexpr std::size_t max_atomic_acl_changes = 100;
constexpr std::int16_t metadata_version_with_host_ranges = 32;

ApiError too_many_acls() {
    return {protocol::ErrorCode::policy_violation,
            fmt::format("A request can change at most {} ACLs.", max_acl_changes)};
}

ApiError check_acl(const Acl& acl, const metadata::Image& image) {
    using namespace metadata;
    const auto invalid = [](std::string message) {
        return ApiError{protocol::ErrorCode::invalid_request, std::move(message)};
    };
    const AclFilter numbers{
        .resource = acl.resource, .pattern = acl.pattern, .operation = acl.operation, .permission = acl.permission};
    if (!numbers.is_valid() || acl.resource == AclResource::any || acl.pattern < AclPattern::literal ||
        acl.operation == AclOperation::any || acl.permission == AclPermission::any)
        return invalid("An ACL needs a definite resource type, pattern type, operation and permission.");
    if (acl.name.empty()) return invalid("The name of the resource is empty.");
    if (acl.resource == AclResource::cluster && acl.name != cluster_resource)
        return invalid(fmt::format("The only valid name for the CLUSTER resource is {}", cluster_resource));
    if (!acl.principal.contains(':'))
        return invalid(fmt::format("The principal '{0}' lacks its type; write User:{0}.", acl.principal));
    if (!acl.host.contains('/')) return {};
    if (!IpRange::parse(acl.host))
        return invalid(fmt::format("'{}' is not a range of addresses, such as 10.0.0.0/8.", acl.host));
    if (image.metadata_version() >= metadata_version_with_host_ranges) return {};
    return {protocol::ErrorCode::unsupported_version,
            fmt::format("Ranges of addresses need metadata.version {}.", metadata_version_with_host_ranges)};
}

}  // namespace

Outcome<protocol::CreateAclsResponse> Controller::handle(const protocol::CreateAclsRequest& request,
                                                         const Context& context) {
    Outcome<protocol::CreateAclsResponse> outcome;
    std::set<Acl> added;
    for (const auto& creation : request.creations) {
        const Acl acl = metadata::to_acl(creation, creation.resource_pattern_type);
        const ApiError error = request.creations.size() > max_acl_changes ? too_many_acls() : check_acl(acl, image());
        outcome.response.results.push_back({error.code, error_text(error)});
        if (error.is_error() || image().acl_index.contains(acl) || !added.insert(acl).second) continue;
        protocol::AccessControlEntryRecord record;
        const std::uint64_t high = context.random();
        record.id = Uuid::from_halves(high, context.random());
        metadata::copy_acl(acl, record, record.pattern_type);
        outcome.records.push_back({std::move(record), 0});
    }
    outcome.is_atomic = outcome.records.size() <= max_atomic_acl_changes;
    return outcome;
}

Outcome<protocol::DeleteAclsResponse> Controller::handle(const protocol::DeleteAclsRequest& request,
                                                         const Context& /*context*/) {
    Outcome<protocol::DeleteAclsResponse> outcome;
    std::set<Uuid> removed;
    std::size_t matches = 0;
    for (const auto& wanted : request.filters) {
        auto& result = outcome.response.filter_results.emplace_back();
        const metadata::AclFilter filter = metadata::to_acl_filter(wanted);
        std::vector<std::pair<Uuid, const Acl*>> found;
        ApiError error;
        if (!filter.is_valid()) {
            error = {protocol::ErrorCode::invalid_request, "The filter has an unknown element."};
        } else if (matches <= max_acl_changes && request.filters.size() <= max_acl_changes) {
            image().acl_index.for_each(filter,
                                       [&found](const Uuid& id, const Acl& acl) { found.emplace_back(id, &acl); });
            matches += found.size();
        }
        if (matches > max_acl_changes || request.filters.size() > max_acl_changes) error = too_many_acls();
        result.error_code = error.code;
        result.error_message = error_text(error);
        if (error.is_error()) continue;
        for (const auto& [id, acl] : found) {
            auto& match = result.matching_acls.emplace_back();
            match.error_message.reset();
            metadata::copy_acl(*acl, match, match.pattern_type);
            if (removed.insert(id).second) outcome.records.push_back({protocol::RemoveAccessControlEntryRecord{id}, 0});
        }
    }
    outcome.is_atomic = outcome.records.size() <= max_atomic_acl_changes;
    return outcome;
}

}  // namespace moldau::controller
