#pragma once
// Many bare clients on one thread. Each has one request in flight.

#include <memory>
#include <string>
#include <vector>

#include "bare_client.h"

namespace moldau::bench {

class CrowdClient {
 public:
    explicit CrowdClient(const std::string& address) : broker_(address) {}
    virtual ~CrowdClient() = default;

    int descriptor() const { return broker_.descriptor(); }
    virtual void send() = 0;
    /// Reads the response, and adds its work to `report`.
    virtual void receive(Report& report) = 0;
    /// Whether it still has to send when the time is over.
    virtual bool is_behind() const { return false; }
    /// Returns the time from one request to the next; zero if each follows the response to the last one.
    virtual Clock::duration interval() const { return {}; }

 protected:
    BrokerSocket& broker() { return broker_; }

 private:
    BrokerSocket broker_;
};

using Crowd = std::vector<std::unique_ptr<CrowdClient>>;

/// With the option `gated`, prints an empty line and waits for the end of the input. The caller can then leave the
/// handshakes out of its measurement.
void wait_at_gate(const Options& options);

/// Waits at the gate, lets all clients send for the option `ms`, and prints what they have done. The latency of a
/// client with an interval counts from the moment its request was due.
void run(const Options& options, const Crowd& crowd);

}  // namespace moldau::bench
