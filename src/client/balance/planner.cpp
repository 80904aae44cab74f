// The steps work on a copy of the layout, and the plan is the difference. A replica that several steps move is
// therefore copied once.

#include <algorithm>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>

#include <moldau/base/plural.h>
#include <moldau/client/admin/planner.h>

namespace moldau::client {
namespace {

/// Differences in bytes between two brokers up to this size, or this share of the mean, are not worth a move.
constexpr std::int64_t tolerated_gap_bytes = 100 << 20;
constexpr std::int64_t tolerated_gap_share = 10;
/// Each chain of leader changes costs a pass over all partitions.
constexpr int max_leader_chains = 100;

class Planner {
 public:
    Planner(const Layout& layout, const PlanGoals& goals) : layout_(layout), goals_(goals) {
        for (const auto& [id, broker] : layout.brokers) index_of(id);
        for (const LayoutPartition& each : layout.partitions) {
            Partition& partition = partitions_.emplace_back(Partition{.size_bytes = each.size_bytes});
            for (const NodeId id : each.replicas) partition.original.push_back(index_of(id));
            for (const Index broker : partition.original) add(partition, broker);
        }
        const auto topic_of = [&layout](std::size_t i) -> const auto& { return layout.partitions[i].name.topic; };
        for (std::size_t begin = 0, end = 0; begin < partitions_.size(); begin = end) {
            while (end < partitions_.size() && topic_of(end) == topic_of(begin)) ++end;
            topics_.push_back(std::span(partitions_).subspan(begin, end - begin));
        }
    }

    Result<Moves> plan() && {
        for (const Topic topic : topics_) MOLDAU_CHECK(meet_requirements(topic));
        even_out(&Broker::replicas);
        if (goals_.evens_replicas && !goals_.ignores_bytes) even_bytes();
        if (goals_.evens_leaders) even_leaders();
        Moves moves;
        for (const Partition& partition : partitions_) {
            if (partition.replicas == partition.original) continue;
            Move move{source_of(partition).replicas, {}, partition.size_bytes};
            for (const Index broker : partition.replicas) move.to.push_back(brokers_[broker].id);
            moves.emplace_hint(moves.end(), source_of(partition).name, std::move(move));
        }
        MOLDAU_CHECK(check_moves(layout_, moves));
        return moves;
    }

 private:
    using Index = std::size_t;  // into brokers_
    static constexpr Index no_broker = SIZE_MAX;

    struct Broker {
        NodeId id;
        std::size_t rack;
        bool is_leaving;
        bool is_cordoned;
        bool is_target;
        std::int64_t room_bytes;
        std::int64_t replicas = 0;
        std::int64_t leaders = 0;
        std::int64_t bytes = 0;
        std::int64_t in_topic = 0;  // replicas or leaders of the topic at hand
    };
    using Count = std::int64_t Broker::*;

    struct Partition {
        std::int64_t size_bytes;
        std::vector<Index> original{};
        std::vector<Index> replicas{};
    };
    using Topic = std::span<Partition>;

    /// Which changes a pass may make.
    struct Rule {
        std::int64_t source_above;
        std::int64_t target_below;
        std::int64_t min_topic_gap;
    };

    static bool has(const std::vector<Index>& brokers, Index broker) {
        return std::ranges::find(brokers, broker) != brokers.end();
    }

    const LayoutPartition& source_of(const Partition& partition) const {
        return layout_.partitions[static_cast<std::size_t>(&partition - partitions_.data())];
    }

    Index index_of(NodeId id) {
        const auto [entry, is_new] = indexes_.try_emplace(id, brokers_.size());
        if (!is_new) return entry->second;
        const auto found = layout_.brokers.find(id);
        const bool is_registered = found != layout_.brokers.end();
        const LayoutBroker broker = is_registered ? found->second : LayoutBroker{LayoutBroker::State::stopped};
        const bool is_leaving = goals_.leaving.contains(id) || (!is_registered && goals_.evens_replicas);
        brokers_.push_back({.id = id,
                            .rack = racks_.try_emplace(broker.rack, racks_.size()).first->second,
                            .is_leaving = is_leaving,
                            .is_cordoned = !is_leaving && broker.state == LayoutBroker::State::cordoned,
                            .is_target = !is_leaving && broker.state == LayoutBroker::State::running,
                            .room_bytes = broker.room_bytes});
        if (brokers_.back().is_target) targets_.push_back(entry->second);
        return entry->second;
    }

