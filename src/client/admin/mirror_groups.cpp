#include "mirror_groups.h"

#include <algorithm>

#include <moldau/client/group_client.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/metadata.h>

#include "mirror_steps.h"

namespace moldau::client {

using runtime::Task;

namespace {

Task<Outcome<OffsetInTail>> offsets_in_tails(GroupClient& groups, const ListedGroup& group,
                                             const DivergedTails& tails) {
    OffsetInTail found{group.id, group.type == "share"};
    CLI_CO_TRY(offsets, co_await groups.offsets_of(group.id, found.is_share_group));
    for (const auto& [name, offset] : offsets) {
        const auto tail = tails.find(name);
        if (tail == tails.end()) continue;
        // A member may have read further than it has committed.
        found.has_members = group.state != "Empty" && group.state != "Dead";
        found.present[name] = offset;
        if (offset > tail->second.first) found.lowered[name] = tail->second.first;
    }
    co_return found;
}

/// Returns the leader epochs of the coordinators. Fails if one is away.
Task<Outcome<std::vector<LeaderEpoch>>> fetch_coordinator_epochs(Session& session) {
    const std::string name(metadata::consumer_offsets_topic);
    CLI_CO_CHECK(co_await session.refresh(std::vector{name}));
    std::vector<LeaderEpoch> epochs;
    if (const TopicInfo* topic = session.topic(name))
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader == no_node)
                co_return std::unexpected(failure_of(protocol::ErrorCode::coordinator_not_available, "the groups"));
            epochs.push_back(partition.leader_epoch);
        }
    co_return epochs;
}

/// A plain list lacks the groups whose coordinator is away or moves meanwhile.
Task<Outcome<std::vector<ListedGroup>>> list_all_groups(Session& session, GroupClient& groups) {
    CLI_CO_TRY(before, co_await fetch_coordinator_epochs(session));
    CLI_CO_TRY(listed, co_await groups.list({}, {}));
    CLI_CO_TRY(after, co_await fetch_coordinator_epochs(session));
    if (before != after) co_return std::unexpected(failure_of(protocol::ErrorCode::not_coordinator, "the groups"));
    co_return listed;
}

Task<Outcome<std::vector<OffsetInTail>>> find_readers(Session& session, const DivergedTails& tails) {
    std::vector<OffsetInTail> found;
    if (tails.empty()) co_return found;
    GroupClient groups(session, [](const std::string&) {});
    CLI_CO_TRY(listed, co_await list_all_groups(session, groups));
    for (const ListedGroup& group : listed) {
        CLI_CO_TRY(offsets, co_await offsets_in_tails(groups, group, tails));
        if (!offsets.present.empty()) found.push_back(std::move(offsets));
    }
    co_return found;
}

Outcome<> check_no_members(const std::vector<OffsetInTail>& groups, std::string_view what) {
    const auto active = std::ranges::find_if(groups, &OffsetInTail::has_members);
    if (active == groups.end()) return {};
    return failed(FailureKind::other,
                  fmt::format("group '{}' reads {}; stop its members first. A static member or a Streams application "
                              "leaves only after its session timeout",
                              active->group, what));
}

/// Until then the coordinator would drop a new offset together with the former topic.
Task<Outcome<>> check_coordinator_knows(Session& session, NodeId coordinator, const MirrorOverview& overview,
                                        const PartitionOffsets& offsets) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (const auto& [name, offset] : offsets)
        if (request.topics->empty() || request.topics->back().name != name.topic)
            request.topics->emplace_back().name = protocol::Text::borrow(name.topic);
    CLI_CO_TRY(answer, co_await session.call(request, {.node = coordinator}));
    for (const auto& topic : answer->topics)
        if (!topic.name || topic.topic_id != mirrored_topic(overview, topic.name->str()).id)
            co_return std::unexpected(
                Failure{FailureKind::other, "a coordinator has not seen the new topic yet", true});
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<std::vector<OffsetInTail>>> find_groups_in_tails(Session& session, DivergedTails tails) {
    CLI_CO_TRY(found, co_await find_readers(session, tails));
    std::erase_if(found, [](const OffsetInTail& each) { return !each.has_members && each.lowered.empty(); });
    co_return found;
}

Task<Outcome<>> lower_group_offsets(Session& session, DivergedTails tails) {
    CLI_CO_TRY(found, co_await find_readers(session, tails));
    CLI_CO_CHECK(check_no_members(found, "a diverged partition"));
    GroupClient groups(session, [](const std::string&) {});
    for (const OffsetInTail& each : found)
        CLI_CO_CHECK(co_await groups.set_offsets(each.group, each.is_share_group, each.lowered));
    co_return Outcome<>();
}

Task<Outcome<std::vector<OffsetInTail>>> save_group_offsets(Session& session, const MirrorOverview& overview,
                                                            std::vector<std::string> topics) {
    DivergedTails whole_logs;
    for (const std::string& name : topics)
        for (std::int32_t index = 0; std::cmp_less(index, mirrored_topic(overview, name).partitions.size()); ++index)
            whole_logs[{name, index}] = {Offset(0), no_offset};
    CLI_CO_TRY(found, co_await find_readers(session, whole_logs));
    CLI_CO_CHECK(check_no_members(found, "a topic that must be copied again"));
    co_return found;
}

Task<Outcome<>> return_group_offsets(Session& session, const MirrorOverview& overview,
                                     const std::vector<OffsetInTail>& saved) {
    GroupClient groups(session, [](const std::string&) {});
    for (const OffsetInTail& each : saved) {
        CLI_CO_TRY(coordinator, co_await groups.coordinator(each.group));
        CLI_CO_CHECK(co_await check_coordinator_knows(session, coordinator, overview, each.present));
        CLI_CO_TRY(offsets, co_await groups.offsets_of(each.group, each.is_share_group));
        PartitionOffsets missing = each.present;
        std::erase_if(missing, [&offsets](const auto& entry) { return offsets.contains(entry.first); });
        CLI_CO_CHECK(co_await groups.set_offsets(each.group, each.is_share_group, std::move(missing)));
    }
    co_return Outcome<>();
}

}  // namespace moldau::client
