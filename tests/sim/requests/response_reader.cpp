#include "response_reader.h"

#include <algorithm>

#include <moldau/protocol/reader.h>

#include "request_writer.h"
#include "schema.h"

namespace moldau::sim::requests {
namespace {

using protocol::ErrorCode;

/// The fact that a field reports, by "Parent.Field". The parent of the outermost fields is the API.
const std::map<std::string_view, std::string_view> reported_facts{
    {"BrokerRegistration.BrokerEpoch", "broker_epoch"},
    {"ConsumerGroupHeartbeat.MemberEpoch", "generation"},
    {"ConsumerGroupHeartbeat.MemberId", "member"},
    {"CurrentLeader.LeaderEpoch", "leader_epoch"},
    {"EndTxn.ProducerEpoch", "producer_epoch"},
    {"EndTxn.ProducerId", "producer_id"},
    {"Fetch.SessionId", "session"},
    {"InitProducerId.ProducerEpoch", "producer_epoch"},
    {"InitProducerId.ProducerId", "producer_id"},
    {"JoinGroup.GenerationId", "generation"},
    {"JoinGroup.MemberId", "member"},
    {"Metadata.ClusterId", "cluster_id"},
    {"PartitionResponses.BaseOffset", "offset"},
    {"Partitions.HighWatermark", "offset"},
    {"Partitions.LeaderEpoch", "leader_epoch"},
    {"Partitions.PartitionEpoch", "partition_epoch"},
    {"SnapshotId.EndOffset", "snapshot_end"},
    {"SnapshotId.Epoch", "snapshot_epoch"},
    {"StreamsGroupHeartbeat.MemberEpoch", "generation"},
    {"StreamsGroupHeartbeat.MemberId", "member"},
    {"Topics.TopicId", "topic_id"},
};

struct MessageReader {
    protocol::Reader in;
    std::string_view api;
    std::int16_t version;
    bool is_flexible;
    Subject subject;
    Facts& facts;
    ErrorCode first_error = ErrorCode::none;
    ErrorCode last_error = ErrorCode::none;

    void read_structure(const Fields& fields, std::string_view name) {
        for (const Field& field : fields)
            if (field.tag < 0 && field.versions.contains(version)) read_field(field, name);
        for (std::uint32_t left = is_flexible ? in.tag_count() : 0; left > 0 && in.ok(); --left) {
            const auto tag = in.begin_tag();
            const auto field = std::ranges::find(fields, static_cast<int>(tag.number), &Field::tag);
            if (field == fields.end()) return in.fail("a tag is unknown");
            read_field(*field, name);
            in.end_tag(tag);
        }
    }

    void read_field(const Field& field, std::string_view parent) {
        std::size_t count = 1;
        if (field.is_array) {
            count = length(field, in.array_count(is_flexible, 1, 1));
        } else if (field.wire == Wire::structure && field.nullable.contains(version)) {
            count = in.integer<std::int8_t>() > 0 ? 1 : 0;
        }
        for (; count > 0 && in.ok(); --count)
            field.wire == Wire::structure ? read_structure(*field.fields, field.name)
                                          : learn(field, parent, read_value(field));
    }

    std::size_t length(const Field& field, protocol::Reader::Length read) {
        if (read.null && !field.nullable.contains(version)) in.fail("a field is null that must not be");
        return read.value;
    }

    std::string read_value(const Field& field) {
        if (field.wire == Wire::uuid) return in.uuid().to_string();
        if (field.wire != Wire::integer) {
            const auto size = field.wire == Wire::text ? in.text_length(is_flexible) : in.bytes_length(is_flexible);
            return std::string(text_of(in.bytes(length(field, size))));
        }
        if (field.size_bytes == 8) return std::to_string(in.integer<std::int64_t>());
        if (field.size_bytes == 4) return std::to_string(in.integer<std::int32_t>());
        return std::to_string(field.size_bytes == 2 ? in.integer<std::int16_t>() : in.integer<std::uint8_t>());
    }

    void learn(const Field& field, std::string_view parent, const std::string& value) {
        if (field.type == "ErrorCode") last_error = static_cast<ErrorCode>(std::stoi(value));
        if (first_error == ErrorCode::none) first_error = last_error;
        if (field.type == "PartitionIndex") subject["partition"] = value;
        if (field.name == "Name" || field.name == "Topic" || field.name == "TopicName") subject["topic"] = value;
        if (field.name == "TopicId" && api != "Metadata") {
            if (const std::string topic = facts.topic_of(value); !topic.empty()) subject["topic"] = topic;
            return;
        }
        if (value == "-1" || (last_error != ErrorCode::none && last_error != ErrorCode::member_id_required)) return;
        if (api == "ListOffsets" || api == "OffsetForLeaderEpoch") return;  // they report past epochs
        const auto fact = reported_facts.find(std::string(parent).append(".").append(field.name));
        if (fact != reported_facts.end()) facts.set(fact->second, subject, value);
        if (field.name == "BaseOffset")
            facts.set("sequence", subject,
                      std::to_string(std::stoi(facts.get("sequence", subject)) + records_per_batch));
    }
};

}  // namespace

Result<ErrorCode> read_response(ByteView body, const protocol::ApiInfo& api, std::int16_t version,
                                const Subject& subject, Facts& facts) {
    const std::string name = fmt::format("{}Response", api.name);
    const Message& message = messages.at(name);
    MessageReader reader{protocol::Reader(body), api.name, version, message.flexible.contains(version), subject, facts};
    reader.read_structure(*message.fields, api.name);
    MOLDAU_CHECK(reader.in.finish(name));
    return reader.first_error;
}

}  // namespace moldau::sim::requests
