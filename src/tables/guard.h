#pragma once
// Lets a table commit the records that a request is about to remove. Owned by the tables; on the first shard.

#include <set>

#include <moldau/api/table_port.h>
#include <moldau/background/duty.h>

namespace moldau::tables {

class Guard final : public api::TablePort {
 public:
    Guard(runtime::Shard& shard, const node::Node& node) : shard_(shard), node_(node), checks_(shard) {}

    /// Until then, and after stop(), it refuses every removal.
    void start(runtime::Transport& local) { local_ = &local; }
    runtime::Task<void> stop();

    runtime::Task<api::TableRefusals> save(runtime::Shard& home, std::vector<api::Removal> removals,
                                           std::optional<runtime::Duration> timeout) override;

 private:
    runtime::Task<api::TableRefusals> save_here(const std::vector<api::Removal>& removals,
                                                std::optional<runtime::Duration> timeout);

    runtime::Shard& shard_;
    const node::Node& node_;
    runtime::Transport* local_ = nullptr;
    std::set<client::Session*> sessions_;  ///< of the checks in progress
    runtime::Gate checks_;
};

}  // namespace moldau::tables
