#include <CLI/CLI.hpp>

#include <moldau/cli/broker_arguments.h>

namespace moldau::cli {

void define_broker_arguments(CLI::App& command, BrokerArguments& arguments) {
    command.add_option("-c,--config", arguments.config_file, "a server.properties with Kafka's keys")
        ->type_name("FILE");
    command
        .add_option("--override", arguments.overrides,
                    "key=value, which overrides the configuration file; may be repeated")
        ->take_all();
    command.add_flag("-v,--verbose", arguments.verbose,
                     "also log the effective settings, and each connection's events");
    command.add_option("--log-format", arguments.log_format, "text (default), or json: one object per line")
        ->check(CLI::IsMember({"text", "json"}));
    command.footer(R"(Examples:
  moldau broker                                          one node on 127.0.0.1:9092
  moldau broker --override listeners=PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093
  moldau broker --config server.properties               a directory that `moldau storage format` has formatted)");
}

}  // namespace moldau::cli
