#include <cctype>
#include <optional>

#include <fmt/format.h>

#include <moldau/base/ip_address.h>
#include <moldau/client/admin/acl_patterns.h>

namespace moldau::client {
namespace {

/// `written`: as on the command line, where a star at the end makes a prefix.
bool looks_like_expression(std::string_view written, metadata::AclResource resource) {
    if (written.contains(".*") || written.contains(".+") || written.starts_with('^') || written.ends_with('$'))
        return true;
    if (written.ends_with('*')) written.remove_suffix(1);
    // Only topics have a limited alphabet.
    return written.find_first_of(resource == metadata::AclResource::topic ? "*\\|()[]{}?+^$" : "*\\|[") !=
           std::string_view::npos;
}

/// Returns the name or prefix that matches the same names as the expression, if there is one.
std::optional<std::string> spelling_of(std::string_view expression) {
    if (expression.starts_with('^')) expression.remove_prefix(1);
    if (expression.ends_with('$')) expression.remove_suffix(1);
    const bool is_prefix = expression.ends_with(".*") || expression.ends_with(".+");
    if (is_prefix) expression.remove_suffix(2);
    std::string name(expression);
    for (std::size_t at = 0; (at = name.find("\\.", at)) != std::string::npos;) name.erase(at, 1);
    if (name.find_first_of("*\\|()[]{}?+^$") != std::string::npos) return std::nullopt;
    return is_prefix ? name + "*" : name;
}

/// A grant such as 'com.acme.*' is usual, and the spelling without the dot would grant more.
bool is_grant_of_dotted_prefix(const metadata::Acl& acl) {
    return acl.permission == metadata::AclPermission::allow && acl.pattern == metadata::AclPattern::prefixed &&
           acl.name.size() > 1 && acl.name.ends_with('.') && !looks_like_expression(acl.name, acl.resource) &&
           std::isalnum(static_cast<unsigned char>(acl.name[acl.name.size() - 2])) != 0;
}

std::optional<std::string> name_warning(const metadata::Acl& acl) {
    const bool is_prefix = acl.pattern == metadata::AclPattern::prefixed;
    const std::string written = is_prefix ? acl.name + "*" : acl.name;
    if (!looks_like_expression(written, acl.resource) || is_grant_of_dotted_prefix(acl)) return std::nullopt;
    const auto spelling = spelling_of(written);
    return fmt::format("ACLs have no regular expressions, so '{}' matches only {} '{}'. {}", written,
                       is_prefix ? "names that begin with" : "the name", acl.name,
                       spelling ? fmt::format("If you meant the expression, remove this ACL and write '{}'", *spelling)
                                : "Add an ACL for each name, or for each prefix as in 'logs-*'");
}

}  // namespace

Result<> check_acl_host(const std::string& host) {
    if (host == "*" || IpRange::parse(host)) return {};
    return fail(Errc::invalid,
                fmt::format("'{}' is not an IP address or range; an ACL never matches a host name", host));
}

bool names_impossible_topic(const metadata::Acl& acl) {
    return acl.resource == metadata::AclResource::topic && acl.name != "*" &&
           acl.name.find_first_of("*,[ ") != std::string::npos;
}

std::set<std::string> pattern_warnings(const std::vector<metadata::Acl>& acls) {
    std::set<std::string> warnings;
    for (const metadata::Acl& acl : acls) {
        if (auto warning = name_warning(acl)) warnings.insert(std::move(*warning));
        const bool is_group = acl.principal.starts_with("Group:");
        if (is_group && (acl.principal.ends_with("/*") || acl.principal.ends_with('/')))
            warnings.insert(
                fmt::format("'{}' matches only a group of exactly this name. A denial of '{}' also covers its "
                            "subgroups; a grant must name each",
                            acl.principal, acl.principal.substr(0, acl.principal.rfind('/'))));
        else if (acl.principal != "User:*" && acl.principal.ends_with('*'))
            warnings.insert(fmt::format(
                "principals have no prefixes, so '{}' matches only a user of exactly this name. Name each user, or '*' "
                "for everybody",
                acl.principal));
    }
    return warnings;
}

}  // namespace moldau::client
