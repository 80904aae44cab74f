#pragma once
// The parsed arguments of the commands user, token, acl, quota and security.

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <moldau/client/admin/quotas.h>
#include <moldau/metadata/acl.h>

namespace moldau::cli {

struct UserList {};

struct UserSet {
    std::string name;
    bool must_be_new = true;
    std::vector<std::string> mechanisms;  ///< none: both
    std::int32_t iterations = 4096;
    std::string password_file;
    std::string password_variable;
    std::string client_file;  ///< to write
    std::string password;     ///< found before the command connects
};

struct UserDelete {
    std::string name;
};

struct TokenList {
    std::string owner;  ///< a principal; empty: all
};

struct TokenExpire {
    std::vector<std::string> ids;  ///< none: all of `owner`
    std::string owner;
};

struct AclList {
    std::vector<metadata::AclFilter> filters;  ///< an ACL must match one
};

struct AclChange {
    std::vector<metadata::Acl> acls;
    bool is_removal = false;
};

/// Removes all ACLs that name the principal.
struct AclClear {
    std::string principal;
};

struct AclExplain {
    std::vector<metadata::Acl> accesses;  ///< their permissions do not count
    std::vector<std::string> groups{};
};

struct QuotaList {
    QuotaEntity entity;
};

struct QuotaChange {
    QuotaEntity entity;
    std::map<std::string, std::optional<double>> values;  ///< `nullopt` removes one; none: all are removed
};

struct SecurityCheck {};

using SecurityCommand = std::variant<UserList, UserSet, UserDelete, TokenList, TokenExpire, AclList, AclChange,
                                     AclClear, AclExplain, QuotaList, QuotaChange, SecurityCheck>;

struct SecurityInit {
    std::string directory;
    std::vector<std::string> hosts;  ///< one for each node
    std::uint16_t port = 9092;
    std::string node_directory;  ///< where each node will have its files; empty: where they are written
    std::string log_directory;
    int days = 730;
};

struct SecurityRenew {
    std::string directory;
    int days = 730;
};

}  // namespace moldau::cli
