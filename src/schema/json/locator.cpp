#include "json/locator.h"

#include <moldau/base/number.h>
#include <moldau/base/percent_encoding.h>

namespace moldau::schema::json {
namespace {

/// Resolves `url` against `base`, as far as schemas use RFC 3986.
std::string absolute_url(std::string_view base, std::string_view url) {
    if (url.find(':') < url.find('/')) return std::string(url);
    const std::size_t scheme_end = base.find("://");
    const std::size_t host_end =
        scheme_end == std::string_view::npos ? 0 : std::min(base.find('/', scheme_end + 3), base.size());
    const std::string_view host = base.substr(0, host_end);
    if (url.starts_with('/')) return fmt::format("{}{}", host, url);
    std::string_view folder = base.substr(host_end, base.substr(host_end).rfind('/') + 1);
    for (; url.starts_with("./") || (url.starts_with("../") && folder.size() > 1); url.remove_prefix(url.find('/') + 1))
        if (url.starts_with("../")) folder = folder.substr(0, folder.rfind('/', folder.size() - 2) + 1);
    return fmt::format("{}{}{}", host, !host.empty() && folder.empty() ? "/" : "", std::string(folder).append(url));
}

/// Undoes the escapes of URLs and of JSON Pointer.
std::string unescape(std::string_view token) {
    std::string name;
    for (std::size_t i = 0; i < token.size(); ++i) {
        const bool is_escape = token[i] == '~' && i + 1 < token.size();
        name += !is_escape ? token[i] : token[++i] == '1' ? '/' : '~';
    }
    return percent_decoded(name);
}

const JsonNode* follow_pointer(const JsonNode* node, std::string_view pointer) {
    while (node != nullptr && !pointer.empty()) {
        const std::size_t end = std::min(pointer.find('/', 1), pointer.size());
        const std::string name = unescape(pointer.substr(1, end - 1));
        pointer.remove_prefix(end);
        const std::size_t index = parse_number<std::size_t>(name).value_or(-1);
        node = node->is_array() && index < node->children.size() ? &node->children[index] : node->find(name);
    }
    return node;
}

}  // namespace

Locator::Locator(const std::vector<Document>& documents) {
    for (const Document& document : documents) {
        Resource& resource = resources_.emplace_back(Resource{std::string(document.url), document.root});
        by_url_.emplace(document.url, &resource);
    }
    for (std::size_t i = 0; i < documents.size(); ++i) index(*documents[i].root, &resources_[i]);
}

void Locator::index(const JsonNode& node, Resource* resource) {
    const std::string* id = node.find_string("$id");
    if (id == nullptr && &node == resource->root) id = node.find_string("id");  // draft 4
    if (id != nullptr && id->starts_with('#')) {
        resource->anchors.emplace(std::string_view(*id).substr(1), &node);
    } else if (id != nullptr && !id->empty()) {
        std::string url = absolute_url(resource->url, std::string_view(*id).substr(0, id->find('#')));
        url.resize(std::min(url.size(), max_name_bytes));
        if (&node != resource->root) resource = &resources_.emplace_back(Resource{{}, &node});
        resource->url = url;
        by_url_.emplace(std::move(url), resource);
    }
    for (const JsonNode& child : node.children) {
        if (!child.is_string()) {
            index(child, resource);
        } else if (child.key == "$anchor" || child.key == "$dynamicAnchor") {
            resource->anchors.emplace(child.text, &node);
        } else if (child.key == "$ref" || child.key == "$dynamicRef" || child.key == "$recursiveRef") {
            homes_.emplace(&child, resource);
        }
    }
}

const JsonNode* Locator::find(const JsonNode& reference) const {
    const std::string_view text = reference.text;
    const std::string_view url = text.substr(0, text.find('#'));
    const std::string_view fragment = text.substr(std::min(url.size() + 1, text.size()));
    const Resource* resource = homes_.at(&reference);
    if (!url.empty()) {
        auto found = by_url_.find(absolute_url(resource->url, url));
        if (found == by_url_.end()) found = by_url_.find(url);
        if (found == by_url_.end()) return nullptr;
        resource = found->second;
    }
    if (fragment.empty() || fragment.starts_with('/')) return follow_pointer(resource->root, fragment);
    const auto anchor = resource->anchors.find(fragment);
    return anchor != resource->anchors.end() ? anchor->second : nullptr;
}

}  // namespace moldau::schema::json
