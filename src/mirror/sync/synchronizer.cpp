#include "synchronizer.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::mirror {

using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

/// Every so many rounds also compare settings and ACLs.
constexpr std::uint64_t rounds_per_full_round = 6;
/// Looking up a time may cost the source a download from its remote storage.
constexpr std::uint64_t rounds_per_log_comparison = 120;
constexpr std::size_t max_logged_problems = 10;
constexpr runtime::Duration record_check_step = std::chrono::seconds(1);
/// Its command has ended by then.
constexpr runtime::Duration record_check_timeout = std::chrono::minutes(1);
constexpr std::size_t max_record_checks = 2;

/// A message may hold a number that changes with every round.
std::pair<std::string_view, std::string_view> identity_of(const client::RoundProblem& problem) {
    return {problem.kind,
            problem.subject.empty() && problem.kind != round_problems::replicas ? problem.message : problem.subject};
}

client::Failure from_source(client::Failure failure) {
    failure.message = "the source: " + failure.message;
    return failure;
}

/// Returns the topics that are being copied or are about to be. `_schemas` counts even if this cluster has its own.
std::set<std::string> topics_with_schemas(const Round& round) {
    const bool takes_new_topics = !round.has_taken_over();
    std::set<std::string> topics;
    for (const auto& [name, info] : round.source.cluster().topics) {
        const metadata::MirrorTopic own = metadata::mirror_topic_of(*round.image, name);
        const bool is_new = name == metadata::registry_topic || !round.image->find_topic(std::string_view(name));
        const bool is_copied = own.mirror == round.mirror
                                   ? is_copy(own.state)
                                   : is_new && takes_new_topics && round.selection.has_topic(name);
        if (is_copied && !round.selection.topics_without_schemas.match(name)) topics.insert(name);
    }
    return topics;
}

}  // namespace

Synchronizer::Synchronizer(std::string mirror, const node::Node& node, Sessions& sessions, runtime::Transport& local,
                           runtime::Duration interval)
    : mirror_(std::move(mirror)),
      node_(node),
      sessions_(sessions),
      shard_(sessions.shard()),
      interval_(interval),
      local_transport_(local),
      local_(sessions.local(local)),
      succeeded_at_(shard_.now()) {}

void Synchronizer::update(const metadata::MirrorSettings& settings) {
    if (std::exchange(settings_, settings) == settings) return;
    has_new_settings_ = true;
    scheduler_.wake();
}

void Synchronizer::close() {
    local_->close();
    schemas_.close();
    if (source_) source_->close();
    scheduler_.stop();
}

Task<bool> Synchronizer::complete_round(bool is_defining) {
    is_next_round_defining_ |= is_defining;
    const std::uint64_t round = awaited_round_ = begun_rounds_ + 1;
    scheduler_.wake();
    while (!scheduler_.is_stopped() && ended_rounds_ < round) co_await scheduler_.wait();
    co_return !scheduler_.is_stopped();
}

Task<Outcome<client::RecordProgress>> Synchronizer::compare_records(std::vector<std::string> topics, std::int64_t id) {
    auto known = record_checks_.extract(id);
    std::unique_ptr<RecordCheck> check = known ? std::move(known.mapped()) : nullptr;
    if (!check) {
        if (record_checks_.size() >= max_record_checks)
            co_return client::failed(client::FailureKind::other, "other comparisons of records are running");
        MOLDAU_CO_TRY(source, co_await sessions_.open_source(mirror_, settings_));
        check = std::make_unique<RecordCheck>(std::move(source), sessions_.local(local_transport_));
        MOLDAU_CO_CHECK(
            co_await check->begin(node_.view(shard_).image, settings_.source_cluster_id, std::move(topics)));
        id = ++last_record_check_;
    }
    const Outcome<> worked = co_await check->work(shard_.now() + record_check_step);
    const std::int64_t compared = check->compared_offsets();
    if (check->has_ended()) co_return client::RecordProgress{0, compared, check->conclude(verdicts_)};
    // The command learns the id of a new comparison only from a success.
    if (worked || known) record_checks_[id] = std::move(check);
    MOLDAU_CO_CHECK(worked);
    co_return client::RecordProgress{id, compared};
}

RoundKind Synchronizer::begin_round() {
    RoundKind kind{.is_awaited = awaited_round_ == ++begun_rounds_,
                   .is_defining = std::exchange(is_next_round_defining_, false)};
    const bool is_new = std::exchange(has_new_settings_, false);
    // A name may have led to another broker for a while, and sources before Kafka 4.4 do not notice that.
    const bool may_be_misled = begun_rounds_ % rounds_per_full_round == 0 && !problems_.empty();
    if (is_new || may_be_misled) source_ = nullptr;
    // Otherwise a problem that only some rounds see would vanish for a while.
    const auto is_of_logs = [](const client::RoundProblem& problem) {
        return problem.kind == round_problems::older || problem.kind == round_problems::deletions ||
               problem.kind == round_problems::uncompared || problem.kind == round_problems::round;
    };
    kind.compares_logs = kind.is_awaited || is_new || begun_rounds_ % rounds_per_log_comparison == 0 ||
                         std::ranges::any_of(problems_, is_of_logs);
    kind.is_full = kind.compares_logs || begun_rounds_ % rounds_per_full_round == 0 ||
                   std::ranges::any_of(problems_, &client::RoundProblem::needs_operator);
    return kind;
}

