#include "link.h"

#include <algorithm>

#include <moldau/client/consumer.h>

namespace moldau::mirror {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using runtime::Task;

namespace {

/// A partition moves at most this much in a round trip.
constexpr std::int32_t max_partition_bytes = 4 << 20;
constexpr std::int32_t max_response_bytes = 8 << 20;
constexpr std::int32_t min_response_bytes = 64 << 10;
/// A copy that comes to a link waits for the fetch that is under way.
constexpr std::int32_t longest_wait_ms = 250;
constexpr std::int32_t wait_beside_commits_ms = 5;
/// Allows for a whole response over a slow line.
constexpr runtime::Duration fetch_timeout = 60s;
/// The rate may be raised meanwhile.
constexpr runtime::Duration longest_throttle_wait = 1s;
constexpr runtime::Duration truncation_poll = 10ms;
constexpr std::int16_t last_fetch_by_name = 12;
constexpr std::int16_t first_fetch_with_zstd = 10;

/// Returns why the batches cannot be copied; an empty text if they can.
std::string_view obstacle_in(ByteView records) {
    protocol::BatchIterator batches(records);
    for (protocol::BatchView batch; batches.next(batch);)
        if (batch.partition_leader_epoch() < LeaderEpoch(0)) return "the source sends batches without a leader epoch";
    if (batches.at_end() || batches.stopped_at().status == protocol::BatchStatus::incomplete) return {};
    return batches.stopped_at().status == protocol::BatchStatus::old_magic
               ? "the source has records in the formats before Kafka 0.11; wait for their retention, or delete them"
               : "the source sends a damaged batch";
}

/// Only the replicas of a topic that was writable can have records of their own.
std::vector<EpochGap> epoch_gaps_of(const Copy& copy, ByteView records) {
    if (!copy.topic.first_own_epoch) return {};
    const storage::Log& log = copy.partition->log();
    return find_epoch_gaps(records, {log.epochs().latest_epoch().value_or(no_leader_epoch), log.log_end()});
}

}  // namespace

Link::Link(std::shared_ptr<Copier> copier, runtime::Endpoint broker)
    : copier_(std::move(copier)), shard_(copier_->shard()), broker_(std::move(broker)), changed_(shard_) {}

void Link::add(const CopyPtr& copy) {
    copies_[copy->name] = copy;
    changed_.notify_all();
}

void Link::close() {
    is_closed_ = true;
    if (session_) session_->close();
    schemas_.close();
    changed_.notify_all();
}

void Link::release(const CopyPtr& copy) {
    // A newer copy of the partition may have taken its place.
    if (const auto found = copies_.find(copy->name); found != copies_.end() && found->second == copy)
        copies_.erase(found);
}

void Link::give_back(const CopyPtr& copy, MirrorPhase phase, std::string problem) {
    copier_->give_back(copy, phase, std::move(problem));
    release(copy);
}

void Link::give_back(const CopyPtr& copy, ErrorCode error) {
    if (error == ErrorCode::topic_authorization_failed)
        return give_back(copy, MirrorPhase::stopped, "the mirror's user may not read the topic at the source");
    give_back(copy, MirrorPhase::waiting, fmt::format("the source responds with {}", protocol::name_of(error)));
}

Task<void> Link::run(std::shared_ptr<Link> /*self*/, runtime::Gate::Hold hold) {
    Outcome<> outcome;
    if (hold) outcome = co_await work();
    const std::string problem = outcome || is_closed_ ? "" : outcome.error().message;
    close();
    for (const auto& [name, copy] : std::exchange(copies_, {})) copier_->give_back(copy, MirrorPhase::waiting, problem);
}

Task<Outcome<>> Link::work() {
    MOLDAU_CO_TRY(session, co_await copier_->connect(broker_));
    session_ = std::move(session);
    while (!is_closed_) {
        std::vector<CopyPtr> obsolete;
        std::vector<CopyPtr> to_compare;
        std::vector<CopyPtr> to_fetch;
        for (const auto& [name, copy] : copies_) {
            if (!copy->is_current()) {
                obsolete.push_back(copy);
            } else if (!copy->is_compared) {
                to_compare.push_back(copy);
            } else if (may_fetch(copy)) {
                to_fetch.push_back(copy);
            }
        }
        for (const CopyPtr& copy : obsolete) give_back(copy, MirrorPhase::waiting, "");
        if (copies_.empty()) break;
        const runtime::TimePoint now = shard_.now();
        const runtime::Duration throttle_time =
            std::max(copier_->traffic().throttle.wait_time(now), throttled_until_ - now);
        if (!to_compare.empty()) {
            MOLDAU_CO_CHECK(co_await compare(std::move(to_compare)));
        } else if (throttle_time > runtime::Duration{}) {
            co_await changed_.wait(now + std::min(throttle_time, longest_throttle_wait));
        } else if (to_fetch.empty()) {
            const bool all_await =
                std::ranges::all_of(copies_, [](const auto& each) { return each.second->awaits_commit; });
            const runtime::Duration pause = all_await ? longest_throttle_wait : truncation_poll;
            co_await changed_.wait(now + pause);
        } else {
            MOLDAU_CO_CHECK(co_await fetch(std::move(to_fetch)));
        }
    }
    co_return Outcome<>();
}

bool Link::may_fetch(const CopyPtr& copy) {
    replication::Partition& partition = *copy->partition;
    copy->lag.on_committed(partition.high_watermark());
    if (copy->awaits_commit || partition.log().has_unsynced_truncation()) return false;
    const Offset end = partition.log().log_end();
    if (partition.high_watermark() >= end || !copy->window.is_full(shard_.now())) return true;
    copy->awaits_commit = true;
    partition.when_acknowledged(end, [weak_copy = std::weak_ptr(copy), weak_link = weak_from_this()](ErrorCode error) {
        if (const auto waiting = weak_copy.lock()) waiting->awaits_commit = false;
        if (const auto link = weak_link.lock(); link && error == ErrorCode::none) link->changed_.notify_all();
    });
    return false;
}

protocol::FetchRequest Link::make_request(const std::vector<CopyPtr>& copies) const {
    protocol::FetchRequest request;
    request.max_wait_ms = copies.size() == copies_.size() ? longest_wait_ms : wait_beside_commits_ms;
    request.min_bytes = 1;
    // Under a throttle, a large response would be followed by a long silence.
    request.max_bytes = static_cast<std::int32_t>(
        std::clamp<std::int64_t>(copier_->settings().throttle_bytes / 4, min_response_bytes, max_response_bytes));
    for (const CopyPtr& copy : copies) {
        if (request.topics.empty() || request.topics.back().topic != copy->name.topic) {
            request.topics.emplace_back().topic = protocol::Text::borrow(copy->name.topic);
            request.topics.back().topic_id = copy->source_id;
        }
        auto& partition = request.topics.back().partitions.emplace_back();
        partition.partition = PartitionIndex(copy->name.partition);
        partition.current_leader_epoch = copy->source_epoch;
        partition.fetch_offset = copy->partition->log().log_end() - (copy->checks_last_batch ? 1 : 0);
        partition.partition_max_bytes = max_partition_bytes;
    }
    return request;
}

Task<Outcome<>> Link::fetch(std::vector<CopyPtr> copies) {
    if (const auto first = std::exchange(starved_, std::nullopt))
        std::ranges::rotate(
            copies, std::ranges::lower_bound(copies, *first, {}, [](const CopyPtr& copy) { return copy->name; }));
    const protocol::FetchRequest request = make_request(copies);
    client::CallOptions options{.min_version = first_fetch_with_zstd, .timeout = fetch_timeout};
    if (std::ranges::any_of(copies, [](const CopyPtr& copy) { return copy->source_id.is_zero(); }))
        options.max_version = last_fetch_by_name;
    const runtime::TimePoint asked_at = shard_.now();
    MOLDAU_CO_TRY(answer, co_await session_->call(request, options));
    if (answer->error_code != ErrorCode::none)
        co_return std::unexpected(client::failure_of(answer->error_code, "Fetch"));
    throttled_until_ = shard_.now() + std::chrono::milliseconds(answer->throttle_time_ms);

    std::map<TopicId, std::string_view> names;
    std::map<std::pair<std::string_view, std::int32_t>, CopyPtr> asked;
    for (const CopyPtr& copy : copies) {
        names.try_emplace(copy->source_id, copy->name.topic);
        asked.try_emplace({copy->name.topic, copy->name.partition}, copy);
    }
    Arrivals arrivals;
    bool has_room = true;
    for (const auto& topic : answer->responses) {
        // Below Fetch version 13 a response names topics, from then on their ids.
        const std::string_view name = topic.topic.empty() ? names[topic.topic_id] : topic.topic.view();
        for (const Fetched& fetched : topic.partitions) {
            const auto entry = asked.extract({name, fetched.partition_index.value()});
            const bool had_room = std::exchange(has_room, has_room && fetched.records.view().empty());
            if (entry) arrivals.push_back({entry.mapped(), &fetched, had_room});
        }
    }
    co_await await_schemas(arrivals);
    for (const auto& [copy, fetched, had_room] : arrivals) {
        if (!copy->is_current()) continue;
        ByteView records = fetched->records.view();
        if (copy->guards.needs_schemas) {
            auto obstacle = co_await schemas_.find_taken_id(copy->name.topic, records);
            if (obstacle) give_back(copy, obstacle->phase, std::move(obstacle->problem));
            if (obstacle || !copy->is_current()) continue;
        }
        Bytes filled;
        if (auto gaps = epoch_gaps_of(*copy, records); !gaps.empty()) {
            MOLDAU_CO_TRY(batches, co_await with_epoch_starts(copy, records, std::move(gaps)));
            filled = std::move(batches);
            records = filled;
        }
        if (copy->is_current() && !is_closed_) take(copy, *fetched, records, asked_at, had_room);
    }
    co_return Outcome<>();
}

Task<void> Link::await_schemas(Arrivals& arrivals) {
    std::set<std::string> topics;
    for (const auto& [copy, fetched, has_room] : arrivals)
        if (copy->guards.needs_schemas &&
            client::end_of_batches(fetched->records.view(), no_offset) > copy->cleared_end)
            topics.insert(copy->name.topic);
    if (topics.empty()) co_return;
    const SchemaGate::Obstacles obstacles = co_await schemas_.check(topics);
    std::erase_if(arrivals, [&](const Arrival& each) {
        const auto obstacle = obstacles.find(each.copy->name.topic);
        if (obstacle != obstacles.end()) {
            give_back(each.copy, obstacle->second.phase, obstacle->second.problem);
        } else if (topics.contains(each.copy->name.topic)) {
            // So a backlog needs only one check.
            each.copy->cleared_end = each.fetched->high_watermark;
        }
        return obstacle != obstacles.end();
    });
}

void Link::take(const CopyPtr& copy, const Fetched& fetched, ByteView records, runtime::TimePoint asked_at,
                bool has_room) {
    if (fetched.error_code != ErrorCode::none) return give_back(copy, fetched.error_code);
    if (const std::string_view obstacle = obstacle_in(records); !obstacle.empty())
        return give_back(copy, MirrorPhase::stopped, std::string(obstacle));
    replication::Partition& partition = *copy->partition;
    const Offset end = partition.log().log_end();
    const bool is_served = protocol::parse_batch(records).status == protocol::BatchStatus::whole;
    const bool has_more = fetched.high_watermark > end - (copy->checks_last_batch ? 1 : 0);
    if (!is_served && has_more && !has_room && !starved_) starved_ = copy->name;
    if (partition.copying.hidden_divergence(records, fetched.log_start_offset))
        return diverge_at(copy, partition.log().log_start(), fetched.log_start_offset);
    if (copy->checks_last_batch) {
        // Otherwise compaction has removed that batch.
        if (!is_served && (!has_room || !has_more)) return;
        if (is_served && !ends_with_first_of(*copy, records))
            return give_back(copy, MirrorPhase::stopped,
                             "the source has other records at the same offsets; its topic may have been created again");
        copy->checks_last_batch = false;
    }
    copy->window.on_append(records.size(), partition.high_watermark() >= partition.log().log_end(), shard_.now());
    const Offset start = std::min(fetched.log_start_offset, copy->kept_from());
    if (const Result<> appended = partition.copying.append_mirrored(records, start); !appended)
        return give_back(copy, appended.error().code == Errc::corrupt ? MirrorPhase::stopped : MirrorPhase::waiting,
                         appended.error().message);
    copy->phase = MirrorPhase::copying;
    copy->problem.clear();
    copy->failures = 0;
    copy->retries.reset();
    copy->lag.on_response(fetched.high_watermark, asked_at);
    copier_->traffic().bytes += records.size();
    copier_->traffic().throttle.record(records.size(), shard_.now());
}

}  // namespace moldau::mirror
