#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/client/admin/planner.h>

namespace moldau::client {
namespace {

Result<> check_target(const Layout& layout, const Move& move, NodeId id) {
    if (std::ranges::count(move.to, id) > 1)
        return fail(Errc::invalid, fmt::format("broker {} would have two replicas of this partition", id));
    const auto broker = layout.brokers.find(id);
    if (broker == layout.brokers.end())
        return fail(Errc::invalid, fmt::format("there is no broker {}; 'moldau cluster describe' shows them", id));
    if (broker->second.state == LayoutBroker::State::cordoned)
        return fail(Errc::invalid,
                    fmt::format("broker {0} is cordoned, and no move may name it. Decommission it too, or run 'moldau "
                                "config alter --broker {0} --delete cordoned.log.dirs'",
                                id));
    // A partition that gets fewer replicas waits until all remaining ones are in sync.
    const bool is_awaited = std::ranges::count(move.from, id) == 0 || move.to.size() < move.from.size();
    if (broker->second.state == LayoutBroker::State::stopped && is_awaited)
        return fail(Errc::invalid, fmt::format("broker {} does not run, so the move would not end", id));
    return {};
}

Result<> check_move(const Layout& layout, const TopicPartition& name, const Move& move) {
    if (move.to.empty()) return fail(Errc::invalid, "it needs at least one replica");
    for (const NodeId id : move.to) MOLDAU_CHECK(check_target(layout, move, id));
    if (!layout.find(name)->has_leader && !move.added().empty())
        return fail(Errc::invalid, "it has no leader to copy from; 'moldau cluster health' says what to do");
    return {};
}

}  // namespace

Result<> check_moves(const Layout& layout, const Moves& moves) {
    std::map<NodeId, std::int64_t> incoming_bytes;
    for (const auto& [name, move] : moves) {
        if (Result<> checked = check_move(layout, name, move); !checked)
            return std::unexpected(std::move(checked).error().within(to_text(name)));
        for (const NodeId id : move.added()) incoming_bytes[id] += move.size_bytes;
    }
    for (const auto& [id, bytes] : incoming_bytes) {
        const std::int64_t room_bytes = layout.brokers.at(id).room_bytes;
        if (bytes > room_bytes)
            return fail(Errc::invalid, fmt::format("broker {} would get {} MiB, but has room for {} MiB", id,
                                                   (bytes >> 20) + 1, room_bytes >> 20));
    }
    return {};
}

Outcome<Moves> moves_to(const Layout& layout, const MoveTargets& targets, bool allows_fewer_replicas) {
    Moves moves;
    for (const auto& [name, replicas] : targets) {
        const LayoutPartition* partition = layout.find(name);
        if (partition == nullptr) return failed(FailureKind::not_found, fmt::format("there is no {}", to_text(name)));
        if (replicas.empty()) return failed(FailureKind::invalid, to_text(name) + " needs at least one replica");
        if (replicas.size() < partition->replicas.size() && !allows_fewer_replicas)
            return failed(
                FailureKind::other,
                fmt::format("{} has {} replicas, and would keep {}. List all its brokers. To remove replicas, "
                            "change the topic's replication factor, or use 'moldau partition move "
                            "--fewer-replicas'",
                            to_text(name), partition->replicas.size(), replicas.size()));
        if (replicas != partition->replicas) moves[name] = {partition->replicas, replicas, partition->size_bytes};
    }
    if (const Result<> checked = check_moves(layout, moves); !checked)
        return failed(FailureKind::other, checked.error().message);
    return moves;
}

}  // namespace moldau::client
