#include "fetch_session.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace moldau::api {
namespace {

using protocol::ErrorCode;

constexpr std::int32_t initial_epoch = 0;
constexpr std::int32_t final_epoch = -1;

/// A session that was not used for so long makes room for a new one.
constexpr runtime::Duration eviction_age = std::chrono::minutes(2);
/// A remembered request is forgotten after one to two times this age. Its connection may be closed.
constexpr runtime::Duration remembered_age = std::chrono::seconds(10);

std::int32_t next_epoch(std::int32_t epoch) {
    return epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
}

FetchKey key_of(const TopicId& topic_id, const protocol::Text& topic, PartitionIndex partition) {
    return {topic_id, topic.str(), partition};
}

/// Returns whether the partition is asked for in another way than before.
bool take_wishes(FetchEntry& entry, const protocol::FetchRequest::FetchPartition& partition) {
    // A follower drops a response that was on its way when the epoch changed.
    if (entry.current_leader_epoch != partition.current_leader_epoch) entry.told_high_watermark.reset();
    bool has_changed = false;
    const auto take = [&has_changed](auto& member, auto value) { has_changed |= std::exchange(member, value) != value; };
    take(entry.max_bytes, partition.partition_max_bytes);
    take(entry.fetch_offset, partition.fetch_offset);
    take(entry.current_leader_epoch, partition.current_leader_epoch);
    take(entry.last_fetched_epoch, partition.last_fetched_epoch);
    take(entry.log_start_offset, partition.log_start_offset);
    take(entry.durable_end, partition.durable_end);
    return has_changed;
}

}  // namespace

void FetchPartitions::update(const protocol::FetchRequest& request) {
    for (const auto& topic : request.topics) {
        for (const auto& partition : topic.partitions) {
            const FetchKey key = key_of(topic.topic_id, topic.topic, partition.partition);
            auto [known, added] = by_key_.try_emplace(key);
            if (added) {
                known->second = dirty_.emplace(dirty_.end());
                known->second->self = known->second;
                known->second->key = key;
                ++*kept_;
            }
            FetchEntry& entry = *known->second;
            take_wishes(entry, partition);
            entry.unread = true;
            mark_dirty(entry);
        }
    }
}

FetchEntry* FetchPartitions::find_repeated(const protocol::FetchRequest::FetchTopic& topic, PartitionIndex partition,
                                           std::size_t place) {
    FetchEntry* entry = repeated_[place];
    if (entry != nullptr && entry->key.partition == partition && entry->key.topic_id == topic.topic_id &&
        entry->key.topic == topic.topic.view())
        return entry;
    const auto known = by_key_.find(key_of(topic.topic_id, topic.topic, partition));
    return known == by_key_.end() ? nullptr : &*known->second;
}

bool FetchPartitions::repeat(const protocol::FetchRequest& request) {
    repeated_.resize(size());
    ++repetitions_;
    std::size_t place = 0;
    for (const auto& topic : request.topics) {
        for (const auto& partition : topic.partitions) {
            FetchEntry* entry = place < size() ? find_repeated(topic, partition.partition, place) : nullptr;
            if (entry == nullptr || std::exchange(entry->named_in, repetitions_) == repetitions_) return false;
            repeated_[place++] = entry;
            if (take_wishes(*entry, partition)) {
                entry->unread = true;
                mark_dirty(*entry);
            }
            // The consumer's order decides which partitions find room in the response.
            if (entry->dirty) move_to_back(*entry);
        }
    }
    return place == size();
}

void FetchPartitions::forget(const protocol::FetchRequest& request) {
    for (const auto& topic : request.forgotten_topics_data) {
        for (const auto& partition : topic.partitions) {
            const auto known = by_key_.find(key_of(topic.topic_id, topic.topic, partition));
            if (known == by_key_.end()) continue;
            (known->second->dirty ? dirty_ : clean_).erase(known->second);
            by_key_.erase(known);
            --*kept_;
        }
    }
}

void FetchPartitions::mark_dirty(FetchEntry& entry) {
    if (std::exchange(entry.dirty, true)) return;
    dirty_.splice(dirty_.end(), clean_, entry.self);
}

void FetchPartitions::mark_clean(FetchEntry& entry) {
    if (!std::exchange(entry.dirty, false)) return;
    clean_.splice(clean_.end(), dirty_, entry.self);
}

const std::shared_ptr<replication::FetchWaiter>& waiter_at(const std::shared_ptr<FetchSession>& session,
                                                           FetchEntry& entry,
                                                           const std::shared_ptr<const void>& partition) {
    if (entry.waiter && entry.waits_at.lock() == partition) return entry.waiter;
    if (entry.waiter) entry.waiter->cancel();
    entry.waits_at = partition;
    entry.waiter = std::make_shared<replication::FetchWaiter>(session->shard,
                                                              [waiting = std::weak_ptr(session), changed = &entry] {
                                                                  const auto alive = waiting.lock();
                                                                  if (!alive) return;
                                                                  changed->unread = true;
                                                                  alive->partitions.mark_dirty(*changed);
                                                                  alive->changed.notify_all();
                                                              });
    return entry.waiter;
}

FetchSessions::FetchSessions(std::size_t max_sessions, runtime::Shard& shard, unsigned shard_count,
                             std::size_t max_partitions)
    : max_sessions_(max_sessions), shard_(shard), shard_count_(shard_count), max_partitions_(max_partitions) {}

bool FetchSessions::ends_session(const protocol::FetchRequest& request) {
    return request.session_epoch == initial_epoch || request.session_epoch == final_epoch;
}

void FetchSessions::end(std::int32_t session_id, std::string_view owner) {
    const auto known = sessions_.find(session_id);
    if (known != sessions_.end() && known->second->owner == owner) sessions_.erase(known);
}

