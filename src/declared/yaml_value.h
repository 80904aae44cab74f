#pragma once
// Reads typed values from a YAML tree. The first mistake is recorded with its line, and reading goes on with empty
// values, so that readers need no check after each step. Pure.

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/declared/state.h>

#include "yaml_tree.h"

namespace moldau::declared {

struct YamlReading {
    std::string file;
    int first_line = 1;                    ///< for a part of a file
    bool is_exported = false;              ///< no author can have made a mistake, so all names are exact
    std::optional<std::string> mistake{};  ///< begins with its place
    std::vector<std::string> notes{};
};

class YamlValue {
 public:
    /// Requires: `document` and `reading` outlive this value and all that come from it.
    YamlValue(const YamlNode& document, YamlReading& reading)
        : node_(&document), reading_(&reading), key_("the document"), line_(document.line) {}

    /// Returns whether its key is there, also without a value.
    bool is_named() const { return node_ != nullptr; }
    bool is_set() const { return is_named() && node_->kind != YamlNode::Kind::null; }
    bool is_list() const { return is_named() && node_->kind == YamlNode::Kind::list; }
    bool is_map() const { return is_named() && node_->kind == YamlNode::Kind::map; }
    /// Returns whether the value is written as {exact: name}.
    bool is_marked_exact() const;
    /// Returns whether a name is meant as it stands, so that no check for a likely mistake and no shorthand applies.
    bool is_exact() const { return reading_->is_exported || is_marked_exact(); }
    const std::string& key() const { return key_; }
    Place place() const;

    /// Records a mistake at this value's line.
    void reject(std::string_view message) const;
    /// Records a warning at this value's line.
    void warn(std::string_view message) const;

    /// Returns the value of a key in a map. Keys match regardless of case, hyphens and underscores.
    YamlValue operator[](std::string_view key) const;
    /// Rejects other keys, except those that begin with "x-" and so can hold anchors.
    void allow_keys(std::initializer_list<std::string_view> keys) const;

    /// These two return nothing for a value that is not set.
    std::vector<YamlValue> items() const;
    std::vector<YamlValue> entries() const;

    /// The following reject a value that is not set.

    std::string text() const;
    /// Returns a text that fits into a request. Only an exact one may be empty.
    std::string name() const;
    /// Returns the names of a list, or a single one.
    std::vector<std::string> names() const;
    /// Returns the element of `choices` that matches as keys do.
    std::string_view choice(std::initializer_list<std::string_view> choices) const;
    std::int32_t positive_integer(std::int32_t most) const;
    double positive_number() const;

 private:
    YamlValue(const YamlNode* node, YamlReading* reading, std::string key, int line)
        : node_(node), reading_(reading), key_(std::move(key)), line_(line) {}

    /// Returns whether the value has this kind, and rejects a value of another.
    bool has_kind(YamlNode::Kind kind) const;

    const YamlNode* node_;  // null if the key is missing
    YamlReading* reading_;
    std::string key_;
    int line_;  // of the key, or of the map that lacks it
};

}  // namespace moldau::declared
