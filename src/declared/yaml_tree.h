#pragma once
// Parses YAML into a tree that knows its lines. Pure.
// The tree of yaml-cpp is not used, because it accepts repeated keys and unclosed quotes, and lacks merge keys.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>

namespace moldau::declared {

struct YamlNode;
using YamlPtr = std::shared_ptr<const YamlNode>;

struct YamlNode {
    enum class Kind : std::uint8_t { null, text, list, map };

    Kind kind = Kind::null;
    int line = 0;
    std::string text{};
    std::vector<YamlPtr> keys{};    ///< of a map: texts, each once, with merge keys resolved
    std::vector<YamlPtr> values{};  ///< of a list, or one for each key
    std::size_t expanded_bytes = 0;
};

struct YamlOptions {
    int first_line = 1;             ///< for a part of a file
    bool allows_any_bytes = false;  ///< in texts; otherwise they must be UTF-8
};

/// Returns the documents that are not empty. Accepts any line ends. Errc::invalid begins with `name` and the line.
Result<std::vector<YamlPtr>> parse_yaml(const std::string& name, std::string_view bytes, YamlOptions options = {});

}  // namespace moldau::declared
