#pragma once
// Adds a store, a topic whose copies expire, and the checks of both tiers to a simulated cluster. Owned by the
// scenario.

#include <functional>

#include "deployment.h"
#include "store.h"
#include "workload/clients.h"

namespace moldau::sim {

class Tiers {
 public:
    using Client = std::function<runtime::Task<>(const runtime::World&)>;

    /// Changes the settings of the brokers and of all topics. Requires: no broker has started.
    Tiers(Workload& workload, Deployment& deployment, const Features& features);

    SimStore& store() { return store_; }

    // Each of these clients counts `done` up at its end.

    /// Returns the clients that work among the faults. `kept`: a partition that loses no records.
    std::vector<Client> workers(const Model::Partition& kept, unsigned& done);
    /// Reads the topic whose copies expire, until the workload converges.
    Client reader(unsigned& done);
    /// Waits until the store holds exactly the finished copies of `topics`; until then `complaint` says what is wrong.
    /// Then deletes the topic whose copies expire, and waits for its objects to go.
    Client auditor(std::vector<std::string> topics, std::string& complaint, unsigned& done);

    /// Breaks a promise if two snapshots of the partition at one offset have other producers.
    void compare_producers(std::span<const std::string> directories);

 private:
    runtime::Task<> search_by_time(runtime::World world, Model::Partition kept, unsigned& done);
    runtime::Task<> audit(runtime::World world, std::vector<std::string> topics, std::string& complaint,
                          unsigned& done);

    Workload& workload_;
    const Deployment& deployment_;
    const Features& features_;
    SimRandom random_ = workload_.simulation.split("tiers");
    SimStore store_{workload_.simulation, workload_.model};
    const std::uint64_t retention_bytes_ = random_.between(40'000, 200'000);
};

}  // namespace moldau::sim
