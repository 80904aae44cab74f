#include "backup/backups.h"

#include <algorithm>
#include <span>

#include <moldau/base/log.h>
#include <moldau/client/group_client.h>
#include <moldau/client/latest_records.h>
#include <moldau/client/offsets.h>
#include <moldau/declared/present_state.h>
#include <moldau/declared/state_writer.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/runtime/all.h>

namespace moldau::remote {

using client::Outcome;
using runtime::Task;
using tiering::Backup;

namespace {

constexpr runtime::Duration cluster_timeout = std::chrono::seconds(10);
/// Also after a failure, and after a change of the topics.
constexpr runtime::Duration shortest_backup_interval = std::chrono::seconds(5);
constexpr std::size_t backed_up_groups_at_once = 64;

Task<Outcome<client::PartitionOffsets>> fetch_group_offsets(client::GroupClient& groups,
                                                            const client::ListedGroup& group) {
    if (group.type != "share") co_return co_await groups.committed(group.id);
    Outcome<client::ShareOffsets> shared = co_await groups.share_offsets(group.id);
    if (!shared && shared.error().code != client::FailureKind::not_found) co_return std::unexpected(shared.error());
    co_return shared ? std::move(shared->starts) : client::PartitionOffsets();
}

}  // namespace

Backups::Backups(runtime::Shard& shard, const node::Node& node, Bucket& bucket, BackupOptions options,
                 runtime::Duration interval)
    : shard_(shard),
      node_(node),
      bucket_(bucket),
      options_(options),
      interval_(interval),
      connector_(shard, options_.transport, node.options().broker_credentials) {
    connector_.set_client_id("moldau-backup");
    runtime::spawn(shard_, run(tasks_.enter()));
}

void Backups::on_topics_changed() {
    has_changes_ = true;
    changed_.notify_all();
}

std::optional<TopicId> Backups::find_owner() const {
    const metadata::Image& image = *node_.view(shard_).image;
    const auto lowest = std::ranges::find_if(image.brokers, [](const auto& each) { return each.second.active(); });
    const metadata::TopicPtr topic = image.find_topic(metadata::remote_metadata_topic);
    if (!topic || lowest == image.brokers.end() || lowest->first != node_.options().id) return std::nullopt;
    return topic->id;
}

Task<void> Backups::run([[maybe_unused]] runtime::Gate::Hold hold) {
    while (!is_closed_) {
        has_changes_ = false;
        const std::optional<TopicId> owner = find_owner();
        if (!owner) last_.reset();
        const Outcome<> done = owner ? co_await back_up(*owner) : Outcome<>();
        if (is_closed_) break;
        if (done) {
            failing_since_.reset();
            problem_.clear();
        } else {
            failing_since_ = failing_since_.value_or(shard_.now());
            if (std::exchange(problem_, done.error().message).empty())
                log::warn("the backup to remote storage waits: {}", problem_);
        }
        const runtime::TimePoint soon = shard_.now() + std::min(interval_, shortest_backup_interval);
        const runtime::TimePoint regular = runtime::after(shard_.now(), interval_);
        while (!is_closed_ && co_await changed_.wait(has_changes_ || !done || !owner ? soon : regular)) {
        }
    }
}

Task<Outcome<>> Backups::back_up(TopicId owner) {
    const node::NodeOptions& node = node_.options();
    const auto own = std::ranges::find(node.advertised, node.inter_broker_listener, &metadata::Endpoint::name);
    MOLDAU_ASSERT(own != node.advertised.end());
    if (!session_)
        session_ = std::make_unique<client::Session>(shard_, connector_,
                                                     client::SessionOptions{{{own->host, own->port}}, cluster_timeout});
    Backup backup{.cluster_id = node_.cluster_id()};
    CLI_CO_TRY(state, co_await declared::fetch_whole_state(*session_));
    backup.declaration = declared::write_state(state);
    CLI_CO_CHECK(co_await add_topics(backup));
    CLI_CO_CHECK(co_await add_groups(backup));
    CLI_CO_CHECK(co_await add_schemas(backup));
    if (!last_ || last_->first != owner || last_->second != backup) {
        if (const Result<> written = co_await bucket_.write_backup(shard_, owner, backup); !written)
            co_return client::failed(client::FailureKind::other, written.error().message);
        if (!last_) log::info("this broker writes the backups of the cluster, as {}", owner);
        last_.emplace(owner, std::move(backup));
    }
    schemas_end_ = read_schemas_end_;
    co_return Outcome<>();
}

// Requires: the session has the metadata of all topics.
Task<Outcome<>> Backups::add_topics(Backup& backup) {
    client::TopicPartitionSet led;
    for (const auto& [name, topic] : session_->cluster().topics) {
        if (metadata::is_broker_state(name) || topic.partitions.empty()) continue;
        Backup::Topic& entry = backup.topics[name] = {topic.id};
        if (!metadata::is_tiered(*node_.view(shard_).image, name)) continue;
        // A partition without a leader must not prevent the backup of all others.
        if (last_ && last_->second.topics.contains(name) && last_->second.topics.at(name).id == topic.id)
            entry.log_starts = last_->second.topics.at(name).log_starts;
        for (const auto& [index, partition] : topic.partitions)
            if (partition.leader != no_node) led.insert({name, index});
    }
    if (led.empty()) co_return Outcome<>();
    client::Outage outage(shard_);
    const auto starts = co_await client::list_offsets(*session_, led, client::earliest_offset, false, outage);
    for (const auto& [name, start] : starts.value_or(client::PartitionOffsets()))
        if (start > Offset(0)) backup.topics.at(name.topic).log_starts[name.partition] = start;
    co_return Outcome<>();
}

Task<Outcome<>> Backups::add_groups(Backup& backup) {
    // The list would lack the groups of a coordinator that is away.
    if (const metadata::TopicPtr offsets = node_.view(shard_).image->find_topic(metadata::consumer_offsets_topic))
        for (const auto& [index, partition] : offsets->partitions)
            if (partition.leader == no_node)
                co_return client::failed(client::FailureKind::other, "a coordinator of groups is away");
    client::GroupClient groups(*session_, [](const std::string&) {});
    CLI_CO_TRY(listed, co_await groups.list({}, {}));
    // It may also lack a group whose coordinator has moved between two of the brokers' responses.
    if (last_)
        for (const auto& [id, group] : last_->second.groups)
            if (std::ranges::count(listed, id, &client::ListedGroup::id) == 0)
                listed.push_back({id, group.is_share ? "share" : "", "", ""});
    for (std::span<const client::ListedGroup> rest = listed; !rest.empty();) {
        const auto part = rest.first(std::min(rest.size(), backed_up_groups_at_once));
        rest = rest.subspan(part.size());
        std::vector<Task<Outcome<client::PartitionOffsets>>> calls;
        for (const client::ListedGroup& group : part) calls.push_back(fetch_group_offsets(groups, group));
        const auto results = co_await runtime::all(shard_, std::move(calls));
        for (std::size_t i = 0; i < part.size(); ++i) {
            if (!results[i]) co_return std::unexpected(results[i].error());
            for (const auto& [name, offset] : *results[i]) {
                backup.groups[part[i].id].is_share = part[i].type == "share";
                backup.groups[part[i].id].offsets[name.topic][name.partition] = offset;
            }
        }
    }
    co_return Outcome<>();
}

Task<Outcome<>> Backups::add_schemas(Backup& backup) {
    const std::string name(tiering::schemas_topic);
    const auto topic = backup.topics.find(name);
    if (topic == backup.topics.end()) co_return Outcome<>();
    client::Outage outage(shard_);
    const std::vector<std::int32_t> first{0};
    CLI_CO_TRY(starts, co_await client::list_offsets(*session_, name, first, client::earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await client::list_offsets(*session_, name, first, client::latest_offset, false, outage));
    read_schemas_end_ = {topic->second.id, ends.at(0)};
    if (last_ && schemas_end_ == read_schemas_end_) {
        backup.schemas = last_->second.schemas;
        co_return Outcome<>();
    }
    if (is_closed_) co_return client::failed(client::FailureKind::other, "the broker stops");
    reading_ = session_->another();
    CLI_CO_TRY(records, co_await client::read_latest_records(*reading_, name, 0, starts.at(0), ends.at(0)));
    for (client::KeyedRecord& each : records) backup.schemas.push_back({std::move(each.key), std::move(each.value)});
    co_return Outcome<>();
}

Task<void> Backups::close() {
    is_closed_ = true;
    changed_.notify_all();
    if (session_) session_->close();
    if (reading_) reading_->close();
    co_await tasks_.close();
}

}  // namespace moldau::remote
