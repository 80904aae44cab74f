#include "patterns.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/metadata/topic_name.h>

namespace moldau::mirror {
namespace {

re2::StringPiece piece_of(std::string_view text) {
    return {text.data(), text.size()};
}

bool matches_with_stars(std::string_view pattern, std::string_view text) {
    std::string expression = "(?i)";
    std::string_view separator;
    for (const auto part : std::views::split(pattern, '*')) {
        expression += std::exchange(separator, ".*");
        expression += re2::RE2::QuoteMeta(piece_of(std::string_view(part)));
    }
    return re2::RE2::FullMatch(piece_of(text), re2::RE2(expression, re2::RE2::Quiet));
}

}  // namespace

Result<Patterns> Patterns::compile(const std::vector<std::string>& expressions, std::string_view setting) {
    Patterns patterns;
    for (const std::string& text : expressions) {
        auto expression = std::make_shared<const re2::RE2>(text, re2::RE2::Quiet);
        if (!expression->ok())
            return fail(Errc::invalid, fmt::format("{}: '{}' is no regular expression ({}); '.*' matches all names",
                                                   setting, text, expression->error()));
        patterns.expressions_.push_back(std::move(expression));
    }
    return patterns;
}

bool Patterns::match(std::string_view name) const {
    return std::ranges::any_of(expressions_,
                               [name](const auto& each) { return re2::RE2::FullMatch(piece_of(name), *each); });
}

Result<Selection> Selection::compile(const metadata::MirrorSettings& settings) {
    Selection selection;
    for (const auto& [target, expressions, setting] :
         {std::tuple(&selection.topics, &settings.topics_include, "topics.include"),
          std::tuple(&selection.other_topics, &settings.topics_exclude, "topics.exclude"),
          std::tuple(&selection.groups, &settings.groups_include, "groups.include"),
          std::tuple(&selection.other_groups, &settings.groups_exclude, "groups.exclude"),
          std::tuple(&selection.topics_without_schemas, &settings.schemas_exclude, "schemas.exclude"),
          std::tuple(&selection.principals, &settings.acls_principals, "acls.principals")}) {
        MOLDAU_TRY(patterns, Patterns::compile(*expressions, setting));
        *target = std::move(patterns);
    }
    MOLDAU_CHECK(Patterns::compile(settings.topic_properties_exclude, "topic.properties.exclude"));
    selection.settings = settings.copied_settings();
    return selection;
}

bool Selection::has_topic(std::string_view name) const {
    if (metadata::is_broker_state(name)) return false;
    return topics.match(name) && !other_topics.match(name);
}

bool is_allowed_address(const std::vector<std::string>& allowed, std::string_view host, std::uint16_t port) {
    const std::string name = host.contains(':') ? fmt::format("[{}]", host) : std::string(host);
    return std::ranges::any_of(allowed, [&](std::string_view entry) {
        const std::size_t colon = entry.ends_with(']') ? std::string_view::npos : entry.rfind(':');
        return matches_with_stars(entry.substr(0, colon), name) &&
               (colon == std::string_view::npos || matches_with_stars(entry.substr(colon + 1), std::to_string(port)));
    });
}

}  // namespace moldau::mirror
