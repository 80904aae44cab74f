#include "comparison.h"

namespace moldau::schema {

bool Comparison::once(Key key, const std::function<bool()>& compare) {
    constexpr std::size_t steps_per_verdict = 12;  // bounds the memory
    if (!step(key.size())) return false;
    const auto [entry, is_new] = verdicts_.try_emplace(std::move(key), State::comparing);
    State& state = entry->second;
    if (!is_new) {
        if (state == State::comparing) state = State::assumed;
        if (state == State::assumed || state == State::compatible) return true;
        if (state == State::failed || is_trial()) return false;
        state = State::comparing;
    }
    if (depth_ >= max_comparison_depth) return pass_limit("levels of types", max_comparison_depth);

    const std::size_t earlier_verdicts = compatible_.size();
    ++depth_;
    const bool verdict = step(steps_per_verdict) && compare();
    --depth_;
    if (verdict) {
        state = State::compatible;
        compatible_.push_back(entry);
        return true;
    }
    // The verdicts since the start may rest on the assumption that has just failed.
    if (state == State::assumed)
        for (; compatible_.size() > earlier_verdicts; compatible_.pop_back()) verdicts_.erase(compatible_.back());
    state = is_trial() ? State::failed_in_trial : State::failed;
    return false;
}

}  // namespace moldau::schema
