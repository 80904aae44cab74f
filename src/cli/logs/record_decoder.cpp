#include "logs/record_decoder.h"

#include <algorithm>
#include <cctype>
#include <span>

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/consumer_group_current_member_assignment_key.h>
#include <moldau/protocol/records/consumer_group_current_member_assignment_value.h>
#include <moldau/protocol/records/consumer_group_member_metadata_key.h>
#include <moldau/protocol/records/consumer_group_member_metadata_value.h>
#include <moldau/protocol/records/consumer_group_metadata_key.h>
#include <moldau/protocol/records/consumer_group_metadata_value.h>
#include <moldau/protocol/records/consumer_group_partition_metadata_key.h>
#include <moldau/protocol/records/consumer_group_partition_metadata_value.h>
#include <moldau/protocol/records/consumer_group_regular_expression_key.h>
#include <moldau/protocol/records/consumer_group_regular_expression_value.h>
#include <moldau/protocol/records/consumer_group_target_assignment_member_key.h>
#include <moldau/protocol/records/consumer_group_target_assignment_member_value.h>
#include <moldau/protocol/records/consumer_group_target_assignment_metadata_key.h>
#include <moldau/protocol/records/consumer_group_target_assignment_metadata_value.h>
#include <moldau/protocol/records/consumer_protocol_assignment.h>
#include <moldau/protocol/records/consumer_protocol_subscription.h>
#include <moldau/protocol/records/group_metadata_key.h>
#include <moldau/protocol/records/group_metadata_value.h>
#include <moldau/protocol/records/legacy_offset_commit_key.h>
#include <moldau/protocol/records/legacy_offset_commit_value.h>
#include <moldau/protocol/records/metadata_record.h>
#include <moldau/protocol/records/offset_commit_key.h>
#include <moldau/protocol/records/offset_commit_value.h>
#include <moldau/protocol/records/share_group_current_member_assignment_key.h>
#include <moldau/protocol/records/share_group_current_member_assignment_value.h>
#include <moldau/protocol/records/share_group_member_metadata_key.h>
#include <moldau/protocol/records/share_group_member_metadata_value.h>
#include <moldau/protocol/records/share_group_metadata_key.h>
#include <moldau/protocol/records/share_group_metadata_value.h>
#include <moldau/protocol/records/share_group_state_partition_metadata_key.h>
#include <moldau/protocol/records/share_group_state_partition_metadata_value.h>
#include <moldau/protocol/records/share_group_target_assignment_member_key.h>
#include <moldau/protocol/records/share_group_target_assignment_member_value.h>
#include <moldau/protocol/records/share_group_target_assignment_metadata_key.h>
#include <moldau/protocol/records/share_group_target_assignment_metadata_value.h>
#include <moldau/protocol/records/share_snapshot_key.h>
#include <moldau/protocol/records/share_snapshot_value.h>
#include <moldau/protocol/records/share_update_key.h>
#include <moldau/protocol/records/share_update_value.h>
#include <moldau/protocol/records/streams_group_current_member_assignment_key.h>
#include <moldau/protocol/records/streams_group_current_member_assignment_value.h>
#include <moldau/protocol/records/streams_group_member_metadata_key.h>
#include <moldau/protocol/records/streams_group_member_metadata_value.h>
#include <moldau/protocol/records/streams_group_metadata_key.h>
#include <moldau/protocol/records/streams_group_metadata_value.h>
#include <moldau/protocol/records/streams_group_target_assignment_member_key.h>
#include <moldau/protocol/records/streams_group_target_assignment_member_value.h>
#include <moldau/protocol/records/streams_group_target_assignment_metadata_key.h>
#include <moldau/protocol/records/streams_group_target_assignment_metadata_value.h>
#include <moldau/protocol/records/streams_group_topology_key.h>
#include <moldau/protocol/records/streams_group_topology_value.h>
#include <moldau/protocol/records/transaction_log_key.h>
#include <moldau/protocol/records/transaction_log_value.h>
#include <moldau/runtime/disk.h>
#include <moldau/storage/log_names.h>

