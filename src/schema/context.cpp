#include <set>

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/schema/context.h>

namespace moldau::schema {

std::string_view context_prefix(std::string_view subject) {
    const std::size_t end = subject.starts_with(":.") ? subject.find(':', 1) : std::string_view::npos;
    return end == std::string_view::npos ? "" : subject.substr(0, end + 1);
}

std::string referenced_subject(std::string_view subject, std::string_view referrer) {
    return fmt::format("{}{}", context_prefix(subject).empty() ? context_prefix(referrer) : "", subject);
}

std::string context_of_topic(std::string_view topic, std::string_view listing) {
    const Result<boost::json::value> subjects = parse_json(listing);
    if (!subjects || !subjects->is_array()) return "";
    std::set<std::string_view> prefixes;
    for (const boost::json::value& each : subjects->get_array()) {
        const std::string_view subject = each.is_string() ? std::string_view(each.get_string()) : "";
        const std::string_view prefix = context_prefix(subject);
        const std::string_view name = subject.substr(prefix.size());
        if (name == fmt::format("{}-key", topic) || name == fmt::format("{}-value", topic)) prefixes.insert(prefix);
    }
    return prefixes.size() == 1 ? std::string(*prefixes.begin()) : "";
}

}  // namespace moldau::schema
