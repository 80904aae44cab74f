#include "schema_gate.h"

#include <algorithm>

#include <moldau/client/records_reader.h>
#include <moldau/client/schema_decoder.h>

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
    taken_ids_ = std::move(info.taken_schema_ids);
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

std::optional<SchemaGate::Obstacle> SchemaGate::find_taken_id(const std::string& topic, ByteView records) {
    if (taken_ids_.empty()) return std::nullopt;
    std::optional<Obstacle> obstacle;
    const auto check_record = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
        for (const client::RecordPart part : {client::RecordPart::key, client::RecordPart::value}) {
            const auto framed = client::framed_part(record, part);
            const std::int32_t* id = framed ? std::get_if<std::int32_t>(&framed->id) : nullptr;
            if (id == nullptr || !std::ranges::binary_search(taken_ids_, *id)) continue;
            obstacle = {MirrorPhase::stopped,
                        fmt::format("the record at offset {} would decode as something else, because this cluster has "
                                    "given its id {} to another schema. If the topic's records have no schema ids, "
                                    "name it in 'moldau mirror alter --without-schemas'",
                                    offset, *id)};
        }
        return !obstacle;
    };
    // The append reports a damaged batch.
    static_cast<void>(client::RecordsReader().read(records, Offset(0), {}, check_record));
    // The operator may free the id, so the next try asks again.
    if (obstacle) cleared_.erase(topic);
    return obstacle;
}

}  // namespace moldau::mirror
