#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/topic_name.h>

#include "arguments/definitions.h"

namespace moldau::cli {
namespace {

Result<std::vector<client::NewTopic>> parse_sandbox_topics(std::string_view text) {
    std::vector<client::NewTopic> topics;
    for (const std::string& entry : metadata::parse_list(text)) {
        const std::size_t colon = entry.find(':');
        client::NewTopic& topic = topics.emplace_back(entry.substr(0, colon));
        MOLDAU_CHECK(metadata::check_topic_name(topic.name));
        if (colon == std::string::npos) continue;
        topic.partitions = parse_number<std::int32_t>(std::string_view(entry).substr(colon + 1)).value_or(0);
        if (topic.partitions < 1)
            return fail(Errc::invalid, fmt::format("'{}' needs a number of partitions, as in orders:6", entry));
    }
    if (topics.empty()) return fail(Errc::invalid, "it must not be empty");
    return topics;
}

void add_json_flag(CLI::App& command, Plan& plan) {
    add_output_option(command, plan);
    command.add_flag_callback(
        "--json", [&plan] { plan.connect.output = OutputFormat::json; }, "The same as --output json");
}

void define_node_command(CLI::App& sandbox, Plan& plan, const std::string& verb, const std::string& help) {
    auto asked = std::make_shared<SandboxControl>(verb);
    CLI::App& command = *sandbox.add_subcommand(verb, help);
    const bool is_status = verb == "status";
    const bool takes_all = verb == "start" || verb == "resume";
    if (!is_status)
        command
            .add_option("NODE", asked->nodes,
                        takes_all ? "The ids of the nodes; by default all" : "The ids of the nodes")
            ->check(whole_number(1))
            ->required(!takes_all);
    add_duration(command, "--timeout", plan.connect.timeout, parse_timeout,
                 "How long to wait for the cluster (default 30s)");
    add_json_flag(command, plan);
    finish_command(
        command, plan, asked,
        fmt::format(
            "{}MOLDAU_SANDBOX chooses the sandbox. You need not set it if only one of your sandboxes is running.\n\n"
            "Examples:\n"
            "  moldau sandbox {}{}",
            is_status ? ""
                      : "The command returns once the cluster has reacted: partitions have running leaders, and their "
                        "running\n"
                        "replicas are in sync. While a majority of controllers is down, it returns at once.\n",
            verb, is_status ? " --json" : " 2"));
}

void add_sandbox_options(CLI::App& sandbox, SandboxRun& asked) {
    sandbox.add_option("-n,--nodes", asked.nodes, "The number of nodes (default 1)")
        ->check(whole_number(1, max_sandbox_nodes));
    add_repeated(sandbox, "--topic", asked.topics, parse_sandbox_topics, "Create this topic; may be repeated")
        ->type_name("NAME[:PARTITIONS]");
    sandbox.add_option("--apply", asked.applied_files, "Apply this file, as 'moldau apply' does; may be repeated")
        ->allow_extra_args(false)
        ->check(CLI::Validator(CLI::ExistingPath).description(""))
        ->type_name("FILE");
    sandbox
        .add_option_function<std::vector<std::string>>(
            "--override",
            [&asked](const std::vector<std::string>& texts) {
                for (const std::string& text : texts) {
                    auto [key, value] = or_throw("--override", parse_key_value(text));
                    asked.overrides[key] = std::move(value);
                }
            },
            "A setting for all nodes; may be repeated")
        ->allow_extra_args(false)
        ->type_name("KEY=VALUE");
    sandbox.add_flag("--secure", asked.is_secure, "Use TLS, logins and ACLs, with the users admin and guest");
    sandbox
        .add_option("--data-dir", asked.data_directory,
                    "Keep the data in this directory, and reuse it at the next start")
        ->check(CLI::Validator([](const std::string& text) { return text.empty() ? "it must not be empty" : ""; }, ""))
        ->type_name("DIR");
    CLI::Option* port = sandbox.add_option("--port", asked.port, "The port of the first node (default: a free one)")
                            ->check(whole_number(1, UINT16_MAX));
    sandbox
        .add_flag("--fixed-ports", asked.has_fixed_ports,
                  "Use the ports 9092, 9094 and so on; console 8080, registry 8081, metrics 9644")
        ->excludes(port);
}

}  // namespace

std::vector<std::string> take_sandbox_command(std::vector<std::string>& arguments) {
    const auto separator = std::ranges::find(arguments, "--");
    if (separator == arguments.end() || arguments.front() != "sandbox") return {};
    std::vector<std::string> words(separator, arguments.end());
    arguments.erase(separator, arguments.end());
    return words;
}

void define_sandbox(CLI::App& root, Plan& plan, const std::vector<std::string>& command_words) {
    auto asked = std::make_shared<SandboxRun>();
    CLI::App& sandbox = *root.add_subcommand("sandbox", "Run a disposable cluster on free ports, for tests and trials");
    sandbox.require_subcommand(0, 1);
    add_sandbox_options(sandbox, *asked);
    add_json_flag(sandbox, plan);
    define_node_command(sandbox, plan, "status", "Show the addresses of a running sandbox and the state of its nodes");
    define_node_command(sandbox, plan, "kill", "Kill nodes at once, as in a crash");
    define_node_command(sandbox, plan, "stop", "Stop nodes gracefully; they first hand leadership to the other nodes");
    define_node_command(sandbox, plan, "start", "Start nodes again that were killed, stopped or paused");
    define_node_command(sandbox, plan, "pause", "Freeze nodes; their connections stay open, but they do not respond");
    define_node_command(sandbox, plan, "resume", "Let paused nodes continue");
    sandbox.footer(
        R"(With '-- COMMAND' at the end, the sandbox runs that command, and exits with its exit code. The command gets the
variables KAFKA_BOOTSTRAP_SERVERS and SCHEMA_REGISTRY_URL, and those that lead moldau's commands to the sandbox.
Without a command, the sandbox runs until Ctrl-C, or until the process that started it ends.

Examples:
  moldau sandbox
  moldau sandbox --nodes 3 --topic orders:6 -- npm test
  moldau sandbox --secure --apply cluster.yaml -- ./integration-tests
  moldau sandbox kill 2)");
    sandbox.callback([asked, &sandbox, &plan, &command_words] {
        if (!sandbox.get_subcommands().empty()) {
            if (!command_words.empty()) throw_wrong_value("--", "only 'moldau sandbox' itself runs a command");
            return;
        }
        if (command_words.size() == 1) throw_wrong_value("--", "a command must follow");
        if (!command_words.empty()) asked->command.assign(command_words.begin() + 1, command_words.end());
        plan.command = *asked;
    });
}

}  // namespace moldau::cli
