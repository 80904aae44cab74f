#include <algorithm>
#include <ranges>

#include <moldau/client/admin/mirrors.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/runtime/all.h>

namespace moldau::client {

using protocol::MirrorAction;
using runtime::Task;

namespace {

using MirrorsResponse = protocol::DescribeMirrorsResponse;
using MirrorsAnswer = Outcome<Answer<MirrorsResponse>>;

constexpr runtime::Duration mirror_report_timeout = std::chrono::seconds(5);
/// The records of one request must fit into one batch of the metadata log.
constexpr std::size_t mirror_partitions_per_request = 2000;

Failure source_failure(protocol::ErrorCode error, const MirrorsResponse& response, NodeId broker) {
    if (!response.error_message) return failure_of(error, "the mirrors");
    const FailureKind kind = error == protocol::ErrorCode::invalid_config         ? FailureKind::invalid
                             : error == protocol::ErrorCode::broker_not_available ? FailureKind::unreachable
                                                                                  : failure_kind_of(error);
    return {kind, fmt::format("broker {} cannot use the source: {}", broker, *response.error_message),
            kind == FailureKind::unreachable};
}

Task<MirrorsAnswer> ask_about_mirrors(Session& session, const protocol::DescribeMirrorsRequest& request,
                                      NodeId broker) {
    CallOptions options{.node = broker};
    if (request.action == static_cast<std::int8_t>(MirrorAction::report))
        options.timeout = std::min(session.timeout(), mirror_report_timeout);
    if (request.action == static_cast<std::int8_t>(MirrorAction::preview))
        options.timeout = std::max<runtime::Duration>(session.timeout(), std::chrono::minutes(2));
    MirrorsAnswer answer = co_await session.call(request, options);
    if (answer && (*answer)->error_code != protocol::ErrorCode::none)
        co_return std::unexpected(source_failure((*answer)->error_code, answer->message, broker));
    co_return answer;
}

Task<Outcome<std::vector<NodeId>>> brokers_for_mirrors(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    if (!session.offers(protocol::DescribeMirrorsRequest::api_key))
        co_return failed(FailureKind::other, "the broker is Apache Kafka or a Moldau without mirrors");
    const std::vector<NodeId> brokers = keys_of(session.cluster().brokers);
    if (brokers.empty()) co_return std::unexpected(Failure{FailureKind::other, "no broker is active", true});
    co_return brokers;
}

protocol::DescribeMirrorsRequest mirrors_request(MirrorAction action, const std::string& mirror = {},
                                                 const MirrorChanges& changes = {}) {
    protocol::DescribeMirrorsRequest request;
    request.action = static_cast<std::int8_t>(action);
    request.mirror = mirror;
    for (const auto& [key, value] : changes)
        if (value) request.settings.push_back({key, *value});
    return request;
}

Task<std::vector<MirrorsAnswer>> ask_all_about_mirrors(Session& session,
                                                       const protocol::DescribeMirrorsRequest& request,
                                                       const std::vector<NodeId>& brokers) {
    const auto ask = [&](NodeId broker) { return ask_about_mirrors(session, request, broker); };
    return runtime::all(session.shard(), brokers | std::views::transform(ask) | std::ranges::to<std::vector>());
}

/// Returns the first success in the order of the brokers' ids, or else the first failure.
Task<MirrorsAnswer> ask_any_about_mirrors(Session& session, protocol::DescribeMirrorsRequest request) {
    CLI_CO_TRY(brokers, co_await brokers_for_mirrors(session));
    std::vector<Failure> failures;
    for (const NodeId broker : brokers) {
        MirrorsAnswer answer = co_await ask_about_mirrors(session, request, broker);
        if (answer) co_return answer;
        failures.push_back(std::move(answer).error());
    }
    co_return std::unexpected(failures.front());
}

MirrorInfo mirror_info_of(const MirrorsResponse::MirrorReport& report) {
    MirrorInfo info;
    for (const auto& setting : report.settings) info.settings[setting.name.str()] = setting.value.str();
    if (report.round_age_ms >= 0) info.round_age_ms = report.round_age_ms;
    for (const auto& each : report.problems)
        info.problems.push_back({each.kind.str(), each.subject.str(), each.message.str()});
    info.taken_schema_ids = report.taken_schema_ids;
    for (const auto& group : report.active_groups) info.active_groups.push_back(group.str());
    return info;
}

Outcome<MirrorInfo> only_mirror_of(const MirrorsResponse& response) {
    if (response.mirrors.empty()) return failed(FailureKind::other, "the broker has not reported on the mirror");
    return mirror_info_of(response.mirrors.front());
}

SourceInfo source_info_of(const MirrorsResponse& response) {
    SourceInfo info{response.source_cluster_id.str(), response.source_groups};
    for (const auto& topic : response.source_topics)
        info.topics[topic.name.str()] = {topic.log_ends, topic.note.str(), topic.is_attachable};
    return info;
}

MirrorPartition mirror_partition_of(const MirrorsResponse::PartitionReport& report, NodeId leader) {
    return {.leader = leader,
            .phase = static_cast<protocol::MirrorPhase>(report.phase),
            .log_start = report.log_start,
            .log_end = report.log_end,
            .high_watermark = report.high_watermark,
            .replicated_end = report.replicated_end,
            .own_start = report.own_start,
            .source_end = report.source_end,
            .common_end = report.common_end,
            .open_transactions = report.open_transactions,
            .lag_ms = report.lag_ms,
            .problem = report.problem.str(),
            .stable_end = report.stable_end,
            .size_bytes = report.size_bytes,
            .has_caught_up = report.has_caught_up,
            .highest_start = std::max(report.log_start, report.follower_start)};
}

/// The newest metadata decides which reports come from present leaders.
class MirrorReports {
 public:
    explicit MirrorReports(const MirrorsResponse& newest) {
        for (const auto& mirror : newest.mirrors) overview.mirrors[mirror.name.str()] = mirror_info_of(mirror);
        for (const auto& topic : newest.topics) {
            const auto state = metadata::parse_mirror_state(topic.state).value_or(metadata::MirrorState::paused);
            MirroredTopic& entry = overview.topics[topic.name.str()];
            entry = {topic.topic_id, topic.mirror.str(), state, topic.source_id, topic.was_writable};
            entry.partitions.resize(topic.leader_epochs.size());
            for (const LeaderEpoch epoch : topic.leader_epochs) entry.epoch_sum += epoch.value();
            epochs_[topic.topic_id] = &topic.leader_epochs;
        }
    }

