#pragma once
// The state of one walk over schemas or a record: its messages and its budget of steps. Pure.

#include <string>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/result.h>
#include <moldau/schema/limits.h>

#include "path.h"

namespace moldau::schema {

class Findings {
 public:
    /// Adds "<path>: <text>" unless this is a trial. Returns false, for the caller to return.
    template <class... Args>
    bool reject(const Path& path, fmt::format_string<Args...> format, Args&&... args) {
        if (!is_trial() && messages_.size() < max_problems) add(path, format, fmt::make_format_args(args...));
        return false;
    }

    /// Runs `attempt` without adding messages, and returns its verdict.
    template <class Attempt>
    bool trial(Attempt attempt) {
        ++trials_;
        const bool verdict = attempt();
        --trials_;
        return verdict;
    }
    bool is_trial() const { return trials_ > 0; }

    /// Counts work. Returns false once any limit is passed: the walk must then end.
    bool step(std::size_t count = 1) {
        steps_ += count;
        return steps_ <= max_steps || pass_limit("steps", max_steps);
    }
    /// Ends the walk, also during a trial. Returns false.
    bool pass_limit(std::string_view unit, std::size_t limit);

    /// Returns the messages. They are empty only if `verdict` is true and no limit was passed.
    std::vector<std::string> messages(bool verdict) const;
    /// Returns the first of these messages as Errc::invalid.
    Result<> result(bool verdict) const;

 private:
    void add(const Path& path, fmt::string_view format, fmt::format_args args);

    std::vector<std::string> messages_;
    std::string passed_limit_;
    std::size_t steps_ = 0;
    int trials_ = 0;
};

}  // namespace moldau::schema
