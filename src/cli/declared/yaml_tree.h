#pragma once
// Parses YAML into a tree that knows its lines. Pure.
// The tree of yaml-cpp is not used, because it accepts repeated keys and unclosed quotes, and lacks merge keys.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>

namespace moldau::cli {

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

inline constexpr std::size_t max_yaml_bytes = 64 << 20;

/// Returns the documents that are not empty. Accepts UTF-8 and UTF-16 with any line ends. Errc::invalid begins with
/// `name` and the line.
Result<std::vector<YamlPtr>> parse_yaml(const std::string& name, std::string_view bytes);

}  // namespace moldau::cli
