#pragma once
// The client instances that ask this broker for their subscriptions and push metrics to it: which of their requests are
// admitted, by Kafka's rules. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <moldau/protocol/error_code.h>
#include <moldau/telemetry/subscriptions.h>

namespace moldau::telemetry {

/// A further instance replaces the one that would expire first.
inline constexpr std::size_t max_instances = 16'384;

/// Returns how long an instance and its series outlive its last request.
std::int64_t lifetime_ms(const Subscription& subscription);

struct Push {
    std::int32_t subscription_id = 0;
    bool is_terminating = false;
    std::int8_t compression = 0;
    bool is_too_large = false;
};

struct Admission {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::int32_t subscription_id = 0;
    Subscription subscription{};
};

class Instances {
 public:
    /// GetTelemetrySubscriptions. Requires: the client has an instance id.
    Admission get(const metadata::Image& image, const Client& client, std::int64_t now_ms);
    /// PushTelemetry, except for the metrics.
    Admission push(const metadata::Image& image, const Client& client, const Push& push, std::int64_t now_ms);

    std::size_t size() const { return instances_.size(); }

 private:
    struct Instance {
        std::uint64_t version = 0;  ///< of the subscriptions
        Admission last{};
        std::optional<std::int64_t> got_at_ms{};
        std::optional<std::int64_t> pushed_at_ms{};
        bool has_got_since_push = false;
        bool has_terminated = false;
        std::int64_t expires_at_ms = 0;
    };

    /// Finds or creates the instance, and extends its lifetime. After a change of the subscriptions it begins again.
    Instance& touch(const metadata::Image& image, const Client& client, std::int64_t now_ms);
    static protocol::ErrorCode check_push(Instance& instance, const Push& push, std::int64_t now_ms);

    Subscriptions subscriptions_;
    std::uint64_t version_ = 1;
    std::map<Uuid, Instance> instances_;
    std::set<std::pair<std::int64_t, Uuid>> by_expiry_;
};

}  // namespace moldau::telemetry
