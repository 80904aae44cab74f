#pragma once
// Reads a node's settings from environment variables, as the images of Apache, Confluent and Bitnami do. Pure.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/base/result.h>

#include "plans.h"

namespace moldau::cli {

struct Login {
    std::string name;
    std::string password;
};

struct ContainerInput {
    std::map<std::string, std::string> variables;
    Properties base{};           ///< of a mounted file; variables override it
    std::string default_data{};  ///< for log.dirs
    std::function<Result<std::string>(const std::string& path)> read_secret{};
    std::function<bool(const std::string& path)> has_file{};
    Login own_login{};  ///< random; for a single node to reach its own controller
};

struct ContainerSettings {
    Properties properties;
    StorageFormat format;  ///< without `config`; `cluster_id` is empty if no variable names one
    std::map<std::string, std::vector<Login>> scram_users;  ///< by mechanism; stored when the directory is formatted
    std::vector<std::string> warnings;
    bool replaces_zookeeper = false;  ///< together with other voters
};

/// Errc::invalid names the variable and the remedy.
Result<ContainerSettings> read_container_settings(ContainerInput input);

}  // namespace moldau::cli
