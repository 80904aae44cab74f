#include <string_view>
#include <vector>

#include <moldau/storage/producer_rule.h>

#include "log_fixture.h"

namespace moldau::storage {
namespace {

/// A batch of the one producer, or the marker that ends its transaction.
struct RuleStep {
    enum class Kind : std::uint8_t { idempotent, transactional, marker };

    Kind kind = Kind::idempotent;
    std::int32_t first = 0;
    std::int32_t last = 0;
    std::int16_t epoch = 0;
    std::int32_t leader_epoch = 0;
};
using RuleSteps = std::vector<RuleStep>;

RuleStep plain(std::int32_t first, std::int32_t last, std::int16_t epoch = 0) {
    return {.first = first, .last = last, .epoch = epoch};
}
RuleStep in_transaction(std::int32_t first, std::int32_t last, std::int16_t epoch = 0) {
    return {.kind = RuleStep::Kind::transactional, .first = first, .last = last, .epoch = epoch};
}
RuleStep transaction_end(std::int16_t epoch = 0) {
    return {.kind = RuleStep::Kind::marker, .epoch = epoch};
}

/// Returns batches of one record with the sequences from 0 on: `before` under one leader, `after` under the next.
RuleSteps single_records(std::int32_t before, std::int32_t after = 0, RuleStep::Kind kind = {}) {
    RuleSteps steps;
    steps.reserve(static_cast<std::size_t>(before) + static_cast<std::size_t>(after));
    for (std::int32_t sequence = 0; sequence < before + after; ++sequence)
        steps.push_back({.kind = kind, .first = sequence, .last = sequence, .leader_epoch = sequence < before ? 0 : 1});
    return steps;
}

Bytes bytes_of_step(const RuleStep& step, Offset offset, Timestamp timestamp) {
    const ProducerId id(5);
    const ProducerEpoch epoch(step.epoch);
    if (step.kind == RuleStep::Kind::marker)
        return protocol::end_transaction_batch({.base_offset = offset, .producer_id = id, .producer_epoch = epoch},
                                               {.commit = false, .coordinator_epoch = 0}, timestamp);
    return make_batch(offset, step.last - step.first + 1,
                      {.producer_id = id,
                       .producer_epoch = epoch,
                       .base_sequence = step.first,
                       .leader_epoch = LeaderEpoch(step.leader_epoch),
                       .timestamp = timestamp,
                       .transactional = step.kind == RuleStep::Kind::transactional});
}

/// The sent batch has other timestamps than the stored ones, and the rule gets only its header.
ProducerCheck judge_after(const RuleSteps& stored, const RuleStep& sent, bool guards_transactions = true) {
    ProducerState state;
    for (const RuleStep& step : stored)
        static_cast<void>(
            state.apply(protocol::BatchView(bytes_of_step(step, state.end_offset(), wall_now)), wall_now));
    const Bytes batch = bytes_of_step(sent, state.end_offset(), wall_now + 1000);
    const Bytes header(batch.begin(), batch.begin() + protocol::batch_layout::header_bytes);
    return check_client_batch(state, protocol::BatchView(header), guards_transactions);
}

struct RuleCase {
    std::string_view rule;
    RuleSteps stored;
    RuleStep sent;
    ProducerVerdict verdict;
    bool leaves_gap = false;
};

void expect_verdicts(const std::vector<RuleCase>& cases) {
    for (const RuleCase& each : cases) {
        const ProducerCheck check = judge_after(each.stored, each.sent);
        EXPECT_EQ(check.verdict, each.verdict) << each.rule;
        EXPECT_EQ(check.leaves_gap, each.leaves_gap) << each.rule;
    }
}

TEST(ProducerRule, FollowsApacheKafka) {
    using enum ProducerVerdict;
    constexpr bool gap = true;
    expect_verdicts({
        {"a producer begins at 0", {}, plain(0, 2), ok},
        {"an unknown producer may begin anywhere", {}, plain(17, 17), ok, gap},
        {"a batch follows the last one", {plain(0, 2)}, plain(3, 4), ok},
        {"a batch may not skip a sequence", {plain(0, 2)}, plain(4, 4), out_of_order_sequence, gap},
        {"the same sequences are a retry", {plain(0, 2), plain(3, 4)}, plain(3, 4), duplicate},
        {"that holds for the first batch too", {plain(0, 2)}, plain(0, 2), duplicate},
        {"a shorter batch is no retry", {plain(0, 2)}, plain(0, 1), out_of_order_sequence},
        {"a longer batch is no retry", {plain(0, 2)}, plain(0, 3), out_of_order_sequence},
        {"the last five batches are remembered", single_records(6), plain(1, 1), duplicate},
        {"the sixth is not", single_records(7), plain(1, 1), out_of_order_sequence},
        {"a new epoch begins at 0", {plain(0, 2)}, plain(0, 2, 1), ok},
        {"a new epoch may not continue the old one", {plain(0, 2)}, plain(3, 3, 1), out_of_order_sequence, gap},
        {"a new epoch fences the old one", {plain(0, 2), plain(0, 2, 1)}, plain(0, 2), invalid_producer_epoch},
        {"a marker's epoch does so too",
         {in_transaction(0, 0), transaction_end(1)},
         in_transaction(1, 1),
         invalid_producer_epoch},
        {"a transaction has retries", {in_transaction(0, 2)}, in_transaction(0, 2), duplicate},
        {"the next transaction continues the sequence",
         {in_transaction(0, 2), transaction_end()},
         in_transaction(3, 3),
         ok},
        {"an open transaction takes no other batch", {in_transaction(0, 2)}, plain(3, 3), invalid_txn_state},
    });
}

TEST(ProducerRule, RemembersTheLastBatchesOfAFormerLeader) {
    using enum ProducerVerdict;
    constexpr RuleStep::Kind transactional = RuleStep::Kind::transactional;
    expect_verdicts({
        {"they outlast five batches of the next leader", single_records(7, 9), plain(2, 2), duplicate},
        {"only its last five do", single_records(7, 9), plain(1, 1), out_of_order_sequence},
        {"sequence 0 may be a producer that begins again", single_records(3, 9), plain(0, 0), out_of_order_sequence},
        {"in an open transaction it is a retry", single_records(3, 9, transactional), in_transaction(0, 0), duplicate},
    });
}

TEST(ProducerRule, RejectsTheSequencesOfAnEndedTransaction) {
    using enum ProducerVerdict;
    const RuleSteps ended{in_transaction(0, 2), transaction_end()};
    const RuleSteps next{in_transaction(0, 2), transaction_end(), in_transaction(3, 4)};
    expect_verdicts({
        {"with the same size", ended, in_transaction(0, 2), reused_sequence},
        {"with another size", ended, in_transaction(0, 0), reused_sequence},
        {"also within the next transaction", next, in_transaction(0, 2), reused_sequence},
        {"a part of a batch of the open transaction is reused too", next, in_transaction(3, 3), reused_sequence},
        {"a gap is no reuse", ended, in_transaction(4, 4), out_of_order_sequence, true},
    });
    EXPECT_EQ(judge_after(ended, in_transaction(0, 2), false).verdict, duplicate) << "unguarded, as in Kafka";
}

TEST(ProducerRule, NamesTheOriginalAndTheExpectedSequence) {
    const RuleSteps stored{plain(0, 2), plain(3, 4), plain(5, 5)};
    const ProducerBatch original = judge_after(stored, plain(3, 4)).original;
    EXPECT_EQ(original.first_offset(), Offset(3));
    EXPECT_EQ(original.last_offset, Offset(4));
    EXPECT_EQ(judge_after(stored, plain(9, 9)).expected_sequence, 6);
}

}  // namespace
}  // namespace moldau::storage
