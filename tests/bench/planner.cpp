// Times the planner: moldau_bench_planner [partitions]. Forty of fifty brokers hold partitions of very uneven sizes.

#include <chrono>
#include <random>

#include <moldau/client/admin/planner.h>

using namespace moldau;
using namespace moldau::cli;

namespace {

constexpr int brokers = 50;
constexpr int old_brokers = 40;

Layout make_layout(int partitions, int partitions_per_topic, int racks) {
    Layout layout;
    for (int id = 0; id < brokers; ++id) layout.brokers[NodeId(id)].rack = std::to_string(id % racks);
    std::mt19937 random(1);
    std::lognormal_distribution<double> size_bytes(18, 2);
    for (int i = 0; i < partitions; ++i) {
        const auto first = static_cast<int>(random() % old_brokers);
        layout.partitions.push_back(
            {{fmt::format("topic-{:07}", i / partitions_per_topic), i % partitions_per_topic},
             {NodeId(first), NodeId((first + 1) % old_brokers), NodeId((first + 2) % old_brokers)},
             static_cast<std::int64_t>(size_bytes(random))});
    }
    return layout;
}

}  // namespace

int main(int argc, char** argv) {
    const int partitions = argc > 1 ? std::stoi(argv[1]) : 100'000;
    for (const int partitions_per_topic : {1, 100}) {
        for (const int racks : {1, 3}) {
            const Layout layout = make_layout(partitions, partitions_per_topic, racks);
            const auto begin = std::chrono::steady_clock::now();
            const Moves moves = plan_moves(layout, {.evens_replicas = true, .evens_leaders = true}).value();
            const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - begin;
            std::size_t copies = 0;
            for (const auto& [name, move] : moves) copies += move.added().size();
            fmt::print("{} partitions, {} a topic, {} racks: {:.2f} s, {} copies\n", partitions, partitions_per_topic,
                       racks, elapsed.count(), copies);
        }
    }
}