    void add(const MirrorsResponse& response, NodeId broker) {
        for (const auto& mirror : response.mirrors) {
            const auto known = overview.mirrors.find(mirror.name.str());
            if (known == overview.mirrors.end() || known->second.round_age_ms || mirror.round_age_ms < 0) continue;
            auto settings = std::move(known->second.settings);
            known->second = mirror_info_of(mirror);
            known->second.settings = std::move(settings);
        }
        for (const auto& topic : response.topics) {
            const auto epochs = epochs_.find(topic.topic_id);
            if (epochs == epochs_.end()) continue;
            for (const auto& partition : topic.partitions) {
                const auto index = static_cast<std::size_t>(partition.partition_index.value());
                if (index < epochs->second->size() && (*epochs->second)[index] == partition.leader_epoch)
                    overview.topics[topic.name.str()].partitions.at(index) = mirror_partition_of(partition, broker);
            }
        }
    }

    MirrorOverview overview;

 private:
    std::map<TopicId, const std::vector<LeaderEpoch>*> epochs_;
};

}  // namespace

const MirrorPartition* MirroredTopic::find(std::int32_t index) const {
    if (index < 0 || std::cmp_greater_equal(index, partitions.size())) return nullptr;
    const auto& partition = partitions[static_cast<std::size_t>(index)];
    return partition ? &*partition : nullptr;
}

std::optional<std::int64_t> MirroredTopic::lag_records() const {
    std::int64_t sum = 0;
    for (const auto& partition : partitions) {
        const std::optional<std::int64_t> lag = partition ? partition->lag_records() : std::nullopt;
        if (!lag) return std::nullopt;
        sum += *lag;
    }
    return sum;
}

std::optional<std::int64_t> MirroredTopic::lag_ms() const {
    std::optional<std::int64_t> most;
    for (const auto& partition : partitions)
        if (partition && partition->lag_ms >= 0) most = std::max(most.value_or(0), partition->lag_ms);
    return most;
}

bool RoundProblem::needs_operator() const {
    return kind != round_problems::incomplete && kind != round_problems::resetting && kind != round_problems::group &&
           kind != round_problems::expired && kind != round_problems::unwatched && kind != round_problems::uncompared &&
           kind != round_problems::schemas_pending && !is_warning();
}

std::string RoundProblem::to_text() const {
    if (kind == round_problems::acls || kind == round_problems::acls_stopped)
        return "the ACLs are not copied: " + message;
    if (subject.empty()) return kind == round_problems::offsets ? "no group offsets are copied: " + message : message;
    return fmt::format("{} '{}': {}", kind == round_problems::offsets ? "group" : "topic", subject, message);
}

Task<Outcome<MirrorOverview>> fetch_mirrors(Session& session) {
    CLI_CO_TRY(brokers, co_await brokers_for_mirrors(session));
    const auto request = mirrors_request(MirrorAction::report);
    const std::vector<MirrorsAnswer> answers = co_await ask_all_about_mirrors(session, request, brokers);
    const auto newest = std::ranges::max_element(answers, {}, [](const MirrorsAnswer& answer) {
        return answer ? std::optional((*answer)->metadata_offset) : std::nullopt;
    });
    if (!*newest) co_return std::unexpected(newest->error());
    MirrorReports reports((*newest)->message);
    for (std::size_t i = 0; i < answers.size(); ++i)
        if (answers[i]) reports.add(answers[i]->message, brokers[i]);
    co_return std::move(reports.overview);
}

Task<Outcome<SourceInfo>> check_mirror(Session& session, std::string mirror, MirrorChanges changes) {
    CLI_CO_TRY(brokers, co_await brokers_for_mirrors(session));
    const auto request = mirrors_request(MirrorAction::check, mirror, changes);
    const std::vector<MirrorsAnswer> answers = co_await ask_all_about_mirrors(session, request, brokers);
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (!answers[i]) co_return std::unexpected(answers[i].error());
        if ((*answers[i])->source_cluster_id != (*answers.front())->source_cluster_id)
            co_return failed(
                FailureKind::invalid,
                fmt::format("brokers {} and {} reach different clusters as the source", brokers.front(), brokers[i]));
    }
    co_return source_info_of(answers.front()->message);
}

