// Compares Deliveries with a model that has one entry for each offset, through random histories with restarts.

#include <random>

#include <gtest/gtest.h>

#include <moldau/share/deliveries.h>

namespace moldau::share {
namespace {

class History {
 public:
    explicit History(unsigned seed) : random_(seed) {
        rules_ = {.lock_duration_ms = 100,
                  .count_limit = static_cast<std::int16_t>(2 + below(6)),
                  .max_locks = 5 + below(40),
                  .has_dead_letters = below(2) == 0};
        for (Offset first(0); first < Offset(200); first = log_.back().end) {
            log_.push_back({first, first + 1 + below(9), below(5) != 0});
            for (Offset at = first; at < log_.back().end; ++at)
                model_.push_back({.exists = log_.back().is_deliverable});
        }
        restart();
    }

    void step() {
        const std::int64_t choice = below(100);
        const int member = static_cast<int>(below(3));
        if (choice < 35) {
            acquire(member);
        } else if (choice < 75) {
            acknowledge(member);
        } else if (choice < 80) {
            deliveries_->release(id_of(member));
            end_locks([member](const Entry& entry) { return entry.owner == member; });
        } else if (choice < 88) {
            deliveries_->expire_locks(now_ms_ += below(80));
            end_locks([this](const Entry& entry) { return entry.deadline_ms <= now_ms_; });
        } else if (choice < 93) {
            write_letters();
        } else if (choice < 97) {
            store();
        } else if (choice < 99) {
            store();
            restart();
        } else {
            log_start_ = std::min(log_start_ + below(10), log_.back().end);
            deliveries_->follow_log_start(log_start_);
        }
        deliveries_->check_invariants();
        compare_start();
    }

    /// Accepts all that is left. Each offset must become finished.
    void drain() {
        for (int round = 0; round < 2000 && deliveries_->start() < log_.back().end; ++round) {
            for (int member = 0; member < 3; ++member)
                for (Offset at = deliveries_->start(); at < deliveries_->end(); ++at)
                    if (holds(member, at)) apply(member, {at, at, {1}});
            write_letters();
            acquire(0);
            compare_start();
        }
        EXPECT_EQ(deliveries_->start(), log_.back().end);
    }

 private:
    struct Entry {
        bool exists = true;
        RecordState state = RecordState::available;
        std::int16_t count = 0;
        int owner = -1;
        std::int64_t deadline_ms = 0;
    };

    std::int64_t below(std::int64_t bound) { return static_cast<std::int64_t>(random_()) % bound; }
    static MemberId id_of(int member) { return MemberId(std::to_string(member)); }
    Entry& entry(Offset offset) { return model_[static_cast<std::size_t>(offset.value())]; }
    bool holds(int member, Offset at) { return entry(at).state == RecordState::acquired && entry(at).owner == member; }

    void acquire(int member) {
        const std::optional<Offset> from = deliveries_->next_offset();
        if (!from) return;
        const auto first = std::ranges::upper_bound(log_, *from, {}, &LogBatch::end);
        const std::span<const LogBatch> batches(first,
                                                first + std::min<std::int64_t>(1 + below(5), log_.end() - first));
        const Demand demand{id_of(member), 1 + below(20), 1 + below(20), below(2) == 0};
        std::int64_t taken = 0;
        for (const AcquiredRange& range : deliveries_->acquire(batches, demand, now_ms_)) {
            for (Offset at = range.first; at < range.end; ++at, ++taken) {
                Entry& each = entry(at);
                ASSERT_TRUE(at >= log_start_ && each.exists && each.state == RecordState::available) << at.value();
                ASSERT_EQ(range.count, each.count + 1);
                ASSERT_LE(range.count, rules_.count_limit);
                each = {true, RecordState::acquired, range.count, member, now_ms_ + rules_.lock_duration_ms};
                // Redeliveries come first.
                for (Offset before = log_start_; before < at; ++before)
                    ASSERT_FALSE(entry(before).exists && entry(before).state == RecordState::available);
            }
        }
        ASSERT_LE(taken, demand.max_records + (demand.is_strict ? 0 : 8));
        ASSERT_TRUE(batches.empty() || taken > 0 || deliveries_->next_offset() != from);
    }

