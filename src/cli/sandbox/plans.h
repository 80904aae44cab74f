#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/client/admin/topics.h>

namespace moldau::cli {

inline constexpr int max_sandbox_nodes = 9;

struct SandboxRun {
    int nodes = 1;
    std::optional<std::uint16_t> port;  ///< of the first node's clients
    bool has_fixed_ports = false;
    bool is_secure = false;
    std::string data_directory;  ///< empty: the data are removed at the end
    std::vector<client::NewTopic> topics;
    std::vector<std::string> applied_files;
    Properties overrides;
    std::vector<std::string> command;  ///< empty: it runs until a signal arrives
};

struct SandboxControl {
    std::string verb;        ///< status, kill, stop, start, pause or resume
    std::vector<int> nodes;  ///< empty: all
};

}  // namespace moldau::cli
