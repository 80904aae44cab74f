#include <moldau/base/number.h>

#include "arguments/definitions.h"

namespace moldau::cli {

namespace {

Result<std::int32_t> parse_schema_version(std::string_view text) {
    if (text == "latest") return latest_version;
    const std::int32_t version = parse_number<std::int32_t>(text).value_or(0);
    if (version < 1)
        return fail(Errc::invalid, fmt::format("'{}' is not a version; use a number of at least 1, or latest", text));
    return version;
}

Result<schema::Format> parse_schema_type(std::string_view text) {
    if (const auto format = schema::parse_format(text)) return *format;
    return fail(Errc::invalid, fmt::format("'{}' is not avro, protobuf or json", text));
}

Result<std::vector<SchemaReference>> parse_schema_reference(std::string_view text) {
    const std::size_t equals = text.find('=');
    const std::size_t colon = text.rfind(':');
    if (equals == 0 || equals == std::string_view::npos || colon == std::string_view::npos || colon <= equals + 1)
        return fail(Errc::invalid, fmt::format("'{}' is not NAME=SUBJECT:VERSION", text));
    MOLDAU_TRY(version, parse_schema_version(text.substr(colon + 1)));
    return std::vector{SchemaReference{std::string(text.substr(0, equals)),
                                       std::string(text.substr(equals + 1, colon - equals - 1)), version}};
}

CLI::Option* add_subject(CLI::App& command, std::string& target, const char* help) {
    return command.add_option("SUBJECT", target, help)
        ->transform(without_carriage_return)
        ->check([](const std::string& text) { return std::string(text.empty() ? "it must not be empty" : ""); })
        ->option_text(" ");
}

/// Adds the options that all of these commands share, and makes `asked` the plan.
template <class Asked>
void finish_schema_command(CLI::App& command, Plan& plan, std::shared_ptr<Asked> asked, const char* footer_text) {
    add_registry_option(command, plan);
    add_duration(command, "--timeout", plan.connect.timeout, parse_timeout,
                 "How long to wait for a response (default 30s)");
    command
        .add_option("--command-config", plan.connect.command_config,
                    "A properties file with TLS and login settings (or MOLDAU_COMMAND_CONFIG)")
        ->type_name("FILE");
    add_profile_option(command, plan);
    add_output_option(command, plan);
    finish_command(command, plan, asked, footer_text);
}

void add_schema_file(CLI::App& command, std::string& subject, SchemaFile& file) {
    add_subject(command, subject, "The subject: TOPIC-value for the values of a topic, TOPIC-key for its keys")
        ->required();
    command.add_option("FILE", file.path, "The schema; - is standard input")->required()->option_text(" ");
    add_parsed<schema::Format>(command, "--type", file.format, parse_schema_type,
                               "avro, protobuf or json (default: by the file's name and content)");
    add_repeated(command, "--reference", file.references, parse_schema_reference,
                 "A schema that this one uses. NAME is Avro's full type name, Protobuf's import path, or the URL of "
                 "JSON Schema's $ref; may be repeated")
        ->type_name("NAME=SUBJECT:VERSION");
    command.add_flag("--normalize", file.normalize, "Sort the parts of the schema whose order has no meaning");
}

void define_schema_list(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaList>();
    CLI::App& command = *group.add_subcommand("list", "List the subjects, or the versions of one");
    auto* subject = add_subject(command, asked->subject, "List all versions of this subject");
    command.add_option("--prefix", asked->prefix, "Only subjects that start with this text")->excludes(subject);
    finish_schema_command(command, plan, asked,
                          "Without SUBJECT it shows the latest version of each.\n"
                          "\nExamples:\n  moldau schema list\n  moldau schema list orders-value -o json");
}

void define_schema_get(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaGet>();
    CLI::App& command = *group.add_subcommand("get", "Print a schema");
    add_subject(command, asked->subject, "The subject");
    auto* version = add_parsed<std::int32_t>(command, "--version", asked->version, parse_schema_version,
                                             "The version (default: latest)");
    command.add_option("--id", asked->id, "The schema with this id")->check(whole_number(0))->excludes(version);
    finish_schema_command(
        command, plan, asked,
        "With --output json it also shows the id and the references.\n"
        "\nExamples:\n  moldau schema get orders-value\n  moldau schema get orders-value --version 1\n"
        "  moldau schema get --id 1");
    command.callback([asked, &plan] {
        if (asked->subject.empty() && !asked->id) throw_wrong_value("SUBJECT", "give either a subject or --id");
        plan.command = SchemaCommand(*asked);
    });
}

void define_schema_register(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaRegister>();
    CLI::App& command = *group.add_subcommand("register", "Add a schema to a subject, as its next version");
    add_schema_file(command, asked->subject, asked->file);
    finish_schema_command(command, plan, asked,
                          "A schema that the subject already has keeps its version.\n"
                          "\nExamples:\n  moldau schema register orders-value order.avsc\n"
                          "  moldau schema register orders-value order.proto --reference money.proto=money:1");
}

void define_schema_check(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaCheck>();
    CLI::App& command = *group.add_subcommand("check", "Check whether a schema is compatible with a subject");
    add_schema_file(command, asked->subject, asked->file);
    command.add_flag("--allow-new", asked->allows_new, "Succeed if the subject has no versions yet");
    finish_schema_command(command, plan, asked,
                          "It changes nothing. The exit code is 1 if the schema is not compatible, and 4 if the\n"
                          "subject has no versions.\n"
                          "\nExamples:\n  moldau schema check orders-value order.avsc");
}

void define_schema_delete(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaDelete>();
    CLI::App& command = *group.add_subcommand("delete", "Delete a subject, or one version of it");
    add_subject(command, asked->subject, "The subject")->required();
    add_parsed<std::int32_t>(command, "--version", asked->version, parse_schema_version,
                             "Only this version: a number, or latest");
    command.add_flag("--permanent", asked->is_permanent,
                     "Delete the schemas permanently; records that use them can no longer be decoded");
    finish_schema_command(command, plan, asked,
                          "Without --permanent, the schemas can still be read by their ids.\n"
                          "\nExamples:\n  moldau schema delete orders-value --version 1\n"
                          "  moldau schema delete orders-value --permanent");
}

void define_schema_set_highest_id(CLI::App& group, Plan& plan) {
    auto asked = std::make_shared<SchemaSetHighestId>();
    CLI::App& command = *group.add_subcommand("set-highest-id", "Set the schema id after which new ones begin");
    command.add_option("ID", asked->id, "At least the highest id that the registry has given")
        ->required()
        ->check(whole_number(0))
        ->option_text(" ");
    finish_schema_command(
        command, plan, asked,
        "It can be lowered only after an import of an id above 2,000,000,000. First delete that schema's versions\n"
        "permanently.\n"
        "For a context, use --registry URL/contexts/.name.\n"
        "\nExamples:\n  moldau schema set-highest-id 10000");
}

/// `prefix`: "--" for values, "--key-" for keys.
void add_schema_choice(CLI::App& group, const std::string& prefix, std::string_view part,
                       std::optional<SchemaChoice>& target) {
    const auto choice = [&target]() -> SchemaChoice& { return target ? *target : target.emplace(); };
    auto* subject = group.add_option_function<std::string>(
        prefix + "schema",
        // CLI11 versions differ in what they give for a flag alone.
        [choice](const std::string& text) { choice().subject = text == "true" ? "" : text; },
        fmt::format("Each {0} is JSON; encode it with the schema of this subject (default: TOPIC-{0})", part));
    subject->type_name("[SUBJECT]")->expected(0, 1);
    const std::string version = prefix + "schema-version";
    group
        .add_option_function<std::string>(
            version,
            [choice, version](const std::string& text) {
                choice().version = or_throw(version.c_str(), parse_schema_version(text));
            },
            "The version of that subject (default: latest)")
        ->type_name("N")
        ->needs(subject);
    group
        .add_option_function<std::string>(
            prefix + "message", [choice](const std::string& name) { choice().message = name; },
            "The Protobuf message of that schema (default: the first)")
        ->type_name("NAME")
        ->needs(subject);
}

}  // namespace

CLI::Option* add_registry_option(CLI::App& command, Plan& plan) {
    return command
        .add_option("--registry", plan.connect.registry,
                    "The schema registry's URL, or several separated by commas (or MOLDAU_REGISTRY; default "
                    "http://127.0.0.1:8081)")
        ->type_name("URL");
}

void add_schema_options(CLI::App& command, Plan& plan, Produce& asked) {
    CLI::App& group =
        *command.add_option_group("Schemas", "Records in Avro, Protobuf or JSON Schema, from lines of JSON");
    add_schema_choice(group, "--", "value", asked.value_schema);
    add_schema_choice(group, "--key-", "key", asked.key_schema);
    add_registry_option(group, plan);
}

void define_schema(CLI::App& root, Plan& plan) {
    CLI::App& group = add_command_group(root, "schema", "List, register, check and delete the schemas of the registry");
    define_schema_list(group, plan);
    define_schema_get(group, plan);
    define_schema_register(group, plan);
    define_schema_check(group, plan);
    define_schema_delete(group, plan);
    define_schema_set_highest_id(group, plan);
}

}  // namespace moldau::cli
