#include "xml.h"

#include <sstream>

#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>

namespace moldau::objects {
namespace {

/// The parser recurses, and has no limit of its own.
bool is_shallow(std::string_view text) {
    constexpr int max_depth = 64;
    int depth = 0;
    for (std::size_t at = 0; at + 1 < text.size() && depth <= max_depth; ++at) {
        if (text[at] == '<') depth = text[at + 1] == '/' ? std::max(depth - 1, 0) : depth + 1;
        if (text[at] == '/' && text[at + 1] == '>') depth = std::max(depth - 1, 0);
    }
    return depth <= max_depth;
}

XmlElement element_of(const std::string& name, const boost::property_tree::ptree& tree) {
    XmlElement element{name, tree.data()};
    for (const auto& [child_name, child] : tree) element.children.push_back(element_of(child_name, child));
    return element;
}

}  // namespace

std::string XmlElement::find(std::string_view wanted) const {
    if (name == wanted) return text;
    for (const XmlElement& child : children)
        if (std::string found = child.find(wanted); !found.empty()) return found;
    return {};
}

std::optional<XmlElement> parse_xml(const std::string& text) {
    if (!is_shallow(text)) return std::nullopt;
    std::istringstream input(text);
    boost::property_tree::ptree tree;
    try {
        read_xml(input, tree, boost::property_tree::xml_parser::no_comments);
    } catch (const boost::property_tree::ptree_error&) {
        return std::nullopt;
    }
    if (tree.empty()) return std::nullopt;
    return element_of(tree.front().first, tree.front().second);
}

}  // namespace moldau::objects
