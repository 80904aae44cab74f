#include "consume/share_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/protocol/messages/share_group_heartbeat.h>

namespace moldau::cli {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

constexpr std::int32_t share_wait_ms = 400;  // at all leaders together
constexpr std::int32_t share_fetch_records = 500;
constexpr std::int32_t share_fetch_bytes = 8 << 20;
constexpr std::int32_t final_epoch = -1;
constexpr std::int8_t accept_type = 1;
constexpr std::int8_t record_limit_mode = 1;
constexpr runtime::Duration share_retry_pause = std::chrono::milliseconds(100);
/// Far below the 30 s for which records are locked by default.
constexpr runtime::Duration quick_print_time = std::chrono::seconds(1);
/// How long the command waits for a broker that hangs once it is stopped.
constexpr runtime::Duration share_stop_timeout = std::chrono::seconds(10);

std::int32_t epoch_after(std::int32_t epoch) {
    return epoch == INT32_MAX ? 1 : epoch + 1;
}

}  // namespace

ShareReader::ShareReader(Session& session, const Consume& asked, Printer& printer, Outage::Notify notify)
    : session_(session),
      shard_(session.shard()),
      asked_(asked),
      printer_(printer),
      notify_(std::move(notify)),
      coordinators_(session, CoordinatorKind::group, notify_),
      member_id_(shard_.random().uuid().to_string()),
      stopping_(shard_) {}

Task<Outcome<>> ShareReader::run() {
    const Outcome<> done = co_await read();
    coordinators_.outage().end();
    co_await leave();
    co_return done;
}

void ShareReader::stop() {
    if (std::exchange(is_stopping_, true)) return;
    coordinators_.set_patience({});
    stop_timer_ = shard_.timers().add(runtime::after(shard_.now(), share_stop_timeout), [this] { session_.close(); });
    stopping_.notify_all();
}

Task<Outcome<>> ShareReader::read() {
    bool had_records = false;
    while (!is_over()) {
        Outcome<> outcome;
        if (shard_.now() >= next_heartbeat_) outcome = co_await heartbeat();
        if (outcome && needs_leaders_) outcome = co_await find_leaders();
        // While one leader has records, a wait at the others would only delay it.
        const auto count = std::max<std::int32_t>(static_cast<std::int32_t>(leaders_.size()), 1);
        const std::int32_t max_wait_ms = std::exchange(had_records, false) ? 0 : std::max(share_wait_ms / count, 10);
        for (auto& [node, leader] : leaders_) {
            if (is_over() || (!outcome && !outcome.error().retriable)) break;
            coordinators_.outage().begin();
            const Outcome<bool> fetched = co_await fetch(node, leader, max_wait_ms);
            if (fetched) {
                coordinators_.outage().succeeded();
                had_records |= *fetched;
                continue;
            }
            coordinators_.outage().failed(fetched.error().message);
            leader.epoch = 0;
            needs_leaders_ = true;
            outcome = std::unexpected(fetched.error());
        }
        if (!outcome && !outcome.error().retriable) co_return outcome;
        if (!is_over() && !had_records && (!outcome || leaders_.empty()))
            co_await stopping_.wait(runtime::after(shard_.now(), share_retry_pause));
    }
    co_return Outcome<>();
}

Task<Outcome<>> ShareReader::heartbeat() {
    protocol::ShareGroupHeartbeatRequest request{.group_id = Text::borrow(asked_.share_group),
                                                 .member_id = Text::borrow(member_id_),
                                                 .member_epoch = member_epoch_};
    if (member_epoch_ == 0) request.subscribed_topic_names = std::vector{Text::borrow(asked_.topic)};
    const auto error_of = [](const protocol::ShareGroupHeartbeatResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(asked_.share_group, request, error_of));
    const ErrorCode error = answer->error_code;
    if (member_epoch_ != 0 && (error == ErrorCode::unknown_member_id || error == ErrorCode::fenced_member_epoch ||
                               error == ErrorCode::group_id_not_found)) {
        member_epoch_ = 0;
        co_return Outcome<>();
    }
    const std::string name = fmt::format("share group '{}'", asked_.share_group);
    if (error == ErrorCode::group_id_not_found)
        co_return std::unexpected(failure_of(error, name, Text("a group of another type has this name")));
    if (error != ErrorCode::none) co_return std::unexpected(failure_of(error, name, answer->error_message));
    member_epoch_ = answer->member_epoch;
    next_heartbeat_ = runtime::after(shard_.now(), runtime::duration_of_ms(answer->heartbeat_interval_ms));
    if (!answer->assignment) co_return Outcome<>();
    assigned_.clear();
    for (const auto& topic : answer->assignment->topic_partitions) {
        if (std::exchange(topic_id_, topic.topic_id) != topic.topic_id) leaders_.clear();
        for (const PartitionIndex index : topic.partitions) assigned_.insert(index.value());
    }
    needs_leaders_ = true;
    co_return Outcome<>();
}

