#include "posix_shard.h"

#include <ctime>
#include <set>

#include <boost/asio/post.hpp>
#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/metrics/shard_metrics.h>

#include "block_cache.h"

namespace moldau::posix {

using runtime::never;
using runtime::TimePoint;
using runtime::Work;

namespace {
/// After so long a drain gives sockets and timers a turn. The clock is read once in a few pieces of work.
constexpr runtime::Duration drain_limit = std::chrono::microseconds(500);
constexpr unsigned pieces_between_clock_reads = 8;
/// Reading the processor time is a system call.
constexpr runtime::Duration work_between_processor_reads = std::chrono::milliseconds(20);

std::int64_t milliseconds_of(runtime::Duration time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}
}  // namespace

thread_local const PosixShard* PosixShard::current_ = nullptr;

PosixShard::PosixShard(unsigned index, std::string name, std::chrono::steady_clock::time_point start,
                       runtime::Duration slow_turn_limit)
    : index_(index),
      name_(std::move(name)),
      slow_turn_limit_(slow_turn_limit),
      clock_(start),
      guard_(io_.get_executor()),
      timer_(io_) {
    timers_.on_earlier([this](TimePoint deadline) { arm(deadline); });
}

PosixShard::~PosixShard() = default;

void PosixShard::post(Work& work) {
    if (ended_.load(std::memory_order_relaxed)) return work.drop();
    if (is_current()) {
        work.next = nullptr;
        (first_ == nullptr ? first_ : last_->next) = &work;
        last_ = &work;
        if (!drain_scheduled_) schedule_drain();
        return;
    }
    Work* newest = mailbox_.load(std::memory_order_relaxed);
    do {
        work.next = newest;
    } while (!mailbox_.compare_exchange_weak(newest, &work, std::memory_order_release, std::memory_order_relaxed));
    if (newest == nullptr) boost::asio::post(io_, [this] { drain(); });
}

void PosixShard::schedule_drain() {
    drain_scheduled_ = true;
    boost::asio::post(io_, [this] { drain(); });
}

void PosixShard::post_slice(Work& work) {
    if (ended_.load(std::memory_order_relaxed)) return work.drop();
    slices_.push_back(&work);
    if (!std::exchange(slice_scheduled_, true)) boost::asio::post(io_, [this] { run_slice(); });
}

// The io_context polls the sockets between two slices. A busy shard gives the chores half of its time.
void PosixShard::run_slice() {
    const bool has_other_work = first_ != nullptr || mailbox_.load(std::memory_order_relaxed) != nullptr;
    if (!has_other_work || owed_time_ <= runtime::Duration::zero()) {
        Work* const work = slices_.front();
        slices_.pop_front();
        const TimePoint begin = clock_.now();
        work->run();
        end_turn(begin, 1);
        owed_time_ = clock_.now() - begin;
    }
    slice_scheduled_ = !slices_.empty();
    if (slice_scheduled_) boost::asio::post(io_, [this] { run_slice(); });
}

void PosixShard::take_mailbox() {
    Work* newest = mailbox_.exchange(nullptr, std::memory_order_acquire);
    if (newest == nullptr) return;
    Work* oldest = nullptr;
    for (Work* work = newest; work != nullptr;) {
        Work* const older = work->next;
        work->next = oldest;
        oldest = work;
        work = older;
        metrics().hops.add();
    }
    (first_ == nullptr ? first_ : last_->next) = oldest;
    last_ = newest;
}

void PosixShard::drain() {
    const TimePoint begin = clock_.now();
    drain_scheduled_ = true;
    take_mailbox();
    unsigned pieces = 0;
    while (first_ != nullptr) {
        Work* const work = first_;
        first_ = work->next;
        work->run();
        if (++pieces % pieces_between_clock_reads == 0 && clock_.now() - begin > drain_limit) break;
        if (is_turn_used_up()) break;
    }
    drain_scheduled_ = false;
    if (first_ != nullptr) schedule_drain();
    end_turn(begin, pieces);
}

void PosixShard::arm(TimePoint deadline) {
    if (deadline >= armed_) return;
    armed_ = deadline;
    timer_.expires_at(clock_.to_steady(deadline));
    timer_.async_wait([this](boost::system::error_code error) {
        if (!error) turn([this] { fire_timers(); });
    });
}

void PosixShard::fire_timers() {
    const TimePoint begin = clock_.now();
    armed_ = TimePoint::min();  // nothing is earlier: the timer is set once, behind all callbacks
    timers_.fire(begin);
    armed_ = never;
    arm(timers_.next_deadline());
}

runtime::Duration PosixShard::processor_time_of(runtime::Duration turn) {
    unmeasured_time_ += turn;
    if (unmeasured_time_ < work_between_processor_reads) return turn;
    unmeasured_time_ = {};
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    const runtime::Duration total = std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
    return std::min(turn, total - std::exchange(processor_time_, total));
}

void PosixShard::end_turn(TimePoint begin, unsigned pieces) {
    const TimePoint now = clock_.now();
    const runtime::Duration took = now - begin;
    const runtime::Duration processor_time = processor_time_of(took);
    const runtime::Turn turn = finish_turn();
    owed_time_ -= took;
    metrics().busy.add(took);
    metrics().longest_turn.record(took, now.time_since_epoch());
    metrics().longest_turn_cpu.record(processor_time, now.time_since_epoch());
    if (took <= slow_turn_limit_) return;
    std::set<std::string_view> names(turn.names.begin(), turn.names.end());
    names.erase("");
    log::at(took > 10 * slow_turn_limit_ ? log::Level::warn : log::Level::debug,
            "{} was kept from other work for {} ms by one turn of {} of work, with {} ms of processor time{}{}", name_,
            milliseconds_of(took), counted(pieces, "piece"), milliseconds_of(processor_time), names.empty() ? "" : ": ",
            fmt::join(names, ", "));
}

void PosixShard::run() {
    BlockCache blocks;  // NOLINT(misc-const-correctness): `new` and `delete` change it
    current_ = this;
    io_.run();
    current_ = nullptr;
}

void PosixShard::drop_everything() {
    take_mailbox();
    while (first_ != nullptr) {
        Work* const work = first_;
        first_ = work->next;
        work->drop();
    }
    for (Work* work : std::exchange(slices_, {})) work->drop();
    timers_.clear();
    io_.shutdown();
}

}  // namespace moldau::posix
