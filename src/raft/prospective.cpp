// Asks whether it would win before it disturbs anyone with a higher epoch (pre-vote, KIP-996).

#include <utility>

#include <fmt/ranges.h>

#include "ballot.h"
#include "roles.h"

namespace moldau::raft {
namespace {

/// Time enough for a voter with records to win. There is a limit because that voter may be recovering, and never stand.
constexpr int max_yielded_rounds = 10;

class Prospective final : public Role {
 public:
    Prospective(const ElectionState& election, Member former_leader)
        : election_(election), former_leader_(std::move(former_leader)) {}

    RoleKind kind() const override { return RoleKind::prospective; }
    ElectionState election() const override { return election_; }
    std::optional<MonotonicMs> election_deadline() const override { return deadline_; }

    void enter(Context& context, Now now) override {
        ballot_.emplace(context.voters(), context.self().id);
        deadline_ = context.draw_election_deadline(now);
    }

    RolePtr tick(Context& context, Now now) override {
        const bool is_over = now.monotonic >= deadline_;
        // An empty log also gets the votes of lost volumes. After epoch 0, any other voter may hold committed records.
        const bool heeds_all = context.log().end() == Offset(0) && election_.epoch > LeaderEpoch(0) &&
                               context.yielded_rounds() < max_yielded_rounds;
        const bool yields = heeds_all && !ballot_->refusing_voters().empty();
        const bool waits = heeds_all && !is_over && !ballot_->silent_voters().empty();
        if (ballot_->is_won() && !yields && !waits && context.may_stand())
            return candidate(election_.epoch + 1, context.self(), now);
        if (is_over && !ballot_->refusing_voters().empty())
            context.report(log::Level::warn,
                           fmt::format("controller {} cannot be elected: controllers [{}] do not respond, and [{}] "
                                       "withhold their vote, because they follow a leader, have a longer log or are "
                                       "recovering",
                                       context.self().id, fmt::join(ballot_->silent_voters(), ","),
                                       fmt::join(ballot_->refusing_voters(), ",")));
        if (is_over || yields || ballot_->is_lost() || !context.may_stand()) {
            if (yields) context.note_yielded_round();
            if (!former_leader_.endpoints.empty()) return follower(election_, std::move(former_leader_));
            // After a clear no it waits at random, as do others in its place. Without a majority of answers it asks on.
            return unattached(election_, is_over ? std::optional<std::int64_t>(0) : std::nullopt);
        }
        context.wake_at(deadline_);
        ballot_->ask(context, election_.epoch, true, now);
        return nullptr;
    }

    RolePtr take_answer(Context&, const Message& answer, Now) override {
        ballot_->record(answer);
        return nullptr;
    }

    bool grants(const VoteQuestion& question) const override {
        return question.is_up_to_date && (question.is_pre_vote || (!election_.voted && election_.leader_id == no_node));
    }

 private:
    ElectionState election_;
    Member former_leader_;
    std::optional<Ballot> ballot_;
    MonotonicMs deadline_{0};
};

}  // namespace

RolePtr prospective(const ElectionState& election, Member former_leader) {
    return std::make_unique<Prospective>(election, std::move(former_leader));
}

}  // namespace moldau::raft
