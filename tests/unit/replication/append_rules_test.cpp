#include <array>
#include <utility>

#include <gtest/gtest.h>

#include <moldau/replication/append_rules.h>

namespace moldau::replication {
namespace {

/// Tries every combination of the facts in `rows`. The first row whose fact differs from its default must decide.
template <class Facts, std::size_t Count>
void expect_order(AppendVerdict (*decide)(const Facts&),
                  const std::array<std::pair<bool Facts::*, AppendVerdict>, Count>& rows) {
    static_assert(sizeof(Facts) == Count, "each fact needs a row");
    for (unsigned changed = 0; changed < 1U << Count; ++changed) {
        Facts facts;
        AppendVerdict expected = AppendVerdict::append;
        for (std::size_t row = Count; row-- > 0;) {
            if ((changed >> row & 1U) == 0) continue;
            facts.*rows[row].first = !(facts.*rows[row].first);
            expected = rows[row].second;
        }
        ASSERT_EQ(decide(facts), expected) << "the changed rows are the bits of " << changed;
    }
}

TEST(AppendRules, FirstFactAboutTheRequestDecides) {
    using enum AppendVerdict;
    expect_order<RequestFacts, 5>(admit_request, {{{&RequestFacts::is_read_only, read_only},
                                                   {&RequestFacts::serves, not_serving},
                                                   {&RequestFacts::has_own_epoch, not_now},
                                                   {&RequestFacts::has_unsynced_truncation, not_now},
                                                   {&RequestFacts::has_room, disk_full}}});
}

TEST(AppendRules, DuplicateComesBeforeEachRefusalAndWrongSequenceLast) {
    using enum AppendVerdict;
    expect_order<BatchFacts, 10>(judge_batch, {{{&BatchFacts::is_too_large, too_large},
                                                {&BatchFacts::is_duplicate, duplicate},
                                                {&BatchFacts::is_vetoed, vetoed},
                                                {&BatchFacts::is_leaving, not_now},
                                                {&BatchFacts::awaits_deletion, not_now},
                                                {&BatchFacts::is_frozen, read_only},
                                                {&BatchFacts::lacks_replicas, too_few_replicas},
                                                {&BatchFacts::doubts_sequence, doubtful_leader},
                                                {&BatchFacts::leaves_gap, gap},
                                                {&BatchFacts::breaks_producer_rule, wrong_producer}}});
}

}  // namespace
}  // namespace moldau::replication
