#pragma once
// Limits the wait for a part of the broker that may call a hung share, because such a call cannot be cancelled. Owned
// by the broker; on the first shard.

#include <chrono>
#include <string_view>

#include <moldau/runtime/async.h>

namespace moldau::app {

inline constexpr std::chrono::seconds storage_timeout{10};

class StorageStop {
 public:
    /// `part` names it in the log, and must outlive this.
    StorageStop(runtime::Shard& shard, std::string_view part) : shard_(shard), part_(part), stopping_(shard) {}

    /// Runs the part's `stop`, and abandons it after `storage_timeout`. Requires: called once.
    runtime::Task<void> await(runtime::Task<void> stop);
    /// Returns true if threads may still use the part. The process must then end without joining or destroying it.
    bool is_abandoned() const { return is_abandoned_; }

 private:
    runtime::Shard& shard_;
    std::string_view part_;
    runtime::Gate stopping_;
    bool is_abandoned_ = false;
};

}  // namespace moldau::app
