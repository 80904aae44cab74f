// Writes a container's server.properties and formats its directory, before the broker starts.

#include <algorithm>

#include <moldau/posix/private_files.h>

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
    if (!asked.base.empty()) {
        MOLDAU_TRY(text, runtime::read_whole(environment.disk(), asked.base, 1 << 20));
        auto base = parse_properties(text_of(text));
        if (!base) return std::unexpected(std::move(base).error().within(asked.base));
        input.base = std::move(*base);
    }
    return read_container_settings(std::move(input));
}

Outcome<ExitCode> set_up(Environment& environment, const ContainerSetup& asked) {
    Result<ContainerSettings> settings = load_container_settings(environment, asked);
    if (!settings) return std::unexpected(failure_of(settings.error()));
    for (const std::string& warning : settings->warnings)
        environment.terminal().write_error(fmt::format("moldau: warning: {}\n", visible(warning)));
    std::string text;
    for (const auto& [key, value] : settings->properties) text += property_line(key, value);
    if (const Result<> written = posix::write_private(environment.disk(), asked.config, bytes_of(text)); !written)
        return std::unexpected(failure_of(written.error()));

    const Outcome<NodeProperties> node = load_node_properties(environment, asked.config);
    if (!node) return std::unexpected(node.error());
    const std::vector<LogDirectory> directories = inspect(environment.disk(), node->log_dirs);
    const bool is_formatted = std::ranges::all_of(directories, [](const auto& each) { return each.meta.has_value(); });
    StorageFormat& format = settings->format;
    format.config = asked.config;
    if (format.cluster_id.empty()) {
        if (is_formatted) return ExitCode::ok;
        // A new disk gets the id of the others.
        for (const LogDirectory& each : directories)
            if (each.meta && each.meta->contains("cluster.id")) format.cluster_id = each.meta->at("cluster.id");
    }
    if (format.cluster_id.empty()) {
        const bool is_alone = !node->has_other_nodes && format.standalone;
        format.cluster_id = is_alone ? environment.random().uuid().to_string() : shared_cluster_id;
    }
    if (format.no_initial_controllers && !is_formatted)
        environment.terminal().write_error(
            "moldau: this controller joins an existing quorum. For a new cluster, give all controllers "
            "KAFKA_CONTROLLER_QUORUM_VOTERS or KAFKA_INITIAL_CONTROLLERS\n");
    return storage_format(environment, format);
}

}  // namespace

ExitCode container_setup(Environment& environment, const ContainerSetup& asked) {
    const Outcome<ExitCode> code = set_up(environment, asked);
    return code ? *code : report_failure(environment, code.error());
}

}  // namespace moldau::cli
