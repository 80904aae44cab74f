#include "share_metrics.h"

#include <array>
#include <iterator>
#include <memory>

#include <moldau/coordinator/driver.h>
#include <moldau/coordinator/share_state_machine.h>
#include <moldau/node/high_watermarks.h>
#include <moldau/node/shares.h>

namespace moldau::monitor {
namespace {

using coordinator::ShareStatus;
using share::DeliveryCounters;

struct DeliveryMetric {
    std::string_view name;
    std::string_view help;
    std::uint64_t DeliveryCounters::* counter;
};

constexpr std::array<DeliveryMetric, 8> delivery_metrics{{
    {"moldau_share_acquired_records_total", "Deliveries of records to members of share groups.",
     &DeliveryCounters::acquired},
    {"moldau_share_accepted_records_total", "Records that members have accepted.", &DeliveryCounters::accepted},
    {"moldau_share_released_records_total", "Records that members have released, or held when their session ended.",
     &DeliveryCounters::released},
    {"moldau_share_rejected_records_total", "Records that members have rejected.", &DeliveryCounters::rejected},
    {"moldau_share_expired_locks_total", "Records whose locks have expired.", &DeliveryCounters::expired},
    {"moldau_share_exhausted_records_total", "Records that were given up at the delivery count limit.",
     &DeliveryCounters::exhausted},
    {"moldau_share_dead_letters_total", "Dead letters that were written.", &DeliveryCounters::dead_letters},
    {"moldau_share_lost_dead_letters_total", "Records that were archived although their dead letters were refused.",
     &DeliveryCounters::lost_dead_letters},
}};

runtime::Task<std::vector<ShareStatus>> read_share_statuses(runtime::Shard& home, node::ShareStateTable coordinators) {
    constexpr std::size_t per_turn = 200;
    std::vector<ShareStatus> all;
    for (const auto& entry : coordinators) {
        const node::ShareStateDriver& driver = *entry.second;
        for (std::optional<share::ShareKey> after;; after = all.back().key) {
            std::vector<ShareStatus> some = co_await runtime::call_on(home, driver.shard(), [&driver, &after] {
                const coordinator::ShareStateMachine* machine = driver.active_machine();
                return machine == nullptr ? std::vector<ShareStatus>() : machine->statuses(after, per_turn);
            });
            std::ranges::move(some, std::back_inserter(all));
            if (some.size() < per_turn) break;
            co_await runtime::yield(home);
        }
    }
    co_return all;
}

struct ShareRow {
    std::string labels;
    Offset start;
    std::int64_t lag;
};

}  // namespace

runtime::Task<void> add_share_metrics(Page& page, node::Node& node, const runtime::World& world, runtime::Shard& home) {
    using metrics::Type;
    const auto image = node.view(home).image;
    if (!share::serves_share_groups(*image)) co_return;
    node::Shares& shares = node.shares();
    std::vector<DeliveryCounters> of_shards;
    for (runtime::Shard* shard : world.shards)
        of_shards.push_back(
            co_await runtime::call_on(home, *shard, [&shares, shard] { return shares.partitions(*shard).counters(); }));
    for (const auto& [name, help, counter] : delivery_metrics) {
        std::uint64_t sum = 0;
        for (const DeliveryCounters& counters : of_shards) sum += counters.*counter;
        page.add(name, Type::counter, help, sum);
    }
    page.add("moldau_share_sessions", Type::gauge, "Open share sessions.",
             shares.sessions().with([](const share::Sessions& sessions) { return sessions.size(); }));

    const std::vector<ShareStatus> statuses = co_await read_share_statuses(home, shares.state(home).coordinators());
    std::set<share::TopicPartition> partitions;
    for (const ShareStatus& status : statuses) partitions.emplace(status.key.topic, status.key.partition);
    const node::HighWatermarks ends = co_await node::find_high_watermarks(node, home, std::move(partitions));
    const auto rows = std::make_shared<std::vector<ShareRow>>();
    for (const auto& [key, start, finished] : statuses) {
        const metadata::TopicPtr topic = image->find_topic(key.topic);
        if (topic == nullptr || start == no_offset) continue;
        const auto end = ends.find({key.topic, key.partition});
        rows->push_back({fmt::format("{},{},partition=\"{}\"", metrics::label("group", key.group),
                                     metrics::label("topic", topic->name), key.partition),
                         start, end == ends.end() ? -1 : share::lag_of(start, finished, end->second)});
    }
    page.add("moldau_share_group_start_offset", Type::gauge,
             "Offset before which a share group has finished all records of a partition.", rows->size(),
             [rows](std::string& out, std::size_t at) {
                 const ShareRow& row = (*rows)[at];
                 metrics::write_sample(out, "moldau_share_group_start_offset", row.labels, row.start.value());
             });
    page.add("moldau_share_group_lag", Type::gauge, "Records of a partition that a share group has not finished.",
             rows->size(), [rows](std::string& out, std::size_t at) {
                 const ShareRow& row = (*rows)[at];
                 if (row.lag >= 0) metrics::write_sample(out, "moldau_share_group_lag", row.labels, row.lag);
             });
}

}  // namespace moldau::monitor
