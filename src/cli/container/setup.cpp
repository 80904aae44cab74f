// Writes a container's server.properties and formats its directory, before the broker starts.

#include <algorithm>
#include <filesystem>

#include <moldau/base/base64.h>
#include <moldau/posix/private_files.h>
#include <moldau/security/crypto.h>
#include <moldau/security/scram.h>

#include "container/settings.h"
#include "report.h"
#include "security/commands.h"
#include "storage/log_directories.h"
#include "storage/node_properties.h"
#include "storage/storage.h"

namespace moldau::cli {
namespace {

/// The default of Apache's image. Its compose files for several nodes rely on all of them having the same one.
constexpr const char* shared_cluster_id = "5L6g3nShT-eMCtK--X86sw";

Result<ContainerSettings> load_container_settings(Environment& environment, const ContainerSetup& asked) {
    ContainerInput input{.variables = environment.variables(), .default_data = asked.default_data};
    input.read_secret = [](const std::string& path) -> Result<std::string> {
        Outcome<std::string> password = read_password_file(path);
        if (!password) return fail(Errc::invalid, password.error().message);
        return std::move(*password);
    };
    input.has_file = [](const std::string& path) {
        std::error_code ignored;
        return std::filesystem::exists(path, ignored);
    };
    // The name is random too, so that no certificate or token of another listener has this principal.
    input.own_login = {"node-" + security::random_text(), security::random_text()};
    if (!asked.base.empty()) {
        MOLDAU_TRY(text, runtime::read_whole(environment.disk(), asked.base, 1 << 20));
        auto base = parse_properties(text_of(text));
        if (!base) return std::unexpected(std::move(base).error().within(asked.base));
        input.base = std::move(*base);
    }
    return read_container_settings(std::move(input));
}

/// Returns arguments of --add-scram. They hold salted passwords, because their syntax cannot hold every password.
Outcome<std::vector<std::string>> scram_arguments(const ContainerSettings& settings) {
    std::vector<std::string> arguments;
    for (const auto& [name, users] : settings.scram_users) {
        const auto mechanism = security::parse_scram_mechanism(name);
        if (!mechanism) continue;  // the broker reports it
        for (const Login& user : users) {
            if (user.name.contains('"'))
                return failed(FailureKind::invalid,
                              fmt::format("the name of the SCRAM user {} has a quote; remove it", visible(user.name)));
            const std::string salt = security::random_text();
            const std::string salted =
                security::salt_password(*mechanism, user.password, salt, security::min_scram_iterations);
            arguments.push_back(fmt::format(R"({}=[name="{}",salt={},saltedpassword={}])", name, user.name,
                                            base64(bytes_of(salt)), base64(bytes_of(salted))));
        }
    }
    return arguments;
}

/// Before the voters were named, the first of several brokers may have started as a cluster of its own. It would stay
/// one.
Outcome<> check_was_not_alone(const std::vector<LogDirectory>& directories) {
    for (const LogDirectory& each : directories)
        if (each.meta && each.meta->contains("cluster.id") && each.meta->at("cluster.id") != shared_cluster_id)
            return failed(
                FailureKind::invalid,
                fmt::format("{} has a different cluster id than the one that new volumes get, probably because this "
                            "broker once ran as a single node. Give this broker an empty volume, and keep the old one "
                            "if it has records. If all brokers have the cluster id {}, set CLUSTER_ID to it",
                            each.path, each.meta->at("cluster.id")));
    return {};
}

Outcome<ExitCode> set_up(Environment& environment, const ContainerSetup& asked) {
    Result<ContainerSettings> settings = load_container_settings(environment, asked);
    if (!settings) return std::unexpected(failure_of(settings.error()));
    std::string text;
    for (const auto& [key, value] : settings->properties) text += property_line(key, value);
    if (const Result<> written = posix::write_private(environment.disk(), asked.config, bytes_of(text)); !written)
        return std::unexpected(failure_of(written.error()));
    // The run that formats follows, and has the same warnings.
    if (!asked.formats) return ExitCode::ok;
    for (const std::string& warning : settings->warnings)
        environment.terminal().write_error(fmt::format("moldau: warning: {}\n", visible(warning)));

    MOLDAU_TRY(node, load_node_properties(environment, asked.config));
    const std::vector<LogDirectory> directories = inspect(environment.disk(), node.log_dirs);
    const bool is_formatted = std::ranges::all_of(directories, [](const auto& each) { return each.meta.has_value(); });
    StorageFormat& format = settings->format;
    format.config = asked.config;
    MOLDAU_TRY(scram_users, scram_arguments(*settings));
    format.scram_users = std::move(scram_users);
    const bool has_run = std::ranges::any_of(directories, [](const auto& each) { return each.meta.has_value(); });
    if (has_run && !format.scram_users.empty())
        environment.terminal().write_error(
            "moldau: warning: variables set SCRAM users only on an empty volume. A changed or removed password stays "
            "valid for SCRAM until 'moldau user alter' or 'moldau user delete'\n");
    if (format.cluster_id.empty()) {
        if (settings->replaces_zookeeper) MOLDAU_CHECK(check_was_not_alone(directories));
        if (is_formatted) return ExitCode::ok;
        // A new disk gets the id of the others.
        for (const LogDirectory& each : directories)
            if (each.meta && each.meta->contains("cluster.id")) format.cluster_id = each.meta->at("cluster.id");
    }
    if (format.cluster_id.empty()) {
        const bool is_alone = !node.has_other_nodes && format.standalone;
        format.cluster_id = is_alone ? environment.random().uuid().to_string() : shared_cluster_id;
    }
    if (format.no_initial_controllers && !is_formatted)
        environment.terminal().write_error(
            "moldau: this controller joins an existing quorum. For a new cluster, give all controllers "
            "KAFKA_CONTROLLER_QUORUM_VOTERS or KAFKA_INITIAL_CONTROLLERS\n");
    return run_command(environment, format);
}

}  // namespace

ExitCode run_command(Environment& environment, const ContainerSetup& asked) {
    const Outcome<ExitCode> code = set_up(environment, asked);
    return code ? *code : report_failure(environment, code.error());
}

}  // namespace moldau::cli
