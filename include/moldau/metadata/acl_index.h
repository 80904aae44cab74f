#pragma once
// The ACLs of an image by resource and principal, and the decisions of Kafka's StandardAuthorizer on them. A value that
// is cheap to copy. Pure.

#include <functional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include <moldau/base/ip_address.h>
#include <moldau/base/persistent_map.h>
#include <moldau/base/uuid.h>
#include <moldau/metadata/acl.h>

namespace moldau::metadata {

struct Access {
    std::string_view principal;
    std::string_view host;  ///< the client's address
    AclOperation operation;
    AclResource resource;
    std::string_view name;
    std::span<const std::string> groups{};  ///< further principals of the client
};

struct AclVerdict {
    const Acl* acl = nullptr;   ///< a Deny if one applies, else an Allow; points into the index
    bool is_protected = false;  ///< an ACL of any principal covers the resource

    /// `allows_unprotected`: allow.everyone.if.no.acl.found.
    bool is_allowed(bool allows_unprotected) const {
        return acl != nullptr ? acl->permission == AclPermission::allow : allows_unprotected && !is_protected;
    }
};

class AclIndex {
 public:
    void add(const Uuid& id, Acl acl);
    void remove(const Uuid& id, const Acl& acl);
    bool contains(const Acl& acl) const;
    /// Visits the ACLs of one resource after each other.
    void for_each(const AclFilter& filter, const std::function<void(const Uuid&, const Acl&)>& visit) const;

    AclVerdict decide(const Access& access) const;
    /// Returns whether an Allow that no Deny covers names any resource of the type. Ignores `access.name`.
    bool allows_any(const Access& access) const;

 private:
    struct Entry {
        Uuid id;
        Acl acl;
        std::optional<IpRange> hosts;

        bool applies_to(const Access& access) const;
    };
    using ByPrincipal = PersistentMap<std::string, std::vector<Entry>>;

    template <class Text>
    struct Key {
        AclResource resource;
        AclPattern pattern;
        Text name;

        /// Names descend, so that lower_bound() of a name finds its longest possible prefix.
        template <class Other>
        bool operator<(const Key<Other>& other) const {
            if (resource != other.resource) return resource < other.resource;
            if (pattern != other.pattern) return pattern < other.pattern;
            return std::string_view(other.name) < std::string_view(name);
        }
    };
    using KeyView = Key<std::string_view>;

    static void consider(const ByPrincipal* entries, const Access& access, AclVerdict& verdict);
    void consider_prefixes(const Access& access, AclVerdict& verdict) const;
    bool is_overruled(const Acl& allow, Access access) const;
    void count_grant(const Acl& acl, int change);

    PersistentMap<Key<std::string>, ByPrincipal> resources_;
    /// The number of Allows by principal, type of resource, operation, pattern and name.
    using Grant = std::tuple<std::string, AclResource, AclOperation, AclPattern, std::string>;
    PersistentMap<Grant, int> grants_;
};

}  // namespace moldau::metadata
