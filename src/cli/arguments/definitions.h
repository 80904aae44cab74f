#pragma once
// The commands as CLI11 sees them; included by the files that define them alone, since CLI11 compiles slowly.

#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "arguments/values.h"
#include "plans.h"

namespace moldau::cli {

/// Each adds a group of commands. A command's callback sets `plan.command`.
void define_topic(CLI::App& root, Plan& plan);
void define_topic_data(CLI::App& topic, Plan& plan);
void define_config(CLI::App& root, Plan& plan);
void define_cluster(CLI::App& root, Plan& plan);
void define_partition(CLI::App& root, Plan& plan);
void define_cluster_moves(CLI::App& cluster, Plan& plan);
void define_cluster_tails(CLI::App& cluster, Plan& plan);
void define_balancer(CLI::App& root, Plan& plan);
void define_migrate(CLI::App& root, Plan& plan);
void define_mirrors(CLI::App& root, Plan& plan);
void define_remote(CLI::App& root, Plan& plan);
void define_declared(CLI::App& root, Plan& plan);
void define_perf(CLI::App& root, Plan& plan);
void define_group(CLI::App& root, Plan& plan);
void define_clients(CLI::App& root, Plan& plan);
void define_transactions(CLI::App& root, Plan& plan);
void define_users(CLI::App& root, Plan& plan);
void define_acls(CLI::App& root, Plan& plan);
void define_quotas(CLI::App& root, Plan& plan);
void define_rules(CLI::App& root, Plan& plan);
void define_tables(CLI::App& root, Plan& plan);
void define_security(CLI::App& root, Plan& plan);
void define_log(CLI::App& root, Plan& plan);
void define_storage(CLI::App& root, Plan& plan);
void define_schema(CLI::App& root, Plan& plan);
void define_produce(CLI::App& root, Plan& plan);
void define_consume(CLI::App& root, Plan& plan);

/// Removes `--` and the words after it from the arguments of `moldau sandbox`, and returns them.
std::vector<std::string> take_sandbox_command(std::vector<std::string>& arguments);
/// `command_words`: from take_sandbox_command(). They must outlive the parsing.
void define_sandbox(CLI::App& root, Plan& plan, const std::vector<std::string>& command_words);

/// Its commands leave what is to be printed in `generated`.
void define_completion(CLI::App& root, std::string& generated);

/// --bootstrap, --timeout, --command-config, --profile and, where `with_output`, --output.
void add_connect_options(CLI::App& command, Plan& plan, bool with_output = true);

/// Adds a command that only has subcommands.
CLI::App& add_command_group(CLI::App& parent, const std::string& name, const std::string& help);

/// Ends the definition of a command: parsing it makes `asked` the plan's command. `footer` follows the options' help.
template <class Asked>
void finish_command(CLI::App& command, Plan& plan, std::shared_ptr<Asked> asked, const std::string& footer) {
    command.footer(footer);
    command.callback([asked, &plan] { plan.command = *asked; });
}

/// The same for a command that connects to brokers, whose last options say how.
template <class Asked>
void finish_online(CLI::App& command, Plan& plan, std::shared_ptr<Asked> asked, const std::string& footer) {
    add_connect_options(command, plan);
    finish_command(command, plan, asked, footer);
}

/// --profile. Requires: the command has --command-config.
void add_profile_option(CLI::App& command, Plan& plan);
/// --accept-loss, for the records that tables lack.
void add_accept_loss(CLI::App& command, Plan& plan, const char* help);
/// --registry.
CLI::Option* add_registry_option(CLI::App& command, Plan& plan);
/// --schema, --key-schema and their details.
void add_schema_options(CLI::App& command, Plan& plan, Produce& asked);
/// --output.
void add_output_option(CLI::App& command, Plan& plan);

/// --execute, --throttle and --no-wait. Returns them in that order.
std::array<CLI::Option*, 3> add_move_options(CLI::App& command, MoveOptions& options);

/// --wait with an optional time span.
void add_wait(CLI::App& command, std::optional<runtime::Duration>& target, const char* help);

/// Refuses all else in words: CLI11's own checks print bounds in digits by the hundred, or say nothing of them.
CLI::Validator whole_number(std::int64_t least, std::int64_t most = std::numeric_limits<std::int32_t>::max());

/// A flag that takes a time span, as `parse` reads it.
void add_duration(CLI::App& command, const char* flag, runtime::Duration& target,
                  Result<runtime::Duration> (*parse)(std::string_view), const char* help);

/// Throws what CLI11 reports as a wrong value of a flag.
[[noreturn]] void throw_wrong_value(const std::string& flag, const std::string& message);

template <class T>
T or_throw(const char* flag, Result<T> parsed) {
    if (!parsed) throw_wrong_value(flag, parsed.error().message);
    return std::move(*parsed);
}

/// A flag whose text `parse` turns into a T in `target`.
template <class T, class Target, class Parse>
CLI::Option* add_parsed(CLI::App& command, const char* flag, Target& target, Parse parse, const char* help) {
    return command.add_option_function<std::string>(
        flag, [flag, &target, parse](const std::string& text) { target = T(or_throw(flag, parse(text))); }, help);
}

/// An option that takes the id of a node.
template <class Target>
CLI::Option* add_node_id(CLI::App& command, const char* flag, Target& target, const char* help) {
    const auto take = [&target](std::int32_t id) { target = NodeId(id); };
    return command.add_option_function<std::int32_t>(flag, take, help)->check(whole_number(0));
}

/// Takes off the carriage return that names from a list of Windows end in. No topic has one in its name.
inline std::string without_carriage_return(std::string name) {
    if (name.ends_with('\r')) name.pop_back();
    return name;
}

/// The topic or topics that a command is for: by place, or as Kafka's tools take them.
template <class Target>
CLI::Option* add_topic(CLI::App& command, const std::string& place, Target& target, const std::string& help) {
    return command.add_option(place + ",--topic", target, fmt::format("{}, as an argument or with --topic", help))
        ->transform(without_carriage_return)
        ->option_text(" ");
}

/// The flags that change settings: --add and --delete, and those of kafka-configs.
void add_changes(CLI::App& command, KeyValues& add, std::vector<std::string>& remove);

/// An option with several texts. `parse` reads one T or a list of them from each. `flag` names the option in errors.
template <class T, class Parse>
CLI::Option* add_list(CLI::App& command, const std::string& names, const char* flag, std::vector<T>& target,
                      Parse parse, const std::string& help) {
    const auto take = [flag, &target, parse](const std::vector<std::string>& texts) {
        for (const std::string& text : texts) target.append_range(std::vector<T>{or_throw(flag, parse(text))});
    };
    return command.add_option_function<std::vector<std::string>>(names, take, help);
}

/// The topics that a command is for, as names, patterns and lists, which `parse` reads.
template <class T, class Parse>
CLI::Option* add_topics(CLI::App& command, const std::string& names, std::vector<T>& target, Parse parse,
                        const std::string& help) {
    constexpr const char* forms =
        ", as arguments or with --topic. Takes comma-separated lists, and patterns such as 'logs-.*'";
    return add_list(command, names, "--topic", target, parse, help + forms)
        ->transform(without_carriage_return)
        ->option_text(" ");
}

/// A flag that may be given several times.
template <class T, class Parse>
CLI::Option* add_repeated(CLI::App& command, const char* flag, std::vector<T>& target, Parse parse, const char* help) {
    return add_list(command, flag, flag, target, parse, help)->allow_extra_args(false);
}

}  // namespace moldau::cli
