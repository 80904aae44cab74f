#include "moves/plan_text.h"

#include <fmt/ranges.h>

#include "output/progress.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

constexpr std::size_t max_listed_moves = 30;

struct BrokerLoad {
    std::int64_t replicas = 0;
    std::int64_t leaders = 0;
    std::int64_t bytes = 0;
};

void add_load(std::map<NodeId, BrokerLoad>& loads, const BrokerIds& replicas, std::int64_t size_bytes) {
    ++loads[replicas.front()].leaders;
    for (const NodeId id : replicas) {
        ++loads[id].replicas;
        loads[id].bytes += size_bytes;
    }
}

std::string change_text(const std::string& before, const std::string& after) {
    return before == after ? before : fmt::format("{} -> {}", before, after);
}

std::string broker_table(const Layout& layout, const Moves& moves) {
    std::map<NodeId, BrokerLoad> before;
    std::map<NodeId, BrokerLoad> after;
    for (const auto& [id, broker] : layout.brokers) before[id];
    for (const LayoutPartition& partition : layout.partitions) {
        const auto move = moves.find(partition.name);
        add_load(before, move == moves.end() ? partition.replicas : move->second.from, partition.size_bytes);
        add_load(after, move == moves.end() ? partition.replicas : move->second.to, partition.size_bytes);
    }
    Table table({{"BROKER", Align::right}, {"RACK"}, {"STATE"}, {"REPLICAS"}, {"PREFERRED LEADERS"}, {"SIZE"}});
    for (const auto& [id, load] : before) {
        constexpr const char* states[] = {"running", "cordoned", "stopped"};
        const auto broker = layout.brokers.find(id);
        const bool is_registered = broker != layout.brokers.end();
        table.add({fmt::to_string(id), is_registered && !broker->second.rack.empty() ? broker->second.rack : "-",
                   is_registered ? states[static_cast<std::size_t>(broker->second.state)] : "unknown",
                   change_text(grouped(load.replicas), grouped(after[id].replicas)),
                   change_text(grouped(load.leaders), grouped(after[id].leaders)),
                   change_text(size_text(load.bytes), size_text(after[id].bytes))});
    }
    return table.text();
}

std::string time_left_text(std::int64_t seconds) {
    if (seconds < 120) return fmt::format("{} s", seconds);
    return seconds < 7200 ? fmt::format("{} min", seconds / 60) : fmt::format("{} h", seconds / 3600);
}

}  // namespace

std::int64_t bytes_to_copy(const Moves& moves) {
    std::int64_t bytes = 0;
    for (const auto& [name, move] : moves) bytes += std::ssize(move.added()) * move.size_bytes;
    return bytes;
}

std::string plan_text(const Layout& layout, const Moves& moves) {
    if (moves.empty()) return broker_table(layout, moves) + "\nNo partition has to move.\n";
    Table table({{"TOPIC"}, {"PARTITION", Align::right}, {"FROM"}, {"TO"}, {"TO COPY", Align::right}});
    std::size_t count = 0;
    std::size_t copies = 0;
    for (const auto& [name, move] : moves) {
        const std::int64_t added = std::ssize(move.added());
        copies += static_cast<std::size_t>(added);
        if (++count <= max_listed_moves)
            table.add({name.topic, std::to_string(name.partition), fmt::to_string(fmt::join(move.from, ",")),
                       fmt::to_string(fmt::join(move.to, ",")), added == 0 ? "-" : size_text(added * move.size_bytes)});
    }
    const std::string more =
        count > max_listed_moves ? fmt::format("… and {} more; -o json lists all\n", count - max_listed_moves) : "";
    return fmt::format("{}{}\n{}\nPartitions that change: {}. Replicas to copy: {}, with {}.\n", table.text(), more,
                       broker_table(layout, moves), count, copies, size_text(bytes_to_copy(moves)));
}

std::string progress_text(const MoveProgress& progress) {
    std::string text = fmt::format("{} of {} moves done; {} to copy", progress.moves - progress.running, progress.moves,
                                   size_text(progress.missing_bytes));
    if (!progress.stopped.empty())
        return text + fmt::format("; waiting for stopped brokers: {}", fmt::join(progress.stopped, ", "));
    if (progress.bytes_per_second < 0) return text + "; producers write faster than the moves copy";
    if (progress.bytes_per_second == 0) return text;
    return text + fmt::format(" at {}/s, about {} left", size_text(progress.bytes_per_second),
                              time_left_text(progress.missing_bytes / progress.bytes_per_second + 1));
}

}  // namespace moldau::cli
