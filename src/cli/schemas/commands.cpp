#include "schemas/commands.h"

#include <moldau/base/json.h>

#include "output/table.h"
#include "schemas/connection.h"
#include "schemas/schema_file.h"

namespace moldau::cli {
namespace {

void write_version(const SchemaVersion& version, bool with_text, Json& json) {
    json.begin_object();
    if (!version.subject.empty()) json.field("subject", version.subject).field("version", version.version);
    json.field("id", version.id).field("type", format_name(version.schema.format)).key("references").begin_array();
    for (const auto& [name, subject, number] : version.schema.references)
        json.begin_object().field("name", name).field("subject", subject).field("version", number).end_object();
    json.end_array();
    if (with_text) json.field("schema", version.schema.text);
    json.end_object();
}

class SchemaCommands {
 public:
    SchemaCommands(Terminal& terminal, RegistryClient registry, bool is_json)
        : terminal_(terminal), registry_(std::move(registry)), is_json_(is_json) {}

    Outcome<> operator()(const SchemaList& asked) {
        const bool is_overview = asked.subject.empty();
        MOLDAU_TRY(versions, registry_.list(is_overview ? asked.prefix : asked.subject, is_overview));
        std::erase_if(versions,
                      [&](const SchemaVersion& each) { return !is_overview && each.subject != asked.subject; });
        if (versions.empty() && !is_overview)
            return failed(FailureKind::not_found,
                          fmt::format("there is no subject '{}'; 'moldau schema list' shows all", asked.subject));
        Table table({{"SUBJECT"}, {"VERSION", Align::right}, {"ID", Align::right}, {"TYPE"}, {"REFERENCES"}});
        json_.begin_array();
        for (const SchemaVersion& each : versions) {
            std::vector<std::string> references;
            for (const SchemaReference& reference : each.schema.references)
                references.push_back(fmt::format("{}:{}", reference.subject, reference.version));
            table.add({each.subject, std::to_string(each.version), std::to_string(each.id),
                       std::string(format_name(each.schema.format)), joined(references)});
            write_version(each, false, json_);
        }
        json_.end_array();
        if (versions.empty() && !is_json_) terminal_.write_error("moldau: there are no subjects\n");
        print(versions.empty() ? "" : table.text());
        return {};
    }

    Outcome<> operator()(const SchemaGet& asked) {
        MOLDAU_TRY(found,
                   asked.id ? registry_.get(*asked.id, asked.subject) : registry_.get(asked.subject, asked.version));
        write_version(found, true, json_);
        const std::string& text = found.schema.text;
        const std::string file = text + (text.ends_with('\n') ? "" : "\n");
        if (is_json_ || terminal_.output_is_terminal()) {
            print(file);
        } else {
            (void)terminal_.write_data(bytes_of(file));
        }
        return {};
    }

    Outcome<> operator()(const SchemaRegister& asked) {
        MOLDAU_TRY(schema, read_schema_file(terminal_, asked.file));
        const Outcome<SchemaVersion> added = registry_.add(asked.subject, schema, asked.file.normalize);
        if (!added) return about(asked.file, added.error());
        write_version(*added, false, json_);
        print(visible(
            fmt::format("The schema is version {} of '{}', with id {}.\n", added->version, asked.subject, added->id)));
        return {};
    }

    Outcome<> operator()(const SchemaCheck& asked) {
        MOLDAU_TRY(schema, read_schema_file(terminal_, asked.file));
        const auto reasons = registry_.check(asked.subject, schema, asked.file.normalize);
        if (!reasons) return about(asked.file, reasons.error());
        if (reasons->empty() && !asked.allows_new) MOLDAU_CHECK(check_has_versions(asked.subject));
        std::string text = fmt::format("The schema is {}compatible with '{}'{}\n", reasons->empty() ? "" : "not ",
                                       asked.subject, reasons->empty() ? "." : ":");
        json_.begin_object().field("subject", asked.subject).field("compatible", reasons->empty());
        json_.key("messages").begin_array();
        for (const std::string& reason : *reasons) {
            text += fmt::format("  {}\n", reason);
            json_.value(reason);
        }
        json_.end_array().end_object();
        print(visible(text));
        return reasons->empty() ? Outcome<>() : failed(FailureKind::other, "");
    }

    Outcome<> operator()(const SchemaDelete& asked) {
        MOLDAU_TRY(versions, registry_.remove(asked.subject, asked.version, asked.is_permanent));
        json_.begin_object().field("subject", asked.subject).field("permanent", asked.is_permanent);
        json_.array_field("versions", versions).end_object();
        print(visible(fmt::format("Deleted version{} {} of '{}'{}.\n", versions.size() == 1 ? "" : "s",
                                  joined(versions), asked.subject,
                                  asked.is_permanent ? " permanently" : "; existing records stay readable")));
        return {};
    }

    Outcome<> operator()(const SchemaSetHighestId& asked) {
        MOLDAU_CHECK(registry_.set_highest_id(asked.id));
        json_.begin_object().field("highest_id", asked.id).end_object();
        print(fmt::format("New ids begin after {}.\n", asked.id));
        return {};
    }

 private:
    /// Registries call any schema compatible with a new subject, so a misspelt one would pass every check.
    Outcome<> check_has_versions(const std::string& subject) {
        const Outcome<SchemaVersion> latest = registry_.get(subject, latest_version);
        if (latest) return {};
        if (latest.error().code != FailureKind::not_found) return std::unexpected(latest.error());
        return failed(FailureKind::not_found,
                      fmt::format("subject '{}' has no versions to compare with; 'moldau schema "
                                  "list' shows all subjects, and --allow-new accepts a new one",
                                  subject));
    }

    static std::unexpected<Failure> about(const SchemaFile& file, const Failure& failure) {
        if (failure.code != FailureKind::other) return std::unexpected(failure);
        return failed(failure.code, fmt::format("{}: {}", file.name(), failure.message));
    }

    /// Prints `text`, or with --output json the JSON that has been written. run() reports a failure.
    void print(const std::string& text) {
        (void)terminal_.write_output(bytes_of(is_json_ ? json_.text() + "\n" : text));
    }

    Terminal& terminal_;
    RegistryClient registry_;
    bool is_json_;
    Json json_;
};

}  // namespace

ExitCode schema_command(Environment& environment, const ConnectOptions& connect, const ClientSecurity& security,
                        const SchemaCommand& asked) {
    Terminal& terminal = environment.terminal();
    Outcome<RegistryClient> registry = connect_to_registry(connect, &security);
    const Outcome<> done =
        registry
            ? std::visit(SchemaCommands(terminal, std::move(*registry), connect.output == OutputFormat::json), asked)
            : std::unexpected(registry.error());
    if (done) return ExitCode::ok;
    if (!done.error().message.empty()) terminal.write_error(fmt::format("moldau: {}\n", visible(done.error().message)));
    return exit_code_of(done.error().code);
}

}  // namespace moldau::cli
