#pragma once
// Counts the memory that the table writers of a node hold together: open files, schemas and metadata. On any thread.

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace moldau::lake {

class MemoryBudget {
 public:
    static constexpr std::size_t bytes_per_round = 128 << 20;

    /// The part of one holder. It may pass the limit; the holder then frees what it can.
    class Share {
     public:
        explicit Share(std::shared_ptr<MemoryBudget> budget) : budget_(std::move(budget)) {}
        Share(const Share&) = delete;
        // NOLINTNEXTLINE(performance-move-constructor-init): the destructor of `other` needs its budget.
        Share(Share&& other) noexcept : budget_(other.budget_), bytes_(std::exchange(other.bytes_, 0)) {}
        Share& operator=(const Share&) = delete;
        Share& operator=(Share&&) = delete;
        ~Share() { resize(0); }

        void resize(std::size_t bytes) {
            budget_->used_bytes_.fetch_add(bytes - std::exchange(bytes_, bytes), std::memory_order_relaxed);
        }

     private:
        std::shared_ptr<MemoryBudget> budget_;
        std::size_t bytes_ = 0;
    };

    explicit MemoryBudget(std::size_t limit_bytes = bytes_per_round) : limit_bytes_(limit_bytes) {}

    std::size_t limit_bytes() const { return limit_bytes_; }
    std::size_t used_bytes() const { return used_bytes_.load(std::memory_order_relaxed); }

 private:
    const std::size_t limit_bytes_;
    std::atomic<std::size_t> used_bytes_ = 0;
};

}  // namespace moldau::lake
