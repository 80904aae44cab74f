#include "schema_gate.h"

#include <algorithm>

namespace moldau::mirror {

using runtime::Task;

void SchemaGate::close() {
    is_closed_ = true;
    if (source_) source_->close();
    if (local_) local_->close();
}

Task<Outcome<std::vector<client::RoundProblem>>> SchemaGate::find_problems(const std::set<std::string>& topics) {
    if (!source_) {
        MOLDAU_CO_TRY(opened, co_await copier_.connect(std::nullopt));
        source_ = std::move(opened);
        local_ = copier_.connect_locally();
        if (is_closed_) close();
    }
    const Outcome<registry::Position> position = co_await registry::find_position(*source_);
    if (!position && position.error().code != client::FailureKind::denied) co_return std::unexpected(position.error());
    // The broker on duty judges a registry that cannot be read.
    if (!position || std::exchange(position_, *position) != *position) cleared_.clear();
    if ((position && !position->exists()) || std::ranges::includes(cleared_, topics))
        co_return std::vector<client::RoundProblem>();
    const std::vector<std::string> names(topics.begin(), topics.end());
    MOLDAU_CO_TRY(info, co_await client::synchronize_schemas(*local_, copier_.name(), names));
    taken_ids_.clear();
    for (const std::int32_t id : info.taken_schema_ids) taken_ids_.insert(std::to_string(id));
    co_return std::move(info.problems);
}

Task<SchemaGate::Obstacles> SchemaGate::check(std::set<std::string> topics) {
    namespace kinds = client::round_problems;
    auto problems = co_await find_problems(topics);
    if (!problems)
        problems = std::vector<client::RoundProblem>{
            {std::string(kinds::schemas_pending), "", "the schemas cannot be compared: " + problems.error().message}};
    Obstacles obstacles;
    for (const client::RoundProblem& problem : *problems) {
        if (problem.kind != kinds::schemas && problem.kind != kinds::schemas_pending) continue;
        const Obstacle obstacle{problem.needs_operator() ? MirrorPhase::stopped : MirrorPhase::waiting,
                                problem.message};
        if (topics.contains(problem.subject)) obstacles.try_emplace(problem.subject, obstacle);
        if (problem.subject.empty())
            for (const std::string& topic : topics) obstacles.try_emplace(topic, obstacle);
    }
    for (const std::string& topic : topics)
        if (!obstacles.contains(topic)) cleared_.insert(topic);
    co_return obstacles;
}

Task<std::optional<SchemaGate::Obstacle>> SchemaGate::find_taken_id(std::string topic, ByteView records) {
    if (taken_ids_.empty() || records.empty()) co_return std::nullopt;
    const auto find = [&] { return registry::find_carried_ids(records, taken_ids_); };
    const auto carried = co_await runtime::run_blocking(copier_.disk(), copier_.shard(), find);
    if (carried.empty()) co_return std::nullopt;
    // The id may become free, so the next try asks again.
    cleared_.erase(topic);
    const auto& [id, offset] = *carried.begin();
    co_return Obstacle{MirrorPhase::stopped,
                       fmt::format("the record at offset {} would decode as something else, because this cluster has "
                                   "given its id {} to another schema. If the topic's records have no schema ids, "
                                   "name it in 'moldau mirror alter --without-schemas'",
                                   offset, id)};
}

}  // namespace moldau::mirror
