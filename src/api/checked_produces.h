#pragma once
// Holds back Produce requests while their records are checked. Later ones of the same connection wait too, so that
// records keep their order. Owned by the shard's Shell.

#include <deque>
#include <functional>
#include <map>

#include <moldau/api/record_checker.h>
#include <moldau/net/service.h>

namespace moldau::api {

class CheckedProduces {
 public:
    CheckedProduces(runtime::Shard& shard, RecordChecker& checker) : shard_(shard), checker_(checker) {}

    metadata::RecordChecks checks_of(const metadata::Image& image, const std::string& topic);
    protocol::BatchValidator& validator() { return validator_; }

    /// Returns true if all batches are decided, and may be appended now. Otherwise wait() must follow.
    bool decide_now(const net::Peer& peer, std::span<CheckedBatch> batches, CheckedRequest& request) {
        return !lines_.contains(peer.id) && (batches.empty() || checker_.decide_now(batches, request));
    }
    /// Calls `resume` once that is so. It must keep the batches and the request alive.
    void wait(const net::Peer& peer, std::span<CheckedBatch> batches, CheckedRequest& request,
              std::function<void()> resume);

 private:
    struct Waiting {
        std::span<CheckedBatch> batches;
        CheckedRequest& request;
        std::function<void()> resume;
    };

    runtime::Task<void> run_line(std::uint64_t peer);

    runtime::Shard& shard_;
    RecordChecker& checker_;
    protocol::BatchValidator validator_;
    metadata::ConfigResource resource_{metadata::ResourceType::topic, ""};  ///< reused, which saves an allocation
    std::map<std::uint64_t, std::deque<Waiting>> lines_;                    ///< bounded by the budget of requests
};

}  // namespace moldau::api
