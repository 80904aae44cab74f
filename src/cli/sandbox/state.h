#pragma once
// A sandbox's addresses, files and nodes. The sandbox owns this state, and sends it to its node commands. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/runtime/transport.h>

namespace moldau::cli {

/// Of the temporary directory, which has the sandbox's socket and by default its data.
inline constexpr std::string_view sandbox_directory_prefix = "moldau-sandbox-";
inline constexpr const char* sandbox_variable = "MOLDAU_SANDBOX";
inline constexpr const char* sandbox_host = "127.0.0.1";
/// The user of a secure sandbox who has no rights.
inline constexpr const char* sandbox_guest = "guest";

struct SandboxNode {
    enum class State : std::uint8_t { running, paused, stopping, stopped };

    int id = 0;
    State state = State::stopped;
    int process = 0;  ///< 0 while it is stopped
    std::uint16_t port = 0;
    std::uint16_t controller_port = 0;  ///< 0: it is only a broker
    // Each of these is 0 if the node lacks that service.
    std::uint16_t metrics_port = 0;
    std::uint16_t registry_port = 0;
    std::uint16_t console_port = 0;

    runtime::Endpoint address() const { return {sandbox_host, port}; }
};

std::string_view name_of(SandboxNode::State state);

struct SandboxState {
    std::string control_directory;
    std::string directory;  ///< of data, settings and logs
    std::string cluster_id;
    bool is_secure = false;
    bool rebalances_leaders = true;  ///< auto.leader.rebalance.enable
    bool is_ready = false;
    std::vector<SandboxNode> nodes;  ///< their ids count from 1

    /// `suffix`: ".log", ".pid", ".properties", or "" for the node's data.
    std::string file_of(int node, std::string_view suffix) const;
    std::string security_file(std::string_view name) const;
    /// Returns the settings with which a user logs in; empty without security.
    std::string client_file_of(std::string_view user) const;
    std::string bootstrap_servers() const;
    /// Returns an empty text for port 0.
    std::string url_of(std::uint16_t port) const;
    /// Returns whether most controllers are running.
    bool has_quorum() const;
    /// Returns the first node if none is running.
    const SandboxNode& first_running_node() const;

    /// Returns the variables of the sandbox's command. An empty value stands for a variable that must not be set.
    std::map<std::string, std::string> variables() const;

    std::string encode() const;
    static Result<SandboxState> decode(std::string_view text);
};

}  // namespace moldau::cli
