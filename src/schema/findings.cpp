#include "findings.h"

namespace moldau::schema {

bool Findings::pass_limit(std::string_view unit, std::size_t limit) {
    if (passed_limit_.empty()) passed_limit_ = fmt::format("this needs more than the limit of {} {}", limit, unit);
    steps_ = max_steps + 1;
    return false;
}

std::vector<std::string> Findings::messages(bool verdict) const {
    if (!passed_limit_.empty()) return {passed_limit_};
    if (verdict) return {};
    if (messages_.empty()) return {"the types do not match"};
    return messages_;
}

Result<> Findings::result(bool verdict) const {
    if (verdict && passed_limit_.empty()) return {};
    return fail(Errc::invalid, messages(verdict).front());
}

void Findings::add(const Path& path, fmt::string_view format, fmt::format_args args) {
    std::string message = fmt::format("{}: {:.2000}", path.text(), fmt::vformat(format, args));
    if (std::ranges::find(messages_, message) == messages_.end()) messages_.push_back(std::move(message));
}

}  // namespace moldau::schema
