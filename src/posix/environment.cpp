#include <string_view>
#include <unistd.h>

#include <moldau/posix/environment.h>

namespace moldau::posix {

std::map<std::string, std::string> environment_variables() {
    std::map<std::string, std::string> variables;
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view entry(*each);
        const std::size_t equals = entry.find('=');
        if (equals != std::string_view::npos) variables.emplace(entry.substr(0, equals), entry.substr(equals + 1));
    }
    return variables;
}

}  // namespace moldau::posix