Task<Outcome<>> ShareReader::find_leaders() {
    std::vector<std::string> topics{asked_.topic};
    CLI_CO_CHECK(co_await session_.refresh(std::move(topics)));
    needs_leaders_ = false;
    std::map<NodeId, Leader> leaders;
    for (const std::int32_t index : assigned_) {
        const NodeId node = session_.leader_of(asked_.topic, index);
        if (node == no_node) {
            needs_leaders_ = true;
        } else {
            leaders[node].partitions.insert(index);
        }
    }
    for (auto& [node, leader] : leaders)
        if (const auto before = leaders_.find(node);
            before != leaders_.end() && before->second.partitions == leader.partitions)
            leader.epoch = before->second.epoch;
    leaders_ = std::move(leaders);
    co_return Outcome<>();
}

Task<Outcome<bool>> ShareReader::fetch(NodeId node, Leader& leader, std::int32_t max_wait_ms) {
    const std::int64_t wanted = asked_.max_count ? *asked_.max_count - printer_.count() : INT64_MAX;
    const auto max_records = static_cast<std::int32_t>(std::min<std::int64_t>(wanted, window_));
    // With --max-count it takes no more than it prints, because each delivery counts towards the limit.
    const bool is_exact = asked_.max_count || window_ < share_fetch_records;
    protocol::ShareFetchRequest request{.group_id = Text::borrow(asked_.share_group),
                                        .member_id = Text::borrow(member_id_),
                                        .share_session_epoch = leader.epoch,
                                        .max_wait_ms = max_wait_ms,
                                        .min_bytes = 1,
                                        .max_bytes = share_fetch_bytes,
                                        .max_records = max_records,
                                        .batch_size = max_records,
                                        .share_acquire_mode = is_exact ? record_limit_mode : std::int8_t{0}};
    if (leader.epoch == 0) {
        request.topics.push_back({topic_id_});
        for (const std::int32_t index : leader.partitions)
            request.topics.back().partitions.push_back({PartitionIndex(index)});
    }
    CLI_CO_TRY(answer,
               co_await session_.ask(request, fmt::format("the share session at broker {}", node), {.node = node}));
    leader.epoch = epoch_after(leader.epoch);

    const runtime::TimePoint acquired_at = shard_.now();
    Outcome<> outcome;
    protocol::ShareAcknowledgeRequest accepts;
    auto& accepted = accepts.topics.emplace_back(topic_id_).partitions;
    for (const auto& topic : answer->responses) {
        for (const auto& partition : topic.partitions) {
            const std::int32_t index = partition.partition_index.value();
            if (partition.error_code != ErrorCode::none && outcome)
                outcome =
                    std::unexpected(failure_of(partition.error_code, to_text(TopicPartition{asked_.topic, index})));
            const auto& ranges = partition.acquired_records;
            if (ranges.empty() || (!outcome && !outcome.error().retriable)) continue;
            const FetchedPartition part{index, ranges.front().first_offset, partition.records.view(), {}};
            const auto end = co_await printer_.print_part(part, [&ranges](Offset offset) {
                const auto range =
                    std::ranges::lower_bound(ranges, offset, {}, [](const auto& each) { return each.last_offset; });
                return range != ranges.end() && range->first_offset <= offset;
            });
            if (!end) {
                outcome = std::unexpected(end.error());
                continue;
            }
            accepted.push_back({partition.partition_index});
            for (const auto& range : ranges)
                if (range.first_offset < *end)
                    accepted.back().acknowledgement_batches.push_back(
                        {range.first_offset, std::min(range.last_offset, *end - 1), {accept_type}});
        }
    }
    const bool has_records = !accepted.empty();
    if (has_records) {
        window_ = shard_.now() - acquired_at < quick_print_time ? std::min(window_ * 2, share_fetch_records) : 1;
        if (const Outcome<> stored = co_await acknowledge(node, leader, std::move(accepts)); !stored) {
            notify_(
                fmt::format("the last records that were printed may be delivered again: {}", stored.error().message));
            leader.epoch = 0;
        }
    }
    if (!outcome) co_return std::unexpected(outcome.error());
    co_return has_records;
}

Task<Outcome<>> ShareReader::acknowledge(NodeId node, Leader& leader, protocol::ShareAcknowledgeRequest request) {
    request.group_id = Text::borrow(asked_.share_group);
    request.member_id = Text::borrow(member_id_);
    request.share_session_epoch = std::exchange(leader.epoch, epoch_after(leader.epoch));
    CLI_CO_TRY(answer,
               co_await session_.ask(request, fmt::format("the share session at broker {}", node), {.node = node}));
    for (const auto& topic : answer->responses)
        for (const auto& partition : topic.partitions)
            CLI_CO_CHECK(check_error(partition.error_code,
                                     to_text(TopicPartition{asked_.topic, partition.partition_index.value()}),
                                     partition.error_message));
    co_return Outcome<>();
}

// Failures do not matter here: a broker closes the session with its connection, and removes a silent member.
Task<void> ShareReader::leave() {
    stop();
    for (auto& [node, leader] : leaders_) {
        if (std::exchange(leader.epoch, final_epoch) == 0) continue;
        [[maybe_unused]] const Outcome<> closed = co_await acknowledge(node, leader, {});
    }
    if (std::exchange(member_epoch_, final_epoch) == 0) co_return;
    [[maybe_unused]] const Outcome<> left = co_await heartbeat();
}

}  // namespace moldau::cli
