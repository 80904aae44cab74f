#include "replica.h"

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>

namespace moldau::registry {

using namespace std::chrono_literals;
using runtime::Task;
using runtime::TimePoint;

namespace {

/// Bounds how long a permanently deleted id is still served from memory.
constexpr runtime::Duration poll_interval = 1s;
constexpr runtime::Duration retry_pause = 50ms;
/// Long enough for a failover after a crash. Once an outage has lasted that long, reads wait only briefly.
constexpr runtime::Duration read_timeout = 3s;
constexpr runtime::Duration read_timeout_in_outage = 200ms;
/// Long enough for a failover after a broker's session has expired.
constexpr runtime::Duration write_timeout = 15s;
constexpr std::uint64_t max_logged_skips = 10;

std::unexpected<Problem> unavailable(std::string_view reason) {
    return problem(Code::no_leader, fmt::format("The leader of the topic _schemas is not available: {}. Try again.",
                                                reason.empty() ? "it has not responded in time" : reason));
}

}  // namespace

void Replica::start() {
    runtime::spawn(shard_, follow(gate_.enter()));
}

Task<void> Replica::stop() {
    is_stopping_ = true;
    last_failure_ = "this node is stopping";
    topic_.close();
    for (runtime::Signal* signal : {&round_wanted_, &round_completed_, &turn_ended_}) signal->notify_all();
    co_await gate_.close();
}

Task<void> Replica::follow(runtime::Gate::Hold /*hold*/) {
    while (!is_stopping_) {
        const std::uint64_t round = ++begun_round_;
        const TimePoint began = shard_.now();
        const Outcome<> read = co_await read_to_end();
        if (is_stopping_) break;
        if (!read && !failing_since_) failing_since_ = began;
        report(read);
        if (read) {
            completed_round_ = round;
            round_completed_.notify_all();
        } else {
            co_await runtime::sleep_until(shard_, shard_.now() + retry_pause);
        }
        const bool is_urgent = read ? wanted_round_ > round : !has_warned_ || round_completed_.has_waiters();
        if (!is_urgent && !is_stopping_) co_await round_wanted_.wait(shard_.now() + poll_interval);
    }
}

void Replica::report(const Outcome<>& round) {
    if (round) {
        if (std::exchange(has_warned_, false)) log::info("schema registry: _schemas is readable again");
        failing_since_.reset();
        last_failure_.clear();
        return;
    }
    last_failure_ = round.error().message;
    if (shard_.now() - *failing_since_ >= read_timeout && !std::exchange(has_warned_, true))
        log::warn("schema registry: cannot read _schemas, so only known schemas are served: {}", last_failure_);
}

Task<Outcome<>> Replica::read_to_end() {
    const TimePoint began = shard_.now();
    for (std::optional<Offset> end; !end || position_ < *end;) {
        MOLDAU_CO_TRY(page, co_await topic_.read(position_));
        apply(page);
        end = page.is_restart ? std::nullopt : std::optional(end.value_or(page.end));
    }
    if (!std::exchange(is_loaded_, true) && position_ > Offset(0))
        log::info("schema registry: loaded {} in {} in {} ms", counted(store_.id_count(), "schema"),
                  counted(store_.subjects().size(), "subject"), (shard_.now() - began) / 1ms);
    co_return Outcome<>();
}

void Replica::apply(const Page& page) {
    if (page.is_restart) {
        log::warn("schema registry: _schemas was deleted or has lost records; reading it from the start");
        store_ = {};
        schemas_.clear();
        attempt_.reset();
        is_loaded_ = false;
    }
    if (page.is_restart || !page.records.empty()) ++revision_;
    for (const auto& [offset, record] : page.records) {
        if (attempt_ && offset == attempt_->offset + static_cast<std::int64_t>(attempt_->replayed) &&
            attempt_->replayed < attempt_->change.records.size() &&
            record == attempt_->change.records[attempt_->replayed])
            ++attempt_->replayed;
        if (!store_.replay(record) && ++counts_.skipped_records <= max_logged_skips)
            log::warn("schema registry: skipped the unknown or broken record at offset {} of _schemas", offset);
    }
    position_ = page.next;
}

TimePoint Replica::read_deadline() {
    const TimePoint now = shard_.now();
    if (failing_since_) return std::max(*failing_since_ + read_timeout, now + read_timeout_in_outage);
    return now + (is_loaded_ ? read_timeout : write_timeout);
}

Task<Outcome<>> Replica::catch_up() {
    return catch_up(read_deadline());
}

Task<Outcome<>> Replica::catch_up(TimePoint deadline) {
    const std::uint64_t round = wanted_round_ = begun_round_ + 1;
    round_wanted_.notify_all();
    while (completed_round_ < round || !is_loaded_) {
        if (is_stopping_) co_return unavailable(last_failure_);
        if (!co_await round_completed_.wait(deadline)) co_return unavailable(last_failure_);
    }
    co_return Outcome<>();
}

Task<Outcome<>> Replica::catch_up_with_proof() {
    const TimePoint deadline = read_deadline();
    while (true) {
        const Outcome<> proof = co_await topic_.prove_current();
        if (!proof && shard_.now() >= deadline) co_return unavailable(proof.error().message);
        if (!proof) co_await runtime::sleep_until(shard_, shard_.now() + retry_pause);
        const Outcome<> current = co_await catch_up(std::max(deadline, shard_.now() + read_timeout_in_outage));
        if (proof || !current) co_return current;
    }
}

Task<Outcome<Change>> Replica::write(std::function<Outcome<Change>()> decide) {
    const TimePoint deadline = shard_.now() + write_timeout;
    while (is_writing_) {
        if (!is_stopping_)
            if (co_await turn_ended_.wait(deadline)) continue;
        co_return problem(Code::timed_out, "Earlier changes of the registry have not ended in time. Try again.");
    }
    is_writing_ = true;
    Outcome<Change> change = co_await write_in_turn(decide, deadline);
    attempt_.reset();
    is_writing_ = false;
    turn_ended_.notify_all();
    co_return change;
}

Task<Outcome<Change>> Replica::write_in_turn(const std::function<Outcome<Change>()>& decide, TimePoint deadline) {
    std::string obstacle = "other nodes were writing";
    bool is_prepared = false;
    for (unsigned tries = 0; shard_.now() < deadline; ++tries) {
        // Random, so that the nodes do not meet again.
        const auto pause_us = tries == 0 ? 0 : shard_.random().below(std::uint64_t{500} << std::min(tries, 6U));
        if (pause_us > 0) co_await runtime::sleep_until(shard_, shard_.now() + std::chrono::microseconds(pause_us));
        if (!is_prepared) {
            const Outcome<> prepared = co_await topic_.prepare_writes();
            if (!prepared && (prepared.error().code != Code::no_leader || is_stopping_))
                co_return std::unexpected(prepared.error());
            is_prepared = prepared.has_value();
            if (!prepared) obstacle = prepared.error().message;
            if (!prepared) continue;
        }
        MOLDAU_CO_CHECK(co_await catch_up(deadline));
        if (attempt_ && attempt_->replayed == attempt_->change.records.size()) {
            ++counts_.writes;
            co_return std::move(attempt_->change);
        }
        Outcome<Change> change = decide();
        if (!change || change->records.empty()) co_return change;
        attempt_ = {position_, *change};
        const Outcome<Appended> appended = co_await topic_.append(position_, change->records);
        if (appended == Appended::committed) {
            ++counts_.writes;
            // The change is committed even if this fails.
            (void)co_await catch_up();
            co_return change;
        }
        if (!appended && appended.error().code != Code::no_leader) co_return std::unexpected(appended.error());
        if (appended) ++counts_.conflicts;
        if (!appended) obstacle = appended.error().message;
    }
    co_return problem(
        Code::timed_out,
        fmt::format("The change has timed out, and may or may not take effect: {}. Try again.", obstacle));
}

}  // namespace moldau::registry