Task<Outcome<AttachmentPreview>> preview_attachment(Session& session, std::string mirror, MirrorChanges changes) {
    auto request = mirrors_request(MirrorAction::preview, mirror, changes);
    CLI_CO_TRY(answer, co_await ask_any_about_mirrors(session, std::move(request)));
    AttachmentPreview preview;
    for (const auto& each : answer->setting_changes)
        preview.settings.push_back(
            {each.topic.str(), each.name.str(), each.before.str(), each.after.str(), each.was_own});
    for (const auto& each : answer->offset_changes)
        preview.offsets.push_back({each.group.str(),
                                   {each.topic.str(), each.partition_index.value()},
                                   each.before,
                                   each.after,
                                   each.is_share});
    std::ranges::sort(preview.offsets, {}, [](const auto& each) { return std::tie(each.group, each.partition); });
    for (const auto& each : answer->own_records)
        preview.own_records[{each.topic.str(), each.partition_index.value()}] = {each.first, each.end};
    for (const auto& each : answer->other_changes)
        preview.others.push_back({each.topic.str(), each.text.str(), each.before.str(), each.after.str()});
    co_return preview;
}

Task<Outcome<SourceInfo>> fetch_source_ends(Session& session, std::string mirror) {
    CLI_CO_TRY(answer, co_await ask_any_about_mirrors(session, mirrors_request(MirrorAction::source_ends, mirror)));
    co_return source_info_of(answer.message);
}