    // The space of an original replica becomes free only after its move, so it does not count as room.
    void account(const Partition& partition, Index index, std::int64_t sign) {
        Broker& broker = brokers_[index];
        broker.replicas += sign;
        broker.in_topic += sign;
        broker.bytes += sign * partition.size_bytes;
        if (!has(partition.original, index)) broker.room_bytes -= sign * partition.size_bytes;
    }

    void add(Partition& partition, Index broker) {
        partition.replicas.push_back(broker);
        account(partition, broker, 1);
    }

    void replace(Partition& partition, Index from, Index to) {
        *std::ranges::find(partition.replicas, from) = to;
        account(partition, from, -1);
        account(partition, to, 1);
    }

    /// Returns whether a replica other than `ignored` is in the rack of `broker`.
    bool shares_rack(const Partition& partition, Index broker, Index ignored) const {
        return std::ranges::any_of(partition.replicas, [&](Index other) {
            return other != ignored && brokers_[other].rack == brokers_[broker].rack;
        });
    }

    bool can_add(const Partition& partition, Index broker) const {
        return !has(partition.replicas, broker) &&
               (partition.size_bytes <= brokers_[broker].room_bytes || has(partition.original, broker));
    }

    /// The controller rejects every new list of replicas that names a cordoned broker.
    bool is_adjustable(const Partition& partition) const {
        return source_of(partition).has_leader &&
               std::ranges::none_of(partition.replicas, [this](Index each) { return brokers_[each].is_cordoned; });
    }

    bool may_replace(const Partition& partition, Index from, Index to) const {
        return can_add(partition, to) && (!shares_rack(partition, to, from) || shares_rack(partition, from, from));
    }

    void count_topic(Topic topic, Count count) {
        for (Broker& broker : brokers_) broker.in_topic = 0;
        for (const Partition& partition : topic)
            for (const Index broker : counted(partition, count)) ++brokers_[broker].in_topic;
    }

    static std::span<const Index> counted(const Partition& partition, Count count) {
        return std::span(partition.replicas).first(count == &Broker::leaders ? 1 : partition.replicas.size());
    }

    /// Returns the best broker for a further replica, or for that of `replaced`; `no_broker` if there is none.
    Index choose_target(const Partition& partition, Index replaced) const {
        const auto cost = [&](Index each) {
            return std::tuple(shares_rack(partition, each, replaced), brokers_[each].in_topic, brokers_[each].replicas);
        };
        Index best = no_broker;
        for (const Index each : targets_)
            if (can_add(partition, each) && (best == no_broker || cost(each) < cost(best))) best = each;
        return best;
    }

    std::unexpected<Error> no_target(const Partition& partition, std::size_t factor) const {
        const TopicPartition& name = source_of(partition).name;
        if (std::ranges::all_of(targets_, [&](Index each) { return has(partition.replicas, each); }))
            return fail(Errc::invalid, fmt::format("topic '{}' needs {} for its replicas, but only {} can take them. "
                                                   "Add or start brokers, or choose a lower replication factor",
                                                   name.topic, moldau::counted(factor, "broker"), targets_.size()));
        return fail(Errc::invalid, fmt::format("no broker has room for {}, which has {} MiB", to_text(name),
                                               (partition.size_bytes >> 20) + 1));
    }

    void drop_replica(Partition& partition) {
        const Index dropped = *std::ranges::max_element(partition.replicas, {}, [&](Index each) {
            const Broker& broker = brokers_[each];
            return std::tuple(!broker.is_target, shares_rack(partition, each, each) && each != partition.replicas[0],
                              each != partition.replicas[0], broker.in_topic, broker.replicas);
        });
        std::erase(partition.replicas, dropped);
        account(partition, dropped, -1);
    }

