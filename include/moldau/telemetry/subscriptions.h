#pragma once
// Which metrics the operator wants from which clients (KIP-714). Pure.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/base/uuid.h>
#include <moldau/metadata/image.h>

namespace moldau::telemetry {

/// Also the longest interval that a client is given.
inline constexpr std::int32_t default_push_interval_ms = 300'000;

/// The sender of a request, as the entries of `match` see it.
struct Client {
    Uuid instance{};
    std::string id{};
    std::string software_name{};
    std::string software_version{};
    std::string address{};
    std::uint16_t port = 0;
};

/// The union of the subscriptions that match one client.
struct Subscription {
    std::vector<std::string> prefixes{};  ///< of metric names, sorted; "*" alone for all
    std::int32_t interval_ms = default_push_interval_ms;

    bool wants(std::string_view metric) const;
};

/// Checks a value of the setting `match`. The error names the entry and its fault.
Result<> check_match(std::string_view value);

class Subscriptions {
 public:
    Subscriptions();
    ~Subscriptions();

    /// Takes over the subscriptions of `image`. Returns whether they have changed.
    bool update(const metadata::Image& image);
    Subscription of(const Client& client) const;

 private:
    struct Entry;

    std::vector<metadata::ConfigMap> settings_;
    std::vector<Entry> entries_;  ///< without those whose `match` is invalid
};

}  // namespace moldau::telemetry
