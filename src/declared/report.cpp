#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/declared/report.h>

namespace moldau::declared {
namespace {

void write_difference_lines(const std::vector<DifferenceLine>& lines, Json& json) {
    constexpr std::array actions{"create", "change", "delete"};
    json.begin_array();
    for (const DifferenceLine& line : lines)
        json.begin_object()
            .field("action", actions.at(std::to_underlying(line.action)))
            .field("kind", line.kind)
            .field("name", line.name)
            .field("detail", line.detail)
            .end_object();
    json.end_array();
}

}  // namespace

void DifferenceReport::create(std::string kind, std::string name, std::string detail) {
    lines_.push_back({DifferenceLine::Action::create, std::move(kind), std::move(name), std::move(detail)});
}

void DifferenceReport::change(std::string kind, std::string name, std::string detail) {
    lines_.push_back({DifferenceLine::Action::change, std::move(kind), std::move(name), std::move(detail)});
}

bool DifferenceReport::prune(std::string kind, std::string name, std::string detail) {
    (prunes_ ? lines_ : undeclared_)
        .push_back({DifferenceLine::Action::remove, std::move(kind), std::move(name), std::move(detail)});
    return prunes_;
}

std::string DifferenceReport::text() const {
    constexpr std::string_view signs = "+~-";
    std::string text;
    for (const DifferenceLine& line : lines_) {
        std::string words =
            visible(fmt::format("{} {}{}{}{}{}", signs[std::to_underlying(line.action)], line.kind,
                                line.name.empty() ? "" : " ", line.name, line.detail.empty() ? "" : ": ", line.detail));
        // A name with a line feed could pose as a further change.
        for (std::size_t at = 0; (at = words.find('\n', at)) != std::string::npos;) words.replace(at, 1, "\\n");
        text += words + "\n";
    }
    return text;
}

std::string DifferenceReport::summary(bool was_executed) const {
    const auto count = [this](DifferenceLine::Action action) {
        return std::ranges::count(lines_, action, &DifferenceLine::action);
    };
    using enum DifferenceLine::Action;
    std::string text =
        lines_.empty() ? "Nothing to change.\n"
        : was_executed
            ? fmt::format("Created {}, changed {}, deleted {}.\n", count(create), count(change), count(remove))
            : fmt::format("{} to create, {} to change, {} to delete. Add --execute to do it.\n", count(create),
                          count(change), count(remove));
    if (!undeclared_.empty())
        text += fmt::format("Objects and settings that no file declares: {}. They stay; --prune lists them.\n",
                            undeclared_.size());
    return text;
}

std::string DifferenceReport::json(bool was_executed) const {
    Json json;
    json.begin_object().field("executed", was_executed).key("changes");
    write_difference_lines(lines_, json);
    write_difference_lines(undeclared_, json.key("undeclared"));
    return json.end_object().take() + "\n";
}

}  // namespace moldau::declared
