#include "sync/preview.h"

#include <algorithm>
#include <set>

#include <moldau/client/offsets.h>
#include <moldau/metadata/tables.h>
#include <moldau/runtime/all.h>

#include "source_offsets.h"

namespace moldau::mirror {

using runtime::Task;

namespace {

using PreviewTopics = std::map<std::string, SourceSettings>;

constexpr std::size_t previewed_groups_at_once = 64;
constexpr Timestamp earliest_local_offset{-4};

void list_setting_changes(const PreviewSite& here, const metadata::Image& image, const Selection& selection,
                          const PreviewTopics& topics, protocol::DescribeMirrorsResponse& response) {
    for (const auto& [name, settings] : topics) {
        const metadata::ConfigMap& own = image.configs_of({metadata::ResourceType::topic, name});
        for (const auto& [key, value] : changes_of_settings(settings, own, selection)) {
            const std::string before = here.config.topic_value(own, key).value_or("");
            const std::string after =
                (value ? value : here.config.topic_value(metadata::ConfigMap(), key)).value_or("");
            if (before != after)
                response.setting_changes.push_back({name, key, before, after, own.find(key) != nullptr});
        }
    }
}

/// A group that is not copied has no `source`, and moves back only if it has read beyond `new_ends`.
Task<Outcome<>> list_offset_changes(client::GroupClient* source, client::GroupClient& local,
                                    const client::ListedGroup& group, const PreviewTopics& topics,
                                    const client::PartitionOffsets& new_ends,
                                    protocol::DescribeMirrorsResponse& response) {
    const bool is_share = group.type == "share";
    MOLDAU_CO_TRY(own, co_await local.offsets_of(group.id, is_share));
    client::PartitionOffsets wanted;
    if (source != nullptr) {
        MOLDAU_CO_TRY(theirs, co_await source->offsets_of(group.id, is_share));
        wanted = std::move(theirs);
    }
    for (const auto& [name, offset] : wanted) own.try_emplace(name, no_offset);
    for (const auto& [name, before] : own) {
        // The mirror removes no start offset of a share group.
        Offset after = source == nullptr || is_share ? before : no_offset;
        if (wanted.contains(name)) after = wanted.at(name);
        if (source == nullptr && new_ends.contains(name)) after = std::min(before, new_ends.at(name));
        if (topics.contains(name.topic) && after != before)
            response.offset_changes.push_back(
                {group.id, name.topic, PartitionIndex(name.partition), before, after, is_share});
    }
    co_return Outcome<>();
}

Task<Outcome<>> list_acl_changes(client::Session& source, client::Session& local, const Selection& selection,
                                 protocol::DescribeMirrorsResponse& response) {
    if (selection.principals.empty()) co_return Outcome<>();
    MOLDAU_CO_TRY(theirs, co_await selected_acls(source, selection));
    MOLDAU_CO_TRY(own, co_await selected_acls(local, selection));
    std::vector<metadata::Acl> differing;
    std::ranges::set_symmetric_difference(theirs, own, std::back_inserter(differing));
    for (const metadata::Acl& acl : differing) {
        auto& change = response.other_changes.emplace_back();
        change.text = "ACL: " + acl.to_string();
        change.before = std::string(own.contains(acl) ? "present" : "none");
        change.after = std::string(own.contains(acl) ? "none" : "present");
    }
    co_return Outcome<>();
}

/// Returns where each partition's batches with an epoch below that of its topic end. no_offset if it is unknown.
Task<Outcome<SourceOffsets>> ask_foreign_ends(client::Session& session,
                                              const std::map<std::string, LeaderEpoch>& first_epochs) {
    std::map<NodeId, EpochQuestions> by_leader;
    for (const auto& [name, first] : first_epochs)
        for (const auto& [index, partition] : session.topic(name)->partitions)
            if (partition.leader != no_node)
                by_leader[partition.leader][{name, index}] = {partition.leader_epoch, first - 1};
    SourceOffsets ends;
    for (const auto& [leader, questions] : by_leader) {
        MOLDAU_CO_TRY(offsets, co_await ask_epoch_ends(session, questions, leader));
        ends.merge(offsets);
    }
    co_return ends;
}

Task<Outcome<client::PartitionOffsets>> ask_starts(client::Session& session, const std::vector<std::string>& topics,
                                                   Timestamp kind) {
    client::TopicPartitionSet partitions;
    for (const std::string& name : topics)
        if (const client::TopicInfo* topic = session.topic(name))
            for (const auto& [index, partition] : topic->partitions)
                if (partition.leader != no_node) partitions.insert({name, index});
    client::Outage outage(session.shard());
    co_return co_await client::list_offsets(session, std::move(partitions), kind, false, outage);
}

struct PreviewedLog {
    Offset start;
    Offset local_start;
    Offset end;         ///< no_offset if it is unknown
    Offset common_end;  ///< likewise
    Offset source_start;
};

void list_log_changes(const client::TopicPartition& name, const PreviewedLog& log,
                      protocol::DescribeMirrorsResponse& response) {
    // A source that has deleted its records up to the divergence no longer knows where that was.
    const bool is_all_own = log.source_start > log.start && log.source_start >= log.common_end;
    const Offset first = is_all_own ? log.start : log.common_end;
    if (first == no_offset || log.end == no_offset || first < log.end)
        response.own_records.push_back({name.topic, PartitionIndex(name.partition), first, log.end});
    const auto add = [&](std::string_view remark, Offset before, Offset after) {
        response.other_changes.push_back({name.topic, fmt::format("start of partition {}{}", name.partition, remark),
                                          fmt::to_string(before), fmt::to_string(after)});
    };
    if (log.source_start > log.start && !is_all_own) add("; not saved", log.start, log.source_start);
    if (log.source_start < log.start)
        add("; unless retention explains it, the topic is copied again with a new id", log.start, log.source_start);
    if (first != no_offset && std::max(first, log.start) < log.local_start)
        response.other_changes.push_back(
            {name.topic, fmt::format("remote records of partition {}; not saved", name.partition),
             fmt::format("{} to {}", std::max(first, log.start), log.local_start - 1), "none"});
}

/// The logs agree up to the later promotion. All later records here are this cluster's own.
Task<Outcome<>> list_own_records(client::Session& source, client::Session& local, const metadata::Image& image,
                                 const PreviewTopics& topics, protocol::DescribeMirrorsResponse& response) {
    std::vector<std::string> names;
    for (const auto& [name, settings] : topics) names.push_back(name);
    MOLDAU_CO_CHECK(co_await local.refresh(names));
    std::map<std::string, LeaderEpoch> promoted_here;
    std::map<std::string, LeaderEpoch> promoted_there;
    for (const auto& [name, settings] : topics) {
        if (local.topic(name) == nullptr)
            co_return client::failed(client::FailureKind::other, "a topic has just been deleted");
        const LeaderEpoch own = metadata::mirror_topic_of(image, name).first_own_epoch.value_or(LeaderEpoch(0));
        const LeaderEpoch theirs = mirror_topic_in(settings).first_own_epoch.value_or(LeaderEpoch(0));
        (own > theirs ? promoted_here : promoted_there)[name] = std::max(own, theirs);
    }
    MOLDAU_CO_TRY(common, co_await ask_foreign_ends(source, promoted_there));
    MOLDAU_CO_TRY(common_here, co_await ask_foreign_ends(local, promoted_here));
    common.merge(common_here);
    MOLDAU_CO_TRY(ends, co_await ask_log_ends(local, names));
    MOLDAU_CO_TRY(starts, co_await ask_starts(local, names, client::earliest_offset));
    MOLDAU_CO_TRY(local_starts, co_await ask_starts(local, names, earliest_local_offset));
    MOLDAU_CO_TRY(source_starts, co_await ask_starts(source, names, client::earliest_offset));
    for (const auto& [name, of_topic] : ends) {
        for (std::int32_t index = 0; std::cmp_less(index, of_topic.size()); ++index) {
            const client::TopicPartition partition{name, index};
            const SourceOffset& agreed = common[partition];
            const PreviewedLog log{
                starts[partition], local_starts[partition], of_topic[static_cast<std::size_t>(index)],
                agreed.error == protocol::ErrorCode::none ? agreed.offset : no_offset, source_starts[partition]};
            list_log_changes(partition, log, response);
        }
    }
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<>> list_changes(client::Session& source, const PreviewSite& here, const metadata::Image& image,
                             const Selection& selection, const PreviewTopics& topics,
                             const std::vector<client::ListedGroup>& groups,
                             protocol::DescribeMirrorsResponse& response) {
    if (topics.empty()) co_return Outcome<>();
    list_setting_changes(here, image, selection, topics, response);
    MOLDAU_CO_CHECK(co_await list_own_records(source, here.session, image, topics, response));
    client::PartitionOffsets new_ends;
    for (const auto& each : response.own_records)
        if (each.first != no_offset) new_ends[{each.topic.str(), each.partition_index.value()}] = each.first;
    client::GroupClient source_groups(source, [](const std::string&) {});
    client::GroupClient local_groups(here.session, [](const std::string&) {});
    std::vector<client::ListedGroup> all = groups;
    if (!new_ends.empty()) {
        std::set<std::string> copied;
        for (const client::ListedGroup& group : groups) copied.insert(group.id);
        MOLDAU_CO_TRY(own, co_await local_groups.list({}, {}));
        for (const client::ListedGroup& group : own)
            if (!copied.contains(group.id) && !group.id.starts_with(metadata::table_group_prefix)) all.push_back(group);
    }
    for (std::size_t next = 0; next < all.size();) {
        std::vector<Task<Outcome<>>> tasks;
        for (; next < all.size() && tasks.size() < previewed_groups_at_once; ++next)
            tasks.push_back(list_offset_changes(next < groups.size() ? &source_groups : nullptr, local_groups,
                                                all[next], topics, new_ends, response));
        const std::vector<Outcome<>> outcomes = co_await runtime::all(source.shard(), std::move(tasks));
        for (const Outcome<>& outcome : outcomes) MOLDAU_CO_CHECK(outcome);
    }
    co_return co_await list_acl_changes(source, here.session, selection, response);
}

}  // namespace moldau::mirror
