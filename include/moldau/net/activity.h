#pragma once
// The recent use of one connection, for the list of clients and the causes of lag. On the connection's shard. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>

namespace moldau::net {

/// Counts bytes over the last 10 to 20 seconds.
class RecentBytes {
 public:
    void add(std::uint64_t bytes, runtime::TimePoint now) {
        if (now >= period_end_) begin_period(now);
        current_ += bytes;
    }
    /// `since`: when the counting could begin.
    double per_second(runtime::TimePoint since, runtime::TimePoint now) const;

 private:
    void begin_period(runtime::TimePoint now);

    runtime::TimePoint period_end_{};
    std::uint64_t current_ = 0;
    std::uint64_t previous_ = 0;
};

struct TopicUse {
    static std::uint64_t bit_of(PartitionIndex partition) { return std::uint64_t{1} << (partition.value() & 63); }

    bool is_written = false;
    bool is_read = false;
    bool reads_committed = false;
    std::uint64_t fetched_partitions = 0;  ///< bit_of() those from which it got records
    runtime::TimePoint used_at{};
};

class Activity {
 public:
    static constexpr std::size_t max_topics = 1000;
    /// Returns the part of a client's text that is kept.
    static std::string_view kept_part(std::string_view text);

    void on_open(runtime::TimePoint now) { opened_at_ = now; }
    void on_request(std::string_view client_id, runtime::TimePoint now) {
        requested_at_ = now;
        if (client_id != client_id_) client_id_ = kept_part(client_id);
    }
    /// Belongs to the last request.
    void on_write(const TopicId& topic, std::uint64_t bytes);
    /// `partitions`: as TopicUse::fetched_partitions.
    void on_read(const TopicId& topic, std::uint64_t partitions, std::uint64_t bytes, runtime::TimePoint now,
                 bool reads_committed = false);

    const std::string& client_id() const { return client_id_; }
    runtime::TimePoint requested_at() const { return requested_at_; }
    const std::map<TopicId, TopicUse>& topics() const { return topics_; }
    double write_rate(runtime::TimePoint now) const { return written_.per_second(opened_at_, now); }
    double read_rate(runtime::TimePoint now) const { return read_.per_second(opened_at_, now); }

 private:
    /// Returns null if max_topics others are in use.
    TopicUse* use(const TopicId& topic, runtime::TimePoint now);

    std::string client_id_;
    std::map<TopicId, TopicUse> topics_;
    RecentBytes written_;
    RecentBytes read_;
    runtime::TimePoint opened_at_{};
    runtime::TimePoint requested_at_{};
    runtime::TimePoint next_sweep_at_{};
};

/// A copy of the state of a client's connection.
struct ConnectionReport {
    std::string principal;
    std::string host;
    std::string software_name;
    std::string software_version;
    bool is_throttled = false;  ///< a quota has paused it in the last 30 seconds
    Activity activity;
};

}  // namespace moldau::net
