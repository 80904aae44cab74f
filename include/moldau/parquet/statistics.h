#pragma once
// Counts and bounds of one column, by which readers skip files. Pure.

#include <cstddef>
#include <cstdint>

#include <moldau/parquet/schema.h>

namespace moldau::parquet {

class Statistics {
 public:
    static constexpr std::size_t max_bound_bytes = 64;

    explicit Statistics(Kind kind) : kind_(kind) {}

    void add(const Value& value);
    /// Counts a value that is not null and was added before.
    void add_repeated() { ++values_; }

    std::int64_t values() const { return values_; }  ///< with nulls and NaNs
    std::int64_t nulls() const { return nulls_; }
    std::int64_t nans() const { return nans_; }
    /// Return a bound of the values other than NaN, or null if there is none. That of strings is valid UTF-8.
    Value lower_bound() const;
    Value upper_bound() const;

 private:
    Kind kind_;
    std::int64_t values_ = 0;
    std::int64_t nulls_ = 0;
    std::int64_t nans_ = 0;
    Value least_;  ///< bytes are cut one after max_bound_bytes
    Value greatest_;
};

}  // namespace moldau::parquet
