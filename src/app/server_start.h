#pragma once
// `moldau broker` under the name of Apache Kafka's kafka-server-start.

#include <string_view>

namespace moldau::app {

/// `path`: the one that the program was called by.
bool is_server_start(std::string_view path);

/// Takes `[-daemon] server.properties [--override key=value]…` from `argv[1]` on. Returns the process's exit status,
/// which is 1 for every failure. Requires: no thread has started.
int server_start_command(int argc, char** argv);

}  // namespace moldau::app