    void settle(Entry& each, AckType type) {
        const RecordState dead = rules_.has_dead_letters ? RecordState::archiving : RecordState::archived;
        if (type == AckType::renew) each.deadline_ms = now_ms_ + rules_.lock_duration_ms;
        if (type == AckType::gap) each.state = RecordState::archived;
        if (type == AckType::accept) each.state = RecordState::acknowledged;
        if (type == AckType::reject) each.state = dead;
        if (type == AckType::release) each.state = each.count >= rules_.count_limit ? dead : RecordState::available;
    }

    template <class Ends>
    void end_locks(Ends ends) {
        for (Entry& each : model_)
            if (each.state == RecordState::acquired && ends(each)) settle(each, AckType::release);
    }

    void acknowledge(int member) {
        Offset first(std::max<std::int64_t>(deliveries_->start().value() + below(30) - 2, 0));
        if (below(4) != 0)  // mostly valid ones
            while (first < deliveries_->end() && !holds(member, first)) ++first;
        AckBatch batch{first, first + below(5), {}};
        if (batch.last >= log_.back().end) return;
        for (std::int64_t left = below(2) == 0 ? 1 : batch.last - first + 1; left > 0; --left)
            batch.types.push_back(static_cast<std::int8_t>(below(5)));
        apply(member, batch);
    }

    void apply(int member, const AckBatch& batch) {
        const Offset first = std::max(batch.first, deliveries_->start());
        bool is_valid = true;
        for (Offset at = first; at <= batch.last; ++at) is_valid = is_valid && holds(member, at);
        const AckResult result = deliveries_->acknowledge(id_of(member), std::span(&batch, 1), now_ms_);
        ASSERT_EQ(result.error == protocol::ErrorCode::none, is_valid);
        for (Offset at = first; is_valid && at <= batch.last; ++at) {
            const auto index = static_cast<std::size_t>(batch.types.size() == 1 ? 0 : at - batch.first);
            settle(entry(at), static_cast<AckType>(batch.types[index]));
        }
    }

    void write_letters() {
        for (const DeadRange& range : deliveries_->dead_ranges(1 + below(6))) {
            for (Offset at = range.first; at < range.end; ++at)
                ASSERT_EQ(std::exchange(entry(at).state, RecordState::archived), RecordState::archiving);
            deliveries_->archive(range);
        }
    }

    /// Merges the changes as the share coordinator does, some of them twice and late.
    void store() {
        const Changes changes = deliveries_->take_changes();
        for (const std::vector<StateRange>& ranges : {changes.ranges, late_})
            for (const StateRange& range : ranges) stored_.merge(range);
        if (below(3) == 0) late_ = changes.ranges;
        stored_start_ = changes.start;
        stored_.remove_before(stored_start_);
        std::int64_t finished = 0;
        for (const StateRange& range : stored_.list())
            finished += is_finished(range.state) ? range.end - range.first : 0;
        ASSERT_EQ(changes.finished, finished);
    }

    /// A new leader knows no locks, and does not count their deliveries.
    void restart() {
        deliveries_.emplace(stored_start_, stored_.list(), rules_, counters_);
        for (Entry& each : model_)
            if (each.state == RecordState::acquired) each = {.count = static_cast<std::int16_t>(each.count - 1)};
    }

    void compare_start() {
        const Offset start = deliveries_->start();
        ASSERT_GE(start, log_start_);
        for (Offset at = log_start_; at < start; ++at) ASSERT_TRUE(!entry(at).exists || is_finished(entry(at).state));
        ASSERT_TRUE(start == log_.back().end || !is_finished(entry(start).state));
    }

    std::mt19937 random_;
    DeliveryRules rules_;
    DeliveryCounters counters_;
    std::vector<LogBatch> log_;
    std::vector<Entry> model_;
    std::optional<Deliveries> deliveries_;
    StateRanges stored_;
    std::vector<StateRange> late_;
    Offset stored_start_{0};
    Offset log_start_{0};
    std::int64_t now_ms_ = 0;
};

TEST(DeliveriesModel, RandomHistoriesAgreeWithTheModel) {
    for (unsigned seed = 1; seed <= 200 && !HasFailure(); ++seed) {
        SCOPED_TRACE(fmt::format("seed {}", seed));
        History history(seed);
        for (int step = 0; step < 400 && !HasFailure(); ++step) history.step();
        if (!HasFailure()) history.drain();
    }
}

}  // namespace
}  // namespace moldau::share
