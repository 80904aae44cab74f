#include "records.h"

#include <algorithm>
#include <array>

#include <moldau/base/assert.h>
#include <moldau/protocol/records/consumer_group_member_metadata_key.h>
#include <moldau/protocol/records/consumer_group_metadata_key.h>
#include <moldau/protocol/records/group_metadata_value.h>
#include <moldau/protocol/records/offset_commit_value.h>

#include "record_codec.h"

namespace moldau::coordinator {
namespace {

using protocol::GroupMetadataValue;
using protocol::OffsetCommitKey;
using protocol::OffsetCommitValue;
using protocol::Text;

/// What Apache Kafka 4.3 writes. Version 1 of an offset alone has the time at which it expires.
constexpr std::int16_t group_metadata_version = 3;
constexpr std::int16_t offset_version = 4;
constexpr std::int16_t expiring_offset_version = 1;
/// Keys of kind 0 are offsets, too, as Kafka wrote them before 0.9; they have the same fields.
constexpr std::int16_t legacy_offset_kind = 0;

Bytes offset_key(std::string_view group_id, std::string_view topic, PartitionIndex partition) {
    OffsetCommitKey key;
    key.group = Text::borrow(group_id);
    key.topic = Text::borrow(topic);
    key.partition = partition;
    return encode_key(key);
}

/// The key of every record that describes a group is the group id, and for some a second text.
struct KeyLayout {
    std::int16_t record_key;
    GroupRecordKey::Kind kind;
    GroupType type;
    bool names_member;
};

constexpr auto key_layouts = [] {
    using enum GroupRecordKey::Kind;
    return std::to_array<KeyLayout>({
        {2, group_metadata, GroupType::classic, false},
        {3, consumer_epoch, GroupType::consumer, false},
        {4, consumer_partition_metadata, GroupType::consumer, false},
        {5, consumer_subscription, GroupType::consumer, true},
        {6, consumer_target_epoch, GroupType::consumer, false},
        {7, consumer_target, GroupType::consumer, true},
        {8, consumer_progress, GroupType::consumer, true},
        {10, share_subscription, GroupType::share, true},
        {11, share_epoch, GroupType::share, false},
        {12, share_target_epoch, GroupType::share, false},
        {13, share_target, GroupType::share, true},
        {14, share_progress, GroupType::share, true},
        {15, share_state_partitions, GroupType::share, false},
        {16, consumer_regex, GroupType::consumer, true},
        {17, streams_epoch, GroupType::streams, false},
        {19, streams_metadata, GroupType::streams, true},
        {20, streams_target_epoch, GroupType::streams, false},
        {21, streams_target, GroupType::streams, true},
        {22, streams_progress, GroupType::streams, true},
        {23, streams_topology, GroupType::streams, false},
    });
}();

GroupRecordKey decode_group_key(const KeyLayout& layout, protocol::Reader& reader) {
    GroupRecordKey key;
    key.kind = layout.kind;
    key.type = layout.type;
    if (layout.names_member) {
        const auto decoded = protocol::ConsumerGroupMemberMetadataKey::decode(reader, 0);
        key.group = decoded.group_id;
        key.member = decoded.member_id;
    } else {
        key.group = protocol::ConsumerGroupMetadataKey::decode(reader, 0).group_id;
    }
    return key;
}

}  // namespace

Bytes write_key(GroupRecordKey::Kind kind, std::string_view group_id, std::string_view member) {
    const auto layout = std::ranges::find(key_layouts, kind, &KeyLayout::kind);
    MOLDAU_ASSERT(layout != key_layouts.end());
    protocol::Writer writer;
    writer.integer(layout->record_key);
    if (layout->names_member) {
        protocol::ConsumerGroupMemberMetadataKey{Text::borrow(group_id), Text::borrow(member)}.encode(writer, 0);
    } else {
        protocol::ConsumerGroupMetadataKey{Text::borrow(group_id)}.encode(writer, 0);
    }
    return writer.take();
}

Record tombstone(GroupRecordKey::Kind kind, std::string_view group_id, std::string_view member) {
    return {write_key(kind, group_id, member), std::nullopt};
}

Result<GroupRecordKey> read_key(ByteView bytes) {
    protocol::Reader reader(bytes);
    const auto kind = reader.integer<std::int16_t>();
    GroupRecordKey key;
    if (kind == OffsetCommitKey::record_key || kind == legacy_offset_kind) {
        const auto offset = OffsetCommitKey::decode(reader, 0);
        key.kind = GroupRecordKey::Kind::offset_commit;
        key.group = offset.group;
        key.topic = offset.topic;
        key.partition = offset.partition;
    } else if (const auto layout = std::ranges::find(key_layouts, kind, &KeyLayout::record_key);
               layout != key_layouts.end()) {
        key = decode_group_key(*layout, reader);
    }
    if (!reader.ok()) return fail(Errc::corrupt, fmt::format("a key of kind {}: {}", kind, reader.error()));
    return key;
}

Result<StoredMetadata> read_group_metadata(ByteView bytes) {
    MOLDAU_TRY(value, decode_value<GroupMetadataValue>(bytes));
    StoredMetadata stored{.protocol_type = value.protocol_type.str(),
                          .generation = value.generation,
                          .protocol = owned(value.protocol),
                          .leader = owned(value.leader),
                          .state_since = value.current_state_timestamp};
    for (const auto& member : value.members) {
        const bool has_rebalance_timeout = member.rebalance_timeout != -1;
        stored.members.insert_or_assign(
            member.member_id.str(),
            StoredMember{
                .instance_id = owned(member.group_instance_id),
                .client_id = member.client_id.str(),
                .client_host = member.client_host.str(),
                .rebalance_timeout_ms = has_rebalance_timeout ? member.rebalance_timeout : member.session_timeout,
                .session_timeout_ms = member.session_timeout,
                .subscription = member.subscription.copy(),
                .assignment = member.assignment.copy()});
    }
    return stored;
}

Result<CommittedOffset> read_offset_commit(ByteView bytes) {
    MOLDAU_TRY(value, decode_value<OffsetCommitValue>(bytes));
    return CommittedOffset{.offset = value.offset,
                           .leader_epoch = value.leader_epoch,
                           .metadata = value.metadata.str(),
                           .committed_at = value.commit_timestamp,
                           .expires_at = value.expire_timestamp,
                           .topic_id = value.topic_id};
}

Record write_group_metadata(std::string_view group_id, const StoredMetadata& metadata) {
    GroupMetadataValue value;
    value.protocol_type = Text::borrow(metadata.protocol_type);
    value.generation = metadata.generation;
    value.protocol = borrowed(metadata.protocol);
    value.leader = borrowed(metadata.leader);
    value.current_state_timestamp = metadata.state_since;
    value.members.reserve(metadata.members.size());
    for (const auto& [id, stored] : metadata.members) {
        auto& member = value.members.emplace_back();
        member.member_id = Text::borrow(id);
        member.group_instance_id = borrowed(stored.instance_id);
        member.client_id = Text::borrow(stored.client_id);
        member.client_host = Text::borrow(stored.client_host);
        member.rebalance_timeout = stored.rebalance_timeout_ms;
        member.session_timeout = stored.session_timeout_ms;
        member.subscription = protocol::Blob::borrow(stored.subscription);
        member.assignment = protocol::Blob::borrow(stored.assignment);
    }
    return {write_key(GroupRecordKey::Kind::group_metadata, group_id), encode_value(value, group_metadata_version)};
}

Record group_tombstone(std::string_view group_id) {
    return tombstone(GroupRecordKey::Kind::group_metadata, group_id);
}

Record write_offset_commit(std::string_view group_id, std::string_view topic, PartitionIndex partition,
                           const CommittedOffset& offset) {
    OffsetCommitValue value;
    value.offset = offset.offset;
    value.leader_epoch = offset.leader_epoch;
    value.metadata = Text::borrow(offset.metadata);
    value.commit_timestamp = offset.committed_at;
    value.expire_timestamp = offset.expires_at;
    value.topic_id = offset.topic_id;
    const std::int16_t version = offset.expires_at == no_timestamp ? offset_version : expiring_offset_version;
    return {offset_key(group_id, topic, partition), encode_value(value, version)};
}

Record offset_tombstone(std::string_view group_id, std::string_view topic, PartitionIndex partition) {
    return {offset_key(group_id, topic, partition), std::nullopt};
}

}  // namespace moldau::coordinator
