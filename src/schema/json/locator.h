#pragma once
// Finds the targets of `$ref` in a schema and its references. It never reads a file or the network. Pure.

#include "json/rules.h"

namespace moldau::schema::json {

class Locator {
 public:
    /// The documents must outlive the locator.
    explicit Locator(const std::vector<Document>& documents);

    /// Returns null if `reference`, the value of a `$ref` in the documents, names nothing in them.
    const JsonNode* find(const JsonNode& reference) const;

 private:
    /// A document, or a part of it with an `$id`.
    struct Resource {
        std::string url;
        const JsonNode* root;
        std::map<std::string_view, const JsonNode*> anchors{};
    };

    void index(const JsonNode& node, Resource* resource);

    std::deque<Resource> resources_;
    std::map<std::string, const Resource*, std::less<>> by_url_;
    std::map<const JsonNode*, const Resource*> homes_;  // of each $ref
};

}  // namespace moldau::schema::json
