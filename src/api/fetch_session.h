#pragma once
// Fetch sessions (KIP-227): what a consumer asked for is remembered, so that later requests and answers carry changes
// alone. A session lives on the shard that made it; its id tells which.
//
// Many consumers have no session, and name all partitions in each request. While such a consumer waits for news, its last
// request is *remembered* like a session. The next one then reads only the partitions that have changed.

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/metadata/image.h>
#include <moldau/protocol/error_code.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/replication/fetch_waiter.h>
#include <moldau/replication/followers.h>
#include <moldau/runtime/async.h>

namespace moldau::api {

inline constexpr std::int16_t first_fetch_with_topic_ids = 13;

/// A partition as a fetch names it: by topic id since version 13, by name before.
struct FetchKey {
    TopicId topic_id;
    std::string topic;
    PartitionIndex partition;
    friend auto operator<=>(const FetchKey&, const FetchKey&) = default;
};

/// A partition of a fetch, and what was last answered for it.
struct FetchEntry {
    FetchKey key;
    std::int32_t max_bytes = 0;
    Offset fetch_offset{0};
    LeaderEpoch current_leader_epoch = no_leader_epoch;
    LeaderEpoch last_fetched_epoch = no_leader_epoch;
    Offset log_start_offset = no_offset;  ///< the follower's; −1 from consumers
    Offset durable_end = no_offset;       ///< of a follower that fetches ahead of its disk

    std::optional<Offset> told_high_watermark;
    std::optional<Offset> told_log_start;
    Offset told_last_stable_offset = no_offset;

    /// There may be something that the client was not told: it is read at the next occasion.
    bool dirty = true;
    std::uint32_t named_in = 0;  ///< the number of the last repetition
    bool unread = true;                    ///< changed, by the client or in the partition, since it was last read
    std::list<FetchEntry>::iterator self;  ///< its place in the list that it is in
    std::shared_ptr<replication::FetchWaiter> waiter;  ///< made at the first read (waiter_at)
    std::weak_ptr<const void> waits_at;                ///< the partition that it is registered at

    FetchEntry() = default;
    FetchEntry(const FetchEntry&) = delete;
    FetchEntry& operator=(const FetchEntry&) = delete;
    ~FetchEntry() {
        if (waiter) waiter->cancel();
    }
};

/// The partitions of a fetch. Those that may have something new (dirty) stand in the order in which they are read: what
/// was answered with data goes to the back. The others cost nothing until their waiter fires.
class FetchPartitions {
 public:
    using List = std::list<FetchEntry>;

    /// `kept`: how many there are in all fetches of the shard, counted with these.
    explicit FetchPartitions(std::shared_ptr<std::size_t> kept) : kept_(std::move(kept)) {}
    FetchPartitions(const FetchPartitions&) = delete;
    FetchPartitions& operator=(const FetchPartitions&) = delete;
    ~FetchPartitions() { *kept_ -= size(); }

    /// Takes what a request says of each partition: adds, or changes offset, limits and epochs.
    void update(const protocol::FetchRequest& request);
    void forget(const protocol::FetchRequest& request);
    /// Takes a full request that names exactly these partitions, in any order. Only those become dirty that it asks
    /// for in another way. Returns false for any other request, after which this must not be used.
    bool repeat(const protocol::FetchRequest& request);
    /// Returns all partitions in the order of the last repeat(); none before the first.
    const std::vector<FetchEntry*>& repeated() const { return repeated_; }

    List& dirty() { return dirty_; }
    std::size_t size() const { return by_key_.size(); }
    template <class F>
    void for_each(F f) const {
        for (const auto& [key, entry] : by_key_) f(*entry);
    }

    void mark_dirty(FetchEntry& entry);
    void mark_clean(FetchEntry& entry);
    void move_to_back(FetchEntry& entry) { dirty_.splice(dirty_.end(), dirty_, entry.self); }

 private:
    /// Looks at its place in the last request first, because most consumers keep their order.
    FetchEntry* find_repeated(const protocol::FetchRequest::FetchTopic& topic, PartitionIndex partition, std::size_t place);

    List dirty_;
    List clean_;
    std::vector<FetchEntry*> repeated_;
    std::uint32_t repetitions_ = 0;
    std::map<FetchKey, List::iterator> by_key_;
    std::shared_ptr<std::size_t> kept_;
};

/// What is kept between requests. Owned by FetchSessions; a fetch that is being served shares it.
struct FetchSession {
    FetchSession(runtime::Shard& on_shard, std::shared_ptr<std::size_t> kept)
        : shard(on_shard), partitions(std::move(kept)), changed(on_shard) {}

