#pragma once
// Runs a machine over one partition: loads it from the log, passes requests to it, appends its records and replays them
// at once, so that the next request sees them. Answers wait until all records written before them are committed,
// because a client must not be told what may still be lost. Only answers that the machine marks are given at once.
// Lives on the partition's shard; call() may be used on every shard.

#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/coordinator/machine.h>
#include <moldau/coordinator/partition_log.h>
#include <moldau/runtime/async.h>

namespace moldau::coordinator {

/// An answer, or why there is none: COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR (also while its log cannot be read),
/// the error with which the append of its records was refused, or REQUEST_TIMED_OUT if they were not committed in time.
/// They may still be committed then.
template <class Response>
using Answered = std::expected<Response, protocol::ErrorCode>;

/// Detects a marker that ends a transaction after its verification has begun and before its records are appended
/// (KIP-890). Otherwise these records would become part of the producer's next transaction. A marker with a newer epoch
/// needs no guard, because the log then rejects the records. Only the driver reads and writes the fields.
struct TransactionGuard {
    Producer producer;
    bool has_ended = false;
};

template <class Machine>
class Driver : public std::enable_shared_from_this<Driver<Machine>> {
 public:
    using Answer = typename Machine::Answer;
    using MakeMachine = std::function<std::unique_ptr<Machine>()>;
    /// Called on the driver's shard.
    using CurrentImage = std::function<std::shared_ptr<const metadata::Image>()>;

    /// `commit_timeout`: how long an answer waits for the commit of records.
    Driver(std::shared_ptr<replication::Partition> partition, runtime::Disk& disk, MakeMachine make, CurrentImage image,
           runtime::Duration commit_timeout = std::chrono::seconds(5))
        : disk_(disk),
          log_(std::move(partition), disk),
          make_(std::move(make)),
          image_(std::move(image)),
          commit_timeout_(commit_timeout),
          news_(log_.shard()) {}

    runtime::Shard& shard() const { return log_.shard(); }

    /// Null while it is not loaded, and once it is stopped.
    const Machine* active_machine() const { return state_ == State::active ? machine_.get() : nullptr; }
    /// Returns true while its log cannot be loaded. Requires: on `home`.
    runtime::Task<bool> has_failed(runtime::Shard& home) {
        return runtime::call_on(home, shard(),
                                [self = this->shared_from_this()] { return self->state_ == State::failed; });
    }

    /// All before it is committed, as far as this coordinator needed to know.
    Offset committed_end() const { return committed_end_; }
    /// Calls `on_progress` whenever the machine was loaded or committed_end() has moved. Before start().
    void notify_on_progress(std::function<void()> on_progress) { on_progress_ = std::move(on_progress); }

    /// Loads in the background; tries again until it succeeds or is stopped. Called once.
    void start() {
        timer_ = {};
        runtime::spawn(shard(), load(this->shared_from_this()));
    }

    /// For good: this node leads the partition no more, or stops. Who waits is told NOT_COORDINATOR.
    void stop() {
        if (state_ == State::stopped) return;
        state_ = State::stopped;
        shard().timers().cancel(timer_);
        shard().timers().cancel(commit_timer_);
        held_.clear();
        for (const auto& [ticket, waiting] : waiting_)
            waiting->give(std::unexpected(protocol::ErrorCode::not_coordinator));
        if (written_end_ > max_offset_freed_in_place) runtime::discard(disk_, std::move(machine_));
        machine_.reset();
        on_progress_ = {};
        news_.notify_all();
    }

    /// Completes with true once the machine has replayed further records or is stopped, with false at `deadline`.
    /// Requires: on `home`.
    runtime::Task<bool> wait_for_records(runtime::Shard& home, runtime::TimePoint deadline) {
        return runtime::run_on(home, shard(), [self = this->shared_from_this(), deadline] {
            return [](std::shared_ptr<Driver> driver, runtime::TimePoint until) -> runtime::Task<bool> {
                co_return co_await driver->news_.wait(until);
            }(self, deadline);
        });
    }

    /// Asks the machine. Returns INVALID_TXN_STATE instead if the transaction of `guard` has ended.
    /// `asked_at`: when the client's request arrived, by default now. Calls of one request then share a confirmation.
    /// Requires: on `home`; request, caller and guard outlive the call; the guard is this driver's.
    template <class Response, class Request>
    runtime::Task<Answered<Response>> call(runtime::Shard& home, const Request& request, Caller caller,
                                           const TransactionGuard* guard = nullptr,
                                           runtime::TimePoint asked_at = runtime::never) {
        return runtime::run_on(home, shard(), [self = this->shared_from_this(), &request, caller, guard, asked_at] {
            return decide<Response>(self, request, caller, guard, asked_at);
        });
    }

