#include "sync/preview.h"

#include <span>

#include <moldau/runtime/all.h>

#include "source_offsets.h"

namespace moldau::mirror {

using runtime::Task;

namespace {

using PreviewTopics = std::map<std::string, SourceSettings>;

constexpr std::size_t previewed_groups_at_once = 64;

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

Task<Outcome<client::PartitionOffsets>> previewed_offsets(client::GroupClient& groups,
                                                          const client::ListedGroup& group) {
    if (group.type != "share") co_return co_await groups.committed(group.id);
    Outcome<client::ShareOffsets> shared = co_await groups.share_offsets(group.id);
    if (!shared && shared.error().code != client::FailureKind::not_found) co_return std::unexpected(shared.error());
    co_return shared ? std::move(shared->starts) : client::PartitionOffsets();
}

Task<Outcome<>> list_offset_changes(client::GroupClient& source, client::GroupClient& local,
                                    const client::ListedGroup& group, const PreviewTopics& topics,
                                    protocol::DescribeMirrorsResponse& response) {
    MOLDAU_CO_TRY(theirs, co_await previewed_offsets(source, group));
    MOLDAU_CO_TRY(own, co_await previewed_offsets(local, group));
    for (const auto& [name, offset] : theirs) own.try_emplace(name, no_offset);
    for (const auto& [name, before] : own) {
        const auto found = theirs.find(name);
        // The mirror removes no start offset of a share group.
        const Offset after = found != theirs.end() ? found->second : group.type == "share" ? before : no_offset;
        if (topics.contains(name.topic) && after != before)
            response.offset_changes.push_back({group.id, name.topic, PartitionIndex(name.partition), before, after});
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
    for (const auto& [name, of_topic] : ends) {
        for (std::int32_t index = 0; std::cmp_less(index, of_topic.size()); ++index) {
            const SourceOffset& agreed = common[{name, index}];
            const Offset first = agreed.error == protocol::ErrorCode::none ? agreed.offset : no_offset;
            const Offset end = of_topic[static_cast<std::size_t>(index)];
            if (first == no_offset || end == no_offset || first < end)
                response.own_records.push_back({name, PartitionIndex(index), first, end});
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
    client::GroupClient source_groups(source, [](const std::string&) {});
    client::GroupClient local_groups(here.session, [](const std::string&) {});
    for (std::span rest = groups; !rest.empty();) {
        const auto part = rest.first(std::min(rest.size(), previewed_groups_at_once));
        rest = rest.subspan(part.size());
        std::vector<Task<Outcome<>>> tasks;
        for (const client::ListedGroup& group : part)
            tasks.push_back(list_offset_changes(source_groups, local_groups, group, topics, response));
        const std::vector<Outcome<>> outcomes = co_await runtime::all(source.shard(), std::move(tasks));
        for (const Outcome<>& outcome : outcomes) MOLDAU_CO_CHECK(outcome);
    }
    co_return co_await list_own_records(source, here.session, image, topics, response);
}

}  // namespace moldau::mirror
