#pragma once
// Plans moves of replicas, and checks plans. Pure and deterministic.

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include <moldau/base/result.h>
#include <moldau/client/admin/layout.h>
#include <moldau/client/failure.h>

namespace moldau::client {

struct PlanGoals {
    std::set<NodeId> leaving{};                                ///< brokers that give up all their replicas
    std::map<std::string, std::size_t> replication_factors{};  ///< by topic
    bool evens_replicas = false;  ///< spreads partitions over racks, and evens out the brokers' replicas and bytes
    bool evens_leaders = false;
    bool ignores_bytes = false;  ///< `evens_replicas` does not exchange large replicas for small ones
};

/// Returns moves that reach the goals and copy few replicas. No move takes a partition to fewer racks unless the goals
/// require it. Errc::invalid names the obstacle.
Result<Moves> plan_moves(const Layout& layout, const PlanGoals& goals);

/// Checks that the cluster accepts the moves and can complete them. Errc::invalid names the first obstacle.
Result<> check_moves(const Layout& layout, const Moves& moves);

using MoveTargets = std::map<TopicPartition, BrokerIds>;

/// Returns the checked moves that give the partitions these brokers. A short list is more often a slip than a wish, so
/// it is rejected unless `allows_fewer_replicas`.
Outcome<Moves> moves_to(const Layout& layout, const MoveTargets& targets, bool allows_fewer_replicas);

}  // namespace moldau::client
