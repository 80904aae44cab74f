#include "synchronizer.h"

#include <algorithm>

#include <moldau/base/log.h>

namespace moldau::mirror {

using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

/// Every so many rounds also compare settings and ACLs.
constexpr std::uint64_t rounds_per_full_round = 6;
constexpr std::size_t max_logged_problems = 10;

client::Failure from_source(client::Failure failure) {
    failure.message = "the source: " + failure.message;
    return failure;
}

}  // namespace

Synchronizer::Synchronizer(std::string mirror, const node::Node& node, Sessions& sessions, runtime::Transport& local,
                           runtime::Duration interval)
    : mirror_(std::move(mirror)),
      node_(node),
      sessions_(sessions),
      shard_(sessions.shard()),
      interval_(interval),
      local_(sessions.local(local)),
      succeeded_at_(shard_.now()),
      changed_(shard_) {}

void Synchronizer::update(const metadata::MirrorSettings& settings) {
    if (std::exchange(settings_, settings) == settings) return;
    has_new_settings_ = true;
    changed_.notify_all();
}

void Synchronizer::close() {
    is_closed_ = true;
    local_->close();
    if (source_) source_->close();
    changed_.notify_all();
}

Task<bool> Synchronizer::complete_round(bool is_defining) {
    is_next_round_defining_ |= is_defining;
    const std::uint64_t round = awaited_round_ = begun_rounds_ + 1;
    changed_.notify_all();
    while (!is_closed_ && ended_rounds_ < round) co_await changed_.wait();
    co_return !is_closed_;
}

Task<void> Synchronizer::run(std::shared_ptr<Synchronizer> /*self*/, runtime::Gate::Hold hold) {
    while (hold && !is_closed_) {
        const bool is_awaited = awaited_round_ == ++begun_rounds_;
        const bool is_new = std::exchange(has_new_settings_, false);
        // A name may have led to another broker for a while, and sources before Kafka 4.4 do not notice that.
        const bool may_be_misled = begun_rounds_ % rounds_per_full_round == 0 && !problems_.empty();
        if (is_new || may_be_misled) source_ = nullptr;
        // Otherwise a problem that only a full round sees would vanish for a while.
        const bool has_problems = std::ranges::any_of(problems_, &client::RoundProblem::needs_operator);
        const bool is_full = is_awaited || is_new || has_problems || begun_rounds_ % rounds_per_full_round == 0;
        const bool is_defining = std::exchange(is_next_round_defining_, false);
        if (const Outcome<> outcome = co_await run_round(is_full, is_awaited, is_defining); !outcome && !is_closed_) {
            source_ = nullptr;
            set_problems({{std::string(round_problems::round), "", outcome.error().message}});
        }
        ended_rounds_ = begun_rounds_;
        changed_.notify_all();
        const runtime::TimePoint next = shard_.now() + interval_;
        while (!is_closed_ && !has_new_settings_ && awaited_round_ <= ended_rounds_ && co_await changed_.wait(next)) {
        }
    }
}

Task<Outcome<>> Synchronizer::reach_source() {
    if (!source_) {
        CLI_CO_TRY(opened, co_await sessions_.open_source(mirror_, settings_));
        source_ = std::move(opened);
    }
    co_return co_await refresh_source(*source_, settings_.source_cluster_id, std::nullopt);
}

Task<Outcome<>> Synchronizer::run_round(bool is_full, bool is_awaited, bool is_defining) {
    Result<Selection> selection = Selection::compile(settings_);
    if (!selection) co_return std::unexpected(client::failure_of(selection.error()));
    if (Outcome<> reached = co_await reach_source(); !reached) co_return std::unexpected(from_source(reached.error()));
    Round round{mirror_,    settings_,  std::move(*selection), node_.view(shard_).image, *source_, *local_, is_full,
                is_awaited, is_defining};
    if (is_closed_) co_return Outcome<>();
    CLI_CO_CHECK(co_await run_steps(round));
    succeeded_at_ = shard_.now();
    active_groups_ = std::move(round.active_groups);
    std::ranges::sort(active_groups_);
    set_problems(std::move(round.problems));
    co_return Outcome<>();
}

Task<Outcome<>> Synchronizer::run_steps(Round& round) {
    if (const std::string& id = round.source.cluster().id; round.settings.source_cluster_id.empty() && !id.empty())
        CLI_CO_CHECK(co_await client::change_mirror(round.local, mirror_, {{"source.cluster.id", id}}, false));
    CLI_CO_TRY(overview, co_await client::fetch_mirrors(round.local));
    round.overview = std::move(overview);
    const Outcome<> topics = co_await synchronize_topics(round);
    for (const std::string& topic : round.attached_topics) memory_.on_attachment(topic);
    CLI_CO_CHECK(topics);
    // After a promotion this cluster's groups and ACLs are its own.
    if (!round.has_topic_in([](metadata::MirrorState state) { return state == metadata::MirrorState::mirroring; }))
        co_return Outcome<>();
    if (const Outcome<> offsets = co_await synchronize_offsets(round, local_groups_, memory_); !offsets)
        round.report(round_problems::offsets, "", offsets.error().message);
    if (!round.is_full || round.selection.principals.empty() || round.has_own_topic()) co_return Outcome<>();
    if (const Outcome<> acls = co_await synchronize_acls(round); !acls)
        round.report(round_problems::acls, "", acls.error().message);
    co_return Outcome<>();
}

void Synchronizer::set_problems(std::vector<client::RoundProblem> problems) {
    std::ranges::sort(problems);
    std::size_t logged = 0;
    for (const client::RoundProblem& problem : problems)
        if (problem.needs_operator() && !std::ranges::binary_search(problems_, problem) &&
            ++logged <= max_logged_problems)
            log::warn("mirror {}: {}", mirror_, problem.to_text());
    problems_ = std::move(problems);
}

}  // namespace moldau::mirror