    /// Returns a guard for call(). Take it before asking the transaction's coordinator. Requires: on `home`.
    runtime::Task<std::shared_ptr<TransactionGuard>> begin_verification(runtime::Shard& home, Producer producer) {
        return runtime::call_on(home, shard(), [self = this->shared_from_this(), producer] {
            std::erase_if(self->guards_, [](const auto& each) { return each.expired(); });
            auto guard = std::make_shared<TransactionGuard>(TransactionGuard{.producer = producer});
            self->guards_.push_back(guard);
            return guard;
        });
    }

    /// Writes the marker that ends a transaction, in which records of this machine may be. Returns once it is committed.
    /// Requires: on `home`.
    runtime::Task<protocol::ErrorCode> end_transaction(runtime::Shard& home, replication::TransactionEnd end) {
        return runtime::run_on(home, shard(),
                               [self = this->shared_from_this(), end] { return write_marker(self, end); });
    }

 private:
    enum class State : std::uint8_t { loading, failed, active, stopped };
    using Answers = std::vector<typename Output<Answer>::Answer>;

    /// Answers that wait until all records before `end` are committed.
    struct Held {
        Offset end;
        runtime::TimePoint deadline;
        Answers answers;
    };

    /// In the frame of who waits.
    class Waiting {
     public:
        explicit Waiting(Driver& driver)
            : ticket(++driver.last_ticket_), driver_(driver), changed_(driver.shard()) {
            driver_.waiting_.emplace(ticket, this);
        }
        ~Waiting() { driver_.waiting_.erase(ticket); }
        Waiting(const Waiting&) = delete;
        Waiting& operator=(const Waiting&) = delete;
        void give(Answered<Answer> result) {
            answer_ = std::move(result);
            changed_.notify_all();
        }
        runtime::Task<Answered<Answer>> answer() {
            while (!answer_) co_await changed_.wait();
            co_return std::move(*answer_);
        }
        const Ticket ticket;

     private:
        Driver& driver_;
        std::optional<Answered<Answer>> answer_;
        runtime::Signal changed_;
    };

