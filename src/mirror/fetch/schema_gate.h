#pragma once
// Holds fetched records back until this cluster has the schemas that the source had after the fetch. A producer
// registers a schema before it writes with it, so no record gets through whose id means another schema here. Owned by a
// Link; on its shard.

#include <map>
#include <optional>
#include <set>
#include <string>

#include <moldau/client/admin/mirrors.h>
#include <moldau/registry/transfer.h>

#include "fetch/copier.h"

namespace moldau::mirror {

class SchemaGate {
 public:
    struct Obstacle {
        MirrorPhase phase;
        std::string problem;
    };
    using Obstacles = std::map<std::string, Obstacle>;  ///< by topic

    explicit SchemaGate(Copier& copier) : copier_(copier) {}

    /// Returns the topics whose records must wait. It asks the broker on duty only if the source's registry has
    /// changed.
    runtime::Task<Obstacles> check(std::set<std::string> topics);
    /// Finds a record whose id belongs to another topic's subject and is taken here, as a dead letter may have one.
    /// Reads the records only if some id is taken. Requires: check() has cleared them.
    runtime::Task<std::optional<Obstacle>> find_taken_id(std::string topic, ByteView records);
    void close();

 private:
    runtime::Task<Outcome<std::vector<client::RoundProblem>>> find_problems(const std::set<std::string>& topics);

    Copier& copier_;
    SessionPtr source_;
    SessionPtr local_;
    registry::Position position_;    ///< of the source's registry
    std::set<std::string> cleared_;  ///< the topics that have their schemas up to `position_`
    registry::IdTexts taken_ids_;    ///< as of `position_`
    bool is_closed_ = false;
};

}  // namespace moldau::mirror
