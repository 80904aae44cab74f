// The share coordinator's machine.

#include <moldau/coordinator/share_state_machine.h>

#include "consumer_world.h"

namespace moldau::coordinator {
namespace {

using share::RecordState;
using share::StateRange;
using share::StateRequest;
using share::StateResult;

class ShareState : public testing::Test {
 protected:
    ShareState() { restart(0); }

    /// A new coordinator loads the log from `start` on.
    void restart(std::size_t start) {
        machine_.emplace(ShareStateOptions{.updates_per_snapshot = 3, .cold_snapshot_interval_ms = 1000});
        for (std::size_t i = start; i < log_.size(); ++i) replay(i);
        ShareStateOutput out;
        machine_->on_loaded(context(), out);
    }
    template <class Response = StateResult, class Request = StateRequest>
    Response call(const Request& request) {
        ShareStateOutput out;
        machine_->handle(Ticket(1), request, {}, context(), out);
        append(out);
        return std::get<Response>(out.answers.at(0).response);
    }
    void advance(std::int64_t ms) {
        now_ms_ += ms;
        ShareStateOutput out;
        machine_->tick(context(), out);
        append(out);
    }

    static share::ShareKey key(int partition) { return {"g", id_of("jobs"), PartitionIndex(partition)}; }
    ErrorCode initialize(std::int32_t epoch, std::int64_t start, int partition = 0) {
        return call({StateRequest::Kind::initialize, key(partition), epoch, no_leader_epoch, Offset(start)}).error;
    }
    StateResult read(std::int32_t leader_epoch, int partition = 0) {
        return call({StateRequest::Kind::read, key(partition), 0, LeaderEpoch(leader_epoch)});
    }
    ErrorCode write(std::int32_t epoch, std::int32_t leader_epoch, std::int64_t start, std::int32_t finished = 0,
                    const std::vector<StateRange>& ranges = {}) {
        return call({StateRequest::Kind::write, key(0), epoch, LeaderEpoch(leader_epoch), Offset(start), finished,
                     ranges})
            .error;
    }
    static StateRange accepted(std::int64_t first, std::int64_t end) {
        return {Offset(first), Offset(end), RecordState::acknowledged, 1};
    }

    std::shared_ptr<const metadata::Image> image_ = image_of({{"jobs", 2}}, 1);
    std::vector<Record> log_;

 private:
    Context context() const { return {now_ms_, Timestamp(now_ms_), {}, image_}; }
    void append(const ShareStateOutput& out) {
        for (const Record& record : out.records) {
            log_.push_back(record);
            replay(log_.size() - 1);
        }
    }
    void replay(std::size_t offset) {
        protocol::RecordView view;
        view.key = log_[offset].key;
        if (log_[offset].value) view.value = *log_[offset].value;
        ASSERT_TRUE(machine_->replay({.offset = Offset(static_cast<std::int64_t>(offset))}, view));
    }

    std::optional<ShareStateMachine> machine_;
    std::int64_t now_ms_ = 0;
};

TEST_F(ShareState, ReadFencesTheFormerLeaderAlsoAfterALoad) {
    initialize(2, 0);
    EXPECT_EQ(write(2, 4, 10), ErrorCode::none);
    EXPECT_EQ(read(5).start, Offset(10));
    restart(0);
    EXPECT_EQ(write(2, 4, 20), ErrorCode::fenced_leader_epoch);
    EXPECT_EQ(read(4).error, ErrorCode::fenced_leader_epoch);
}

TEST_F(ShareState, InitializeFencesWritersAndEarlierAttempts) {
    initialize(2, 0);
    write(2, 0, 10, 5, {accepted(12, 17)});
    EXPECT_EQ(initialize(3, 4), ErrorCode::none);
    EXPECT_EQ(write(2, 0, 20), ErrorCode::fenced_state_epoch);
    EXPECT_EQ(initialize(2, 0), ErrorCode::fenced_state_epoch);
    EXPECT_EQ(read(0).start, Offset(4));
    EXPECT_TRUE(read(0).ranges.empty());
}

TEST_F(ShareState, LateWriteUndoesNothing) {
    initialize(1, 0);
    write(1, 0, 10, 5, {accepted(12, 17)});
    write(1, 0, 5, 1, {{Offset(5), Offset(15), RecordState::available, 1}});
    EXPECT_EQ(read(0).ranges,
              (std::vector<StateRange>{{Offset(10), Offset(12), RecordState::available, 1}, accepted(12, 17)}));
    const StateResult summary = call({.key = key(0)});
    EXPECT_EQ(summary.start, Offset(10));
    EXPECT_EQ(summary.finished, 5);
}

TEST_F(ShareState, InvalidRequestsWriteNothing) {
    EXPECT_EQ(read(0).error, ErrorCode::invalid_request);
    EXPECT_EQ(initialize(1, 0, 2), ErrorCode::unknown_topic_or_partition);
    EXPECT_EQ(initialize(-1, 0), ErrorCode::invalid_request);
    initialize(1, 0);
    EXPECT_EQ(write(1, 0, 0, 0, {accepted(5, 5)}), ErrorCode::invalid_request);
    EXPECT_EQ(write(1, -1, 0), ErrorCode::invalid_request);
    EXPECT_EQ(log_.size(), 1U);
}

TEST_F(ShareState, PrunedLogGivesTheSameState) {
    initialize(1, 7, 1);
    initialize(1, 0);
    for (std::int64_t i = 1; i <= 6; ++i) write(1, 0, 0, 0, {accepted(2 * i, 2 * i + 1)});
    EXPECT_EQ(call<Offset>(FindPruneOffset()), Offset(0));  // the idle key holds it up
    advance(1000);
    write(1, 0, 1);
    const std::vector<StateRange> before = read(0).ranges;
    const auto start = call<Offset>(FindPruneOffset());
    EXPECT_EQ(start, Offset(8));
    for (std::size_t from = 0; from <= 8; ++from) {
        restart(from);
        EXPECT_EQ(read(0).ranges, before);
        EXPECT_EQ(call({.key = key(1)}).start, Offset(7));
    }
}

TEST_F(ShareState, IdleCoordinatorStopsWritingAndDropsDeletedTopics) {
    initialize(1, 0);
    write(1, 0, 5);
    for (int i = 0; i < 3; ++i) advance(1000);
    EXPECT_EQ(log_.size(), 3U);
    image_ = image_of({}, 2);
    advance(1000);
    EXPECT_EQ(log_.back().value, std::nullopt);
    EXPECT_EQ(call<Offset>(FindPruneOffset()), Offset(4));
}

}  // namespace
}  // namespace moldau::coordinator
