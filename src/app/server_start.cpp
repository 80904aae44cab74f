#include "server_start.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <unistd.h>
#include <vector>

#include <fmt/format.h>

#include "broker_command.h"
#include "logging.h"

namespace moldau::app {
namespace {

constexpr std::string_view server_start_usage =
    "Usage: kafka-server-start [-daemon] server.properties [--override key=value]...";

bool report_system_failure(std::string_view action) {
    tell(fmt::format("kafka-server-start: cannot {}: {}", action, std::generic_category().message(errno)));
    return false;
}

/// Sends the output to the file in which Kafka's script collects it. Without LOG_DIR it stays where it is.
bool redirect_daemon_output() {
    const char* directory = std::getenv("LOG_DIR");
    if (directory == nullptr || *directory == '\0') return true;
    std::error_code ignored;  // opening the file reports it
    std::filesystem::create_directories(directory, ignored);
    const std::string path = fmt::format("{}/kafkaServer.out", directory);
    if (std::freopen(path.c_str(), "a", stdout) != nullptr && ::dup2(::fileno(stdout), STDERR_FILENO) >= 0) return true;
    return report_system_failure("write " + path);
}

/// Continues in a child in a session of its own, while the calling process ends with 0.
bool become_daemon() {
    if (!redirect_daemon_output()) return false;
    if (std::freopen("/dev/null", "r", stdin) == nullptr) return report_system_failure("read /dev/null");
    return ::daemon(1, 1) == 0 || report_system_failure("start in the background");
}

}  // namespace

bool is_server_start(std::string_view path) {
    path.remove_prefix(path.rfind('/') + 1);  // npos + 1 is 0
    return path == "kafka-server-start" || path == "kafka-server-start.sh";
}

int server_start_command(int argc, char** argv) {
    const bool is_daemon = argc > 1 && std::string_view(argv[1]) == "-daemon";
    const int first = is_daemon ? 2 : 1;
    if (first >= argc || *argv[first] == '-') {
        tell(server_start_usage);
        return first < argc && std::string_view(argv[first]) == "--help" ? 0 : 1;
    }
    if (is_daemon && !become_daemon()) return 1;
    std::string config_flag = "--config";
    std::vector<char*> words{argv[0], config_flag.data()};
    words.insert(words.end(), argv + first, argv + argc);
    return broker_command(static_cast<int>(words.size()), words.data()) == 0 ? 0 : 1;
}

}  // namespace moldau::app
