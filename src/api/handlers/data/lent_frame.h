#pragma once
// The frame of a Produce, while logs and the journal use the batches in it. It counts against the budget for requests
// until the last of them lets go, which may happen on any thread.

#include <utility>

#include <moldau/net/service.h>

namespace moldau::api {

class LentFrame {
 public:
    /// Takes the frame and its charge out of the request. `home`: the connection's shard.
    LentFrame(runtime::Shard& home, net::Request& request)
        : home_(home), frame_(std::move(request.frame)), charge_(std::move(request.budget)) {}
    LentFrame(const LentFrame&) = delete;
    LentFrame& operator=(const LentFrame&) = delete;
    ~LentFrame() {
        if (!home_.is_current()) home_.post([frame = std::move(frame_), charge = std::move(charge_)] {});
    }

 private:
    runtime::Shard& home_;
    Buffer frame_;
    net::RequestBudget::Charge charge_;
};

}  // namespace moldau::api
