#include "arguments/arguments.h"

#include <algorithm>
#include <ranges>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/nearest.h>
#include <moldau/base/number.h>
#include <moldau/base/version.h>
#include <moldau/cli/broker_arguments.h>
#include <moldau/cli/short_options.h>
#include <moldau/cli/unexpected_argument.h>
#include <moldau/client/failure.h>
#include <moldau/metadata/tables.h>
#include <moldau/protocol/text.h>

#include "arguments/definitions.h"
#include "arguments/hints.h"
#include "arguments/profiles.h"

namespace moldau::cli {

namespace {

constexpr const char* default_bootstrap = "127.0.0.1:9092";

constexpr const char* footer =
    "Exit codes: 0 done, 1 failed, 2 wrong command line, 3 no connection, 4 not found, 5 exists already,\n"
    "            6 not authorized, 7 timed out.\n"
    "\n--profile NAME or MOLDAU_PROFILE chooses a cluster. The file ~/.config/moldau/profiles/NAME.properties has\n"
    "the line bootstrap.servers=HOST:PORT, and may have schema.registry.url and the settings of a --command-config "
    "file.\n"
    "\nA bug report needs the nodes' logs, and the output of --version, 'cluster health' and 'export'.\n"
    "\nExamples:\n"
    "  moldau topic create squares --partitions 6\n"
    "  moldau topic describe squares -o json\n"
    "  seq 1000000 | moldau produce squares\n"
    "  moldau consume squares --from-beginning --exit-at-end";

constexpr const char* group_footer = "Add --help to a subcommand to see its flags and examples.";

/// The deepest command that was named, for its help.
const CLI::App* deepest(const CLI::App* app) {
    while (!app->get_subcommands().empty()) app = app->get_subcommands().front();
    return app;
}

std::string path_of(const CLI::App* app) {
    std::string path = app->get_name();
    for (const CLI::App* parent = app->get_parent(); parent != nullptr; parent = parent->get_parent())
        path.insert(0, parent->get_name() + " ");
    return path;
}

/// Groups of options are subcommands without a name.
std::vector<const CLI::App*> commands_of(const CLI::App& app) {
    return app.get_subcommands([](const CLI::App* each) { return !each->get_name().empty(); });
}

/// The first word that stands where a command should and is none, and where that is.
struct UnknownCommand {
    std::string word;
    const CLI::App* group;
};
std::optional<UnknownCommand> unknown_command(const CLI::App& root, const std::vector<std::string>& arguments) {
    const CLI::App* current = &root;
    for (const std::string& argument : arguments) {
        if (commands_of(*current).empty() || argument.starts_with('-')) return {};
        const auto named = current->get_subcommands([&](const CLI::App* each) { return each->check_name(argument); });
        if (named.empty()) return UnknownCommand{argument, current};
        current = named.front();
    }
    return {};
}

std::string suggestion_for(const UnknownCommand& unknown) {
    if (const auto hint = find_hint(path_of(unknown.group), unknown.word)) return fmt::format("; {}", *hint);
    std::vector<std::string_view> names;
    for (const CLI::App* each : commands_of(*unknown.group)) names.push_back(each->get_name());
    const auto nearest = nearest_name(names, unknown.word);
    if (nearest) return fmt::format("; did you mean '{}'?", *nearest);
    if (unknown.group->get_name() == "sandbox")
        return fmt::format("; to run a program, write 'moldau sandbox -- {}'", unknown.word);
    return unknown.group->get_parent() == nullptr ? "" : fmt::format("; the commands are {}", fmt::join(names, ", "));
}

/// What else people try.
void take_synonyms(std::vector<std::string>& arguments) {
    if (arguments.empty()) return;
    // An alias in a shell puts the profile before the command.
    const std::ptrdiff_t profile_words = arguments.front() == "--profile"              ? 2
                                         : arguments.front().starts_with("--profile=") ? 1
                                                                                       : 0;
    if (std::ssize(arguments) > profile_words)
        std::rotate(arguments.begin(), arguments.begin() + profile_words,
                    std::find(arguments.begin() + profile_words, arguments.end(), "--"));
    if (arguments.size() > 1 && arguments[1] == "ls" && arguments[0] != "produce" && arguments[0] != "consume")
        arguments[1] = "list";
    if (arguments.front() == "version") arguments.front() = "--version";
    if (arguments.front() == "help") {
        arguments.erase(arguments.begin());
        arguments.emplace_back("--help");
    }
}

/// main() runs it before anything is parsed here; this shows it among the others.
void define_broker(CLI::App& root) {
    auto arguments = std::make_shared<BrokerArguments>();
    CLI::App& command = *root.add_subcommand("broker", "Run a broker; 'moldau broker --help' shows its options");
    define_broker_arguments(command, *arguments);
    command.callback([arguments] { throw CLI::ValidationError("broker", "it must be the first word"); });
}

Finished wrong(const CLI::App* command, const std::string& message) {
    return Finished{
        ExitCode::usage, {}, fmt::format("moldau: {}\nSee '{} --help'.\n", visible(message), path_of(command))};
}

/// The first option whose value may be left out but was not. The value may have been meant for an argument behind it.
const CLI::Option* option_with_optional_value(const CLI::App& command) {
    const auto found = command.get_options([](const CLI::Option* option) {
        if (option->get_items_expected_min() > 0 || option->get_items_expected_max() == 0 || option->empty())
            return false;
        // CLI11 versions differ in what they give for a flag alone.
        return !option->results().back().empty() && option->results().back() != "true";
    });
    if (!found.empty()) return found.front();
    for (const CLI::App* group : command.get_subcommands([](const CLI::App* each) { return each->get_name().empty(); }))
        if (const CLI::Option* option = option_with_optional_value(*group)) return option;
    return nullptr;
}

/// The command line that `error` is about, in words that name what the user wrote or left out.
Finished refusal(const CLI::App& root, const CLI::ParseError& error) {
    const CLI::App* const last = deepest(&root);
    for (const CLI::App* app = &root;; app = app->get_subcommands().front()) {
        for (const std::string& word : app->remaining()) {
            const std::string name = word.substr(0, word.find('='));
            if (const auto hint = find_hint(path_of(app), name))
                return wrong(app, fmt::format("there is no {} {}; {}", name.starts_with('-') ? "option" : "argument",
                                              name, *hint));
        }
        if (const auto unexpected = unexpected_argument(*app)) return wrong(app, *unexpected);
        if (app == last) break;
    }
    if (const auto commands = commands_of(*last); last->get_require_subcommand_min() > 0) {
        const auto names = commands | std::views::transform(&CLI::App::get_name);
        return wrong(last, fmt::format("'{}' needs a command: {}", path_of(last), fmt::join(names, ", ")));
    }
    const auto missing = last->get_options([](const CLI::Option* option) {
        return option->get_required() && option->get_positional() && option->empty();
    });
    if (missing.empty()) return wrong(last, error.what());
    const std::string place = missing.front()->get_name(true);
    const CLI::Option* const option = option_with_optional_value(*last);
    if (option == nullptr) return wrong(last, fmt::format("{} is required", place));
    return wrong(last, fmt::format("{0} is required: '{1}' was read as the value of {2}; write {0} before {2}", place,
                                   option->results().back(), option->get_name()));
}

}  // namespace

CLI::Validator whole_number(std::int64_t least, std::int64_t most) {
    return CLI::Validator(
        [least, most](const std::string& text) {
            const auto number = parse_number<std::int64_t>(text);
            if (number && *number >= least && *number <= most) return std::string();
            return fmt::format("'{}' is not a number from {} to {}", text, least, most);
        },
        "");
}

void add_duration(CLI::App& command, const char* flag, runtime::Duration& target,
                  Result<runtime::Duration> (*parse)(std::string_view), const char* help) {
    add_parsed<runtime::Duration>(command, flag, target, parse, help)->type_name("N(ms|s|m|h|d)");
}

void add_wait(CLI::App& command, std::optional<runtime::Duration>& target, const char* help) {
    const auto parse_wait = [](std::string_view text) { return parse_timeout(text.empty() ? "10m" : text); };
    add_parsed<runtime::Duration>(command, "--wait", target, parse_wait, help)
        ->expected(0, 1)
        ->type_name("[N(ms|s|m|h|d)]");
}

void throw_wrong_value(const std::string& flag, const std::string& message) {
    throw CLI::ValidationError(flag, message);
}

CLI::App& add_command_group(CLI::App& parent, const std::string& name, const std::string& help) {
    return *parent.add_subcommand(name, help)->require_subcommand(1);
}

void add_connect_options(CLI::App& command, Plan& plan, bool with_output) {
    ConnectOptions& connect = plan.connect;
    add_parsed<std::vector<runtime::Endpoint>>(
        command, "-b,--bootstrap,--bootstrap-server", connect.bootstrap, parse_endpoints,
        "Bootstrap brokers, as host:port, separated by commas (or MOLDAU_BOOTSTRAP; default 127.0.0.1:9092)");
    add_duration(command, "--timeout", connect.timeout, parse_timeout,
                 "How long to wait for a connection or a response (default 30s)");
    command
        .add_option(
            "--command-config", connect.command_config,
            "A properties file with TLS and login settings, named as in Java or librdkafka (or MOLDAU_COMMAND_CONFIG)")
        ->type_name("FILE");
    add_profile_option(command, plan);
    if (with_output) add_output_option(command, plan);
}

void add_accept_loss(CLI::App& command, Plan& plan, const char* help) {
    command.add_flag_callback(
        "--accept-loss", [&plan] { plan.connect.client_id = metadata::accept_loss_client_id; }, help);
}

void add_profile_option(CLI::App& command, Plan& plan) {
    command
        .add_option_function<std::string>(
            "--profile",
            [&plan](const std::string& name) {
                // An unset variable in a script must not lead to another cluster.
                if (name.empty()) throw_wrong_value("--profile", "it must not be empty");
                plan.connect.profile = name;
            },
            "Read brokers, login and schema registry from ~/.config/moldau/profiles/NAME.properties (or "
            "MOLDAU_PROFILE)")
        ->type_name("NAME")
        ->excludes("--command-config");
}

void add_output_option(CLI::App& command, Plan& plan) {
    ConnectOptions& connect = plan.connect;
    command
        .add_option_function<std::string>(
            "-o,--output",
            [&connect](const std::string& text) {
                connect.output = text == "json" ? OutputFormat::json : OutputFormat::table;
            },
            "table or json")
        ->check(CLI::IsMember({"table", "json"}));
}

Result<> add_connect_defaults(ConnectOptions& connect, const Variables& variables) {
    const std::string chosen(trimmed(variables("MOLDAU_PROFILE").value_or("")));
    if (!chosen.empty() && !connect.command_config.empty() && connect.bootstrap.empty())
        return fail(Errc::invalid,
                    "--command-config replaces the profile of MOLDAU_PROFILE, so --bootstrap must name the brokers");
    if (connect.profile.empty() && connect.command_config.empty()) connect.profile = chosen;
    if (!connect.profile.empty()) {
        MOLDAU_TRY(path, profile_path(connect.profile, variables));
        connect.command_config = std::move(path);
    }
    // A variable that was set for another cluster must not change a part of the profile.
    const auto value_of = [&](const char* name) { return connect.profile.empty() ? variables(name).value_or("") : ""; };
    if (connect.command_config.empty()) connect.command_config = value_of("MOLDAU_COMMAND_CONFIG");
    if (connect.registry.empty()) connect.registry = value_of("MOLDAU_REGISTRY");
    if (!connect.bootstrap.empty()) return {};
    const std::string text = value_of("MOLDAU_BOOTSTRAP");
    connect.is_bootstrap_default = text.empty();
    auto endpoints = parse_endpoints(text.empty() ? default_bootstrap : text);
    if (!endpoints) return std::unexpected(std::move(endpoints).error().within("MOLDAU_BOOTSTRAP"));
    connect.bootstrap = std::move(*endpoints);
    return {};
}

std::variant<Plan, Finished> parse_arguments(std::vector<std::string> arguments, const Variables& variables) {
    Plan plan;
    CLI::App root("Moldau, an Apache Kafka-compatible event-streaming broker, and the tools to work with one.",
                  "moldau");
    root.set_version_flag("--version", fmt::format("moldau {} (commit {})", program_version, build_commit()));
    root.require_subcommand(1);
    root.footer(footer);
    define_broker(root);
    const std::vector<std::string> sandbox_command = take_sandbox_command(arguments);
    define_sandbox(root, plan, sandbox_command);
    define_topic(root, plan);
    define_partition(root, plan);
    define_config(root, plan);
    define_cluster(root, plan);
    define_balancer(root, plan);
    define_produce(root, plan);
    define_consume(root, plan);
    define_schema(root, plan);
    define_perf(root, plan);
    define_group(root, plan);
    define_clients(root, plan);
    define_transactions(root, plan);
    define_users(root, plan);
    define_acls(root, plan);
    define_quotas(root, plan);
    define_rules(root, plan);
    define_tables(root, plan);
    define_security(root, plan);
    define_log(root, plan);
    define_storage(root, plan);
    define_migrate(root, plan);
    define_mirrors(root, plan);
    define_remote(root, plan);
    define_declared(root, plan);
    std::string generated;
    define_completion(root, generated);

    for (CLI::App* group : root.get_subcommands([](const CLI::App* each) { return !commands_of(*each).empty(); }))
        if (group->get_name() != "sandbox") group->footer(group_footer);

    take_synonyms(arguments);
    // Names go into requests, which hold no longer ones.
    if (std::ranges::any_of(arguments, [](const auto& each) { return each.size() > protocol::max_text_bytes; }))
        return wrong(&root, fmt::format("an argument is longer than {} bytes", protocol::max_text_bytes));
    if (const auto unknown = unknown_command(root, arguments))
        return wrong(unknown->group, fmt::format("there is no command '{} {}'{}", path_of(unknown->group),
                                                 unknown->word, suggestion_for(*unknown)));
    arguments = split_short_options(root, arguments);
    std::reverse(arguments.begin(), arguments.end());  // CLI11 takes them from the back
    try {
        root.parse(std::move(arguments));
    } catch (const CLI::CallForVersion& version) {
        return Finished{ExitCode::ok, std::string(version.what()) + "\n", {}};
    } catch (const CLI::CallForHelp&) {
        return Finished{ExitCode::ok, root.help(), {}};
    } catch (const CLI::ParseError& error) {
        return refusal(root, error);
    }
    if (!generated.empty()) return Finished{ExitCode::ok, std::move(generated), {}};
    // A sandbox has its own addresses, so a profile or a variable must not matter.
    if (deepest(&root)->get_name() == "sandbox" || std::holds_alternative<SandboxControl>(plan.command)) return plan;
    if (const Result<> added = add_connect_defaults(plan.connect, variables); !added)
        return wrong(deepest(&root), added.error().message);
    return plan;
}

}  // namespace moldau::cli
