#include "arguments/profiles.h"

#include <fmt/format.h>

#include <moldau/base/text.h>

namespace moldau::cli {

Result<std::string> profile_path(std::string_view name, const Variables& variables) {
    if (!is_plain_name(name, "._-"))
        return fail(Errc::invalid, fmt::format("'{}' is not the name of a profile: use only letters, digits, '.', '_' "
                                               "and '-'. To give a path, use --command-config",
                                               name));
    if (name.ends_with(".properties")) name.remove_suffix(std::string_view(".properties").size());
    std::string folder = variables("XDG_CONFIG_HOME").value_or("");
    if (folder.empty()) {
        const std::string home = variables("HOME").value_or("");
        if (home.empty()) return fail(Errc::invalid, "a profile needs the variable HOME or XDG_CONFIG_HOME");
        folder = home + "/.config";
    }
    return fmt::format("{}/moldau/profiles/{}.properties", folder, name);
}

}  // namespace moldau::cli
