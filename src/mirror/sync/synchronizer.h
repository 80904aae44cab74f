#pragma once
// Runs the rounds of one mirror, one after the other, on the active broker with the lowest id. Owned by the mirrors and
// by its own task; on the first shard.

#include <memory>
#include <string>

#include <moldau/background/scheduler.h>

#include "sync/records.h"
#include "sync/round.h"
#include "sync/schemas.h"

namespace moldau::mirror {

class Synchronizer {
 public:
    Synchronizer(std::string mirror, const node::Node& node, Sessions& sessions, runtime::Transport& local,
                 runtime::Duration interval);

    runtime::Task<void> run(std::shared_ptr<Synchronizer> self, runtime::Gate::Hold hold);
    /// Begins a round soon if the settings differ from those of the last one.
    void update(const metadata::MirrorSettings& settings);
    void close();

    /// Completes after a full round that began after the call; with false if the rounds have ended.
    runtime::Task<bool> complete_round(bool is_defining);

    /// Copies the schemas that the source has now for these topics. Returns the problems of the mirror's schemas.
    runtime::Task<std::vector<client::RoundProblem>> copy_schemas(std::set<std::string> topics) {
        return schemas_.copy(settings_, std::move(topics), true);
    }
    const std::vector<std::int32_t>& taken_schema_ids() const { return schemas_.taken_ids(); }

    /// Works on a comparison of records for a moment. One that it does not know begins again.
    runtime::Task<Outcome<client::RecordProgress>> compare_records(std::vector<std::string> topics, std::int64_t id);

    /// Returns the time since the last round that reached the source, or since this broker began to run them.
    runtime::Duration age() const { return shard_.now() - succeeded_at_; }
    const std::vector<client::RoundProblem>& problems() const { return problems_; }
    const std::vector<std::string>& active_groups() const { return active_groups_; }

 private:
    RoundKind begin_round();
    runtime::Task<Outcome<>> run_round(RoundKind kind);
    void report_verdicts(Round& round);
    runtime::Task<Outcome<>> reach_source();
    runtime::Task<Outcome<>> run_steps(Round& round);
    void set_problems(std::vector<client::RoundProblem> problems);

    const std::string mirror_;
    const node::Node& node_;
    Sessions& sessions_;
    runtime::Shard& shard_;
    const runtime::Duration interval_;
    runtime::Transport& local_transport_;
    const SessionPtr local_;
    LocalGroups local_groups_{*local_};
    SchemaCopier schemas_{mirror_, node_, sessions_, local_transport_};
    SessionPtr source_;
    metadata::MirrorSettings settings_;
    bool has_new_settings_ = false;
    bool is_next_round_defining_ = false;

    OffsetMemory memory_;
    RecordVerdicts verdicts_;
    std::map<std::int64_t, std::unique_ptr<RecordCheck>> record_checks_;   ///< between two requests
    std::int64_t last_record_check_ = shard_.clock().wall_time().value();  ///< differs from another broker's
    std::vector<client::RoundProblem> problems_;
    std::vector<std::string> active_groups_;
    runtime::TimePoint succeeded_at_;
    std::uint64_t begun_rounds_ = 0;
    std::uint64_t ended_rounds_ = 0;
    std::uint64_t awaited_round_ = 0;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::mirror
