#include "subject.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/utf8.h>

namespace moldau::registry {

SubjectName split_subject(std::string_view subject) {
    if (!subject.starts_with(":.")) return {"", subject};
    const std::size_t end = std::min(subject.find(':', 1), subject.size());
    const std::string_view context = subject.substr(1, end - 1);
    return {context == "." ? "" : context, subject.substr(std::min(end + 1, subject.size()))};
}

std::string join_subject(SubjectName subject) {
    return subject.context.empty() ? std::string(subject.name) : fmt::format(":{}:{}", subject.context, subject.name);
}

std::string qualified_subject(std::string_view subject, std::string_view context) {
    return join_subject(subject.starts_with(":.") ? split_subject(subject) : SubjectName{context, subject});
}

bool has_subject_prefix(std::string_view subject, std::string_view prefix) {
    constexpr std::string_view all_contexts = ":*:";
    const SubjectName name = split_subject(subject);
    if (prefix.starts_with(all_contexts)) return name.name.starts_with(prefix.substr(all_contexts.size()));
    const SubjectName wanted = split_subject(prefix);
    return name.context == wanted.context && name.name.starts_with(wanted.name);
}

std::string_view topic_of_subject(std::string_view subject) {
    const std::string_view name = split_subject(subject).name;
    for (const std::string_view suffix : {"-key", "-value"})
        if (name.size() > suffix.size() && name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
    return name;
}

Outcome<> check_subject(std::string_view subject) {
    const auto invalid = [](std::string_view reason) {
        return problem(Code::invalid_subject, fmt::format("The specified subject is not valid: {}.", reason));
    };
    if (subject.size() > max_subject_bytes)
        return invalid(fmt::format("it has {} bytes, and the limit is {}", subject.size(), max_subject_bytes));
    if (!is_utf8(subject)) return invalid("it is not UTF-8");
    if (std::ranges::any_of(subject, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
        return invalid("it contains a control character");
    const std::string_view name = split_subject(subject).name;
    if (name == "__GLOBAL" || name == "__EMPTY" || name.starts_with(":.") || subject.starts_with(":*:"))
        return invalid(fmt::format("the name '{}' is reserved", name));
    return {};
}

}  // namespace moldau::registry
