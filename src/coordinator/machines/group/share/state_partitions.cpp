// The operations that initialize, reset and delete the state of a share group's partitions.

#include <string>

#include "share_protocol.h"
#include "share_records.h"

namespace moldau::coordinator::share_group {
namespace {

using protocol::ErrorCode;

/// Longer than the caller tries, so that its requests have arrived or are lost by then.
constexpr std::int64_t operation_timeout_ms = 15'000;
constexpr std::int64_t initialization_retry_ms = 1'000;

/// Set while no operation may begin.
TimerKey busy_key(std::string_view group_id) {
    return {TimerKey::Kind::join, std::string(group_id), {}};
}

/// Set while the operation with this epoch may finish.
TimerKey operation_key(std::string_view group_id, std::int32_t epoch) {
    return {TimerKey::Kind::sync, std::string(group_id), std::to_string(epoch)};
}

void begin_operation(Turn& turn, std::string_view group_id, std::int32_t epoch) {
    turn.set_timer(operation_key(group_id, epoch), operation_timeout_ms - 1);  // ends before the next can begin
    block_operations(turn, group_id);
}

bool has_partition(const ShareTopics& topics, const TopicId& id, PartitionIndex index) {
    const auto found = topics.find(id);
    return found != topics.end() && found->second.partitions.contains(index);
}

void add_partition(ShareTopics& topics, const TopicId& id, const std::string& name, PartitionIndex index) {
    topics.try_emplace(id, ShareTopic{name}).first->second.partitions.insert(index);
}

void write_if_changed(Turn& turn, std::string_view group_id, const ShareGroup& group, const StatePartitions& next) {
    if (next != group.state_partitions()) turn.out.records.push_back(state_partitions_record(group_id, next));
}

/// Returns the error for an administrator's operation.
ShareWork check_operation(const Turn& turn, std::string_view group_id, const Group* group, bool may_be_new) {
    if (group == nullptr ? !may_be_new : !group->is(GroupType::share))
        return {ErrorCode::group_id_not_found, fmt::format("Share group {} not found.", group_id)};
    if (group != nullptr && !group->kind().is_empty())
        return {ErrorCode::non_empty_group, fmt::format("Share group {} has members. Stop them first.", group_id)};
    if (turn.timers.is_set(busy_key(group_id)))
        return {ErrorCode::coordinator_load_in_progress, "Another change of the group's offsets is in progress."};
    return {};
}

}  // namespace

void block_operations(Turn& turn, std::string_view group_id) {
    turn.set_timer(busy_key(group_id), operation_timeout_ms);
}

void unblock_operations(Turn& turn, std::string_view group_id) {
    turn.timers.cancel(busy_key(group_id));
}

ShareTopics find_uninitialized(const Turn& turn, std::string_view group_id, const ShareGroup& group,
                               const std::set<std::string_view>& topics) {
    ShareTopics missing;
    if (turn.timers.is_set(busy_key(group_id))) return missing;
    for (const std::string_view name : topics) {
        const metadata::TopicPtr topic = turn.context.image->find_topic(name);
        if (topic == nullptr) continue;
        for (const auto& [index, partition] : topic->partitions)
            if (!has_partition(group.state_partitions().initialized, topic->id, index))
                add_partition(missing, topic->id, topic->name, index);
    }
    return missing;
}

ShareWork begin_initialization(Turn& turn, std::string_view group_id, const ShareGroup& group, ShareTopics topics,
                               std::int32_t epoch) {
    ShareWork work{.epoch = epoch};
    StatePartitions next = group.state_partitions();
    for (const auto& [id, topic] : topics) {
        if (next.initialized.contains(id)) work.grown_topics.insert(id);
        next.deleting.erase(id);
        // An initialized partition stays so during a reset. Otherwise a heartbeat would erase its progress if that
        // fails.
        for (const PartitionIndex index : topic.partitions)
            if (!has_partition(next.initialized, id, index)) add_partition(next.initializing, id, topic.name, index);
    }
    write_if_changed(turn, group_id, group, next);
    begin_operation(turn, group_id, epoch);
    work.topics = std::move(topics);
    return work;
}

ShareWork begin_reset(Turn& turn, const Group* group, const BeginShareReset& request) {
    if (ShareWork refusal = check_operation(turn, request.group_id, group, true); refusal.error != ErrorCode::none)
        return refusal;
    if (request.topics.empty()) return {};
    const ShareGroup new_group;
    const ShareGroup& share = group == nullptr ? new_group : *group->as<ShareGroup>();
    const std::int32_t epoch = share.epoch() + 1;
    turn.out.records.push_back(epoch_record(request.group_id, epoch, share.metadata_hash()));
    return begin_initialization(turn, request.group_id, share, request.topics, epoch);
}

ShareWork begin_deletion(Turn& turn, const Group* group, const BeginShareDeletion& request) {
    ShareWork work = check_operation(turn, request.group_id, group, false);
    if (work.error != ErrorCode::none) return work;
    const ShareGroup& share = *group->as<ShareGroup>();
    StatePartitions next = share.state_partitions();
    for (const ShareTopics* topics : {&next.initializing, &next.initialized, &next.deleting})
        for (const auto& [id, topic] : *topics)
            if (!request.topics || request.topics->contains(id)) work.topics[id] = {topic.name};
    if (work.topics.empty()) return work;
    for (auto& [id, topic] : work.topics) {
        next.initializing.erase(id);
        next.initialized.erase(id);
        next.deleting[id] = topic;
        if (const metadata::TopicPtr known = turn.context.image->find_topic(id))
            for (const auto& [index, partition] : known->partitions) topic.partitions.insert(index);
    }
    work.epoch = share.epoch() + 1;
    turn.out.records.push_back(epoch_record(request.group_id, work.epoch, share.metadata_hash()));
    write_if_changed(turn, request.group_id, share, next);
    begin_operation(turn, request.group_id, work.epoch);
    return work;
}

ShareWork finish_work(Turn& turn, const Group* group, const FinishShareWork& request) {
    const TimerKey operation = operation_key(request.group_id, request.epoch);
    if (group == nullptr || !group->is(GroupType::share) || !turn.timers.is_set(operation))
        return {ErrorCode::coordinator_not_available, "The change was interrupted. Repeat it."};
    const ShareGroup& share = *group->as<ShareGroup>();
    turn.timers.cancel(operation);
    // A Delete has no epoch. After a failure the block stays, so that a late one cannot hit new state.
    if (!request.has_failures) {
        unblock_operations(turn, request.group_id);
    } else if (share.state_partitions().deleting.empty()) {
        turn.set_timer(busy_key(request.group_id), initialization_retry_ms);
    }
    StatePartitions next = share.state_partitions();
    for (const auto& [id, topic] : request.initialized) {
        for (const PartitionIndex index : topic.partitions) {
            add_partition(next.initialized, id, topic.name, index);
            if (next.initializing.contains(id)) next.initializing[id].partitions.erase(index);
        }
    }
    std::erase_if(next.initializing, [](const auto& each) { return each.second.partitions.empty(); });
    for (const TopicId& id : request.deleted) next.deleting.erase(id);
    write_if_changed(turn, request.group_id, share, next);
    return {};
}

}  // namespace moldau::coordinator::share_group
