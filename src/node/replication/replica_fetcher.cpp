#include "replica_fetcher.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/messages/list_offsets.h>

namespace moldau::node {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using replication::Partition;
using runtime::Task;

/// How long a fetch waits for the syncs that the last one has caused. Slower ones are left out.
constexpr runtime::Duration sync_timeout = 10ms;
/// For which a directory that has missed that timeout is not awaited.
constexpr runtime::Duration late_time = 2s;
/// While partitions are left out, the next fetch must not be far.
constexpr runtime::Duration wait_beside_syncs = 5ms;
/// Partitions that come to this fetcher wait for the fetch that is under way.
constexpr runtime::Duration longest_wait = 100ms;
/// Half of the silence after which a leader without a controller stops serving.
constexpr runtime::Duration longest_idle_wait = 1500ms;
/// Without any wait an idle follower would spin.
constexpr runtime::Duration shortest_fetch_wait = 1ms;
constexpr runtime::Duration connection_interval = 50ms;
/// Answers that did not come in time are asked for again in smaller pieces: the network may be slow.
constexpr std::int32_t least_response_bytes = 64 << 10;
/// Stays below net::ClientOptions::max_answer_bytes, above which a response ends the connection.
constexpr std::int32_t largest_response_bytes = 100 << 20;
/// The leader or this node learns of an election in a moment.
constexpr runtime::Duration election_interval = 10ms;
/// A leader that opens thousands of partitions needs seconds. Retries then slow down to so many election intervals.
constexpr int max_election_intervals = 20;
constexpr runtime::Duration longest_throttle_time = 1s;
constexpr std::int16_t first_version_with_replica_state = 15;
constexpr runtime::Chore appending_fetched{"appending fetched records", 10us};

std::string name_of(Partition& partition) {
    const storage::TopicPartition& name = partition.log().name();
    return fmt::format("{}-{}", name.topic, name.partition);
}

}  // namespace

ReplicaFetcher::ReplicaFetcher(runtime::Transport& transport, runtime::Shard& shard, NodeId self, NodeId leader,
                               const FetcherSettings& settings, const FetcherPorts& ports)
    : transport_(transport),
      shard_(shard),
      self_(self),
      leader_(leader),
      settings_(settings),
      ports_(ports),
      changed_(shard),
      closed_(shard),
      gate_(shard) {}

void ReplicaFetcher::follow(const PartitionKey& key, std::shared_ptr<Partition> partition, LeaderEpoch epoch,
                            const DirectoryPorts& directory) {
    auto known = std::ranges::find(directories_, &directory, &Directory::ports);
    if (known == directories_.end()) known = directories_.insert(known, {&directory});
    partition->copying.notify_when_kept([this, key] { on_synced(key); });
    followed_.insert_or_assign(key, Followed{std::move(partition), epoch, &*known});
    refresh(key);
    wake();
    if (!std::exchange(is_running_, true)) runtime::spawn(shard_, run(gate_.enter()));
}

void ReplicaFetcher::unfollow(const PartitionKey& key) {
    const auto followed = followed_.find(key);
    if (followed == followed_.end()) return;
    followed->second.partition->copying.notify_when_kept(nullptr);
    followed->second.directory->unsaved_starts.erase(key);
    followed_.erase(followed);
    unkept_.erase(key);
    ahead_.erase(key);
    unreported_.erase(key);
    session_.remove(key);
}

Task<void> ReplicaFetcher::close() {
    closing_ = true;
    closed_.notify_all();
    changed_.notify_all();
    if (channel_) channel_->close();
    co_await gate_.close();
}

