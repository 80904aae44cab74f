#pragma once
// The average traffic of partitions, and changes of leaders that spread it. Pure.

#include <map>

#include <moldau/client/admin/layout.h>
#include <moldau/runtime/time.h>

namespace moldau::balance {

/// The byte counters of a partition at its leader. They start when that broker opens the partition.
struct TrafficCount {
    NodeId leader;
    std::int64_t written_bytes = 0;
    std::int64_t read_bytes = 0;
};
using TrafficCounts = std::map<client::TopicPartition, TrafficCount>;

/// In bytes a second.
struct Rates {
    double written = 0;
    double total = 0;
    double recent = 0;  ///< the total of the last interval alone
};

class Traffic {
 public:
    /// `memory`: older traffic fades with that time constant.
    void add(const TrafficCounts& counts, runtime::TimePoint now, runtime::Duration memory);
    Rates of(const client::TopicPartition& name) const;
    /// Returns the share of these partitions in all written bytes; their share by number while no rate is known.
    double written_share(const client::Moves& moves) const;

    /// Returns whether the busiest broker's preferred partitions have clearly more traffic than the mean, both on
    /// average and in the last interval. A large burst stays in the average for long.
    bool is_uneven(const client::Layout& layout) const;
    /// Exchanges busy leaders for quiet ones, which keeps their numbers even. Leaves `pinned` alone.
    client::Moves spread_leaders(const client::Layout& layout, const client::TopicPartitionSet& pinned) const;

 private:
    struct Meter {
        TrafficCount count;
        Rates weighted{};
        double weight = 0;
    };

    std::map<NodeId, double> loads_in(const client::Layout& layout, double Rates::* rate) const;

    std::map<client::TopicPartition, Meter> meters_;
    runtime::TimePoint counted_at_{};
};

}  // namespace moldau::balance
