#pragma once
// The difference between a declaration and a cluster, as the user sees it. Pure.

#include <string>
#include <vector>

#include <moldau/declared/state.h>

namespace moldau::declared {

struct DifferenceLine {
    enum class Action : std::uint8_t { create, change, remove };

    Action action;
    std::string kind;  ///< such as "topic"
    std::string name;
    std::string detail{};
};

class DifferenceReport {
 public:
    explicit DifferenceReport(bool prunes) : prunes_(prunes) {}

    void create(std::string kind, std::string name, std::string detail = {});
    void change(std::string kind, std::string name, std::string detail);
    /// Reports an object or a setting that no file declares. Returns whether to delete it.
    bool prune(std::string kind, std::string name, std::string detail = {});
    /// Reports a reason why the declaration cannot be applied.
    void problem(const Place& place, std::string_view message) { problems_.push_back(at_place(place, message)); }
    /// Reports a consequence of a change that its line does not show.
    void warn(std::string message) { warnings_.push_back(std::move(message)); }

    const std::vector<DifferenceLine>& lines() const { return lines_; }
    const std::vector<std::string>& problems() const { return problems_; }
    const std::vector<std::string>& warnings() const { return warnings_; }

    /// Returns one line for each change.
    std::string text() const;
    /// Returns the lines that follow text().
    std::string summary(bool was_executed) const;
    std::string json(bool was_executed) const;

 private:
    bool prunes_;
    std::vector<DifferenceLine> lines_;
    std::vector<DifferenceLine> undeclared_;  // that stay without --prune
    std::vector<std::string> problems_;
    std::vector<std::string> warnings_;
};

}  // namespace moldau::declared
