#include "run.h"

#include <moldau/base/properties.h>
#include <moldau/client/admin/setting_units.h>
#include <moldau/client/net_connector.h>

#include "arguments/arguments.h"
#include "cluster/new_controller.h"
#include "cluster/standing_watch.h"
#include "declared/commands.h"
#include "kafka_tools/dispatch.h"
#include "kafka_tools/waiting.h"
#include "logs/log_dump.h"
#include "migration/commands.h"
#include "mirrors/commands.h"
#include "moves/commands.h"
#include "remote/commands.h"
#include "report.h"
#include "sandbox/commands.h"
#include "schemas/commands.h"
#include "security/commands.h"
#include "storage/storage.h"

namespace moldau::cli {

/// A header declares run_command() with an Environment for each command that needs no brokers.
template <class Asked>
concept Offline = requires(Environment& environment, const Asked& asked) { run_command(environment, asked); };

/// Every other type of `Command` has a run_command() in its own file. The linker names the type if that is missing.
template <class Asked>
CommandTask start_command(const Context& context, const Asked& asked) {
    if constexpr (std::is_same_v<Asked, SecurityCommand>) {
        return std::visit([&](const auto& each) { return start_command(context, each); }, asked);
    } else if constexpr (Offline<Asked> || std::is_same_v<Asked, SchemaCommand> || std::is_same_v<Asked, SandboxRun> ||
                         std::is_same_v<Asked, SandboxControl>) {
        MOLDAU_ASSERT(!"this command has no session");
    } else {
        CommandTask run_command(const Context&, const Asked&);
        return run_command(context, asked);
    }
}

CommandTask run_command(const Context& context, const RemoteCommand& asked) {
    if (asked.verb == RemoteCommand::Verb::new_generation) return remote_new_generation(context, asked);
    if (asked.verb == RemoteCommand::Verb::forget) return remote_forget(context, asked);
    return asked.verb == RemoteCommand::Verb::restore ? remote_restore(context, asked) : remote_orphans(context, asked);
}

namespace {

runtime::Task<ExitCode> begin(const Context& context, const Command& command) {
    CommandTask task = std::visit([&](const auto& asked) { return start_command(context, asked); }, command);
    co_return context.exit_code(co_await std::move(task));
}

/// Nothing when the command needs brokers.
std::optional<ExitCode> execute_offline(const Command& command, Environment& environment) {
    const auto try_offline = [&](const auto& asked) -> std::optional<ExitCode> {
        if constexpr (Offline<decltype(asked)>) return run_command(environment, asked);
        return std::nullopt;
    };
    return std::visit(try_offline, command);
}

runtime::Task<ExitCode> execute_over_network(const Plan& plan, OnlineWorld& world, const ClientSecurity& security) {
    NetConnector connector(world.shard, world.transport, security.credentials(), flag_advice);
    if (!plan.connect.client_id.empty()) connector.set_client_id(plan.connect.client_id);
    co_return co_await execute_online(plan, world, connector, &security);
}

/// The settings of the command line override those of the file.
Result<> add_settings_of_file(runtime::Disk& disk, ConfigAlter& asked) {
    MOLDAU_TRY(content, runtime::read_whole(disk, asked.file, 1 << 20));
    auto settings = parse_client_properties(text_of(content));
    if (!settings) return std::unexpected(std::move(settings).error().within(asked.file));
    if (settings->empty()) return fail(Errc::invalid, asked.file + " has no settings; each is a line of key=value");
    for (const auto& [key, value] : asked.add) settings->erase(key);
    for (const auto& [key, value] : *settings) {
        if (std::max(key.size(), value.size()) > protocol::max_text_bytes)
            return fail(Errc::invalid,
                        fmt::format("{}: a setting is longer than {} bytes", asked.file, protocol::max_text_bytes));
        MOLDAU_TRY(plain, apply_unit(key, value));
        asked.add.emplace_back(key, std::move(plain));
    }
    return {};
}

/// Reads the files and passwords that an online command needs.
Outcome<ClientSecurity> prepare(Plan& plan, Environment& environment) {
    if (auto* asked = std::get_if<ConfigAlter>(&plan.command); asked != nullptr && !asked->file.empty())
        if (const Result<> added = add_settings_of_file(environment.disk(), *asked); !added)
            return std::unexpected(failure_of(added.error()));
    if (auto* asked = std::get_if<MigrateCheck>(&plan.command)) MOLDAU_CHECK(check_node_files(environment, *asked));
    if (auto* asked = std::get_if<Apply>(&plan.command)) MOLDAU_CHECK(read_files_to_apply(environment, *asked));
    if (auto* asked = std::get_if<MirrorCommand>(&plan.command)) MOLDAU_CHECK(read_source_config(*asked));
    if (auto* asked = std::get_if<RemoteCommand>(&plan.command)) MOLDAU_CHECK(open_remote_store(environment, *asked));
    if (auto* asked = std::get_if<AddController>(&plan.command)) {
        MOLDAU_TRY(controller, read_new_controller(environment, asked->config));
        asked->controller = std::move(controller);
    }
    Outcome<ClientSecurity> security = load_client_security(plan.connect);
    if (auto* asked = std::get_if<UserSet>(std::get_if<SecurityCommand>(&plan.command)); asked != nullptr && security)
        MOLDAU_CHECK(find_password(environment, *asked));
    return security;
}

ExitCode execute(std::variant<Plan, Finished> parsed, Environment& environment, bool is_kafka_tool) {
    if (const auto* finished = std::get_if<Finished>(&parsed)) {
        if (!finished->output.empty()) (void)environment.terminal().write_output(bytes_of(finished->output));
        if (!finished->error.empty()) environment.terminal().write_error(finished->error);
        return finished->code;
    }
    Plan& plan = std::get<Plan>(parsed);
    if (is_kafka_tool) plan.connect.output = OutputFormat::kafka;
    if (const auto* asked = std::get_if<SandboxRun>(&plan.command))
        return sandbox_run(environment, *asked, plan.connect.output);
    if (const auto* asked = std::get_if<SandboxControl>(&plan.command))
        return sandbox_control(environment, *asked, plan.connect);
    if (const auto code = execute_offline(plan.command, environment)) return *code;
    const Outcome<ClientSecurity> security = prepare(plan, environment);
    if (!security) return report_failure(environment, security.error());
    if (const auto* asked = std::get_if<SchemaCommand>(&plan.command))
        return schema_command(environment, plan.connect, *security, *asked);
    if (const auto* asked = std::get_if<RemoteCommand>(&plan.command)) {
        if (asked->verb == RemoteCommand::Verb::check) return remote_check(environment, *asked, plan.connect.output);
        if (asked->verb == RemoteCommand::Verb::list) return remote_list(environment, *asked, plan.connect.output);
        if (asked->verb == RemoteCommand::Verb::verify) return remote_verify(environment, *asked, plan.connect.output);
    }
    return environment.run_online([&](OnlineWorld& world) { return execute_over_network(plan, world, *security); });
}

/// Apache Kafka's tools end every failure with 1.
ExitCode execute_kafka_tool(std::variant<Plan, Finished> parsed, Environment& environment) {
    const bool is_plan = std::holds_alternative<Plan>(parsed);
    const ExitCode code = execute(std::move(parsed), environment, true);
    return is_plan && code != ExitCode::ok ? ExitCode::failed : code;
}

}  // namespace

runtime::Task<ExitCode> execute_online(const Plan& plan, OnlineWorld& world, Connector& connector,
                                       const ClientSecurity* security) {
    Session session(world.shard, connector, {plan.connect.bootstrap, plan.connect.timeout, flag_advice});
    const Context context{session, world, plan.connect.output, security, &plan.connect};
    if (std::get_if<SecurityCheck>(std::get_if<SecurityCommand>(&plan.command)) != nullptr)
        co_return co_await begin(context, plan.command);
    // These connect by themselves, because --wait outlasts nodes that do not listen yet.
    if (std::holds_alternative<ClusterHealth>(plan.command) || std::holds_alternative<MigrateStatus>(plan.command))
        co_return co_await begin(context, plan.command);
    Outcome<> opened;
    if (context.is_kafka_tool())
        opened = co_await open_like_kafka_tool(session, plan.command);
    else
        opened = co_await session.open();
    if (!opened) co_return context.report(opened.error());
    StandingWatch watch(context);
    co_await watch.start(plan.command);
    const ExitCode code = co_await begin(context, plan.command);
    co_await watch.stop(code);
    // A command for several topics or groups goes on after a failure, so its last line could report a success.
    if (code != ExitCode::ok && context.has_printed_after_failure && context.output == OutputFormat::table)
        context.note("moldau: a part of the command failed; see the messages above");
    co_return code;
}

ExitCode run(int count, const char* const* arguments, Environment& environment) {
    std::string_view called_by = arguments[0];
    called_by.remove_prefix(called_by.rfind('/') + 1);  // npos + 1 is 0
    const std::vector<std::string> words(arguments + 1, arguments + count);
    const Variables variables = [&](const std::string& name) { return environment.variable(name); };
    const ExitCode code = is_tool_name(called_by)
                              ? execute_kafka_tool(parse_tool_arguments(called_by, words, variables), environment)
                              : execute(parse_arguments(words, variables), environment, false);
    Terminal& terminal = environment.terminal();
    if (code != ExitCode::ok || !terminal.output_failure()) return code;
    // Whoever asked has not got the answer.
    terminal.write_error(fmt::format("moldau: {}\n", terminal.output_failure()->message));
    return ExitCode::failed;
}

}  // namespace moldau::cli
