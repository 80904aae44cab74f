#pragma once
// Variables, files and a clock that a test sets.

#include <map>

#include <moldau/security/host.h>

namespace moldau::objects {

struct FakeHost {
    std::map<std::string, std::string> variables;
    std::map<std::string, std::string> files;
    Timestamp now{0};

    security::Host host() {
        return {.read_file = [this](const std::string& path) -> Result<std::string> {
                    if (!files.contains(path)) return fail(Errc::not_found, path + " is missing");
                    return files.at(path);
                },
                .variable =
                    [this](const std::string& name) {
                        return variables.contains(name) ? std::optional(variables.at(name)) : std::nullopt;
                    },
                .wall_time = [this] { return now; }};
    }
};

}  // namespace moldau::objects
