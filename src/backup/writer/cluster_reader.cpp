#include "writer/cluster_reader.h"

#include <algorithm>
#include <set>
#include <span>

#include <moldau/backup/size_limit.h>
#include <moldau/client/admin/transaction_client.h>
#include <moldau/client/group_client.h>
#include <moldau/client/latest_records.h>
#include <moldau/client/offsets.h>
#include <moldau/client/retry.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/declared/present_state.h>
#include <moldau/declared/state_writer.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/runtime/all.h>

namespace moldau::backup {

using client::Outcome;
using runtime::Task;

namespace {

constexpr std::size_t backed_up_groups_at_once = 64;
constexpr runtime::Duration marker_timeout = std::chrono::seconds(5);
constexpr runtime::Duration marker_poll_interval = std::chrono::milliseconds(20);
constexpr std::int32_t trial_timeout_ms = 5000;

std::set<std::string> topics_that_lost_offsets(const Backup& last, const Backup& next) {
    std::set<std::string> names;
    for (const auto& [id, group] : last.groups)
        for (const auto& [name, offsets] : group.offsets)
            if (next.topics.contains(name) && (!next.groups.contains(id) || !next.groups.at(id).offsets.contains(name)))
                names.insert(name);
    return names;
}

/// A list of groups or transactions would lack those of a coordinator that is away.
Outcome<> check_coordinators(const client::ClusterInfo& cluster, std::string_view topic) {
    const auto found = cluster.topics.find(std::string(topic));
    if (found == cluster.topics.end()) return {};
    for (const auto& [index, partition] : found->second.partitions)
        if (partition.leader == no_node)
            return client::failed(client::FailureKind::other, fmt::format("{}-{} has no leader", topic, index));
    return {};
}

/// Returns `nullopt` for a group without offsets.
Task<Outcome<std::optional<Backup::Group>>> fetch_group(client::GroupClient& groups, const std::string& id,
                                                        bool is_share) {
    client::PartitionOffsets offsets;
    client::OffsetMetadata texts;
    if (is_share) {
        Outcome<client::ShareOffsets> shared = co_await groups.share_offsets(id);
        if (!shared && shared.error().code != client::FailureKind::not_found) co_return std::unexpected(shared.error());
        if (shared) offsets = std::move(shared->starts);
    } else {
        MOLDAU_CO_TRY(committed, co_await groups.committed(id, &texts));
        offsets = std::move(committed);
    }
    if (offsets.empty()) co_return std::nullopt;
    // A table's report changes in each of its rounds, and is about the topic's present id.
    if (id.starts_with(metadata::table_group_prefix)) texts.clear();
    Backup::Group group{is_share};
    for (const auto& [name, offset] : offsets) group.offsets[name.topic][name.partition] = offset;
    for (auto& [name, text] : texts)
        if (!text.empty()) group.metadata[{name.topic, name.partition}] = std::move(text);
    co_return group;
}

/// Leaves in `committing` the ids that have been in that state at each call.
Task<Outcome<std::optional<client::WaitReason>>> check_commits(client::TransactionClient& transactions,
                                                               std::optional<std::set<std::string>>& committing) {
    client::TransactionList filter;
    filter.states.emplace_back("PrepareCommit");
    MOLDAU_CO_TRY(listed, co_await transactions.list(filter));
    std::set<std::string> still;
    for (const client::ListedTransaction& each : listed)
        if (!committing || committing->contains(each.id)) still.insert(each.id);
    committing = std::move(still);
    if (committing->empty()) co_return std::nullopt;
    co_return fmt::format("the transaction of '{}' lacks markers", *committing->begin());
}

}  // namespace

void ClusterReader::add_defect(Backup& backup, std::string defect, const std::string& cause) {
    backup.defects.push_back(std::move(defect));
    if (problem_.empty()) problem_ = cause;
}

Task<Outcome<client::ClusterInfo>> ClusterReader::read_topics(const RoundOptions& options, Backup& backup) {
    problem_.clear();
    const std::set<std::string> topics_before = options.list_topics();
    Outcome<declared::ClusterState> fetched = co_await declared::fetch_whole_state(session_);
    if (!fetched && fetched.error().code == client::FailureKind::denied)
        fetched.error().message = fmt::format("name the brokers' user in super.users ({})", fetched.error().message);
    MOLDAU_CO_TRY(state, std::move(fetched));
    client::ClusterInfo cluster = session_.cluster();
    for (const auto& [name, topic] : cluster.topics) {
        // An unfinished restore must find its source again, not itself.
        if (const TopicRule rule = options.rule_of(name); rule.is_being_restored) {
            backup.unfinished[name] = rule.origin;
            state.topics->erase(name);
        } else if (!metadata::is_broker_state(name) && !topic.partitions.empty()) {
            backup.topics[name] = {.id = topic.id};
            if (rule.origin.empty()) continue;
            backup.topics[name].origin = rule.origin;
            backup.topics[name].source_id = rule.source_id;
        }
    }
    for (const std::string& name : options.list_topics()) {
        if (!topics_before.contains(name) || cluster.topics.contains(name)) continue;
        add_defect(backup, fmt::format("it lacks topics that the brokers' user may not describe, such as '{}'", name),
                   "name that user in super.users");
        break;
    }
    limit_group_settings(state, max_backup_bytes / 4, backup);
    backup.declaration = declared::write_state(state);
    co_return cluster;
}

Task<void> ClusterReader::drop_deleted_topics(const Backup& last, Backup& backup) {
    if (!co_await session_.refresh(std::nullopt)) co_return;
    std::erase_if(backup.topics, [this](const auto& each) {
        const client::TopicInfo* present = session_.topic(each.first);
        return present == nullptr || present->id != each.second.id;
    });
    // A coordinator may know of a deletion before this broker does. A trial asks the controller.
    protocol::CreatePartitionsRequest trial;
    trial.validate_only = true;
    trial.timeout_ms = trial_timeout_ms;
    for (const std::string& name : topics_that_lost_offsets(last, backup))
        trial.topics.emplace_back().name = protocol::Text(name);
    if (trial.topics.empty()) co_return;
    const auto response = co_await session_.call(trial);
    if (!response) co_return;
    for (const auto& result : (*response)->results)
        if (result.error_code == protocol::ErrorCode::unknown_topic_or_partition)
            backup.topics.erase(result.name.str());
}

Task<void> ClusterReader::read_groups(const client::ClusterInfo& cluster, const Backup& last, Backup& backup) {
    backup.groups = last.groups;
    Outcome<> read = check_coordinators(cluster, metadata::consumer_offsets_topic);
    if (read) read = co_await fetch_groups(last, backup);
    if (!read) add_defect(backup, "it lacks the newest offsets of groups", read.error().message);
}

Task<Outcome<>> ClusterReader::fetch_groups(const Backup& last, Backup& backup) {
    client::GroupClient groups(session_, [](const std::string&) {});
    MOLDAU_CO_TRY(listed, co_await groups.list({}, {}));
    // The list may lack a group whose coordinator has moved between two of the brokers' responses.
    std::map<std::string, bool> is_share;
    for (const auto& [id, group] : last.groups) is_share[id] = group.is_share;
    for (const client::ListedGroup& group : listed) is_share[group.id] = group.type == "share";
    const std::vector<std::pair<std::string, bool>> all(is_share.begin(), is_share.end());
    Outcome<> outcome;
    // An outage would cost each further part its timeout.
    for (std::span rest = all; !rest.empty() && (outcome || !outcome.error().retriable) && !is_closed_;) {
        const auto part = rest.first(std::min(rest.size(), backed_up_groups_at_once));
        rest = rest.subspan(part.size());
        std::vector<Task<Outcome<std::optional<Backup::Group>>>> calls;
        for (const auto& [id, shares] : part) calls.push_back(fetch_group(groups, id, shares));
        const auto results = co_await runtime::all(session_.shard(), std::move(calls));
        for (std::size_t i = 0; i < part.size(); ++i) {
            if (!results[i]) {
                outcome = std::unexpected(results[i].error());
                continue;
            }
            backup.groups.erase(part[i].first);
            if (const std::optional<Backup::Group>& group = *results[i]) backup.groups[part[i].first] = *group;
        }
    }
    co_return outcome;
}

Task<void> ClusterReader::read_schemas(const Backup& last, Backup& backup) {
    const auto topic = backup.topics.find(std::string(client::schemas_topic));
    if (topic == backup.topics.end()) co_return;
    const Outcome<> read = co_await fetch_schemas(topic->second.id);
    backup.schemas = read ? schemas_ : last.schemas;
    if (!read) add_defect(backup, "it lacks the newest schemas", read.error().message);
}

Task<Outcome<>> ClusterReader::fetch_schemas(TopicId topic) {
    const std::string name(client::schemas_topic);
    client::Outage outage(session_.shard());
    const std::vector<std::int32_t> first{0};
    MOLDAU_CO_TRY(starts, co_await client::list_offsets(session_, name, first, client::earliest_offset, false, outage));
    MOLDAU_CO_TRY(ends, co_await client::list_offsets(session_, name, first, client::latest_offset, false, outage));
    if (schemas_end_ == std::pair(topic, ends.at(0))) co_return Outcome<>();
    if (is_closed_) co_return client::failed(client::FailureKind::other, "the broker stops");
    reading_ = session_.another();
    MOLDAU_CO_TRY(records, co_await client::read_latest_records(*reading_, name, 0, starts.at(0), ends.at(0)));
    schemas_.clear();
    for (client::KeyedRecord& each : records) schemas_.push_back({std::move(each.key), std::move(each.value)});
    schemas_end_ = {topic, ends.at(0)};
    co_return Outcome<>();
}

Task<void> ClusterReader::await_commits(const client::ClusterInfo& cluster, Backup& backup) {
    if (!cluster.topics.contains(std::string(metadata::transaction_state_topic))) co_return;
    client::TransactionClient transactions(session_, [](const std::string&) {});
    std::optional<std::set<std::string>> committing;
    Outcome<> done = check_coordinators(cluster, metadata::transaction_state_topic);
    if (done)
        done = co_await client::retry_until(
            session_, session_.shard().now() + marker_timeout, [&] { return check_commits(transactions, committing); },
            marker_poll_interval);
    if (!done) add_defect(backup, "it may lack the markers of committed transactions", done.error().message);
}

void ClusterReader::close() {
    is_closed_ = true;
    if (reading_) reading_->close();
}

}  // namespace moldau::backup