FetchSessions::Begun FetchSessions::begin(const protocol::FetchRequest& request, bool uses_topic_ids,
                                          std::string_view owner) {
    if (ends_session(request)) {
        end(request.session_id, owner);
        std::shared_ptr<FetchSession> session = unkept();
        session->uses_topic_ids = uses_topic_ids;
        session->owner = owner;
        session->partitions.update(request);
        forget_if_crowded();
        if (request.session_epoch == initial_epoch) keep(session);
        return {.session = std::move(session)};
    }
    const auto known = sessions_.find(request.session_id);
    if (known == sessions_.end() || known->second->owner != owner)
        return {.session = nullptr, .error = ErrorCode::fetch_session_id_not_found};
    const std::shared_ptr<FetchSession> session = known->second;
    if (session->epoch != request.session_epoch || session->in_use)
        return {.session = nullptr, .error = ErrorCode::invalid_fetch_session_epoch};
    if (session->uses_topic_ids != uses_topic_ids)
        return {.session = nullptr, .error = ErrorCode::fetch_session_topic_id_error};
    if (session->pulse->is_overtaken) {
        sessions_.erase(known);
        return {.session = nullptr, .error = ErrorCode::fetch_session_id_not_found};
    }
    const std::size_t before = session->partitions.size();
    session->partitions.update(request);
    session->partitions.forget(request);
    session->last_used = shard_.now();
    forget_if_crowded();
    if (session->partitions.size() == 0) {
        sessions_.erase(known);
        return {.session = unkept(), .incremental = true};
    }
    if (session->partitions.size() > before && is_crowded()) {
        sessions_.erase(known);
        return {.session = nullptr, .error = ErrorCode::fetch_session_id_not_found};
    }
    session->epoch = next_epoch(session->epoch);
    return {.session = session, .incremental = true};
}

FetchSessions::Begun FetchSessions::begin_or_repeat(const protocol::FetchRequest& request, std::int16_t version,
                                                    std::string_view owner, std::uint64_t connection) {
    const auto known = ends_session(request) ? remembered_->by_connection.find(connection) : remembered_->by_connection.end();
    if (known != remembered_->by_connection.end()) {
        const std::shared_ptr<FetchSession> last = known->second;
        // News of another shard may be on its way. That is harmless only for a request that waits for it.
        const bool waits = request.max_wait_ms > 0 && request.min_bytes > 0 && request.max_bytes > 0;
        const bool is_alike =
            last->version == version && last->isolation_level == request.isolation_level && last->owner == owner;
        const bool gets_session = request.session_epoch == initial_epoch && find_room();
        if (waits && is_alike && !gets_session && request.session_id == 0 && !last->in_use &&
            last->partitions.repeat(request)) {
            last->last_used = shard_.now();
            forget_if_crowded();
            return {.session = last};
        }
        remembered_->by_connection.erase(known);
    }
    Begun begun = begin(request, version >= first_fetch_with_topic_ids, owner);
    if (begun.session) {
        begun.session->version = version;
        begun.session->isolation_level = request.isolation_level;
    }
    return begun;
}

void FetchSessions::remember(const std::shared_ptr<FetchSession>& session, std::uint64_t connection) {
    if (max_sessions_ == 0 || is_crowded()) return;
    remembered_->by_connection.insert_or_assign(connection, session);
    if (!std::exchange(remembered_->has_timer, true)) forget_idle_later(shard_, remembered_);
}

void FetchSessions::forget_idle_later(runtime::Shard& shard, const std::shared_ptr<Remembered>& remembered) {
    shard.timers().add(shard.now() + remembered_age, [&shard, held = std::weak_ptr(remembered)] {
        const std::shared_ptr<Remembered> alive = held.lock();
        if (!alive) return;
        std::erase_if(alive->by_connection, [now = shard.now()](const auto& each) {
            return !each.second->in_use && now - each.second->last_used >= remembered_age;
        });
        alive->has_timer = !alive->by_connection.empty();
        if (alive->has_timer) forget_idle_later(shard, alive);
    });
}

void FetchSessions::forget_if_crowded() {
    if (is_crowded() && !remembered_->by_connection.empty()) remembered_->by_connection.clear();
}

bool FetchSessions::find_room() {
    while (sessions_.size() >= max_sessions_ || is_crowded())
        if (!make_room()) return false;
    return true;
}

void FetchSessions::keep(const std::shared_ptr<FetchSession>& session) {
    if (!find_room()) return;
    const std::uint64_t ids = static_cast<std::uint64_t>(std::numeric_limits<std::int32_t>::max()) / shard_count_;
    for (;;) {
        const auto id = static_cast<std::int32_t>(shard_.random().below(ids) * shard_count_ + shard_.index());
        if (id == 0) continue;
        if (!sessions_.try_emplace(id, session).second) continue;
        session->id = id;
        session->epoch = next_epoch(initial_epoch);
        session->last_used = shard_.now();
        return;
    }
}

bool FetchSessions::make_room() {
    // Each consumer without a session asks for one in each request, so most calls must not search.
    const runtime::TimePoint now = shard_.now();
    if (now < next_eviction_) return false;
    auto oldest = sessions_.end();
    next_eviction_ = now + eviction_age;
    for (auto it = sessions_.begin(); it != sessions_.end(); ++it) {
        next_eviction_ = std::min(next_eviction_, it->second->last_used + eviction_age);
        if (!it->second->in_use && (oldest == sessions_.end() || it->second->last_used < oldest->second->last_used))
            oldest = it;
    }
    if (oldest == sessions_.end() || now - oldest->second->last_used < eviction_age) return false;
    sessions_.erase(oldest);
    return true;
}

}  // namespace moldau::api
