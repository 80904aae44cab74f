#pragma once
// The counters of client quotas. A quota holds for the node, so all shards share them; thread-safe.

#include <map>
#include <memory>
#include <optional>
#include <string>

#include <moldau/metadata/configs.h>
#include <moldau/net/service.h>
#include <moldau/runtime/guarded.h>
#include <moldau/security/token_bucket.h>

namespace moldau::api {

enum class QuotaKind : std::uint8_t { produced_bytes, fetched_bytes, request_time, mutations };

/// One quota and the counter that it applies to.
struct Meter {
    std::shared_ptr<runtime::Guarded<security::TokenBucket>> bucket;
    double rate;  ///< per second
    runtime::Duration burst;

    /// Returns how long the client has to pause.
    runtime::Duration charge(double amount, runtime::TimePoint now) const {
        return bucket->with([&](security::TokenBucket& tokens) { return tokens.take(amount, rate, burst, now); });
    }
    double capacity() const { return rate * std::chrono::duration<double>(burst).count(); }
};

/// Reports the pause in the response, and lets the connection begin no request during it.
void throttle(net::Request& request, runtime::Duration pause, runtime::TimePoint now);

class Quotas {
 public:
    explicit Quotas(const metadata::ConfigView& config);

    /// Returns the quota of the request's user and client id, if there is one. On the connection's shard.
    std::optional<Meter> find(const metadata::Image& image, const net::Request& request, QuotaKind kind,
                              runtime::TimePoint now);

    /// `is_exempt`: from the limit of the whole broker.
    net::Service::Holdup on_connection(const metadata::Image& image, const std::string& address, bool is_exempt,
                                       runtime::TimePoint now);

    /// Returns the longest pause for request_percentage.
    runtime::Duration window() const { return window_; }

 private:
    std::optional<Meter> resolve(const metadata::Image& image, const net::Request& request, QuotaKind kind,
                                 runtime::TimePoint now);
    Meter meter(std::string key, double rate, runtime::Duration burst, runtime::TimePoint now);

    struct Counters {
        std::map<std::string, decltype(Meter::bucket)> by_key;
        std::size_t sweep_at_size = 0;
    };

    runtime::Duration window_;
    runtime::Duration burst_;
    runtime::Duration mutation_burst_;
    std::int64_t connection_rate_;
    runtime::Guarded<Counters> counters_;
};

bool has_any_quota(const metadata::Image& image, std::string_view principal, std::string_view client_id);

}  // namespace moldau::api
