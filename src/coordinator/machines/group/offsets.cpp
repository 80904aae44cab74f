#include "offsets.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/utc.h>
#include <moldau/protocol/redrive_group.h>

#include "records.h"
#include "utf16.h"

namespace moldau::coordinator::offsets {
namespace {

using protocol::ErrorCode;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;
using protocol::Text;
using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;
using OffsetFetchGroup = protocol::OffsetFetchRequest::OffsetFetchRequestGroup;

/// Old clients say how long an offset is kept; −1: as the broker says.
constexpr std::int64_t default_retention = -1;
constexpr std::int64_t minute_ms = 60'000;

Timestamp expiry(const OffsetCommitRequest& request, Timestamp now) {
    if (request.retention_time_ms == default_retention) return no_timestamp;
    // Who asks for more than there is asks for ever.
    const std::int64_t most = std::numeric_limits<std::int64_t>::max() - now.value();
    return now + std::min(request.retention_time_ms, most);
}

Timestamp expiry(const TxnOffsetCommitRequest& /*request*/, Timestamp /*now*/) {
    return no_timestamp;
}

CommittedOffset to_store(const Turn& turn, const auto& request, const TopicId& topic, const auto& partition) {
    const Timestamp now = turn.context.wall_time;
    return {.offset = partition.committed_offset,
            .leader_epoch = partition.committed_leader_epoch,
            .metadata = partition.committed_metadata ? partition.committed_metadata->str() : std::string(),
            .committed_at = now,
            .expires_at = expiry(request, now),
            .topic_id = topic};
}

auto& response_topic(const auto& topic, auto& response) {
    auto& told = response.topics.emplace_back();
    told.name = topic.name.owned();
    told.topic_id = topic.topic_id;
    told.partitions.reserve(topic.partitions.size());
    return told;
}

void tell(protocol::offset_fetch_response::OffsetFetchResponseTopics& into, PartitionIndex index,
          const CommittedOffset* committed) {
    auto& told = into.partitions.emplace_back();
    told.partition_index = index;
    told.committed_offset = committed == nullptr ? no_offset : committed->offset;
    told.committed_leader_epoch = committed == nullptr ? no_leader_epoch : committed->leader_epoch;
    told.metadata = committed == nullptr ? Text() : Text(committed->metadata);
}

/// It was committed of another topic that had the same name.
bool is_of_another(const CommittedOffset& committed, const TopicId& asked) {
    return committed.topic_id != TopicId() && asked != TopicId() && committed.topic_id != asked;
}

const OffsetsOfTopic* find_topic(const Group* group, std::string_view topic) {
    if (group == nullptr) return nullptr;
    return find_value(group->offsets, topic);
}

const CommittedOffset* find_offset(const OffsetsOfTopic* offsets, PartitionIndex index) {
    return offsets == nullptr ? nullptr : find_value(*offsets, index);
}

/// Calls `begin(topic, id)` for each topic that is asked for, and for each of its partitions `each(index, offset)`,
/// null where none is committed.
template <class Begin, class Each>
void for_each_asked(const Group* group, const OffsetFetchGroup& request, Begin begin, Each each) {
    if (request.topics) {
        for (const auto& topic : *request.topics) {
            begin(topic.name, topic.topic_id);
            const OffsetsOfTopic* committed = find_topic(group, topic.name);
            for (const PartitionIndex index : topic.partition_indexes) {
                const CommittedOffset* offset = find_offset(committed, index);
                if (offset != nullptr && is_of_another(*offset, topic.topic_id)) offset = nullptr;
                each(index, offset);
            }
        }
    } else if (group != nullptr) {
        for (const auto& [topic, committed] : group->offsets) {
            // Topics that had the name one after the other are told apart by their ids.
            const TopicId* told = nullptr;
            for (const auto& [index, offset] : committed) {
                if (told == nullptr || *told != offset.topic_id) begin(Text::borrow(topic), offset.topic_id);
                told = &offset.topic_id;
                each(index, &offset);
            }
        }
    }
}

/// What the answer takes in memory.
std::size_t answer_bytes(const Group* group, const OffsetFetchGroup& request) {
    using namespace protocol::offset_fetch_response;
    std::size_t bytes = sizeof(OffsetsOfGroup);
    for_each_asked(
        group, request,
        [&](const Text& topic, const TopicId&) { bytes += sizeof(OffsetFetchResponseTopics) + topic.size(); },
        [&](PartitionIndex, const CommittedOffset* offset) {
            bytes += sizeof(OffsetFetchResponsePartitions) + (offset == nullptr ? 0 : offset->metadata.size());
        });
    return bytes;
}

bool has_expired(const Turn& turn, const Group& group, const CommittedOffset& offset) {
    const std::optional<Timestamp> from = group.kind().retained_from(offset);
    if (!from || group.id.ends_with(protocol::redrive_group_suffix)) return false;
    if (offset.expires_at != no_timestamp) return turn.context.wall_time >= offset.expires_at;
    return turn.context.wall_time - *from >= turn.options.offsets_retention_ms;
}

/// Requires: it has expired.
std::string reason_of_expiry(const Turn& turn, const Group& group, const CommittedOffset& offset) {
    if (offset.expires_at != no_timestamp)
        return fmt::format("the client asked to keep them until {}", utc(offset.expires_at));
    const Timestamp from = *group.kind().retained_from(offset);
    return fmt::format("offsets.retention.minutes={} have passed since {} at {}",
                       turn.options.offsets_retention_ms / minute_ms,
                       from == offset.committed_at ? "the last commit" : "the last member left", utc(from));
}

template <class Topic>
struct Accepted {
    const Topic* topic;
    const decltype(Topic::partitions)::value_type* partition;
};

/// More do not fit into a batch of a usual size. All of them are written, also those that others supersede, as Apache
/// Kafka does.
constexpr std::size_t most_offsets_as_asked = 10'000;

template <class Topic>
void keep_last_of_each(std::vector<Accepted<Topic>>& accepted) {
    std::set<std::pair<std::string_view, PartitionIndex>> seen;
    std::vector<Accepted<Topic>> kept;
    for (const Accepted<Topic>& each : std::views::reverse(accepted))
        if (seen.emplace(each.topic->name.view(), each.partition->partition_index).second) kept.push_back(each);
    std::ranges::reverse(kept);
    accepted = std::move(kept);
}

}  // namespace

template <class Request>
Request::Response refuse_commit(const Request& request, ErrorCode error) {
    typename Request::Response response;
    for (const auto& topic : request.topics) {
        auto& told = response_topic(topic, response);
        for (const auto& partition : topic.partitions) told.partitions.push_back({partition.partition_index, error});
    }
    return response;
}

template <class Request>
Request::Response commit(Turn& turn, const Group& group, const Request& request) {
    typename Request::Response response;
    const auto limit = static_cast<std::size_t>(turn.options.max_offset_metadata_bytes);
    std::vector<Accepted<typename decltype(Request::topics)::value_type>> accepted;
    for (const auto& topic : request.topics) {
        auto& told = response_topic(topic, response);
        if (accepted.empty()) accepted.reserve(topic.partitions.size());
        for (const auto& partition : topic.partitions) {
            const bool fits = !partition.committed_metadata || utf16_length(*partition.committed_metadata) <= limit;
            told.partitions.push_back(
                {partition.partition_index, fits ? ErrorCode::none : ErrorCode::offset_metadata_too_large});
            if (fits) accepted.push_back({&topic, &partition});
        }
    }
    if (accepted.size() > most_offsets_as_asked) keep_last_of_each(accepted);
    if (turn.out.records.empty()) turn.out.records.reserve(accepted.size());
    for (const auto& [topic, partition] : accepted)
        turn.out.records.push_back(write_offset_commit(group.id, topic->name, partition->partition_index,
                                                       to_store(turn, request, topic->topic_id, *partition)));
    return response;
}

template OffsetCommitResponse refuse_commit(const OffsetCommitRequest&, ErrorCode);
template TxnOffsetCommitResponse refuse_commit(const TxnOffsetCommitRequest&, ErrorCode);
template OffsetCommitResponse commit(Turn&, const Group&, const OffsetCommitRequest&);
template TxnOffsetCommitResponse commit(Turn&, const Group&, const TxnOffsetCommitRequest&);

OffsetsOfGroup fetch(const Group* group, const FetchOffsets& request) {
    OffsetsOfGroup response;
    response.group_id = request.group.group_id.owned();
    if (answer_bytes(group, request.group) > request.room_bytes) {
        response.error_code = ErrorCode::invalid_request;
        return response;
    }
    for_each_asked(
        group, request.group,
        [&](const Text& topic, const TopicId& id) {
            auto& told = response.topics.emplace_back();
            told.name = topic.owned();
            told.topic_id = id;
        },
        [&](PartitionIndex index, const CommittedOffset* offset) {
            auto& topic = response.topics.back();
            const bool is_unstable =
                request.require_stable && group != nullptr && group->is_pending(topic.name.view(), index);
            tell(topic, index, is_unstable ? nullptr : offset);
            if (is_unstable) topic.partitions.back().error_code = ErrorCode::unstable_offset_commit;
        });
    return response;
}

namespace {

void erase(OffsetsByTopic& offsets, std::string_view topic, PartitionIndex partition) {
    const auto found = offsets.find(topic);
    if (found == offsets.end()) return;
    found->second.erase(partition);
    if (found->second.empty()) offsets.erase(found);
}

}  // namespace

void forget(Group& group, std::string_view topic, PartitionIndex partition) {
    erase(group.offsets, topic, partition);
    for (auto& [producer, offsets] : group.pending) erase(offsets, topic, partition);
    std::erase_if(group.pending, [](const auto& transaction) { return transaction.second.empty(); });
}

void end_transaction(Group& group, ProducerId producer, bool commit) {
    auto ended = group.pending.extract(producer);
    if (ended.empty() || !commit) return;
    for (auto& [topic, offsets] : ended.mapped()) {
        OffsetsOfTopic& committed = group.offsets[topic];
        for (auto& [partition, offset] : offsets) {
            const auto [place, is_new] = committed.try_emplace(partition);
            if (is_new || offset.recorded_at > place->second.recorded_at)
                replace_offset(place->second, std::move(offset));
        }
    }
}

protocol::OffsetDeleteResponse remove(Turn& turn, const Group& group, const protocol::OffsetDeleteRequest& request) {
    protocol::OffsetDeleteResponse response;
    for (const auto& topic : request.topics) {
        auto& told = response.topics.emplace_back();
        told.name = topic.name.owned();
        const bool is_consumed = group.kind().is_subscribed_to(topic.name);
        const OffsetsOfTopic* committed = find_topic(&group, topic.name);
        for (const auto& partition : topic.partitions) {
            told.partitions.push_back(
                {partition.partition_index, is_consumed ? ErrorCode::group_subscribed_to_topic : ErrorCode::none});
            if (!is_consumed && committed != nullptr && committed->contains(partition.partition_index))
                turn.out.records.push_back(offset_tombstone(group.id, topic.name, partition.partition_index));
        }
    }
    return response;
}

void remove_all(Turn& turn, const Group& group) {
    const auto remove = [&](const OffsetsByTopic& offsets) {
        for (const auto& [topic, partitions] : offsets)
            for (const auto& [index, offset] : partitions)
                turn.out.records.push_back(offset_tombstone(group.id, topic, index));
    };
    remove(group.offsets);
    for (const auto& [producer, offsets] : group.pending) remove(offsets);
}

void remove_topics(Turn& turn, const Group& group, const std::vector<ForgetTopics::Topic>& topics) {
    for (const auto& [name, id] : topics) {
        const OffsetsOfTopic* committed = find_topic(&group, name);
        if (committed == nullptr) continue;
        for (const auto& [index, offset] : *committed)
            if (!is_of_another(offset, id)) turn.out.records.push_back(offset_tombstone(group.id, name, index));
    }
}

void expire(Turn& turn, const Group& group) {
    const std::size_t records_before = turn.out.records.size();
    const CommittedOffset* expired = nullptr;
    bool nothing_left = group.pending.empty();
    for (const auto& [topic, committed] : group.offsets) {
        const bool is_consumed = group.kind().is_subscribed_to(topic);
        for (const auto& [index, offset] : committed) {
            if (!is_consumed && has_expired(turn, group, offset) && !group.is_pending(topic, index)) {
                turn.out.records.push_back(offset_tombstone(group.id, topic, index));
                if (expired == nullptr || offset.committed_at > expired->committed_at) expired = &offset;
            } else {
                nothing_left = false;
            }
        }
    }
    const std::size_t count = turn.out.records.size() - records_before;
    const bool is_over = nothing_left && group.kind().is_empty() && group.kind().expires();
    if (is_over) group.kind().remove(turn, group);
    if (expired != nullptr) {
        turn.out.note("group {}{}, {} in all: {}", group.id,
                      is_over ? " is deleted with its committed offsets" : ": expired offsets are deleted", count,
                      reason_of_expiry(turn, group, *expired));
    } else if (is_over) {
        turn.out.note("group {} is deleted: it has neither members nor committed offsets", group.id);
    }
}

}  // namespace moldau::coordinator::offsets
