#pragma once
// Reads the state of the brokers. On the session's shard.

#include <functional>
#include <string>

#include <moldau/client/session.h>
#include <moldau/declared/state.h>

namespace moldau::declared {

/// Returns whether the user can log in with the password. Brokers reveal neither a password nor its hash.
using PasswordCheck = std::function<runtime::Task<bool>(security::ScramMechanism mechanism, const std::string& user,
                                                        const std::string& password)>;

/// Reads everything except users and schemas. A cluster without an authorizer has no section of ACLs. Afterwards the
/// session has the metadata of all topics.
runtime::Task<client::Outcome<ClusterState>> fetch_whole_state(client::Session& session);

/// Reads the sections that `declared` has, except schemas. Topics that it lacks come without settings. Without
/// `has_password`, no user is known to have the declared password.
runtime::Task<client::Outcome<ClusterState>> fetch_declared_sections(client::Session& session,
                                                                     const ClusterState& declared,
                                                                     PasswordCheck has_password = {});

}  // namespace moldau::declared
