#pragma once
// Generates the passwords of new KafkaUsers, as Strimzi's operator would.

#include <moldau/client/failure.h>
#include <moldau/declared/state.h>

namespace moldau::cli {

/// Gives a password to each KafkaUser that needs one. Returns their Secrets as YAML.
std::string generate_passwords(declared::ClusterState& wanted, const declared::ClusterState& present);

/// Adds the Secrets to a file that only its owner can read.
client::Outcome<> save_secrets(const std::string& path, const std::string& secrets);

}  // namespace moldau::cli
