#include "arguments/definitions.h"
#include "arguments/setting_values.h"

namespace moldau::cli {

namespace {

/// The flags that name the owner of a configuration: --topic and its like, or type and name as in kafka-configs.
class EntityFlags {
    using Kind = ConfigEntity::Kind;

 public:
    void add_to(CLI::App& command) {
        auto* which = command.add_option_group("Entity", "The owner of the configuration; choose one");
        which->add_option_function<std::string>(
            "-t,--topic", [this](const std::string& name) { entity_ = {Kind::topic, name}; }, "A topic");
        which
            ->add_option_function<std::int32_t>(
                "-n,--broker", [this](std::int32_t id) { entity_ = {Kind::broker, std::to_string(id)}; },
                "One broker, by its node id")
            ->check(whole_number(0));
        which->add_flag_callback(
            "--brokers,--broker-defaults", [this] { entity_ = {Kind::broker, ""}; }, "The defaults of all brokers");
        which->add_option_function<std::string>(
            "-g,--group", [this](const std::string& name) { entity_ = {Kind::group, name}; },
            "A group, even one that has no members yet");
        which->add_option_function<std::string>(
            "--client-metrics", [this](const std::string& name) { entity_ = {Kind::client_metrics, name}; },
            "A client metrics subscription");
        which
            ->add_option_function<std::int32_t>(
                "--broker-logger", [this](std::int32_t id) { entity_ = {Kind::logger, std::to_string(id)}; },
                "The log level of a broker or controller, by its node id")
            ->check(whole_number(0));
        type_ = which
                    ->add_option_function<std::string>(
                        "--entity-type", [this](const std::string& type) { entity_.kind = kind_of(type); },
                        "One of these types, with the name in --entity-name")
                    ->check(CLI::IsMember({"topics", "brokers", "broker-loggers", "groups", "client-metrics"}));
        which->require_option(1);
        auto* name =
            command.add_option("--entity-name", name_, "A topic, the id of a broker, or a group")->needs(type_);
        command.add_flag("--entity-default", is_default_, "The defaults of all brokers, with --entity-type brokers")
            ->needs(type_)
            ->excludes(name);
    }

    /// Requires: all flags were read.
    ConfigEntity entity() const {
        if (type_->empty()) return entity_;
        if (is_default_ && entity_.kind != Kind::broker)
            throw_wrong_value("--entity-default", "this command supports it only with --entity-type brokers");
        if (is_default_) return {Kind::broker, ""};
        if (name_.empty()) throw CLI::RequiredError("--entity-name");
        if (entity_.kind != Kind::broker && entity_.kind != Kind::logger) return {entity_.kind, name_};
        if (const std::string wrong = whole_number(0)(name_); !wrong.empty()) throw_wrong_value("--entity-name", wrong);
        return {entity_.kind, std::to_string(std::stoi(name_))};
    }

 private:
    static Kind kind_of(const std::string& type) {
        if (type == "brokers") return Kind::broker;
        if (type == "broker-loggers") return Kind::logger;
        if (type == "client-metrics") return Kind::client_metrics;
        return type == "groups" ? Kind::group : Kind::topic;
    }

    ConfigEntity entity_;
    CLI::Option* type_ = nullptr;
    std::string name_;
    bool is_default_ = false;
};

void define_config_describe(CLI::App& config, Plan& plan) {
    auto asked = std::make_shared<ConfigDescribe>();
    auto flags = std::make_shared<EntityFlags>();
    CLI::App& command = *config.add_subcommand("describe", "Show configurations that differ from the defaults");
    flags->add_to(command);
    command.add_option("KEY", asked->keys, "Show only these keys, even if they have their default value");
    command.add_flag("-a,--all", asked->all, "Also show configurations that have their default value");
    add_connect_options(command, plan);
    command.footer(
        "Examples, after 'moldau topic create orders':\n  moldau config describe --topic orders\n"
        "  moldau config describe --broker 1 --all -o json\n"
        "  moldau config describe --brokers\n"
        "  moldau config describe --group readers --all\n"
        "  moldau config describe --topic orders retention.ms");
    command.callback([asked, flags, &plan] {
        asked->entity = flags->entity();
        plan.command = *asked;
    });
}

void define_config_alter(CLI::App& config, Plan& plan) {
    auto asked = std::make_shared<ConfigAlter>();
    auto flags = std::make_shared<EntityFlags>();
    CLI::App& command = *config.add_subcommand("alter", "Set configurations, or reset them to their defaults");
    flags->add_to(command);
    add_changes(command, asked->add, asked->remove);
    command.add_option("--from-file,--add-config-file", asked->file, "Set the configurations in this properties file")
        ->type_name("FILE");
    command.add_flag("--dry-run", asked->dry_run, "Check only, change nothing");
    add_connect_options(command, plan);
    command.footer(
        "Examples, after 'moldau topic create orders':\n  moldau config alter --topic orders --add "
        "retention.ms=3600000\n"
        "  moldau config alter --brokers --add log.retention.ms=86400000 --delete background.threads\n"
        "  moldau config alter --broker-logger 1 --add root=DEBUG\n"
        "  moldau config alter --group readers --add consumer.session.timeout.ms=50000");
    command.callback([asked, flags, &plan] {
        asked->entity = flags->entity();
        if (asked->add.empty() && asked->remove.empty() && asked->file.empty())
            throw CLI::RequiredError("nothing to alter: one of --add, --delete, --from-file");
        plan.command = *asked;
    });
}

}  // namespace

void add_changes(CLI::App& command, KeyValues& add, std::vector<std::string>& remove) {
    add_repeated(command, "--add,-c,--config", add, parse_settings,
                 "Set a configuration, such as retention.ms=7d or retention.bytes=10GiB; may be repeated");
    add_repeated(command, "--add-config", add, parse_setting_list,
                 "Set several configurations, separated by commas: key=value,key=[value,value]");
    add_repeated(command, "--delete,--delete-config", remove, parse_setting_names,
                 "Reset these keys to their defaults; separate them by commas, or repeat the option");
}

void define_config(CLI::App& root, Plan& plan) {
    CLI::App& config = add_command_group(root, "config", "Show and alter configurations of topics, brokers and groups");
    define_config_describe(config, plan);
    define_config_alter(config, plan);
}

}  // namespace moldau::cli