    /// Sets the replication factor, empties the leaving brokers and spreads the replicas over the racks.
    Result<> meet_requirements(Topic topic) {
        count_topic(topic, &Broker::replicas);
        const auto wanted = goals_.replication_factors.find(source_of(topic.front()).name.topic);
        for (Partition& partition : topic) {
            const std::size_t factor =
                wanted == goals_.replication_factors.end() ? partition.replicas.size() : wanted->second;
            while (partition.replicas.size() > factor) drop_replica(partition);
            for (const Index from : partition.replicas) {
                if (!brokers_[from].is_leaving) continue;
                const Index to = choose_target(partition, from);
                if (to == no_broker) return no_target(partition, factor);
                replace(partition, from, to);
            }
            while (partition.replicas.size() < factor) {
                const Index to = choose_target(partition, no_broker);
                if (to == no_broker) return no_target(partition, factor);
                add(partition, to);
            }
            if (goals_.evens_replicas && racks_.size() > 1 && is_adjustable(partition)) spread_over_racks(partition);
        }
        return {};
    }

    void spread_over_racks(Partition& partition) {
        for (const Index from : std::views::reverse(partition.replicas)) {
            if (!shares_rack(partition, from, from)) continue;
            const Index to = choose_target(partition, from);
            if (to != no_broker && !shares_rack(partition, to, no_broker)) replace(partition, from, to);
        }
    }

    // The bounds keep a broker from giving now and taking later. Among the possible changes, those come first that also
    // even out their topic. The last passes have no bounds, because racks can make the mean unreachable.
    void even_out(Count count) {
        if (targets_.empty()) return;
        std::int64_t sum = 0;
        for (const Index each : targets_) sum += brokers_[each].*count;
        const std::int64_t floor = sum / std::ssize(targets_);
        const std::int64_t ceiling = (sum + std::ssize(targets_) - 1) / std::ssize(targets_);
        using Bounds = std::pair<std::int64_t, std::int64_t>;
        for (const auto& [above, below] : {Bounds(ceiling, ceiling), Bounds(floor, floor), Bounds(0, sum)})
            for (const std::int64_t gap : {std::int64_t{2}, std::int64_t{1}, -sum})
                while (!is_even(count) && run_pass(count, {above, below, gap})) {
                }
    }

    bool is_even(Count count) const {
        const auto [least, most] = std::ranges::minmax(targets_, {}, [&](Index each) { return brokers_[each].*count; });
        return brokers_[most].*count - brokers_[least].*count <= 1;
    }

    /// Returns whether it changed anything.
    bool run_pass(Count count, const Rule& rule) {
        bool has_changed = false;
        for (const Topic topic : topics_) {
            count_topic(topic, count);
            for (Partition& partition : topic) {
                if (!is_adjustable(partition)) continue;
                for (const Index from : counted(partition, count)) {
                    const Index to = find_lighter(partition, from, count, rule);
                    if (to == no_broker) continue;
                    count == &Broker::leaders ? prefer(partition, to) : replace(partition, from, to);
                    has_changed = true;
                }
            }
        }
        return has_changed;
    }

    Index find_lighter(const Partition& partition, Index from, Count count, const Rule& rule) const {
        const Broker& source = brokers_[from];
        const bool is_leader = count == &Broker::leaders;
        if (!source.is_target || source.*count <= rule.source_above) return no_broker;
        if (!is_leader && !goals_.evens_replicas && has(partition.original, from)) return no_broker;
        const auto load = [&](Index each) { return std::pair(brokers_[each].in_topic, brokers_[each].*count); };
        const std::int64_t below = std::min(rule.target_below, source.*count - 1);
        Index best = no_broker;
        for (const Index to : is_leader ? partition.replicas : targets_) {
            const Broker& target = brokers_[to];
            if (target.*count >= below || source.in_topic - target.in_topic < rule.min_topic_gap) continue;
            if (best != no_broker && load(to) >= load(best)) continue;
            if (is_leader ? target.is_target : may_replace(partition, from, to)) best = to;
        }
        return best;
    }

    void prefer(Partition& partition, Index leader) {
        for (const Count count : {&Broker::leaders, &Broker::in_topic}) {
            --(brokers_[partition.replicas.front()].*count);
            ++(brokers_[leader].*count);
        }
        // The others keep their order, so that a cancelled move returns to the former leader.
        const auto place = std::ranges::find(partition.replicas, leader);
        std::rotate(partition.replicas.begin(), place, std::next(place));
    }