void ReplicaFetcher::refresh(const PartitionKey& key) {
    ahead_.erase(key);
    const auto followed = followed_.find(key);
    if (followed == followed_.end() || followed->second.is_busy) return session_.exclude(key);
    replication::FollowerPosition position = followed->second.partition->copying.position();
    Offset& durable_start = followed->second.durable_log_start;
    durable_start = std::min(durable_start, position.log_start);  // a truncation may have lowered it
    const bool is_ahead = position.durable_end != no_offset && fetches_ahead(*followed->second.partition);
    if (position.is_kept || is_ahead) {
        unkept_.erase(key);
        if (durable_start < position.log_start) followed->second.directory->unsaved_starts.insert(key);
        position.log_start = durable_start;
        // Not for long: the rate may be raised meanwhile.
        const runtime::Duration throttle_time = followed->second.partition->copying.throttle_time();
        if (throttle_time > runtime::Duration{}) return pause(key, std::min(throttle_time, longest_throttle_time));
        session_.include(key, {followed->second.epoch, position});
        if (is_ahead) ahead_.insert(key);
    } else {
        unkept_.insert(key);
        session_.exclude(key);
    }
}

void ReplicaFetcher::pause(const PartitionKey& key, runtime::Duration time) {
    session_.exclude(key);
    paused_.emplace(runtime::after(shard_.now(), time), key);
}

void ReplicaFetcher::back_off(const PartitionKey& key, std::string problem) {
    Followed& followed = followed_.at(key);
    if (problem != followed.problem) log::warn("replica {}: {}", name_of(*followed.partition), problem);
    followed.problem = std::move(problem);
    pause(key, failure_backoff());
}

runtime::Duration ReplicaFetcher::failure_backoff() const {
    return std::max(settings_.failure_backoff, election_interval);
}

void ReplicaFetcher::resume_paused() {
    while (!paused_.empty() && paused_.begin()->first <= shard_.now()) {
        const PartitionKey key = paused_.begin()->second;
        paused_.erase(paused_.begin());
        refresh(key);
    }
}

Task<void> ReplicaFetcher::wait_for_disk() {
    // The next records would wait for the journal too, and a short timer costs several system calls.
    const bool is_journaled = !has_page_cache_topic_ && std::ranges::all_of(unkept_, [this](const PartitionKey& key) {
        Partition& partition = *followed_.at(key).partition;
        return partition.flusher().can_journal(partition.log());
    });
    const auto deadline =
        runtime::after(shard_.now(), is_journaled && directories_.size() < 2 ? longest_wait : sync_timeout);
    const auto is_awaited = [this](const PartitionKey& key) {
        return followed_.at(key).directory->late_until <= shard_.now();
    };
    while (!closing_ && std::ranges::any_of(unkept_, is_awaited))
        if (!co_await changed_.wait(deadline)) break;
    if (directories_.size() < 2) co_return;
    for (const PartitionKey& key : unkept_)
        if (is_awaited(key)) followed_.at(key).directory->late_until = runtime::after(shard_.now(), late_time);
}

Task<void> ReplicaFetcher::run(runtime::Gate::Hold hold) {
    while (hold && !closing_) {
        co_await wait_for_disk();
        resume_paused();
        if (closing_) break;
        for (Directory& directory : directories_)
            if (!directory.unsaved_starts.empty() && !std::exchange(directory.is_saving_starts, true))
                runtime::spawn(shard_, save_log_starts(directory, gate_.enter()));
        const auto endpoint = ports_.endpoint_of(leader_);
        if (endpoint && (!channel_ || channel_->endpoint() != *endpoint)) {
            channel_ = std::make_shared<net::Channel>(transport_, shard_, settings_.nodes,
                                                      net::RemoteNode{net::NodeRole::broker, leader_, *endpoint});
            session_.reset();
        }
        // Another program may serve the next connection.
        if (!can_report())
            for (const PartitionKey& key : std::exchange(ahead_, {})) refresh(key);
        if (session_.is_empty() || !endpoint) {
            auto next = paused_.empty() ? runtime::never : paused_.begin()->first;
            if (!endpoint) next = std::min(next, runtime::after(shard_.now(), connection_interval));
            co_await changed_.wait(next);
            continue;
        }
        co_await fetch_once();
    }
}