Task<Outcome<MirrorInfo>> synchronize_mirror(Session& session, std::string mirror, MirrorAction action) {
    CLI_CO_TRY(answer, co_await ask_any_about_mirrors(session, mirrors_request(action, mirror)));
    co_return only_mirror_of(answer.message);
}

Task<Outcome<MirrorInfo>> synchronize_schemas(Session& session, std::string mirror, std::vector<std::string> topics) {
    auto request = mirrors_request(MirrorAction::synchronize, mirror);
    request.topics.assign(topics.begin(), topics.end());
    CLI_CO_TRY(answer, co_await ask_any_about_mirrors(session, std::move(request)));
    co_return only_mirror_of(answer.message);
}

Task<Outcome<RecordProgress>> compare_mirrored_records(Session& session, std::string mirror,
                                                       std::vector<std::string> topics, std::int64_t comparison) {
    auto request = mirrors_request(MirrorAction::compare_records, mirror);
    request.topics.assign(topics.begin(), topics.end());
    request.comparison = comparison;
    CLI_CO_TRY(answer, co_await ask_any_about_mirrors(session, std::move(request)));
    CLI_CO_TRY(info, only_mirror_of(answer.message));
    co_return RecordProgress{answer->comparison, answer->compared_offsets, std::move(info.problems)};
}

Task<Outcome<>> change_mirror(Session& session, std::string mirror, MirrorChanges changes, bool is_dry_run) {
    ConfigChanges full;
    for (const auto& [key, value] : changes) full.emplace_back(metadata::mirror_key(mirror, key), value);
    protocol::IncrementalAlterConfigsRequest request;
    request.validate_only = is_dry_run;
    add_changes(request, {ConfigEntity::Kind::broker, ""}, full);
    CLI_CO_TRY(answer, co_await session.call(request));
    co_return check_results(answer->responses, fmt::format("mirror '{}'", mirror));
}

Task<Outcome<std::map<std::string, Failure>>> change_mirror_topics(Session& session,
                                                                   std::vector<MirrorTopicChange> changes) {
    std::vector<protocol::IncrementalAlterConfigsRequest> requests;
    std::size_t partitions = 0;
    for (MirrorTopicChange& change : changes) {
        if (requests.empty() || partitions + change.partitions > mirror_partitions_per_request) {
            requests.emplace_back();
            partitions = 0;
        }
        partitions += change.partitions + change.settings.size();
        change.settings[std::string(metadata::mirror_keys::expected_state)] = name_of(change.expected_state);
        if (change.expected_epochs)
            change.settings[std::string(metadata::mirror_keys::expected_epochs)] =
                std::to_string(*change.expected_epochs);
        add_changes(requests.back(), {ConfigEntity::Kind::topic, change.topic},
                    {change.settings.begin(), change.settings.end()});
    }
    std::map<std::string, Failure> failures;
    for (const auto& request : requests) {
        CLI_CO_TRY(answer, co_await session.call(request));
        for (const auto& each : answer->responses) {
            if (each.error_code == protocol::ErrorCode::none) continue;
            Failure& failure = failures[each.resource_name.str()];
            failure = failure_of(each.error_code, fmt::format("topic '{}'", each.resource_name), each.error_message);
            // The topic was not as expected. The caller looks again.
            failure.retriable = failure.retriable || each.error_code == protocol::ErrorCode::invalid_update_version;
        }
    }
    co_return failures;
}

}  // namespace moldau::client
