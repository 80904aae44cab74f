#pragma once
// The XML of S3's and STS's responses, as a tree without attributes. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::objects {

struct XmlElement {
    std::string name{};
    std::string text{};
    std::vector<XmlElement> children{};

    /// Returns the text of the first element of that name at any depth; an empty text if there is none.
    std::string find(std::string_view wanted) const;
};

/// Returns the root; `nullopt` for a text that is no XML, or is nested more deeply than any response.
std::optional<XmlElement> parse_xml(const std::string& text);

}  // namespace moldau::objects