Task<void> ReplicaFetcher::fetch_once() {
    MOLDAU_ASSERT(ahead_.empty() || can_report());
    if (!ahead_.empty()) shard_.metrics().fetches_ahead.add();
    auto wait = std::clamp(settings_.max_wait, shortest_fetch_wait, unkept_.empty() ? longest_wait : wait_beside_syncs);
    if (!paused_.empty()) wait = std::min(wait, std::max(paused_.begin()->first - shard_.now(), election_interval));
    waits_long_ = can_report() && is_idle();
    if (waits_long_) wait = std::clamp(settings_.max_idle_wait, wait, longest_idle_wait);
    protocol::FetchRequest request = session_.next_request(settings_.max_partition_bytes);
    request.replica_state = {.replica_id = self_, .replica_epoch = ports_.own_epoch()};
    request.max_wait_ms =
        static_cast<std::int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(wait).count());
    request.min_bytes = 1;
    request.max_bytes = std::min(response_bytes_, largest_response_bytes);
    const auto channel = channel_;
    fetch_deadline_ = runtime::after(shard_.now(), wait + answer_time);
    unreported_.clear();
    const auto reply = co_await channel->call(request, fetch_deadline_, first_version_with_replica_state);
    fetch_deadline_ = runtime::never;
    waits_long_ = false;
    had_news_ = !reply || reply->message.error_code != ErrorCode::none || !reply->message.responses.empty();
    if (closing_) co_return;
    if (!reply && reply.error().code == Errc::timed_out)
        response_bytes_ = std::max(response_bytes_ / 2, std::min(least_response_bytes, settings_.max_response_bytes));
    if (reply && reply->message.error_code == ErrorCode::none) {
        response_bytes_ += std::min(response_bytes_, settings_.max_response_bytes - response_bytes_);
        session_.on_answer(reply->message.session_id);
        if (had_news_) co_await take(reply->message);
        co_return;
    }
    session_.reset();
    const bool is_session_lost = reply && (reply->message.error_code == ErrorCode::fetch_session_id_not_found ||
                                           reply->message.error_code == ErrorCode::invalid_fetch_session_epoch ||
                                           reply->message.error_code == ErrorCode::fetch_session_topic_id_error);
    if (is_session_lost) co_return;
    log::debug("fetching from broker {}: {}", leader_,
               reply ? fmt::format("{}", reply->message.error_code) : reply.error().message);
    co_await runtime::sleep_until(shard_, runtime::after(shard_.now(), connection_interval));
}

Task<void> ReplicaFetcher::take(const protocol::FetchResponse& response) {
    std::vector<Truncation> truncations;
    for (const auto& topic : response.responses) {
        for (const Answer& answer : topic.partitions) {
            take({topic.topic_id, answer.partition_index}, answer, truncations);
            if (!shard_.charge(appending_fetched)) continue;
            begin_truncations(std::exchange(truncations, {}));
            co_await runtime::next_slice(shard_);
            if (closing_) co_return;
        }
    }
    begin_truncations(std::move(truncations));
}

void ReplicaFetcher::begin_truncations(std::vector<Truncation> truncations) {
    if (truncations.empty()) return;
    for (const Directory& directory : directories_) {
        std::vector<Truncation> own;
        for (const Truncation& each : truncations)
            if (followed_.at(each.key).directory == &directory) own.push_back(each);
        if (!own.empty()) runtime::spawn(shard_, truncate(directory, std::move(own), gate_.enter()));
    }
}

