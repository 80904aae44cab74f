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

struct ContainerInput {
    std::map<std::string, std::string> variables;
    Properties base{};           ///< of a mounted file; variables override it
    std::string default_data{};  ///< for log.dirs
    std::function<Result<std::string>(const std::string& path)> read_secret{};
};

struct ContainerSettings {
    Properties properties;
    StorageFormat format;  ///< without `config`; `cluster_id` is empty if no variable names one
    std::vector<std::string> warnings;
};

/// Errc::invalid names the variable and the remedy.
Result<ContainerSettings> read_container_settings(ContainerInput input);

}  // namespace moldau::cli