    void even_leaders() {
        for (const Partition& partition : partitions_) ++brokers_[partition.replicas.front()].leaders;
        even_out(&Broker::leaders);
        for (int i = 0; i < max_leader_chains && !targets_.empty() && !is_even(&Broker::leaders); ++i)
            if (!pass_leadership_along()) return;
    }

    /// Two brokers without a common partition are evened out by way of others. Returns whether it found such a chain.
    bool pass_leadership_along() {
        std::vector links(brokers_.size(), std::vector<Partition*>(brokers_.size()));
        for (Partition& partition : partitions_)
            if (is_adjustable(partition))
                for (const Index to : partition.replicas) links[partition.replicas.front()][to] = &partition;
        for (const Index first : targets_) {
            std::vector previous(brokers_.size(), no_broker);
            std::vector reached{first};
            for (std::size_t i = 0; i < reached.size(); ++i) {
                if (brokers_[reached[i]].leaders + 1 < brokers_[first].leaders) {
                    for (Index to = reached[i]; to != first; to = previous[to]) prefer(*links[previous[to]][to], to);
                    return true;
                }
                for (const Index to : targets_) {
                    if (to == first || previous[to] != no_broker || links[reached[i]][to] == nullptr) continue;
                    previous[to] = reached[i];
                    reached.push_back(to);
                }
            }
        }
        return false;
    }

    using BySize = std::set<std::pair<std::int64_t, Partition*>>;

    /// Exchanges large replicas for small ones, which keeps the numbers of replicas.
    void even_bytes() {
        std::vector<BySize> held(brokers_.size());
        for (Partition& partition : partitions_)
            if (is_adjustable(partition))
                for (const Index broker : partition.replicas) held[broker].emplace(partition.size_bytes, &partition);
        std::int64_t sum = 0;
        for (const Index each : targets_) sum += brokers_[each].bytes;
        const std::int64_t mean = sum / std::max<std::int64_t>(std::ssize(targets_), 1);
        const std::int64_t tolerance = std::max(tolerated_gap_bytes, mean / tolerated_gap_share);
        std::vector is_exhausted(brokers_.size(), std::vector<bool>(brokers_.size()));
        std::vector<Index> order = targets_;
        const auto exchange_once = [&] {
            std::ranges::sort(order, {}, [this](Index each) { return std::pair(brokers_[each].bytes, each); });
            for (const Index heavy : std::views::reverse(order)) {
                for (const Index light : order) {
                    if (brokers_[heavy].bytes - brokers_[light].bytes <= tolerance) break;
                    if (is_exhausted[heavy][light]) continue;
                    if (exchange(heavy, light, held)) return true;
                    is_exhausted[heavy][light] = true;
                }
            }
            return false;
        };
        while (exchange_once()) {
        }
    }

    bool exchange(Index heavy, Index light, std::vector<BySize>& held) {
        const auto small = std::ranges::find_if(
            held[light], [&](const auto& each) { return may_replace(*each.second, light, heavy); });
        if (small == held[light].end()) return false;
        // The gap shrinks with every exchange, and at most three bytes are copied for each byte of gain.
        const std::int64_t limit = small->first + (brokers_[heavy].bytes - brokers_[light].bytes) / 3 * 2;
        auto large = std::make_reverse_iterator(held[heavy].lower_bound({limit + 1, partitions_.data()}));
        for (; large != held[heavy].rend() && large->first > 2 * small->first; ++large) {
            if (!may_replace(*large->second, heavy, light)) continue;
            replace(*large->second, heavy, light);
            replace(*small->second, light, heavy);
            auto large_entry = held[heavy].extract(std::prev(large.base()));
            held[heavy].insert(held[light].extract(small));
            held[light].insert(std::move(large_entry));
            return true;
        }
        return false;
    }

    const Layout& layout_;
    const PlanGoals& goals_;
    std::vector<Broker> brokers_;
    std::map<NodeId, Index> indexes_;
    std::map<std::string, std::size_t> racks_;
    std::vector<Index> targets_;         // the brokers that take replicas
    std::vector<Partition> partitions_;  // in the order of the layout
    std::vector<Topic> topics_;
};

}  // namespace

Result<Moves> plan_moves(const Layout& layout, const PlanGoals& goals) {
    return Planner(layout, goals).plan();
}

}  // namespace moldau::client
