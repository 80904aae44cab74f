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
#include "sandbox/commands.h"
#include "schemas/commands.h"
#include "security/commands.h"
#include "storage/storage.h"

namespace moldau::cli {

namespace {

template <class... Functions>
struct Overloaded : Functions... {
    using Functions::operator()...;
};

CommandTask begin(const Context& context, const Command& command) {
    return std::visit(Overloaded{
                          [&](const TopicCreate& asked) { return topic_create(context, asked); },
                          [&](const TopicList& asked) { return topic_list(context, asked); },
                          [&](const TopicDescribe& asked) { return topic_describe(context, asked); },
                          [&](const TopicAlter& asked) { return topic_alter(context, asked); },
                          [&](const TopicDelete& asked) { return topic_delete(context, asked); },
                          [&](const TopicOffsets& asked) { return topic_offsets(context, asked); },
                          [&](const TopicSizes& asked) { return topic_sizes(context, asked); },
                          [&](const TopicTrim& asked) { return topic_trim(context, asked); },
                          [&](const ConfigDescribe& asked) { return config_describe(context, asked); },
                          [&](const ConfigAlter& asked) { return config_alter(context, asked); },
                          [&](const ClusterId& asked) { return cluster_id(context, asked); },
                          [&](const ClusterDescribe& asked) { return cluster_describe(context, asked); },
                          [&](const ClusterHealth& asked) { return cluster_health(context, asked); },
                          [&](const ClusterQuorum& asked) { return cluster_quorum(context, asked); },
                          [&](const AddController& asked) { return cluster_add_controller(context, asked); },
                          [&](const RemoveController& asked) { return cluster_remove_controller(context, asked); },
                          [&](const UnregisterBroker& asked) { return cluster_unregister(context, asked); },
                          [&](const ClusterFeatures& asked) { return cluster_features(context, asked); },
                          [&](const UpgradeFeatures& asked) { return upgrade_features(context, asked); },
                          [&](const ClientList& asked) { return client_list(context, asked); },
                          [&](const GroupList& asked) { return group_list(context, asked); },
                          [&](const GroupDescribe& asked) { return group_describe(context, asked); },
                          [&](const GroupReset& asked) { return group_reset(context, asked); },
                          [&](const GroupDelete& asked) { return group_delete(context, asked); },
                          [&](const GroupDeleteOffsets& asked) { return group_delete_offsets(context, asked); },
                          [&](const GroupRedrive& asked) { return group_redrive(context, asked); },
                          [&](const TransactionList& asked) { return txn_list(context, asked); },
                          [&](const TransactionDescribe& asked) { return txn_describe(context, asked); },
                          [&](const TransactionProducers& asked) { return txn_describe_producers(context, asked); },
                          [&](const TransactionFindHanging& asked) { return txn_find_hanging(context, asked); },
                          [&](const TransactionAbort& asked) { return txn_abort(context, asked); },
                          [&](const TransactionFence& asked) { return txn_fence(context, asked); },
                          [&](const Produce& asked) { return produce(context, asked); },
                          [&](const Consume& asked) { return consume(context, asked); },
                          [&](const Perf& asked) { return perf(context, asked); },
                          [&](const ClusterApiVersions& asked) { return cluster_api_versions(context, asked); },
                          [&](const ToolCommand& asked) { return tool_command(context, asked); },
                          [&](const MoveCommand& asked) { return move_command(context, asked); },
                          [&](const MigrateCheck& asked) { return migrate_check(context, asked); },
                          [&](const MigrateStatus& asked) { return migrate_status(context, asked); },
                          [&](const Apply& asked) { return apply_declaration(context, asked); },
                          [&](const MirrorCommand& asked) { return mirror_command(context, asked); },
                          [&](const RemoteCommand& asked) {
                              if (asked.verb == RemoteCommand::Verb::forget) return remote_forget(context, asked);
                              return asked.verb == RemoteCommand::Verb::restore ? remote_restore(context, asked)
                                                                                : remote_orphans(context, asked);
                          },
                          [&](const RuleCommand& asked) { return rule_command(context, asked); },
                          [&](const TableCommand& asked) { return table_command(context, asked); },
                          [&](const Export&) { return export_state(context); },
                          [&](const SecurityCommand& asked) {
                              return std::visit([&](const auto& each) { return run_command(context, each); }, asked);
                          },
                          [](const auto&) -> CommandTask { MOLDAU_ASSERT(!"an offline command is not for a session"); },
                      },
                      command);
}

/// Nothing when the command needs brokers.
std::optional<ExitCode> execute_offline(const Command& command, Environment& environment) {
    if (std::holds_alternative<StorageRandomUuid>(command)) return storage_random_uuid(environment);
    if (const auto* asked = std::get_if<LogDump>(&command)) return log_dump(environment, *asked);
    if (const auto* asked = std::get_if<StorageInfo>(&command)) return storage_info(environment, *asked);
    if (const auto* asked = std::get_if<StorageTails>(&command)) return storage_tails(environment, *asked);
    if (const auto* asked = std::get_if<StorageDeclare>(&command)) return storage_declare(environment, *asked);
    if (const auto* asked = std::get_if<StorageCheck>(&command)) return storage_check(environment, *asked);
    if (const auto* asked = std::get_if<StorageRepair>(&command)) return storage_repair(environment, *asked);
    if (const auto* asked = std::get_if<StorageFormat>(&command)) return storage_format(environment, *asked);
    if (const auto* asked = std::get_if<ContainerSetup>(&command)) return container_setup(environment, *asked);
    if (const auto* asked = std::get_if<SecurityInit>(&command)) return security_init(environment, *asked);
    if (const auto* asked = std::get_if<SecurityRenew>(&command)) return security_renew(environment, *asked);
    return std::nullopt;
}

CommandTask execute_over_network(const Plan& plan, OnlineWorld& world, const ClientSecurity& security) {
    NetConnector connector(world.shard, world.transport, security.credentials(), flag_advice);
    if (!plan.connect.client_id.empty()) connector.set_client_id(plan.connect.client_id);
    co_return co_await execute_online(plan, world, connector, &security);
}

/// The settings of the command line override those of the file.
Result<> add_settings_of_file(runtime::Disk& disk, ConfigAlter& asked) {
    MOLDAU_TRY(content, runtime::read_whole(disk, asked.file, 1 << 20));
    auto settings = parse_properties(text_of(content), Charset::utf_8);
    if (!settings) settings = parse_properties(text_of(content));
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
    if (auto* asked = std::get_if<MigrateCheck>(&plan.command))
        if (const Outcome<> checked = check_node_files(environment, *asked); !checked)
            return std::unexpected(checked.error());
    if (auto* asked = std::get_if<Apply>(&plan.command)) MOLDAU_CHECK(read_files_to_apply(environment, *asked));
    if (auto* asked = std::get_if<MirrorCommand>(&plan.command)) MOLDAU_CHECK(read_source_config(*asked));
    if (auto* asked = std::get_if<RemoteCommand>(&plan.command)) MOLDAU_CHECK(open_remote_store(environment, *asked));
    if (auto* asked = std::get_if<AddController>(&plan.command)) {
        Outcome<NewController> controller = read_new_controller(environment, asked->config);
        if (!controller) return std::unexpected(std::move(controller).error());
        asked->controller = std::move(*controller);
    }
    Outcome<ClientSecurity> security = load_client_security(plan.connect);
    if (auto* asked = std::get_if<UserSet>(std::get_if<SecurityCommand>(&plan.command)); asked != nullptr && security)
        if (Outcome<> found = find_password(environment, *asked); !found)
            return std::unexpected(std::move(found).error());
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
    if (!security) {
        environment.terminal().write_error(fmt::format("moldau: {}\n", visible(security.error().message)));
        return exit_code_of(security.error().code);
    }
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

CommandTask execute_online(const Plan& plan, OnlineWorld& world, Connector& connector, const ClientSecurity* security) {
    Session session(world.shard, connector, {plan.connect.bootstrap, plan.connect.timeout, flag_advice});
    const Context context{session, world, plan.connect.output, security, &plan.connect};
    if (std::get_if<SecurityCheck>(std::get_if<SecurityCommand>(&plan.command)) != nullptr)
        co_return co_await begin(context, plan.command);
    // These connect by themselves, because --wait outlasts nodes that do not listen yet.
    if (std::holds_alternative<ClusterHealth>(plan.command) || std::holds_alternative<MigrateStatus>(plan.command))
        co_return co_await begin(context, plan.command);
    const Outcome<> opened = co_await (context.is_kafka_tool() ? open_like_kafka_tool(session, plan.command) : session.open());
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
