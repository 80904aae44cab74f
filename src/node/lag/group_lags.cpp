#include <algorithm>
#include <map>

#include <moldau/config/config_def.h>
#include <moldau/node/group_lags.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::node {
namespace {

using coordinator::GroupStatus;
using runtime::Task;

constexpr runtime::Duration positions_timeout = std::chrono::seconds(2);
/// The records may be on a slow disk.
constexpr runtime::Duration longest_inspection = std::chrono::seconds(1);
constexpr runtime::Chore sorting_positions{"sorting the positions of groups", std::chrono::microseconds(2)};
constexpr runtime::Chore reading_positions{"inspecting the positions of groups", std::chrono::microseconds(100)};

struct Inspection {
    std::shared_ptr<replication::Partition> partition;
    Offset offset;
    PositionFinding* finding;
};

Result<std::optional<storage::UnreadRecord>> find_first_unread(replication::Partition& partition, Offset offset,
                                                               Timestamp now) {
    const storage::Log& log = partition.log();
    offset = std::max(offset, log.log_start());
    if (offset >= log.local_start()) return log.unread.find_first(offset, partition.high_watermark(), now);
    const std::shared_ptr<replication::RemoteLog> remote = partition.tiering.remote();
    const auto copy = remote ? remote->find_copy(offset) : std::nullopt;
    if (!copy) return fail(Errc::not_found, "the copy is not known yet");
    return log.unread.describe_remote(offset, *copy, now);
}

void inspect_partition(replication::Partition& partition, Offset offset, PositionFinding& finding) {
    if (!partition.is_open() || !partition.led_epoch()) return;
    const storage::Log& log = partition.log();
    const Timestamp now = partition.shard().clock().wall_time();
    const Offset end = partition.high_watermark();
    const auto unread = find_first_unread(partition, offset, now);
    if (!unread) return;
    finding.is_known = true;
    finding.records = std::max<std::int64_t>(end - std::max(offset, log.log_start()), 0);
    if (offset != no_offset && offset < log.log_start()) finding.log_start = log.log_start();
    if (offset > log.log_end()) finding.log_end = log.log_end();
    if (!*unread) return;
    const storage::UnreadRecord& record = **unread;
    finding.unread_offset = record.offset;
    finding.waiting_ms = now - record.arrival;
    finding.lag_ms = std::max(now - record.timestamp, finding.waiting_ms);
    finding.deleted_in_ms = record.deleted_in_ms.value_or(-1);
    finding.segment_end = record.segment_end;
    // A reader that has passed the transaction does not wait for it.
    const Offset stable_end = log.last_stable_offset(end);
    if (offset > stable_end || record.offset < stable_end) return;
    for (const auto& [id, producer] : log.producers().producers_in_transaction())
        if (producer.current_txn_first_offset == stable_end) finding.blocking_producer = id;
}

/// Sets the parts of the findings that come from the members' connections.
Task<void> inspect_readers(Node& node, runtime::Shard& home, std::span<const Position> positions,
                           std::span<PositionFinding> findings) {
    struct Reading {
        std::uint64_t fetched_partitions = 0;
        bool reads_committed = false;
        runtime::TimePoint requested_at{};
        /// Different users may share an address and a client id. One must not learn of another's quota.
        std::map<std::string_view, bool> is_throttled_by_user{};
    };
    using Key = std::tuple<std::string_view, std::string_view, TopicId>;
    const auto key_of = [](const Position& each) {
        return Key(each.host.view(), each.client_id.view(), each.topic_id);
    };
    std::map<Key, Reading> readings;
    for (std::size_t i = 0; i < positions.size(); ++i) {
        if (findings[i].unread_offset != no_offset && !positions[i].host.empty()) readings[key_of(positions[i])];
        if (home.charge(sorting_positions)) co_await runtime::next_slice(home);
    }
    if (readings.empty()) co_return;
    const std::vector<net::ConnectionReport> connections = co_await node.describe_clients(home);
    for (const net::ConnectionReport& connection : connections) {
        for (const auto& [topic, use] : connection.activity.topics()) {
            const auto found = readings.find(Key(connection.host, connection.activity.client_id(), topic));
            if (found == readings.end() || !use.is_read) continue;
            found->second.fetched_partitions |= use.fetched_partitions;
            found->second.requested_at = std::max(found->second.requested_at, connection.activity.requested_at());
            found->second.reads_committed |= use.reads_committed;
            found->second.is_throttled_by_user[connection.principal] |= connection.is_throttled;
        }
        if (home.charge(sorting_positions, 1 + connection.activity.topics().size())) co_await runtime::next_slice(home);
    }
    for (std::size_t i = 0; i < positions.size(); ++i) {
        const auto found = readings.find(key_of(positions[i]));
        if (found == readings.end() || found->second.is_throttled_by_user.empty()) continue;
        findings[i].is_throttled =
            std::ranges::all_of(found->second.is_throttled_by_user, [](const auto& each) { return each.second; });
        findings[i].silent_ms = (home.now() - found->second.requested_at) / std::chrono::milliseconds(1);
        if (!found->second.reads_committed) findings[i].blocking_producer = no_producer_id;
        findings[i].was_fetched =
            (found->second.fetched_partitions & net::TopicUse::bit_of(positions[i].partition_index)) != 0;
    }
}

/// The positions at one leader, and the places of their findings.
struct LeaderQuestion {
    protocol::DescribePositionsRequest request;
    std::vector<std::size_t> places;
};

Task<bool> ask_leader(Node& node, runtime::Shard& home, NodeId leader, const LeaderQuestion& question,
                      std::span<PositionFinding> findings) {
    std::vector<PositionFinding> found;
    if (leader == node.options().id) {
        found = co_await inspect_positions(node, home, question.request.positions);
    } else {
        auto reply = co_await node.links(home).call(leader, question.request, home.now() + positions_timeout);
        if (reply) found = std::move(reply->message.findings);
    }
    if (found.size() != question.places.size()) co_return false;
    for (std::size_t i = 0; i < found.size(); ++i) findings[question.places[i]] = found[i];
    co_return true;
}

}  // namespace

