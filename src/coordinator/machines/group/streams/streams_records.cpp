#include "streams_records.h"

#include <utility>

#include <moldau/base/assert.h>
#include <moldau/protocol/records/streams_group_current_member_assignment_value.h>
#include <moldau/protocol/records/streams_group_member_metadata_value.h>
#include <moldau/protocol/records/streams_group_metadata_value.h>
#include <moldau/protocol/records/streams_group_target_assignment_member_value.h>
#include <moldau/protocol/records/streams_group_target_assignment_metadata_value.h>

#include "../record_codec.h"

namespace moldau::coordinator::streams {
namespace {

using Kind = GroupRecordKey::Kind;
using EpochValue = protocol::StreamsGroupMetadataValue;
using MetadataValue = protocol::StreamsGroupMemberMetadataValue;
using ProgressValue = protocol::StreamsGroupCurrentMemberAssignmentValue;
using TargetEpochValue = protocol::StreamsGroupTargetAssignmentMetadataValue;
using TargetValue = protocol::StreamsGroupTargetAssignmentMemberValue;
using protocol::Text;

constexpr std::int16_t value_version = 0;

std::vector<ProgressValue::TaskIds> with_epochs(const TaskSet& tasks) {
    auto list = to_task_ids<ProgressValue::TaskIds>(tasks);
    auto ids = list.begin();
    for (const auto& [subtopology, partitions] : tasks) {
        std::vector<std::int32_t>& epochs = (ids++)->assignment_epochs.emplace();
        for (const auto& [partition, epoch] : partitions) epochs.push_back(epoch);
    }
    return list;
}

TaskSet read_tasks(const auto& list) {
    TaskSet tasks;
    for (const auto& ids : list)
        for (const PartitionIndex partition : ids.partitions) tasks[ids.subtopology_id.str()].emplace(partition, 0);
    return tasks;
}

/// Records of Apache Kafka 4.1 have no epochs of assignments: the member's epoch stands for them.
TaskSet read_active_tasks(const std::vector<ProgressValue::TaskIds>& list, std::int32_t member_epoch) {
    TaskSet tasks;
    for (const auto& ids : list) {
        const bool has_epochs = ids.assignment_epochs && ids.assignment_epochs->size() == ids.partitions.size();
        for (std::size_t i = 0; i < ids.partitions.size(); ++i)
            tasks[ids.subtopology_id.str()].emplace(ids.partitions[i],
                                                    has_epochs ? (*ids.assignment_epochs)[i] : member_epoch);
    }
    return tasks;
}

GroupEpoch from_record(const EpochValue& value) {
    GroupEpoch epoch{.epoch = value.epoch,
                     .metadata_hash = static_cast<std::uint64_t>(value.metadata_hash),
                     .validated_topology_epoch = value.validated_topology_epoch,
                     .stored_description_epoch = value.stored_description_topology_epoch,
                     .failed_description_epoch = value.failed_description_topology_epoch};
    if (!value.last_assignment_configs) return epoch;
    for (const auto& setting : *value.last_assignment_configs)
        epoch.assignment_settings.emplace(setting.key.str(), setting.value.str());
    return epoch;
}

Tasks from_record(const TargetValue& value) {
    Tasks target;
    target[Role::active] = read_tasks(value.active_tasks);
    target[Role::standby] = read_tasks(value.standby_tasks);
    target[Role::warmup] = read_tasks(value.warmup_tasks);
    return target;
}

MemberMetadata from_record(const MetadataValue& value) {
    MemberMetadata metadata{.instance_id = owned(value.instance_id),
                            .rack_id = owned(value.rack_id),
                            .client_id = value.client_id.str(),
                            .client_host = value.client_host.str(),
                            .rebalance_timeout_ms = value.rebalance_timeout_ms,
                            .topology_epoch = value.topology_epoch,
                            .process_id = value.process_id.str()};
    if (value.user_endpoint)
        metadata.endpoint = UserEndpoint{value.user_endpoint->host.str(), value.user_endpoint->port};
    for (const auto& tag : value.client_tags) metadata.client_tags.emplace(tag.key.str(), tag.value.str());
    return metadata;
}

Progress from_record(const ProgressValue& value) {
    const bool is_known = value.state >= std::to_underlying(TaskState::stable) &&
                          value.state <= std::to_underlying(TaskState::unreleased_tasks);
    Progress progress{.epoch = value.member_epoch,
                      .previous_epoch = value.previous_member_epoch,
                      .state = is_known ? static_cast<TaskState>(value.state) : TaskState::unknown};
    progress.assigned[Role::active] = read_active_tasks(value.active_tasks, value.member_epoch);
    progress.assigned[Role::standby] = read_tasks(value.standby_tasks);
    progress.assigned[Role::warmup] = read_tasks(value.warmup_tasks);
    progress.revoking[Role::active] = read_active_tasks(value.active_tasks_pending_revocation, value.member_epoch);
    progress.revoking[Role::standby] = read_tasks(value.standby_tasks_pending_revocation);
    progress.revoking[Role::warmup] = read_tasks(value.warmup_tasks_pending_revocation);
    return progress;
}

}  // namespace

Record write_epoch(std::string_view group_id, const GroupEpoch& epoch) {
    EpochValue value;
    value.epoch = epoch.epoch;
    value.metadata_hash = static_cast<std::int64_t>(epoch.metadata_hash);
    value.validated_topology_epoch = epoch.validated_topology_epoch;
    value.last_assignment_configs.emplace();
    for (const auto& [key, text] : epoch.assignment_settings)
        value.last_assignment_configs->push_back({Text::borrow(key), Text::borrow(text)});
    value.stored_description_topology_epoch = epoch.stored_description_epoch;
    value.failed_description_topology_epoch = epoch.failed_description_epoch;
    return {write_key(Kind::streams_epoch, group_id), encode_value(value, value_version)};
}

Record write_topology(std::string_view group_id, const Topology& topology) {
    return {write_key(Kind::streams_topology, group_id), encode_value(topology.record(), value_version)};
}

Record write_target_epoch(std::string_view group_id, std::int32_t epoch, Timestamp computed_at) {
    TargetEpochValue value;
    value.assignment_epoch = epoch;
    value.assignment_timestamp = computed_at;
    return {write_key(Kind::streams_target_epoch, group_id), encode_value(value, value_version)};
}

Record write_target(std::string_view group_id, std::string_view member_id, const Tasks& target) {
    TargetValue value;
    set_task_ids<TargetValue::TaskIds>(value, target);
    return {write_key(Kind::streams_target, group_id, member_id), encode_value(value, value_version)};
}

Record write_metadata(std::string_view group_id, std::string_view member_id, const MemberMetadata& metadata) {
    MetadataValue value;
    value.instance_id = borrowed(metadata.instance_id);
    value.rack_id = borrowed(metadata.rack_id);
    value.client_id = Text::borrow(metadata.client_id);
    value.client_host = Text::borrow(metadata.client_host);
    value.rebalance_timeout_ms = metadata.rebalance_timeout_ms;
    value.topology_epoch = metadata.topology_epoch;
    value.process_id = Text::borrow(metadata.process_id);
    if (metadata.endpoint)
        value.user_endpoint = MetadataValue::Endpoint{Text::borrow(metadata.endpoint->host), metadata.endpoint->port};
    for (const auto& [key, text] : metadata.client_tags)
        value.client_tags.push_back({Text::borrow(key), Text::borrow(text)});
    return {write_key(Kind::streams_metadata, group_id, member_id), encode_value(value, value_version)};
}

Record write_progress(std::string_view group_id, std::string_view member_id, const Progress& progress) {
    using TaskIds = ProgressValue::TaskIds;
    ProgressValue value;
    value.member_epoch = progress.epoch;
    value.previous_member_epoch = progress.previous_epoch;
    value.state = std::to_underlying(progress.state);
    value.active_tasks = with_epochs(progress.assigned[Role::active]);
    value.standby_tasks = to_task_ids<TaskIds>(progress.assigned[Role::standby]);
    value.warmup_tasks = to_task_ids<TaskIds>(progress.assigned[Role::warmup]);
    value.active_tasks_pending_revocation = with_epochs(progress.revoking[Role::active]);
    value.standby_tasks_pending_revocation = to_task_ids<TaskIds>(progress.revoking[Role::standby]);
    value.warmup_tasks_pending_revocation = to_task_ids<TaskIds>(progress.revoking[Role::warmup]);
    return {write_key(Kind::streams_progress, group_id, member_id), encode_value(value, value_version)};
}

Result<> StreamsGroup::replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) {
    switch (key.kind) {
        case Kind::streams_epoch: {
            MOLDAU_TRY(read, decode_value<EpochValue>(value));
            epoch_ = from_record(read);
            epoch_raised_at_ = written_at;
            return {};
        }
        case Kind::streams_topology: {
            MOLDAU_TRY(read, decode_value<protocol::StreamsGroupTopologyValue>(value));
            topology_ = std::make_shared<const Topology>(read);
            return {};
        }
        case Kind::streams_target_epoch: {
            MOLDAU_TRY(read, decode_value<TargetEpochValue>(value));
            target_epoch_ = read.assignment_epoch;
            target_computed_at_ = read.assignment_timestamp;
            return {};
        }
        case Kind::streams_target: {
            MOLDAU_TRY(read, decode_value<TargetValue>(value));
            targets_.insert_or_assign(key.member.str(), from_record(read));
            return {};
        }
        case Kind::streams_metadata: {
            MOLDAU_TRY(read, decode_value<MetadataValue>(value));
            set_metadata(key.member.str(), from_record(read));
            return {};
        }
        default: {
            MOLDAU_ASSERT(key.kind == Kind::streams_progress);
            MOLDAU_TRY(read, decode_value<ProgressValue>(value));
            // After compaction this record may precede the member's metadata.
            set_progress(members_[key.member.str()], from_record(read));
            return {};
        }
    }
}

void StreamsGroup::replay_tombstone(const GroupRecordKey& key) {
    switch (key.kind) {
        case Kind::streams_topology:
            topology_.reset();
            return;
        case Kind::streams_target_epoch:
            target_epoch_ = 0;
            target_computed_at_ = Timestamp(0);
            return;
        case Kind::streams_target:
            targets_.erase(key.member.str());
            return;
        case Kind::streams_metadata:
            return remove_member(key.member.str());
        default:
            MOLDAU_ASSERT(key.kind == Kind::streams_progress);
            if (const auto found = members_.find(key.member.view()); found != members_.end())
                set_progress(found->second, {});
    }
}

}  // namespace moldau::coordinator::streams
