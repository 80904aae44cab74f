#pragma once
// Writes a state in Moldau's own format (docs/operating/apply.md). Pure.

#include <moldau/declared/state.h>

namespace moldau::declared {

/// Returns UTF-8 from which each name and value reads back with the same bytes. Equal states give equal texts. Users
/// and hidden values are left out, because a cluster does not reveal secrets.
std::string write_state(const ClusterState& state);

/// Returns a document with the Secret that Strimzi has for the password of a KafkaUser.
std::string write_secret(std::string_view name, const UserState& user);

}  // namespace moldau::declared