    runtime::Shard& shard;
    std::int32_t id = 0;
    std::int32_t epoch = 0;  ///< that the next request must carry
    bool uses_topic_ids = false;
    std::int8_t isolation_level = 0;  ///< of a remembered request, as is the version
    std::int16_t version = 0;
    std::string owner;          ///< the principal, which alone can use and end it
    metadata::RawRecords acls;  ///< with which its partitions were checked
    std::vector<std::string> groups;  ///< of the principal at that time
    FetchPartitions partitions;
    runtime::Signal changed;  ///< an entry became dirty
    runtime::TimePoint last_used;
    /// Of a follower: tells leaders that it lives, for partitions without news too.
    std::shared_ptr<replication::FetchPulse> pulse = std::make_shared<replication::FetchPulse>();
    bool in_use = false;  ///< a request is being served: not evicted, and no second one is let in
};

/// The waiter that brings `entry` back among the dirty ones when `partition` changes. Another partition than before, of
/// a topic that was made anew under its name, gets another waiter: the old one knows it not.
const std::shared_ptr<replication::FetchWaiter>& waiter_at(const std::shared_ptr<FetchSession>& session,
                                                           FetchEntry& entry,
                                                           const std::shared_ptr<const void>& partition);

/// The sessions of one shard.
class FetchSessions {
 public:
    /// A partition takes some 400 bytes for as long as its session lasts, or its fetch waits.
    static constexpr std::size_t default_max_partitions = 500'000;

    /// `max_partitions`: in all fetches of the shard. What begins above it is neither kept nor waits.
    /// `shard` and `shard_count` make ids that tell their shard: id mod count.
    FetchSessions(std::size_t max_sessions, runtime::Shard& shard, unsigned shard_count,
                  std::size_t max_partitions = default_max_partitions);

    /// The shard that a session of this id lives on.
    static unsigned shard_of(std::int32_t session_id, unsigned shard_count) {
        return static_cast<unsigned>(session_id) % shard_count;
    }

    /// What a request turns out to be.
    struct Begun {
        std::shared_ptr<FetchSession> session;  ///< never null unless `error`; of id 0 when nothing is kept
        bool incremental = false;
        protocol::ErrorCode error = protocol::ErrorCode::none;
    };
    Begun begin(const protocol::FetchRequest& request, bool uses_topic_ids, std::string_view owner = {});

    /// As begin(), for a consumer. If the request repeats the one that is remembered for the connection, and gets no
    /// session, the result has the remembered partitions.
    Begun begin_or_repeat(const protocol::FetchRequest& request, std::int16_t version, std::string_view owner,
                          std::uint64_t connection);
    /// Remembers a consumer's request that has got no session, and has waited for news.
    void remember(const std::shared_ptr<FetchSession>& session, std::uint64_t connection);

    /// Whether a request ends the session that it names, if any, to begin another or none.
    static bool ends_session(const protocol::FetchRequest& request);
    /// Ends a session of this shard; what is being served of it goes on. Unknown ids are none.
    void end(std::int32_t session_id, std::string_view owner = {});

    std::size_t size() const { return sessions_.size(); }
    /// There are more partitions than may be kept: a fetch that can wait is answered instead.
    bool is_crowded() const { return *kept_ > max_partitions_; }

 private:
    struct Remembered {
        std::unordered_map<std::uint64_t, std::shared_ptr<FetchSession>> by_connection;
        bool has_timer = false;
    };

    /// Sets a timer that forgets the requests of connections that have stopped fetching, for as long as there are any.
    static void forget_idle_later(runtime::Shard& shard, const std::shared_ptr<Remembered>& remembered);
    std::shared_ptr<FetchSession> unkept() const { return std::make_shared<FetchSession>(shard_, kept_); }
    /// Gives it an id, where there is room.
    void keep(const std::shared_ptr<FetchSession>& session);
    bool make_room();
    /// Returns whether another session can be kept, after the eviction of old ones.
    bool find_room();
    /// Forgets all remembered requests if they take the room of others.
    void forget_if_crowded();

    std::size_t max_sessions_;
    runtime::Shard& shard_;
    unsigned shard_count_;
    std::size_t max_partitions_;
    std::shared_ptr<std::size_t> kept_ = std::make_shared<std::size_t>(0);  // partitions; a fetch may outlive this
    std::map<std::int32_t, std::shared_ptr<FetchSession>> sessions_;
    runtime::TimePoint next_eviction_ = runtime::TimePoint::min();  // no session is old enough before
    std::shared_ptr<Remembered> remembered_ = std::make_shared<Remembered>();  // its timer may outlive this
};

}  // namespace moldau::api
