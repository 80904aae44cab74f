// Chooses the step of a restore for each topic that exists, as after an earlier run.

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/base/utc.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/offsets.h>
#include <moldau/metadata/mirrors.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::failed;
using client::FailureKind;
using client::Outcome;
using runtime::Task;

namespace {

/// Names the backup too, because by itself --as takes the newest one with a topic of that name.
std::string advice_beside(const RestoredTopic& topic, const RestorePlan& plan) {
    std::string advice =
        fmt::format("'--topics {} --as NEW_NAME{}' restores the backup under another name", topic.source,
                    plan.name.time == no_timestamp ? "" : " --backup=" + plan.name.text());
    for (const LostRecords& lost : plan.backup.lost_records)
        if (lost.id == topic.source_id)
            advice +=
                fmt::format(". The topic may have lost records that it had at {}; for those, use --backup={} instead",
                            utc(lost.backup), BackupName{plan.name.owner, lost.backup}.text());
    return advice;
}

/// Advises a deletion only for a topic that has never had a record.
Task<client::Failure> reject_existing(client::Session& session, const std::string& name, const RestoredTopic& topic,
                                      const client::TopicInfo& present, const RestorePlan& plan) {
    client::TopicPartitionSet partitions;
    for (const auto& [index, partition] : present.partitions) partitions.insert({name, index});
    bool is_unused = present.id != topic.source_id && std::ranges::none_of(present.partitions, [](const auto& each) {
                         return each.second.leader == no_node;
                     });
    if (is_unused) {
        client::Outage outage(session.shard());
        const auto ends = co_await client::list_offsets(session, partitions, client::latest_offset, false, outage);
        is_unused = ends && std::ranges::all_of(*ends, [](const auto& each) { return each.second == Offset(0); });
    }
    co_return client::Failure{
        FailureKind::invalid,
        fmt::format("topic '{}' exists already. {}{}", name, advice_beside(topic, plan),
                    is_unused ? ". It has no records, and a client may have created it: stop the clients, and if this "
                                "message still appears, you may also delete it"
                              : "")};
}

/// The leaders' epochs must stay above those of the records, and an earlier run has chosen them for its own backup.
bool fits_leader_epochs(const RestoredTopic& topic, const client::TopicInfo& present) {
    const auto newest = topic.state.config.find(std::string(metadata::mirror_keys::source_epoch));
    if (newest == topic.state.config.end()) return true;
    const LeaderEpoch epoch(parse_number<std::int32_t>(newest->second.value.value_or("")).value_or(0));
    return std::ranges::all_of(present.partitions, [epoch](const auto& each) {
        return each.second.leader_epoch == no_leader_epoch || each.second.leader_epoch > epoch;
    });
}

OffsetRange planned_offsets(const RestoredTopic& topic, std::int32_t index) {
    const auto found = topic.partitions.find(index);
    return found == topic.partitions.end() ? OffsetRange{Offset(0), Offset(0)} : found->second.offsets;
}

/// Returns whether an unfinished topic has no records beyond the plan's.
bool is_within_plan(const RestoredTopic& topic, const client::MirroredTopic& present) {
    for (std::int32_t index = 0; std::cmp_less(index, present.partitions.size()); ++index)
        if (const client::MirrorPartition* log = present.find(index);
            log != nullptr && log->log_end > planned_offsets(topic, index).end)
            return false;
    return true;
}

/// An open topic stays as it is. Fails if it has got records that the plan lacks, or may have got others.
Outcome<> compare_with_earlier_run(const std::string& name, const RestoredTopic& topic,
                                   const client::MirroredTopic& present, const std::string& origin, RestorePlan& plan) {
    const bool is_other_backup = !origin.empty() && origin != plan.name.text();
    for (std::int32_t index = 0; std::cmp_less(index, present.partitions.size()); ++index) {
        const client::MirrorPartition* log = present.find(index);
        const OffsetRange wanted = planned_offsets(topic, index);
        if (log == nullptr && is_other_backup)
            return failed(FailureKind::other,
                          fmt::format("{}-{} has no leader, so it cannot be compared with this backup", name, index));
        if (log == nullptr) continue;
        const bool has_more = log->own_start > std::max(wanted.end, log->log_start);
        const bool lacks_start = wanted.start < wanted.end && log->log_start > wanted.start;
        const bool lacks_end = wanted.start < wanted.end && log->own_start < wanted.end;
        if (!has_more && !lacks_start && !lacks_end) continue;
        const std::string finding = fmt::format(
            "topic '{}' was restored before{} and stays as it is, but it {} offset {} of partition {}. {}", name,
            is_other_backup ? fmt::format(", from the backup {},", origin) : "", has_more ? "also has" : "lacks",
            has_more      ? wanted.end
            : lacks_start ? wanted.start
                          : log->own_start,
            index, advice_beside(topic, plan));
        if (has_more || is_other_backup) return failed(FailureKind::invalid, finding + "; or delete it first");
        plan.problems.push_back(finding);
        return {};
    }
    // The same offsets may hold other records in another generation.
    const std::optional<BackupName> earlier = BackupName::parse(origin);
    if (is_other_backup && earlier &&
        (earlier->owner != plan.name.owner ||
         (earlier->time < plan.replaced.until) != (plan.name.time < plan.replaced.until)))
        return failed(
            FailureKind::invalid,
            fmt::format("topic '{}' was restored before, from the backup {} of another history, and stays as it is. {}",
                        name, origin, advice_beside(topic, plan)));
    return {};
}

}  // namespace

