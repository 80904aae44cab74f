#pragma once
// A decision of the controller that is taken in steps, because its size grows with the cluster (ADR 0025). It is a
// coroutine that yields after each partition. Pure: the driver chooses when it goes on.

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <moldau/metadata/feature_levels.h>

namespace moldau::controller {

using metadata::VersionedRecord;
using Records = std::vector<VersionedRecord>;

/// How the records of a decision enter the log.
enum class Grouping : std::uint8_t {
    streamed,  ///< slice by slice; any controller goes on correctly from each prefix
    together,  ///< all at once, in as few batches as can hold them
    atomic,    ///< in one batch, or not at all
};

/// The work of a step without a record, in units of one partition's change.
struct Effort {
    std::size_t units = 1;
};

/// The result of some steps.
struct Slice {
    Records records;
    std::size_t effort = 0;
    Grouping grouping = Grouping::streamed;
};

class Steps {
 public:
    // NOLINTBEGIN(readability-identifier-naming,readability-convert-member-functions-to-static): the language's names
    struct promise_type {
        Slice* slice = nullptr;
        std::unique_ptr<Steps> inner;

        /// One partition, with its change if it has one.
        std::suspend_always yield_value(std::optional<VersionedRecord> record) const;
        std::suspend_always yield_value(Records records) const;
        std::suspend_always yield_value(Effort effort) const;
        /// Applies to all records that the driver has not taken yet, and to the later ones.
        std::suspend_never yield_value(Grouping grouping) const;
        /// Takes all of these steps.
        std::suspend_always yield_value(Steps steps);

        Steps get_return_object() { return Steps(std::coroutine_handle<promise_type>::from_promise(*this)); }
        std::suspend_always initial_suspend() const { return {}; }
        std::suspend_always final_suspend() const noexcept { return {}; }
        void return_void() const {}
        void unhandled_exception() const { std::terminate(); }
    };
    // NOLINTEND(readability-identifier-naming,readability-convert-member-functions-to-static)

    /// Returns the steps of a decision that is taken already.
    static Steps of(Records records, Grouping grouping = Grouping::together);

    Steps(Steps&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
    Steps& operator=(Steps&&) = delete;
    ~Steps();

    /// Takes steps until `slice.effort` reaches `max_effort`. Returns false once the decision is complete.
    bool advance(Slice& slice, std::size_t max_effort);
    /// Takes all remaining steps.
    Slice finish();

 private:
    explicit Steps(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

    std::coroutine_handle<promise_type> handle_;
};

}  // namespace moldau::controller