void ReplicaFetcher::take(const PartitionKey& key, const Answer& answer, std::vector<Truncation>& truncations) {
    const auto found = followed_.find(key);
    const FollowerSession::Position* asked = session_.asked(key);
    // It may have got another leader epoch, or another leader, since it was asked for.
    if (found == followed_.end() || asked == nullptr || found->second.is_busy) return;
    Followed& followed = found->second;
    Partition& partition = *followed.partition;
    if (asked->leader_epoch != followed.epoch || asked->at.next != partition.copying.position().next)
        return refresh(key);
    switch (answer.error_code) {
        case ErrorCode::none:
            break;
        case ErrorCode::offset_out_of_range:
            followed.is_busy = true;
            session_.exclude(key);
            return runtime::spawn(shard_, find_place(key, gate_.enter()));
        case ErrorCode::corrupt_message:
        case ErrorCode::kafka_storage_error:
        case ErrorCode::unknown_server_error:
            return back_off(key, fmt::format("broker {} responds with {}", leader_, answer.error_code));
        case ErrorCode::offset_moved_to_tiered_storage:
            followed.is_busy = true;
            session_.exclude(key);
            return runtime::spawn(shard_, skip_remote_records(key, gate_.enter()));
        default:
            log::debug("fetching {} from broker {}: {}", name_of(partition), leader_, answer.error_code);
            followed.rejections = std::min(followed.rejections + 1, max_election_intervals);
            return pause(key, followed.rejections * election_interval);
    }
    followed.rejections = 0;
    followed.leader_high_watermark = answer.high_watermark;
    const auto truncate_at = [&](Offset end, std::string reason) {
        followed.is_busy = true;
        session_.exclude(key);
        truncations.push_back({key, followed.partition, followed.epoch, end, std::move(reason)});
    };
    if (const auto& diverging = answer.diverging_epoch; diverging.epoch >= LeaderEpoch(0))
        return truncate_at(
            partition.copying.divergence({diverging.epoch, diverging.end_offset}),
            fmt::format("epoch {} ends at offset {} on leader {}", diverging.epoch, diverging.end_offset, leader_));
    if (const auto start = partition.copying.hidden_divergence(answer.records.view(), answer.log_start_offset))
        return truncate_at(*start, fmt::format("leader {} has another batch at offset {}", leader_, *start));
    const Result<> appended = partition.copying.append_fetched(answer.records.view(), followed.epoch,
                                                               {answer.high_watermark, answer.log_start_offset});
    if (!answer.records.view().empty()) session_.on_records(key);
    if (!appended) return back_off(key, appended.error().message);
    followed.problem.clear();
    if (!partition.syncs_before_commit()) has_page_cache_topic_ = true;
    // Only the high watermark has moved. If the next request named the partition, the leader would read it again.
    if (answer.records.view().empty() && asked->at.log_start == partition.copying.position().log_start) return;
    refresh(key);
}

// A partition is not fetched until its truncation has succeeded. The leader's log may grow past this one meanwhile, and
// another fetch might not show the conflict any more.
Task<void> ReplicaFetcher::truncate(const Directory& directory, std::vector<Truncation> truncations,
                                    runtime::Gate::Hold hold) {
    while (hold && !closing_ && !truncations.empty()) {
        std::map<PartitionKey, LeaderEpoch> finished;
        for (const Truncation& each : truncations) finished.emplace(each.key, each.epoch);
        truncations = co_await directory.ports->truncate(shard_, std::exchange(truncations, {}));
        for (const Truncation& failed : truncations) finished.erase(failed.key);
        for (const auto& [key, epoch] : finished) go_on(key, epoch);
        if (!closing_ && !truncations.empty()) co_await closed_.wait(runtime::after(shard_.now(), failure_backoff()));
    }
}

