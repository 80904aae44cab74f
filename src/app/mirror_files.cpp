#include "mirror_files.h"

#include <moldau/security/client_settings.h>
#include <moldau/tls/context.h>

namespace moldau::app {
namespace {

Result<mirror::SourceAccess> source_access_in(std::string_view content, const security::Host& host,
                                              runtime::Workers* workers) {
    MOLDAU_TRY(settings, security::read_client_settings(content, host));
    mirror::SourceAccess access{settings.bootstrap_servers, {.login = settings.login, .workers = workers}};
    if (settings.tls) {
        MOLDAU_TRY(context, tls::Context::open(*settings.tls, host));
        access.credentials.tls = std::move(context);
    }
    return access;
}

}  // namespace

mirror::MirrorOptions mirror_options(const Properties& file, const security::Host& host, runtime::Workers* workers) {
    const auto setting = file.find(mirror_directory_key);
    if (setting == file.end() || setting->second.empty()) return {};
    const auto read = [directory = setting->second, host,
                       workers](const std::string& name) -> Result<std::optional<mirror::SourceAccess>> {
        const std::string path = runtime::join_path(directory, name + ".properties");
        const Result<std::string> content = host.read_file(path);
        if (!content && content.error().code == Errc::not_found) return std::nullopt;
        if (!content) return std::unexpected(content.error());
        Result<mirror::SourceAccess> access = source_access_in(*content, host, workers);
        if (!access) return std::unexpected(std::move(access).error().within(path));
        return std::move(*access);
    };
    return {.read_access = read};
}

}  // namespace moldau::app
