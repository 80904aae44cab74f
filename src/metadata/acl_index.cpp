#include <algorithm>

#include <moldau/config/group_principals.h>
#include <moldau/metadata/acl_index.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view every_principal = "User:*";

/// Only an Allow implies other operations.
bool grants(AclOperation granted, AclOperation wanted) {
    using enum AclOperation;
    if (wanted == describe_configs) return granted == alter_configs;
    return wanted == describe && (granted == read || granted == write || granted == remove || granted == alter);
}

bool is_deny(const AclVerdict& verdict) {
    return verdict.acl != nullptr && verdict.acl->permission != AclPermission::allow;
}

}  // namespace

bool AclIndex::Entry::applies_to(const Access& access) const {
    const bool has_operation = acl.operation == AclOperation::all || acl.operation == access.operation ||
                               (acl.permission == AclPermission::allow && grants(acl.operation, access.operation));
    if (!has_operation) return false;
    if (acl.host == "*" || acl.host == access.host) return true;
    const auto address = IpAddress::parse(access.host);
    return hosts && address && hosts->contains(*address);
}

void AclIndex::count_grant(const Acl& acl, int change) {
    if (acl.permission != AclPermission::allow) return;
    Grant grant{acl.principal, acl.resource, acl.operation, acl.pattern, acl.name};
    const int* before = grants_.find(grant);
    const int count = change + (before == nullptr ? 0 : *before);
    count > 0 ? grants_.set(std::move(grant), count) : grants_.erase(grant);
}

void AclIndex::add(const Uuid& id, Acl acl) {
    count_grant(acl, 1);
    Key<std::string> key{acl.resource, acl.pattern, acl.name};
    const ByPrincipal* known = resources_.find(key);
    ByPrincipal principals = known == nullptr ? ByPrincipal() : *known;
    std::string principal = acl.principal;
    const std::vector<Entry>* before = principals.find(principal);
    std::vector<Entry> entries = before == nullptr ? std::vector<Entry>() : *before;
    const auto hosts = IpRange::parse(acl.host);
    entries.push_back({id, std::move(acl), hosts});
    principals.set(std::move(principal), std::move(entries));
    resources_.set(std::move(key), std::move(principals));
}

void AclIndex::remove(const Uuid& id, const Acl& acl) {
    Key<std::string> key{acl.resource, acl.pattern, acl.name};
    const ByPrincipal* known = resources_.find(key);
    if (known == nullptr || !known->contains(acl.principal)) return;
    ByPrincipal principals = *known;
    std::vector<Entry> entries = *principals.find(acl.principal);
    if (std::erase_if(entries, [&id](const Entry& entry) { return entry.id == id; }) > 0) count_grant(acl, -1);
    if (entries.empty()) {
        principals.erase(acl.principal);
    } else {
        principals.set(acl.principal, std::move(entries));
    }
    if (principals.empty()) {
        resources_.erase(key);
    } else {
        resources_.set(std::move(key), std::move(principals));
    }
}

bool AclIndex::contains(const Acl& acl) const {
    const ByPrincipal* principals = resources_.find(KeyView{acl.resource, acl.pattern, acl.name});
    const std::vector<Entry>* entries = principals == nullptr ? nullptr : principals->find(acl.principal);
    return entries != nullptr && std::ranges::find(*entries, acl, &Entry::acl) != entries->end();
}

void AclIndex::for_each(const AclFilter& filter, const std::function<void(const Uuid&, const Acl&)>& visit) const {
    const auto visit_resource = [&](const ByPrincipal& principals) {
        for (const auto& [principal, entries] : principals)
            for (const Entry& entry : entries)
                if (filter.matches(entry.acl)) visit(entry.id, entry.acl);
    };
    if (filter.name && filter.resource != AclResource::any && filter.pattern >= AclPattern::literal) {
        if (const ByPrincipal* principals = resources_.find(KeyView{filter.resource, filter.pattern, *filter.name}))
            visit_resource(*principals);
        return;
    }
    for (const auto& [key, principals] : resources_) visit_resource(principals);
}