// Fetches go on meanwhile, with the earlier log starts.
Task<void> ReplicaFetcher::save_log_starts(Directory& directory, runtime::Gate::Hold hold) {
    while (hold && !closing_ && !directory.unsaved_starts.empty()) {
        std::vector<std::pair<PartitionKey, Followed>> asked;
        std::vector<std::shared_ptr<Partition>> partitions;
        for (const PartitionKey& key : std::exchange(directory.unsaved_starts, {})) {
            const Followed& followed = followed_.at(key);
            if (followed.durable_log_start >= followed.partition->log().log_start()) continue;
            asked.emplace_back(key, followed);
            partitions.push_back(followed.partition);
        }
        const std::vector<Offset> starts = co_await directory.ports->save_log_starts(shard_, std::move(partitions));
        bool has_advanced = asked.empty();
        for (std::size_t i = 0; i < asked.size(); ++i) {
            const auto& [key, before] = asked[i];
            const auto found = followed_.find(key);
            if (found == followed_.end() || found->second.partition != before.partition) continue;
            has_advanced = has_advanced || starts[i] > before.durable_log_start;
            found->second.durable_log_start = starts[i];
            refresh(key);
        }
        wake();
        if (!has_advanced && !closing_ && !directory.unsaved_starts.empty())
            co_await closed_.wait(runtime::after(shard_.now(), failure_backoff()));
    }
    directory.is_saving_starts = false;
}

// It may follow in another epoch by now, and be busy with what that leader has told.
void ReplicaFetcher::go_on(const PartitionKey& key, LeaderEpoch epoch, runtime::Duration time) {
    const auto followed = followed_.find(key);
    if (followed == followed_.end() || followed->second.epoch != epoch) return;
    followed->second.is_busy = false;
    time == runtime::Duration{} ? refresh(key) : pause(key, time);
    wake();
}

// As in Apache Kafka: a log that is longer than the leader's is cut, one that ends before the leader's begins anew.
Task<void> ReplicaFetcher::find_place(PartitionKey key, runtime::Gate::Hold hold) {
    const auto found = followed_.find(key);
    if (!hold || found == followed_.end()) co_return;
    const Followed followed = found->second;
    const Offset own_end = followed.partition->copying.position().next;
    std::vector<Truncation> truncations;
    const auto truncate_at = [&](Offset offset, std::string reason) {
        truncations.push_back({key, followed.partition, followed.epoch, offset, std::move(reason)});
    };
    Result<Offset> end = co_await leader_offset(followed, key, replication::latest_query);
    if (end && *end < own_end) {
        truncate_at(*end, fmt::format("the log of leader {} ends at offset {}", leader_, *end));
    } else if (end && followed.partition->copying.follows_in(followed.epoch) &&
               followed.partition->copying.position().last_epoch > followed.epoch) {
        // The metadata is older than these records. The leader would reject their epoch in every fetch.
        truncate_at(followed.partition->log().end_offset_for_epoch(followed.epoch).end_offset,
                    fmt::format("leader {} knows no epoch after {}", leader_, followed.epoch));
    } else if (end) {
        end = co_await leader_offset(followed, key, replication::earliest_query);
        if (end && *end > own_end)
            truncate_at(*end, fmt::format("leader {} has deleted the records before offset {}", leader_, *end));
    }
    if (!truncations.empty()) co_return co_await truncate(*followed.directory, std::move(truncations), std::move(hold));
    go_on(key, followed.epoch, end || end.error().code == Errc::invalid ? election_interval : connection_interval);
}

Task<Result<Offset>> ReplicaFetcher::leader_offset(const Followed& followed, const PartitionKey& key, Timestamp query) {
    protocol::ListOffsetsRequest request;
    request.replica_id = self_;
    auto& topic = request.topics.emplace_back();
    topic.name = protocol::Text(followed.partition->log().name().topic);
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = key.second;
    partition.current_leader_epoch = followed.epoch;
    partition.timestamp = query;
    const auto channel = channel_;
    MOLDAU_CO_TRY(reply, co_await channel->call(request, runtime::after(shard_.now(), answer_time)));
    const auto& topics = reply.message.topics;
    if (topics.empty() || topics.front().partitions.empty()) co_return fail(Errc::invalid, "an empty answer");
    const auto& told = topics.front().partitions.front();
    if (told.error_code != ErrorCode::none) co_return fail(Errc::invalid, fmt::format("{}", told.error_code));
    if (told.offset < Offset(0)) co_return fail(Errc::invalid, "a response without an offset");
    co_return told.offset;
}

}  // namespace moldau::node