Task<std::vector<PositionFinding>> inspect_positions(Node& node, runtime::Shard& home,
                                                     std::span<const Position> positions) {
    std::vector<PositionFinding> findings(positions.size());
    std::vector<Inspection> inspections;
    for (std::size_t i = 0; i < positions.size(); ++i) {
        const Position& position = positions[i];
        if (const auto* open = node.view(home).partitions.find(std::pair(position.topic_id, position.partition_index)))
            inspections.push_back({*open, position.offset, &findings[i]});
        if (home.charge(sorting_positions)) co_await runtime::next_slice(home);
    }
    co_await runtime::by_shard(
        home, reading_positions, std::move(inspections),
        [](const Inspection& each) -> runtime::Shard& { return each.partition->shard(); },
        [deadline = home.now() + longest_inspection](const std::vector<Inspection>& slice) {
            for (const Inspection& each : slice)
                if (each.partition->shard().now() < deadline)
                    inspect_partition(*each.partition, each.offset, *each.finding);
        });
    co_await inspect_readers(node, home, positions, findings);
    co_return findings;
}

Task<std::vector<GroupLag>> inspect_groups(Node& node, runtime::Shard& home, std::vector<const GroupStatus*> groups) {
    const std::shared_ptr<const metadata::Image> image = node.view(home).image;
    std::map<NodeId, LeaderQuestion> questions;
    std::size_t count = 0;
    for (const GroupStatus* group : groups) {
        for (const auto* positions : {&group->offsets, &group->uncommitted}) {
            for (const GroupStatus::Committed& each : *positions) {
                const std::size_t place = count++;
                if (home.charge(sorting_positions)) co_await runtime::next_slice(home);
                const metadata::TopicPtr topic = image->find_topic(std::string_view(each.topic));
                const metadata::Partition* partition = topic ? topic->partitions.find(each.partition) : nullptr;
                if (partition == nullptr || partition->leader == no_node) continue;
                LeaderQuestion& question = questions[partition->leader];
                question.places.push_back(place);
                Position& position = question.request.positions.emplace_back();
                position.topic_id = topic->id;
                position.partition_index = each.partition;
                position.offset = each.offset;
                if (each.reader < 0) continue;
                const coordinator::GroupClient& reader = group->readers[static_cast<std::size_t>(each.reader)];
                position.client_id = protocol::Text::borrow(reader.id);
                position.host = protocol::Text::borrow(reader.host);
            }
        }
    }
    std::vector<PositionFinding> findings(count);
    std::vector<Task<bool>> calls;
    calls.reserve(questions.size());
    for (const auto& [leader, question] : questions)
        calls.push_back(ask_leader(node, home, leader, question, findings));
    co_await runtime::all(home, std::move(calls));

    const std::int64_t stall_ms = metadata::parse_integer(node.config(*image).broker_value(group_stall_key).value());
    std::vector<GroupLag> lags;
    std::span<const PositionFinding> rest = findings;
    for (const GroupStatus* group : groups) {
        const std::size_t size = group->offsets.size() + group->uncommitted.size();
        lags.push_back(explain_lag(*group, rest.first(size), home.clock().wall_time(), stall_ms));
        rest = rest.subspan(size);
        if (home.charge(sorting_positions, 1 + size)) co_await runtime::next_slice(home);
    }
    co_return lags;
}

}  // namespace moldau::node
