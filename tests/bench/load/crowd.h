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

 protected:
    BrokerSocket& broker() { return broker_; }

 private:
    BrokerSocket broker_;
};

using Crowd = std::vector<std::unique_ptr<CrowdClient>>;

/// Lets all clients send for the option `ms`, and prints what they have done.
///
/// With the option `gated` it first prints an empty line and waits for the end of its input. The caller can then leave
/// the handshakes out of its measurement.
void run(const Options& options, const Crowd& crowd);

}  // namespace moldau::bench