    /// The state of a longer log may be large.
    static constexpr Offset max_offset_freed_in_place{10'000};
    /// After which a log that could not be read is tried again.
    static constexpr runtime::Duration retry_interval = std::chrono::seconds(30);

    static runtime::Task<void> load(std::shared_ptr<Driver> self) {
        if (self->state_ == State::stopped) co_return;
        self->state_ = State::loading;
        self->machine_ = self->make_();
        const auto begun = self->shard().now();
        const Result<Offset> loaded =
            co_await self->log_.load({.on_record = [&self](const LogEntry& entry,
                                                            const protocol::RecordView& record) -> Result<> {
                                           if (self->state_ == State::stopped) return fail(Errc::closed, "it is stopped");
                                           return self->machine_->replay(entry, record);
                                       },
                                       .on_marker = [&self](ProducerId producer, bool commit) -> Result<> {
                                           if (self->state_ == State::stopped) return fail(Errc::closed, "it is stopped");
                                           self->machine_->end_transaction(producer, commit);
                                           return {};
                                       }});
        if (self->state_ == State::stopped) co_return;
        if (loaded) {
            self->written_end_ = *loaded;
            const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(self->shard().now() - begun);
            log::debug("the coordinator of {} is loaded, in {} ms", self->log_.name(), took.count());
            co_return self->begin();
        }
        log::error("the coordinator of {} cannot be loaded: {}", self->log_.name(), loaded.error().message);
        self->state_ = State::failed;
        // Not a coroutine that sleeps: it would keep the partition for as long after the driver has stopped.
        self->timer_ = self->shard().timers().add(runtime::after(self->shard().now(), retry_interval),
                                                  [driver = self->weak_from_this()] {
                                                      if (const auto again = driver.lock()) again->start();
                                                  });
    }

    void begin() {
        state_ = State::active;
        Output<Answer> out;
        machine_->on_loaded(context(), out);
        carry_out(std::move(out));
        if (on_progress_) on_progress_();
    }

    /// none if it is active.
    protocol::ErrorCode check_active() const {
        using protocol::ErrorCode;
        if (log_.is_cut_off()) return ErrorCode::not_coordinator;
        if (state_ == State::active) return ErrorCode::none;
        return state_ == State::loading ? ErrorCode::coordinator_load_in_progress : ErrorCode::not_coordinator;
    }

    template <class Response, class Request>
    static runtime::Task<Answered<Response>> decide(std::shared_ptr<Driver> self, const Request& request, Caller caller,
                                                    const TransactionGuard* guard, runtime::TimePoint asked_at) {
        if (const auto error = self->check_active(); error != protocol::ErrorCode::none)
            co_return std::unexpected(error);
        if (guard != nullptr && guard->has_ended) co_return std::unexpected(protocol::ErrorCode::invalid_txn_state);
        Waiting waiting(*self);
        Output<Answer> out;
        self->machine_->handle(waiting.ticket, request, caller, self->context(), out);
        const bool needs_confirmation = out.must_be_current && out.records.empty();
        const runtime::TimePoint now = self->shard().now();
        self->carry_out(std::move(out));
        auto answer = co_await waiting.answer();
        if (!answer) co_return std::unexpected(answer.error());
        if (needs_confirmation) {
            const protocol::ErrorCode error = co_await self->log_.confirm_leadership(
                std::min(asked_at, now), runtime::after(now, self->commit_timeout_));
            if (error != protocol::ErrorCode::none) co_return std::unexpected(error);
        }
        co_return std::get<Response>(std::move(*answer));
    }

    static runtime::Task<protocol::ErrorCode> write_marker(std::shared_ptr<Driver> self,
                                                           replication::TransactionEnd end) {
        if (const auto error = self->check_active(); error != protocol::ErrorCode::none) co_return error;
        const auto written = self->log_.append_marker(end);
        if (!written) co_return written.error();
        if (self->state_ != State::active) co_return protocol::ErrorCode::not_coordinator;
        self->written_end_ = *written;
        self->end_guards(end);
        self->machine_->end_transaction(end.producer_id, end.commit);
        Waiting waiting(*self);
        self->give_when_committed({{waiting.ticket, Answer{}}});
        const auto answer = co_await waiting.answer();
        co_return answer ? protocol::ErrorCode::none : answer.error();
    }

    void end_guards(const replication::TransactionEnd& end) {
        for (const auto& each : guards_) {
            const std::shared_ptr<TransactionGuard> guard = each.lock();
            if (guard && guard->producer.id == end.producer_id && guard->producer.epoch == end.producer_epoch)
                guard->has_ended = true;
        }
    }

    void carry_out(Output<Answer> out) {
        for (std::span<const Record> left = out.records; !left.empty();) {
            const auto batch = out.is_atomic ? left : left.first(log_.count_that_fits(left));
            const Timestamp now = shard().clock().wall_time();
            const auto end = log_.append(batch, now, out.transaction, !out.is_repeatable);
            if (state_ != State::active) return;  // its log has failed: everybody was told
            if (!end) return undo(left, out, end.error());
            refusal_ = protocol::ErrorCode::none;
            replay(batch, {.offset = *end - static_cast<std::int64_t>(batch.size()),
                           .written_at = now,
                           .transaction = out.transaction ? out.transaction->id : no_producer_id});
            written_end_ = *end;
            left = left.subspan(batch.size());
        }
        write_events(out);
        if (on_progress_) await_commit();
        if (out.waits || (!out.records.empty() && !out.is_repeatable)) {
            give_when_committed(std::move(out.answers));
        } else {
            give(std::move(out.answers));
        }
        arm_timer();
    }

    static void write_events(const Output<Answer>& out) {
        for (const Event& event : out.events) log::write(event.level, event.text);
    }

    /// `entry`: that of the first record.
    void replay(std::span<const Record> records, LogEntry entry) {
        for (const Record& record : records) {
            protocol::RecordView view;
            view.key = record.key;
            if (record.value) view.value = *record.value;
            const Result<> replayed = machine_->replay(entry, view);
            if (!replayed)
                log::error("the coordinator of {} cannot replay its own record: {}", log_.name(),
                           replayed.error().message);
            MOLDAU_ASSERT(replayed);
            ++entry.offset;
        }
        if (news_.has_waiters()) news_.notify_all();
    }

    void undo(std::span<const Record> unwritten, const Output<Answer>& refused, protocol::ErrorCode error) {
        // Clients try again many times a second.
        if (std::exchange(refusal_, error) != error)
            log::warn("the coordinator of {} cannot write: {}", log_.name(), error);
        for (const auto& [ticket, response] : refused.answers) give(ticket, std::unexpected(error));
        Output<Answer> out;
        machine_->on_append_failed(unwritten, context(), out);
        MOLDAU_ASSERT(out.records.empty());
        write_events(out);
        give(std::move(out.answers));
        arm_timer();
    }

    void give_when_committed(Answers answers) {
        if (answers.empty()) return;
        if (written_end_ <= committed_end_) return give(std::move(answers));
        log_.flush();
        held_.push_back({written_end_, runtime::after(shard().now(), commit_timeout_), std::move(answers)});
        if (held_.size() == 1) arm_commit_timer();
        await_commit();
    }

    void await_commit() {
        if (awaited_end_ == written_end_) return;
        awaited_end_ = written_end_;
        log_.when_committed(awaited_end_,
                            [driver = this->weak_from_this(), end = awaited_end_](protocol::ErrorCode error) {
                                if (const auto self = driver.lock()) self->on_committed(end, error);
                            });
    }

    void on_committed(Offset end, protocol::ErrorCode error) {
        if (error != protocol::ErrorCode::none) return stop();
        committed_end_ = std::max(committed_end_, end);
        while (!held_.empty() && held_.front().end <= committed_end_) {
            Answers answers = std::move(held_.front().answers);
            held_.pop_front();
            give(std::move(answers));
        }
        if (on_progress_) on_progress_();
    }

    // The timer stays when its answers are given: it is set once in a timeout, not for each answer.
    void arm_commit_timer() {
        if (commit_timer_ != runtime::TimerQueue::Id{}) return;
        commit_timer_ = shard().timers().add(held_.front().deadline, [driver = this->weak_from_this()] {
            if (const auto self = driver.lock()) self->give_up_late_commits();
        });
    }

    void give_up_late_commits() {
        commit_timer_ = {};
        if (!held_.empty() && held_.front().deadline <= shard().now())
            log::warn(
                "the coordinator of {} answers REQUEST_TIMED_OUT: its records are not committed yet. Are enough "
                "replicas in sync?",
                log_.name());
        while (!held_.empty() && held_.front().deadline <= shard().now()) {
            const Answers late = std::move(held_.front().answers);
            held_.pop_front();
            for (const auto& [ticket, response] : late)
                give(ticket, std::unexpected(protocol::ErrorCode::request_timed_out));
        }
        if (!held_.empty()) arm_commit_timer();
    }

    void give(Answers answers) {
        for (auto& [ticket, response] : answers) give(ticket, std::move(response));
    }

    void give(Ticket ticket, Answered<Answer> answer) {
        // Who asked may be gone with its shard's end.
        if (const auto found = waiting_.find(ticket); found != waiting_.end()) found->second->give(std::move(answer));
    }

    Context context() {
        const auto since_start =
            std::chrono::duration_cast<std::chrono::milliseconds>(shard().now().time_since_epoch());
        return {.now_ms = since_start.count(), .wall_time = shard().clock().wall_time(), .random = [this] {
                    return shard().random().next();
                },
                .image = image_()};
    }

    void arm_timer() {
        if (state_ != State::active) return;
        const std::int64_t next_ms = machine_->next_deadline_ms();
        const runtime::TimePoint next =
            next_ms == never_ms ? runtime::never : runtime::TimePoint(runtime::duration_of_ms(next_ms));
        if (next == timer_.deadline) return;
        shard().timers().cancel(timer_);
        timer_ = {};
        if (next == runtime::never) return;
        timer_ = shard().timers().add(next, [driver = this->weak_from_this()] {
            if (const auto self = driver.lock()) self->tick();
        });
    }

    void tick() {
        timer_ = {};
        if (state_ != State::active) return;
        Output<Answer> out;
        machine_->tick(context(), out);
        carry_out(std::move(out));
    }

    runtime::Disk& disk_;
    PartitionLog log_;
    MakeMachine make_;
    CurrentImage image_;
    std::function<void()> on_progress_;
    std::unique_ptr<Machine> machine_;
    State state_ = State::loading;
    std::map<Ticket, Waiting*> waiting_;
    std::vector<std::weak_ptr<TransactionGuard>> guards_;  ///< of the verifications in progress
    Ticket last_ticket_{0};
    const runtime::Duration commit_timeout_;
    runtime::Signal news_;  ///< records were replayed
    Offset written_end_{0};
    Offset awaited_end_{0};                                    ///< the log tells when all before it is committed
    Offset committed_end_{0};                                  ///< as the log has told
    std::deque<Held> held_;                                    ///< in order of end and of deadline
    protocol::ErrorCode refusal_ = protocol::ErrorCode::none;  ///< of the last append
    runtime::TimerQueue::Id timer_;
    runtime::TimerQueue::Id commit_timer_;
};

}  // namespace moldau::coordinator
