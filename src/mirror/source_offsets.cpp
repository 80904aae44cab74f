#include "source_offsets.h"

#include <moldau/base/assert.h>
#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/protocol/messages/offset_for_leader_epoch.h>

namespace moldau::mirror {

using runtime::Task;

namespace {

SourceOffsets without_answers(const EpochQuestions& questions) {
    SourceOffsets offsets;
    for (const auto& [name, question] : questions) offsets.try_emplace(offsets.end(), name);
    return offsets;
}

void note_offset(SourceOffsets& offsets, const TopicPartition& name, const SourceOffset& offset) {
    if (const auto asked = offsets.find(name); asked != offsets.end()) asked->second = offset;
}

void add_query(protocol::ListOffsetsRequest& request, const TopicPartition& name, LeaderEpoch current,
               Timestamp query) {
    if (request.topics.empty() || request.topics.back().name != name.topic)
        request.topics.emplace_back().name = protocol::Text::borrow(name.topic);
    request.topics.back().partitions.push_back({PartitionIndex(name.partition), current, query});
}

Task<Outcome<>> list_offsets_into(client::Session& source, protocol::ListOffsetsRequest& request,
                                  std::optional<NodeId> leader, SourceOffsets& offsets) {
    request.replica_id = no_node;
    request.timeout_ms = static_cast<std::int32_t>(source_timeout / std::chrono::milliseconds(1));
    MOLDAU_CO_TRY(answer, co_await source.call(request, {.node = leader}));
    for (const auto& topic : answer->topics)
        for (const auto& each : topic.partitions)
            note_offset(offsets, {topic.name.str(), each.partition_index.value()},
                        {each.error_code, each.leader_epoch, each.offset});
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<SourceOffsets>> ask_epoch_ends(client::Session& source, const EpochQuestions& questions,
                                            std::optional<NodeId> leader) {
    protocol::OffsetForLeaderEpochRequest request;
    request.replica_id = no_node;
    for (const auto& [name, question] : questions) {
        if (request.topics.empty() || request.topics.back().topic != name.topic)
            request.topics.emplace_back().topic = protocol::Text::borrow(name.topic);
        request.topics.back().partitions.push_back({PartitionIndex(name.partition), question.current, question.asked});
    }
    // Before version 3 only brokers may ask.
    MOLDAU_CO_TRY(answer, co_await source.call(request, {.node = leader, .min_version = 3}));
    SourceOffsets offsets = without_answers(questions);
    for (const auto& topic : answer->topics)
        for (const auto& each : topic.partitions)
            note_offset(offsets, {topic.topic.str(), each.partition.value()},
                        {each.error_code, each.leader_epoch, each.end_offset});
    co_return offsets;
}

Task<Outcome<SourceOffsets>> ask_log_bounds(client::Session& source, const EpochQuestions& questions, Timestamp query) {
    protocol::ListOffsetsRequest request;
    for (const auto& [name, question] : questions) add_query(request, name, question.current, query);
    SourceOffsets offsets = without_answers(questions);
    MOLDAU_CO_CHECK(co_await list_offsets_into(source, request, std::nullopt, offsets));
    co_return offsets;
}

Task<Outcome<SourceOffsets>> ask_leaders_for_offsets(client::Session& source,
                                                     std::map<TopicPartition, Timestamp> queries,
                                                     bool reads_committed) {
    std::map<NodeId, protocol::ListOffsetsRequest> requests;
    SourceOffsets offsets;
    for (const auto& [name, query] : queries) {
        offsets[name].error = protocol::ErrorCode::leader_not_available;
        if (const NodeId leader = source.leader_of(name.topic, name.partition); leader != no_node)
            add_query(requests[leader], name, no_leader_epoch, query);
    }
    for (auto& [leader, request] : requests) {
        request.isolation_level = reads_committed ? 1 : 0;
        MOLDAU_CO_CHECK(co_await list_offsets_into(source, request, leader, offsets));
    }
    co_return offsets;
}

Task<Outcome<std::map<std::string, std::vector<Offset>>>> ask_log_ends(client::Session& source,
                                                                       std::vector<std::string> topics) {
    std::map<NodeId, EpochQuestions> by_leader;
    std::map<std::string, std::vector<Offset>> ends;
    for (const std::string& name : topics) {
        MOLDAU_ASSERT(source.topic(name) != nullptr);
        const auto& partitions = source.topic(name)->partitions;
        ends[name].resize(partitions.size(), no_offset);
        for (const auto& [index, partition] : partitions)
            if (partition.leader != no_node && index >= 0 && std::cmp_less(index, partitions.size()))
                by_leader[partition.leader][{name, index}] = {partition.leader_epoch, partition.leader_epoch};
    }
    for (const auto& [leader, questions] : by_leader) {
        MOLDAU_CO_TRY(offsets, co_await ask_epoch_ends(source, questions, leader));
        for (const auto& [name, end] : offsets)
            if (end.error == protocol::ErrorCode::none)
                ends[name.topic][static_cast<std::size_t>(name.partition)] = end.offset;
    }
    co_return ends;
}

}  // namespace moldau::mirror
