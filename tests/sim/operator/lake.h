#pragma once
// The catalog that all brokers share: tables in a directory, with outages, lost responses and commits that arrive late.
// Owned by the scenario.

#include <map>
#include <memory>
#include <string>

#include "../../support/memory_disk.h"
#include "../scenario.h"
#include "ledger.h"

namespace moldau::sim {

/// The rows of a table's current snapshot.
struct TableRows {
    std::int64_t count = 0;
    std::map<Serial, unsigned> values{};  ///< how often the value of each record occurs
};

class SimLake {
 public:
    explicit SimLake(Simulation& simulation);

    std::shared_ptr<LakeAccess> connect(Incarnation process);
    void begin_faults();
    /// Also ends long delays, with which a table of tiny segments would need many minutes to catch up.
    void heal();

    /// Returns no rows for a missing table. Fails if a file of the snapshot is missing or damaged.
    Result<TableRows> read(const std::string& table);

 private:
    class Access;
    class FaultyFiles;

    lake::Surroundings surroundings();
    bool fails() { return !is_healed_ && random_.chance(failures_per_mille_); }

    Simulation& simulation_;
    SimClock clock_{simulation_};
    SimRandom random_ = simulation_.split("lake");
    Duration longest_delay_ = std::chrono::milliseconds(random_.coin() ? 20 : 2'000);
    runtime::MemoryDisk disk_;
    std::unique_ptr<lake::Catalog> catalog_;
    unsigned failures_per_mille_ = 0;
    bool is_healed_ = false;
};

}  // namespace moldau::sim