Task<void> Synchronizer::run(std::shared_ptr<Synchronizer> /*self*/, runtime::Gate::Hold hold) {
    while (hold && !scheduler_.is_stopped()) {
        std::erase_if(record_checks_, [this](const auto& each) {
            return shard_.now() - each.second->used_at() > record_check_timeout;
        });
        if (const Outcome<> outcome = co_await run_round(begin_round()); !outcome && !scheduler_.is_stopped()) {
            source_ = nullptr;
            // A failover needs to know what was missing when the source last responded.
            std::vector<client::RoundProblem> problems = problems_;
            std::erase_if(problems, [](const auto& problem) { return problem.kind == round_problems::round; });
            problems.push_back({std::string(round_problems::round), "", outcome.error().message});
            set_problems(std::move(problems));
        }
        ended_rounds_ = begun_rounds_;
        scheduler_.wake();
        const runtime::TimePoint next = shard_.now() + interval_;
        while (!has_new_settings_ && awaited_round_ <= ended_rounds_)
            if (!co_await scheduler_.wait(next)) break;
    }
}

Task<Outcome<>> Synchronizer::reach_source() {
    if (!source_) {
        MOLDAU_CO_TRY(opened, co_await sessions_.open_source(mirror_, settings_));
        source_ = std::move(opened);
    }
    co_return co_await refresh_source(*source_, settings_.source_cluster_id, std::nullopt);
}

Task<Outcome<>> Synchronizer::run_round(RoundKind kind) {
    Result<Selection> selection = Selection::compile(settings_);
    if (!selection) co_return std::unexpected(client::failure_of(selection.error()));
    if (Outcome<> reached = co_await reach_source(); !reached) co_return std::unexpected(from_source(reached.error()));
    const std::shared_ptr<const metadata::Image> image = node_.view(shard_).image;
    Round round{mirror_, settings_, std::move(*selection), image, node_.config(*image), verdicts_, *source_,
                *local_, kind};
    if (scheduler_.is_stopped()) co_return Outcome<>();
    MOLDAU_CO_CHECK(co_await run_steps(round));
    succeeded_at_ = shard_.now();
    active_groups_ = std::move(round.active_groups);
    std::ranges::sort(active_groups_);
    set_problems(std::move(round.problems));
    co_return Outcome<>();
}

Task<Outcome<>> Synchronizer::run_steps(Round& round) {
    if (const std::string& id = round.source.cluster().id; round.settings.source_cluster_id.empty() && !id.empty())
        MOLDAU_CO_CHECK(co_await client::change_mirror(round.local, mirror_, {{"source.cluster.id", id}}, false));
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(round.local));
    round.overview = std::move(overview);
    round.problems = co_await schemas_.copy(round.settings, topics_with_schemas(round), false);
    const Outcome<> topics = co_await synchronize_topics(round);
    for (const std::string& topic : round.attached_topics) {
        memory_.on_attachment(topic);
        verdicts_.equal_at.erase(round.image->find_topic(std::string_view(topic))->id);
    }
    MOLDAU_CO_CHECK(topics);
    report_verdicts(round);
    MOLDAU_CO_CHECK(co_await watch_idle_topics(round));
    if (round.kind.compares_logs) MOLDAU_CO_CHECK(co_await compare_logs(round));
    // After a promotion this cluster's groups are its own.
    if (round.has_topic_in([](metadata::MirrorState state) { return state == metadata::MirrorState::mirroring; }))
        co_await synchronize_offsets(round, local_groups_, memory_);
    if (!round.kind.is_full && !round.has_own_topic() && round.has_running_topic()) co_return Outcome<>();
    if (const Outcome<> acls = co_await synchronize_acls(round); !acls)
        round.report(round_problems::acls, "", acls.error().message);
    co_return Outcome<>();
}

void Synchronizer::report_verdicts(Round& round) {
    const auto is_obsolete = [&round](const auto& each) {
        const metadata::TopicPtr topic = round.image->find_topic(each.first);
        return topic == nullptr || !is_copy(metadata::mirror_topic_of(*round.image, topic->name).state);
    };
    std::erase_if(verdicts_.equal_at, is_obsolete);
    std::erase_if(verdicts_.differences, is_obsolete);
    for (const auto& [id, problem] : verdicts_.differences) round.problems.push_back(problem);
}

void Synchronizer::set_problems(std::vector<client::RoundProblem> problems) {
    std::ranges::sort(problems);
    std::set<std::pair<std::string_view, std::string_view>> known;
    for (const client::RoundProblem& problem : problems_) known.insert(identity_of(problem));
    std::size_t logged = 0;
    for (const client::RoundProblem& problem : problems)
        if ((problem.needs_operator() || problem.is_warning()) && !known.contains(identity_of(problem)) &&
            ++logged <= max_logged_problems)
            log::warn("mirror {}: {}", mirror_, problem.to_text());
    problems_ = std::move(problems);
}

}  // namespace moldau::mirror