void AclIndex::consider(const ByPrincipal* entries, const Access& access, AclVerdict& verdict) {
    if (entries == nullptr) return;
    verdict.is_protected = true;
    const auto consider_principal = [&](std::string_view principal) {
        const std::vector<Entry>* own = entries->find(principal);
        if (own == nullptr) return;
        for (const Entry& entry : *own)
            if (!is_deny(verdict) && entry.applies_to(access)) verdict.acl = &entry.acl;
    };
    consider_principal(access.principal);
    consider_principal(every_principal);
    const auto consider_denials = [&](const std::vector<Entry>& own) {
        for (const Entry& entry : own)
            if (entry.acl.permission != AclPermission::allow && entry.applies_to(access)) verdict.acl = &entry.acl;
    };
    const auto consider_denials_of_groups = [&] {
        for (auto each = entries->lower_bound(group_principal_prefix); each != entries->end(); ++each) {
            const auto& [principal, own] = *each;
            if (!principal.starts_with(group_principal_prefix)) return;
            consider_denials(own);
        }
    };
    for (const std::string& group : access.groups) {
        if (group == unknown_groups) {
            consider_denials_of_groups();
        } else {
            consider_principal(group);
            // A token names only the subgroup. Grants are not inherited, because teams may manage their own subgroups.
            for (std::size_t slash = group.find('/'); slash != std::string::npos; slash = group.find('/', slash + 1))
                if (const auto* own = entries->find(std::string_view(group).substr(0, slash))) consider_denials(*own);
        }
    }
}

void AclIndex::consider_prefixes(const Access& access, AclVerdict& verdict) const {
    std::string_view longest = access.name;
    while (!longest.empty()) {
        const auto found = resources_.lower_bound(KeyView{access.resource, AclPattern::prefixed, longest});
        if (found == resources_.end()) return;
        const auto& [key, entries] = *found;
        if (key.resource != access.resource || key.pattern != AclPattern::prefixed || key.name.empty()) return;
        const auto shared = static_cast<std::size_t>(std::ranges::mismatch(longest, key.name).in1 - longest.begin());
        const bool is_prefix = shared == key.name.size();
        if (is_prefix) consider(&entries, access, verdict);
        longest = longest.substr(0, is_prefix ? shared - 1 : shared);
    }
}

AclVerdict AclIndex::decide(const Access& access) const {
    AclVerdict verdict;
    for (const std::string_view name : {access.name, std::string_view("*")})
        consider(resources_.find(KeyView{access.resource, AclPattern::literal, name}), access, verdict);
    consider_prefixes(access, verdict);
    return verdict;
}

bool AclIndex::is_overruled(const Acl& allow, Access access) const {
    access.name = allow.name;
    if (allow.pattern == AclPattern::literal && allow.name != "*") return is_deny(decide(access));
    // A Deny of a single name leaves the other names of a prefix or of the wildcard.
    AclVerdict verdict;
    consider(resources_.find(KeyView{access.resource, AclPattern::literal, "*"}), access, verdict);
    if (allow.pattern == AclPattern::prefixed) consider_prefixes(access, verdict);
    return is_deny(verdict);
}

bool AclIndex::allows_any(const Access& access) const {
    const auto is_granted_to = [&](std::string_view principal) {
        auto each = grants_.lower_bound(Grant(principal, access.resource, AclOperation(), AclPattern(), ""));
        while (each != grants_.end()) {
            const auto& [owner, resource, operation, pattern, name] = each->first;
            if (owner != principal || resource != access.resource) return false;
            if (operation != AclOperation::all && operation != access.operation &&
                !grants(operation, access.operation)) {
                const auto next = static_cast<AclOperation>(std::to_underlying(operation) + 1);
                each = next > operation ? grants_.lower_bound(Grant(principal, resource, next, AclPattern(), ""))
                                        : grants_.end();
                continue;
            }
            AclVerdict verdict;
            consider(resources_.find(KeyView{resource, pattern, name}), access, verdict);
            if (verdict.is_allowed(false) && !is_overruled(*verdict.acl, access)) return true;
            ++each;
        }
        return false;
    };
    return is_granted_to(access.principal) || is_granted_to(every_principal) ||
           std::ranges::any_of(access.groups, is_granted_to);
}

}  // namespace moldau::metadata
