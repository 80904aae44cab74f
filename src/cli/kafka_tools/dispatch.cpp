#include "kafka_tools/dispatch.h"

#include <algorithm>

#include "kafka_tools/tools.h"
#include "kafka_tools/translation.h"

namespace moldau::cli {
namespace {

struct ParsedTool {
    std::string_view name;
    Result<Plan> (*parse)(const Words&);
    std::string_view usage;
};

constexpr ParsedTool parsed_tools[] = {
    {"cub", parse_cub,
     "  kafka-ready BROKERS SECONDS -b HOST:PORT [-c FILE] [-s PROTOCOL]\n"
     "  sr-ready HOST PORT SECONDS [--secure] [--username NAME --password TEXT]\n"
     "  zk-ready HOST:PORT SECONDS    succeeds at once\n"},
    {"kafka-acls", parse_acls_tool,
     "  --list [RESOURCES] [--principal User:NAME]\n"
     "  --add RESOURCES PRINCIPALS RIGHTS\n"
     "  --remove RESOURCES [PRINCIPALS RIGHTS] [--force]    without principals: all ACLs of the resources\n\n"
     "RESOURCES: --topic NAME, --group NAME, --transactional-id ID, --delegation-token ID, --user-principal NAME,\n"
     "  --cluster, --resource-pattern-type literal|prefixed|match|any\n"
     "PRINCIPALS: --allow-principal User:NAME, --allow-host ADDRESS, --deny-principal User:NAME, --deny-host ADDRESS\n"
     "RIGHTS: --operation NAME (default: All), or --producer [--idempotent] and --consumer\n"},
    {"kafka-get-offsets", parse_offsets_tool,
     "  [--topic PATTERN] [--partitions 0,1] or [--topic-partitions orders:0,logs-.*:2-4]\n"
     "  [--time latest|earliest|max-timestamp|MILLISECONDS] [--exclude-internal-topics]\n"},
    {"kafka-log-dirs", parse_log_dirs_tool, "  --describe [--topic-list orders,logs] [--broker-list 1,2]\n"},
    {"kafka-metadata-quorum", parse_quorum_tool,
     "  describe --status\n"
     "  describe --replication [--human-readable]\n"
     "  add-controller [--dry-run]    --command-config is the controller's server.properties\n"
     "  remove-controller --controller-id ID [--controller-directory-id ID] [--unregister] [--dry-run]\n"},
    {"kafka-metadata-shell", parse_metadata_shell, "  --snapshot SEGMENT ls /brokers\n"},
    {"kafka-reassign-partitions", parse_reassign_tool,
     "  --generate --topics-to-move-json-file FILE --broker-list 1,2,3 [--disable-rack-aware]\n"
     "  --execute --reassignment-json-file FILE [--additional] [--disallow-replication-factor-change]\n"
     "    [--throttle BYTES] [--replica-alter-log-dirs-throttle BYTES] [--timeout MILLISECONDS]\n"
     "  --verify --reassignment-json-file FILE [--preserve-throttles]\n"
     "  --cancel --reassignment-json-file FILE [--preserve-throttles] [--timeout MILLISECONDS]\n"
     "  --list\n"}};

Finished tool_failure(std::string_view tool, const Error& error) {
    return {
        tool == "cub" ? ExitCode::usage : ExitCode::failed, {}, fmt::format("{}: {}\n", tool, visible(error.message))};
}

Finished tool_help(std::string_view tool, std::string_view usage) {
    const bool omits_connection =
        tool == "cub" || tool == "kafka-cluster" || tool == "kafka-metadata-shell" || tool == "kafka-storage";
    const std::string_view connection = omits_connection ? "" : " --bootstrap-server HOST:PORT [--command-config FILE]";
    return {ExitCode::ok, fmt::format("Usage: {}{}\n{}", tool, connection, usage), {}};
}

Result<Plan> make_tool_plan(Result<Plan> (*parse)(const Words&), const Words& arguments, const Variables& variables) {
    if (std::ranges::any_of(arguments, [](const auto& each) { return each.size() > protocol::max_text_bytes; }))
        return fail(Errc::invalid, fmt::format("an argument is longer than {} bytes", protocol::max_text_bytes));
    MOLDAU_TRY(plan, parse(arguments));
    MOLDAU_CHECK(add_connect_defaults(plan.connect, variables));
    return plan;
}

std::variant<Plan, Finished> parse_translated(std::string_view tool, const Words& arguments,
                                              const Variables& variables) {
    Result<Translation> translation = translate_kafka_tool(tool, arguments);
    if (!translation) return tool_failure(tool, translation.error());
    auto parsed = parse_arguments(std::move(translation->words), variables);
    if (auto* plan = std::get_if<Plan>(&parsed); plan != nullptr && translation->complete) translation->complete(*plan);
    if (auto* finished = std::get_if<Finished>(&parsed); finished != nullptr && finished->code != ExitCode::ok)
        finished->code = ExitCode::failed;
    return parsed;
}

}  // namespace

bool is_tool_name(std::string_view name) {
    return name.starts_with("kafka-") || name == "cub" || name == "cub.sh";
}

std::variant<Plan, Finished> parse_tool_arguments(std::string_view tool, const Words& arguments,
                                                  const Variables& variables) {
    if (tool.ends_with(".sh")) tool.remove_suffix(3);
    const auto has = [&arguments](std::string_view flag) { return std::ranges::count(arguments, flag) > 0; };
    const auto* found = std::ranges::find(parsed_tools, tool, &ParsedTool::name);
    const bool is_parsed = found != std::end(parsed_tools);
    if (is_parsed && has("--version")) return parse_arguments({"--version"}, variables);
    const std::string_view usage = is_parsed ? found->usage : translated_tool_usage(tool);
    if (!usage.empty() && (has("--help") || has("-h"))) return tool_help(tool, usage);
    if (!is_parsed && !(tool == "kafka-configs" && names_client_entity(arguments)))
        return parse_translated(tool, arguments, variables);
    Result<Plan> plan = make_tool_plan(is_parsed ? found->parse : parse_client_configs, arguments, variables);
    if (!plan) return tool_failure(tool, plan.error());
    return std::move(*plan);
}

CommandTask run_command(const Context& context, const ToolCommand& asked) {
    const Outcome<> done = co_await std::visit([&context](const auto& each) { return run_tool(context, each); }, asked);
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
