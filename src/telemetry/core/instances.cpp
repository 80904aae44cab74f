#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/crc32c.h>
#include <moldau/protocol/compression.h>
#include <moldau/telemetry/instances.h>

namespace moldau::telemetry {
namespace {

using protocol::ErrorCode;

/// The same on every broker and after a restart, so that a client can go on pushing.
std::int32_t id_of(const Subscription& subscription, const Uuid& instance) {
    const std::string text =
        fmt::format("{} {} {}", instance, subscription.interval_ms, fmt::join(subscription.prefixes, ","));
    return static_cast<std::int32_t>(crc32c(bytes_of(text)));
}

bool is_early(std::optional<std::int64_t> last_ms, const Subscription& subscription, std::int64_t now_ms) {
    return last_ms && now_ms - *last_ms < subscription.interval_ms;
}

}  // namespace

std::int64_t lifetime_ms(const Subscription& subscription) {
    return std::max<std::int64_t>(60'000, std::int64_t{3} * subscription.interval_ms);
}

Instances::Instance& Instances::touch(const metadata::Image& image, const Client& client, std::int64_t now_ms) {
    if (subscriptions_.update(image)) ++version_;
    const auto must_remove_first = [&] {
        return by_expiry_.begin()->first <= now_ms ||
               (size() >= max_instances && !instances_.contains(client.instance));
    };
    while (!by_expiry_.empty() && must_remove_first())
        instances_.erase(by_expiry_.extract(by_expiry_.begin()).value().second);

    Instance& instance = instances_[client.instance];
    by_expiry_.erase({instance.expires_at_ms, client.instance});
    if (instance.version != version_) {
        instance = {.version = version_, .last = {.subscription = subscriptions_.of(client)}};
        instance.last.subscription_id = id_of(instance.last.subscription, client.instance);
    }
    instance.expires_at_ms = now_ms + lifetime_ms(instance.last.subscription);
    by_expiry_.emplace(instance.expires_at_ms, client.instance);
    return instance;
}

Admission Instances::get(const metadata::Image& image, const Client& client, std::int64_t now_ms) {
    Instance& instance = touch(image, client, now_ms);
    if (!is_early(std::max(instance.got_at_ms, instance.pushed_at_ms), instance.last.subscription, now_ms)) {
        instance.got_at_ms = now_ms;
        instance.has_got_since_push = true;
    } else if (instance.last.error != ErrorCode::unknown_subscription_id &&
               instance.last.error != ErrorCode::unsupported_compression_type) {
        return {.error = ErrorCode::throttling_quota_exceeded};
    }
    instance.last.error = ErrorCode::none;
    return instance.last;
}

ErrorCode Instances::check_push(Instance& instance, const Push& push, std::int64_t now_ms) {
    if (std::exchange(instance.has_terminated, instance.has_terminated || push.is_terminating))
        return ErrorCode::invalid_request;
    if (instance.has_got_since_push || !is_early(instance.pushed_at_ms, instance.last.subscription, now_ms)) {
        instance.pushed_at_ms = now_ms;
        instance.has_got_since_push = false;
    } else if (!push.is_terminating) {
        return ErrorCode::throttling_quota_exceeded;
    }
    if (push.subscription_id != instance.last.subscription_id) return ErrorCode::unknown_subscription_id;
    if (!protocol::codec_of(static_cast<std::uint8_t>(push.compression)))
        return ErrorCode::unsupported_compression_type;
    return push.is_too_large ? ErrorCode::telemetry_too_large : ErrorCode::none;
}

Admission Instances::push(const metadata::Image& image, const Client& client, const Push& push, std::int64_t now_ms) {
    const bool is_reserved = client.instance.is_zero() || client.instance == Uuid::from_halves(0, 1);
    if (is_reserved) return {.error = ErrorCode::invalid_request};
    Instance& instance = touch(image, client, now_ms);
    instance.last.error = check_push(instance, push, now_ms);
    return instance.last;
}

}  // namespace moldau::telemetry