Task<Outcome<>> fetch_origins(client::Session& session, Target& target) {
    constexpr std::size_t topics_per_request = 1000;
    std::vector<std::vector<std::string>> parts;
    for (const auto& [name, topic] : target.mirrors.topics) {
        if (!topic.mirror.empty()) continue;
        if (parts.empty() || parts.back().size() == topics_per_request) parts.emplace_back();
        parts.back().push_back(name);
    }
    for (const std::vector<std::string>& names : parts) {
        const auto request = client::configs_request(client::ConfigEntity::Kind::topic, names, {origin_key});
        MOLDAU_CO_TRY(answer, co_await session.call(request));
        for (const auto& result : answer->results)
            for (const auto& config : result.configs)
                if (config.value && target.mirrors.topics.contains(result.resource_name.str()))
                    target.origins[result.resource_name.str()] = config.value->str();
    }
    co_return Outcome<>();
}

Task<Outcome<>> choose_steps(client::Session& session, const Target& target, RestorePlan& plan) {
    using enum RestoredTopic::Step;
    for (auto& [name, topic] : plan.topics) {
        const auto present = target.cluster.topics.find(name);
        if (present == target.cluster.topics.end()) continue;
        const auto begun = target.mirrors.topics.find(name);
        const bool is_restored = begun != target.mirrors.topics.end() && begun->second.mirror.empty();
        const bool is_ours = is_restored && begun->second.source_id == topic.source_id;
        const std::string origin = target.origins.contains(name) ? target.origins.at(name) : "";
        topic.step = keep;
        if (is_restored && begun->second.state == metadata::MirrorState::adopting) {
            const bool fits = is_ours && (origin.empty() || origin == plan.name.text()) &&
                              fits_leader_epochs(topic, present->second) && is_within_plan(topic, begun->second);
            topic.step = fits ? resume : restart;
            if (fits) continue;
            topic.former_id = begun->second.id;
            plan.notes.push_back(
                fmt::format("topic '{}' is restored again from the start, because an earlier run began to restore it "
                            "with other records",
                            name));
        } else if (is_ours) {
            MOLDAU_CO_CHECK(compare_with_earlier_run(name, topic, begun->second, origin, plan));
        } else if (topic.has_records()) {
            co_return std::unexpected(co_await reject_existing(session, name, topic, present->second, plan));
        }
    }
    for (const auto& [name, topic] : target.mirrors.topics)
        if (topic.state == metadata::MirrorState::adopting && !plan.topics.contains(name))
            plan.notes.push_back(
                fmt::format("topic '{}' stays closed to clients, because another run has not finished it; repeat that "
                            "run, or delete the topic",
                            name));
    co_return Outcome<>();
}

}  // namespace moldau::backup
