#include "embedded_protocol.h"

#include <algorithm>
#include <set>

#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/consumer_protocol_assignment.h>
#include <moldau/protocol/records/consumer_protocol_subscription.h>
#include <moldau/protocol/writer.h>

#include "../record_codec.h"

namespace moldau::coordinator::consumer {
namespace {

/// Whoever joins writes these bytes, of which two may be a topic: a quarter of a million are read.
constexpr std::size_t max_array_bytes = 4 << 20;

/// Later versions begin with what the last known one has.
template <class Message>
std::optional<std::pair<Message, std::int16_t>> read(ByteView bytes) {
    protocol::Reader reader(bytes, max_array_bytes);
    const std::int16_t version = std::min(reader.integer<std::int16_t>(), Message::max_version);
    if (!reader.ok() || version < 0) return std::nullopt;
    Message message = Message::decode(reader, version);
    if (!reader.ok()) return std::nullopt;
    return std::pair(std::move(message), version);
}

}  // namespace

std::vector<std::string> sorted_names(const std::vector<protocol::Text>& names) {
    const std::set<std::string_view> sorted(names.begin(), names.end());
    return {sorted.begin(), sorted.end()};
}

std::optional<EmbeddedSubscription> read_subscription(ByteView bytes, const metadata::Image& image) {
    const auto said = read<protocol::ConsumerProtocolSubscription>(bytes);
    if (!said) return std::nullopt;
    const auto& [message, version] = *said;
    EmbeddedSubscription subscription{
        .version = version, .topics = sorted_names(message.topics), .rack_id = owned(message.rack_id)};
    subscription.owned.emplace();
    for (const auto& topic : message.owned_partitions)
        if (const metadata::TopicPtr known = image.find_topic(topic.topic.view()))
            subscription.owned->push_back({known->id, topic.partitions});
    return subscription;
}

std::optional<Assignment> read_assignment(ByteView bytes, const metadata::Image& image) {
    if (bytes.empty()) return Assignment();  // it has joined, and was not assigned anything yet
    const auto said = read<protocol::ConsumerProtocolAssignment>(bytes);
    if (!said) return std::nullopt;
    const auto& message = said->first;
    if (message.user_data && !message.user_data->empty()) return std::nullopt;
    Assignment assignment;
    for (const auto& topic : message.assigned_partitions) {
        const metadata::TopicPtr known = image.find_topic(topic.topic.view());
        if (known == nullptr || topic.partitions.empty()) continue;
        auto& assigned = assignment.emplace_back(known->id, topic.partitions);
        std::ranges::sort(assigned.partitions);
    }
    std::ranges::sort(assignment, {}, &AssignedTopic::topic_id);
    return assignment;
}

Assignment read_assigned_partitions(ByteView bytes, const metadata::Image& image) {
    Assignment assignment;
    if (const auto said = read<protocol::ConsumerProtocolAssignment>(bytes))
        for (const auto& topic : said->first.assigned_partitions)
            if (const metadata::TopicPtr known = image.find_topic(topic.topic.view()))
                assignment.push_back({known->id, topic.partitions});
    return assignment;
}

Bytes write_assignment(const Assignment& assignment, std::int16_t version, const metadata::Image& image) {
    protocol::ConsumerProtocolAssignment message;
    for (const AssignedTopic& assigned : assignment) {
        const metadata::TopicPtr topic = image.find_topic(assigned.topic_id);
        if (topic == nullptr) continue;
        auto& told = message.assigned_partitions.emplace_back();
        told.topic = protocol::Text(topic->name);
        told.partitions = assigned.partitions;
    }
    return encode_value(message, version);
}

}  // namespace moldau::coordinator::consumer