namespace moldau::cli {

namespace {

using Describe = Result<std::string> (*)(ByteView bytes, std::int16_t version);

template <class Message>
Result<std::string> describe_as(ByteView bytes, std::int16_t version) {
    if (version < Message::min_version || version > Message::max_version)
        return fail(Errc::unsupported, fmt::format("version {} of {}; {} to {} are known", version,
                                                   Message::message_name, Message::min_version, Message::max_version));
    protocol::Reader reader(bytes);
    const Message message = Message::decode(reader, version);
    MOLDAU_CHECK(reader.finish(Message::message_name));
    return to_json(message, version);
}

/// The field `field` of a member holds a version and a message of the consumers' protocol: shows that instead of its
/// base64, from `from` on. Returns where it ends.
template <class Message>
std::size_t expand(std::string& json, std::size_t from, std::string_view field, ByteView content) {
    const std::string name = fmt::format("\"{}\":\"", field);
    const std::size_t begin = json.find(name, from);
    if (begin == std::string::npos) return from;
    const std::size_t value = begin + name.size() - 1;  // its quote
    const std::size_t end = json.find('"', value + 1) + 1;
    protocol::Reader reader(content);
    const auto version = reader.integer<std::int16_t>();
    if (!reader.ok()) return end;
    const Result<std::string> described = describe_as<Message>(content.subspan(sizeof(version)), version);
    if (!described) return end;
    json.replace(value, end - value, *described);
    return value + described->size();
}

Result<std::string> describe_group(ByteView bytes, std::int16_t version) {
    using protocol::GroupMetadataValue;
    if (version < GroupMetadataValue::min_version || version > GroupMetadataValue::max_version)
        return fail(Errc::unsupported, fmt::format("version {} of GroupMetadataValue is not known", version));
    protocol::Reader reader(bytes);
    const auto group = GroupMetadataValue::decode(reader, version);
    MOLDAU_CHECK(reader.finish("GroupMetadataValue"));
    std::string json = to_json(group, version);
    if (group.protocol_type != "consumer") return json;
    std::size_t position = json.find("\"members\":");
    for (const auto& member : group.members) {
        position =
            expand<protocol::ConsumerProtocolSubscription>(json, position, "subscription", member.subscription.view());
        position = expand<protocol::ConsumerProtocolAssignment>(json, position, "assignment", member.assignment.view());
    }
    return json;
}

/// One kind of record of a coordinator: its key begins with `type`, its value with a version.
struct RecordKind {
    std::int16_t type;
    Describe key;
    Describe value;
};

template <class Key, class Value>
constexpr RecordKind kind() {
    return {Key::record_key, describe_as<Key>, describe_as<Value>};
}

constexpr RecordKind group_records[] = {
    kind<protocol::LegacyOffsetCommitKey, protocol::LegacyOffsetCommitValue>(),
    kind<protocol::OffsetCommitKey, protocol::OffsetCommitValue>(),
    {protocol::GroupMetadataKey::record_key, describe_as<protocol::GroupMetadataKey>, describe_group},
    kind<protocol::ConsumerGroupMetadataKey, protocol::ConsumerGroupMetadataValue>(),
    kind<protocol::ConsumerGroupPartitionMetadataKey, protocol::ConsumerGroupPartitionMetadataValue>(),
    kind<protocol::ConsumerGroupMemberMetadataKey, protocol::ConsumerGroupMemberMetadataValue>(),
    kind<protocol::ConsumerGroupTargetAssignmentMetadataKey, protocol::ConsumerGroupTargetAssignmentMetadataValue>(),
    kind<protocol::ConsumerGroupTargetAssignmentMemberKey, protocol::ConsumerGroupTargetAssignmentMemberValue>(),
    kind<protocol::ConsumerGroupCurrentMemberAssignmentKey, protocol::ConsumerGroupCurrentMemberAssignmentValue>(),
    kind<protocol::ConsumerGroupRegularExpressionKey, protocol::ConsumerGroupRegularExpressionValue>(),
    kind<protocol::ShareGroupMemberMetadataKey, protocol::ShareGroupMemberMetadataValue>(),
    kind<protocol::ShareGroupMetadataKey, protocol::ShareGroupMetadataValue>(),
    kind<protocol::ShareGroupTargetAssignmentMetadataKey, protocol::ShareGroupTargetAssignmentMetadataValue>(),
    kind<protocol::ShareGroupTargetAssignmentMemberKey, protocol::ShareGroupTargetAssignmentMemberValue>(),
    kind<protocol::ShareGroupCurrentMemberAssignmentKey, protocol::ShareGroupCurrentMemberAssignmentValue>(),
    kind<protocol::ShareGroupStatePartitionMetadataKey, protocol::ShareGroupStatePartitionMetadataValue>(),
    kind<protocol::StreamsGroupMetadataKey, protocol::StreamsGroupMetadataValue>(),
    kind<protocol::StreamsGroupMemberMetadataKey, protocol::StreamsGroupMemberMetadataValue>(),
    kind<protocol::StreamsGroupTargetAssignmentMetadataKey, protocol::StreamsGroupTargetAssignmentMetadataValue>(),
    kind<protocol::StreamsGroupTargetAssignmentMemberKey, protocol::StreamsGroupTargetAssignmentMemberValue>(),
    kind<protocol::StreamsGroupCurrentMemberAssignmentKey, protocol::StreamsGroupCurrentMemberAssignmentValue>(),
    kind<protocol::StreamsGroupTopologyKey, protocol::StreamsGroupTopologyValue>(),
};

constexpr RecordKind transaction_records[] = {kind<protocol::TransactionLogKey, protocol::TransactionLogValue>()};

constexpr RecordKind share_records[] = {kind<protocol::ShareSnapshotKey, protocol::ShareSnapshotValue>(),
                                        kind<protocol::ShareUpdateKey, protocol::ShareUpdateValue>()};

Result<DecodedRecord> decode_coordinator_record(std::span<const RecordKind> kinds, const protocol::RecordView& record,
                                                JsonShape shape) {
    const std::string_view quote = shape == JsonShape::dump_log ? "\"" : "";
    if (!record.key) return fail(Errc::invalid, "it has no key");
    protocol::Reader key(*record.key);
    const auto type = key.integer<std::int16_t>();
    if (!key.ok()) return fail(Errc::invalid, "its key is too short");
    const auto found = std::ranges::find(kinds, type, &RecordKind::type);
    if (found == kinds.end()) return fail(Errc::unsupported, fmt::format("its type {} is not known", type));
    DecodedRecord decoded;
    MOLDAU_TRY(key_json, found->key(record.key->subspan(sizeof(type)), 0));
    decoded.key = fmt::format(R"({{"type":{0}{1}{0},"data":{2}}})", quote, type, key_json);
    if (!record.value) return decoded;
    protocol::Reader value(*record.value);
    const auto version = value.integer<std::int16_t>();
    if (!value.ok()) return fail(Errc::invalid, "its value is too short");
    const bool hides_protocol = shape == JsonShape::console_consumer && found->value == describe_group;
    const Describe describe = hides_protocol ? describe_as<protocol::GroupMetadataValue> : found->value;
    MOLDAU_TRY(value_json, describe(record.value->subspan(sizeof(version)), version));
    decoded.value = fmt::format(R"({{"version":{0}{1}{0},"data":{2}}})", quote, version, value_json);
    return decoded;
}

/// Replaces the number of a transaction's state by its name, as kafka-dump-log does.
DecodedRecord with_state_name(DecodedRecord record) {
    static constexpr std::string_view names[] = {"Empty",        "Ongoing",          "PrepareCommit",
                                                 "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                 "Dead",         "PrepareEpochFence"};
    static constexpr std::string_view field = "\"transactionStatus\":";
    if (!record.value) return record;
    const std::size_t found = record.value->find(field);
    if (found == std::string::npos) return record;
    const std::size_t begin = found + field.size();
    const std::string number = record.value->substr(begin, record.value->find(',', begin) - begin);
    for (std::size_t state = 0; state < std::size(names); ++state)
        if (number == std::to_string(state))
            record.value->replace(begin, number.size(), fmt::format("\"{}\"", names[state]));
    return record;
}

Result<DecodedRecord> decode_metadata(const protocol::RecordView& record) {
    if (!record.value) return fail(Errc::invalid, "it has no value");
    MOLDAU_TRY(message, protocol::decode_metadata_record(*record.value));
    // The frame: its own version, the type and the version of the record.
    protocol::Reader frame(*record.value);
    frame.uvarint();
    frame.uvarint();
    const auto version = static_cast<std::int16_t>(frame.uvarint());
    const std::string_view name =
        std::visit([](const auto& each) { return std::remove_cvref_t<decltype(each)>::message_name; }, message);
    return DecodedRecord{std::nullopt, fmt::format(R"({{"type":"{}","version":{},"data":{}}})",
                                                   upper_case(snake_case(name)), version, to_json(message, version))};
}

}  // namespace

RecordDecoder decoder_for(const std::string& path) {
    const std::string directory = runtime::parent_path(path);
    const auto name = storage::parse_partition_directory(directory.substr(directory.rfind('/') + 1));
    if (!name) return RecordDecoder::text;
    const std::string& topic = name->partition.topic;
    if (topic == "__consumer_offsets") return RecordDecoder::offsets;
    if (topic == "__transaction_state") return RecordDecoder::transactions;
    if (topic == "__cluster_metadata") return RecordDecoder::metadata;
    if (topic == "__share_group_state") return RecordDecoder::share_state;
    return RecordDecoder::text;
}

Result<DecodedRecord> decode_record(RecordDecoder decoder, const protocol::RecordView& record, JsonShape shape) {
    switch (decoder) {
        case RecordDecoder::offsets:
            return decode_coordinator_record(group_records, record, shape);
        case RecordDecoder::transactions: {
            MOLDAU_TRY(decoded, decode_coordinator_record(transaction_records, record, shape));
            return with_state_name(std::move(decoded));
        }
        case RecordDecoder::share_state:
            return decode_coordinator_record(share_records, record, shape);
        case RecordDecoder::metadata:
            return decode_metadata(record);
        case RecordDecoder::automatic:
        case RecordDecoder::text:
            break;
    }
    MOLDAU_ASSERT(!"text is not decoded");
}

}  // namespace moldau::cli
