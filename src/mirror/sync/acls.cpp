// The part of a round that makes the ACLs of the selected principals equal to the source's.

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/acls.h>

#include "sync/round.h"

namespace moldau::mirror {

using metadata::Acl;
using runtime::Task;

namespace {

Task<Outcome<>> add_missing_acls(Round& round, const std::vector<Acl>& acls, metadata::AclPermission added) {
    std::vector<Acl> missing;
    for (const Acl& acl : acls)
        if (acl.permission == added) missing.push_back(acl);
    if (missing.empty()) co_return Outcome<>();
    const client::AclChanges changes = co_await client::add_acls(round.local, std::move(missing));
    if (changes.failure) co_return std::unexpected(*changes.failure);
    co_return Outcome<>();
}

/// After a promotion this cluster's ACLs are its own.
std::string_view reason_not_to_follow(const Round& round) {
    if (round.has_own_topic()) return "a topic of the mirror is promoted";
    return round.has_running_topic() ? "" : "the mirror is paused";
}

}  // namespace

Task<Outcome<std::set<Acl>>> selected_acls(client::Session& session, const Selection& selection) {
    MOLDAU_CO_TRY(acls, co_await client::fetch_acls(session, std::vector<metadata::AclFilter>(1)));
    // Rights on the cluster would let the source's administrators manage this one.
    std::erase_if(acls, [&selection](const Acl& acl) {
        const bool is_of_data = acl.resource == metadata::AclResource::topic ||
                                acl.resource == metadata::AclResource::group ||
                                acl.resource == metadata::AclResource::transactional_id;
        return !is_of_data || !selection.principals.match(acl.principal);
    });
    co_return acls;
}

Task<Outcome<>> synchronize_acls(Round& round) {
    if (round.selection.principals.empty() || !round.has_topic_in(metadata::is_copy)) co_return Outcome<>();
    MOLDAU_CO_TRY(theirs, co_await selected_acls(round.source, round.selection));
    MOLDAU_CO_TRY(own, co_await selected_acls(round.local, round.selection));
    std::vector<Acl> missing;
    std::ranges::set_difference(theirs, own, std::back_inserter(missing));
    std::vector<metadata::AclFilter> surplus;
    for (const Acl& acl : own)
        if (!theirs.contains(acl)) surplus.push_back(client::exact_filter(acl));
    if (const std::string_view reason = reason_not_to_follow(round); !reason.empty()) {
        const bool differ = !missing.empty() || !surplus.empty();
        round.report(
            differ ? client::round_problems::acls : client::round_problems::acls_stopped, "",
            fmt::format("{}, so rights that the source revokes stay here. This cluster lacks {} of the source, and has "
                        "{} that the source lacks. To manage them here, run 'moldau mirror alter {} --acls \"\"'",
                        reason, counted(missing.size(), "ACL"), counted(surplus.size(), "ACL"), round.mirror));
        co_return Outcome<>();
    }
    // Denials come first, so that a new right is never wider here than at the source.
    MOLDAU_CO_CHECK(co_await add_missing_acls(round, missing, metadata::AclPermission::deny));
    MOLDAU_CO_CHECK(co_await add_missing_acls(round, missing, metadata::AclPermission::allow));
    if (!surplus.empty()) {
        const client::AclChanges removed = co_await client::remove_acls(round.local, surplus);
        if (removed.failure && removed.failure->code != client::FailureKind::not_found)
            co_return std::unexpected(*removed.failure);
    }
    if (!missing.empty() || !surplus.empty())
        log::info("mirror {}: added {} and removed {}", round.mirror, counted(missing.size(), "ACL"), surplus.size());
    co_return Outcome<>();
}

}  // namespace moldau::mirror
