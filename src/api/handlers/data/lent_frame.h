#pragma once
// The frame of a Produce, while logs and the journal use the batches in it. It counts against the budget for requests
// until the last of them lets go, which may happen on any thread.

#include <memory>
#include <utility>

#include <moldau/net/service.h>

#include "call.h"

namespace moldau::api {

class LentFrame {
 public:
    /// A spent budget still admits the oldest frame, which it expects back at once. So a shard lends only so much.
    static constexpr std::size_t max_lent_bytes = 8 << 20;

    /// Takes the frame and its charge out of the request. Returns null if the shard has lent too much.
    static std::shared_ptr<LentFrame> take(Shell& shell, net::Request& request) {
        if (*shell.lent_bytes + request.frame.size() > max_lent_bytes) return nullptr;
        return std::make_shared<LentFrame>(shell, request);
    }

    LentFrame(Shell& shell, net::Request& request)
        : home_(shell.shard), loan_{std::move(request.frame), std::move(request.budget), shell.lent_bytes} {
        *loan_.lent_bytes += loan_.frame.size();
    }
    LentFrame(const LentFrame&) = delete;
    LentFrame& operator=(const LentFrame&) = delete;
    ~LentFrame() {
        if (home_.is_current()) {
            loan_.end();
        } else {
            home_.post([loan = std::move(loan_)] { loan.end(); });
        }
    }

 private:
    /// Ends on the connection's shard.
    struct Loan {
        Buffer frame;
        net::RequestBudget::Charge charge;
        std::shared_ptr<std::size_t> lent_bytes;

        void end() const { *lent_bytes -= frame.size(); }
    };

    runtime::Shard& home_;
    Loan loan_;
};

}  // namespace moldau::api
