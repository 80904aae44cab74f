#pragma once
// The state of one can_read(): the verdicts on the pairs of types that it has visited. Pure.

#include <functional>
#include <map>
#include <vector>

#include <moldau/schema/schema.h>

#include "findings.h"

namespace moldau::schema {

class Comparison : public Findings {
 public:
    /// Identifies a pair of types by addresses.
    using Key = std::vector<const void*>;

    Comparison(Direction direction, Policy policy) : is_backward_(direction == Direction::backward), policy_(policy) {}

    bool is_lenient() const { return policy_ == Policy::lenient; }

    /// Return "the new schema" or "the old schema".
    std::string_view reader() const { return is_backward_ ? "the new schema" : "the old schema"; }
    std::string_view writer() const { return is_backward_ ? "the old schema" : "the new schema"; }
    /// Chooses the remedy that applies to the new schema, because the old one cannot be changed.
    std::string_view remedy(std::string_view for_reader, std::string_view for_writer) const {
        return is_backward_ ? for_reader : for_writer;
    }

    /// Returns the verdict of `compare`, which runs once for a key, and again if messages were not yet wanted. A pair
    /// counts as compatible while it is being compared, so that recursive types end.
    bool once(Key key, const std::function<bool()>& compare);

 private:
    enum class State { comparing, assumed, compatible, failed_in_trial, failed };
    using Verdicts = std::map<Key, State>;

    bool is_backward_;
    Policy policy_;
    Verdicts verdicts_;
    std::vector<Verdicts::iterator> compatible_;  // in the order of the verdicts
    std::size_t depth_ = 0;
};

}  // namespace moldau::schema
