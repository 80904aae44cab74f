#pragma once
// Selects names by a mirror's regular expressions, and addresses by moldau.mirror.allowed.hosts. Pure.

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/tables.h>

namespace re2 {
class RE2;
}

namespace moldau::mirror {

/// Matches a name that one of its expressions matches whole.
class Patterns {
 public:
    /// Errc::invalid names the expression and `setting`.
    static Result<Patterns> compile(const std::vector<std::string>& expressions, std::string_view setting);
    bool match(std::string_view name) const;
    bool empty() const { return expressions_.empty(); }

 private:
    std::vector<std::shared_ptr<const re2::RE2>> expressions_;
};

/// All patterns of a mirror.
struct Selection {
    static Result<Selection> compile(const metadata::MirrorSettings& settings);

    bool has_topic(std::string_view name) const;
    /// The group of a table belongs to the table of its own cluster.
    bool has_group(std::string_view name) const {
        return groups.match(name) && !other_groups.match(name) && !name.starts_with(metadata::table_group_prefix);
    }
    /// Returns whether a copy has this setting of its source.
    bool has_setting(std::string_view key) const { return settings.contains(key); }

    Patterns topics;
    Patterns other_topics;
    Patterns groups;
    Patterns other_groups;
    Patterns principals;
    Patterns topics_without_schemas;
    std::set<std::string_view> settings;
};

/// `allowed`: entries of the form host or host:port, in which * stands for any characters. Ignores case.
bool is_allowed_address(const std::vector<std::string>& allowed, std::string_view host, std::uint16_t port);

}  // namespace moldau::mirror
