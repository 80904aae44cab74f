#include "quotas.h"

#include <moldau/api/security.h>
#include <moldau/metadata/security_records.h>

namespace moldau::api {
namespace {

constexpr std::array<std::string_view, 4> quota_keys{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
                                                     "controller_mutation_rate"};

/// A connection's resolved quotas. They are valid until the cluster's quotas or the client id change.
struct QuotaCache final : net::PeerState {
    metadata::RawRecords quotas;
    std::string client_id;
    std::array<bool, quota_keys.size()> is_resolved{};
    std::array<std::optional<Meter>, quota_keys.size()> meters;
};

enum class EntityMatch : std::uint8_t { by_name, by_default, absent };

void add_entity(protocol::ClientQuotaRecord& quota, std::string_view type, std::string_view name, EntityMatch match) {
    if (match == EntityMatch::absent) return;
    auto& part = quota.entity.emplace_back();
    part.entity_type = protocol::Text::borrow(type);
    part.entity_name = match == EntityMatch::by_name ? std::optional(protocol::Text::borrow(name)) : std::nullopt;
}

struct MatchedQuota {
    double value = 0;
    bool is_per_user = false;
    bool is_per_client = false;
};

std::string_view user_of_principal(std::string_view principal) {
    return principal.substr(principal.find(':') + 1);
}

/// Returns the most specific quota with that key.
std::optional<MatchedQuota> match_quota(const metadata::Image& image, std::string_view key, std::string_view user,
                                        std::string_view client_id) {
    using enum EntityMatch;
    for (const EntityMatch user_match : {by_name, by_default, absent}) {
        for (const EntityMatch client_match : {by_name, by_default, absent}) {
            protocol::ClientQuotaRecord quota;
            quota.key = protocol::Text::borrow(key);
            add_entity(quota, "user", user, user_match);
            add_entity(quota, "client-id", client_id, client_match);
            const std::optional<double> value = metadata::find_quota(image.client_quotas, quota);
            if (value && *value > 0) return MatchedQuota{*value, user_match != absent, client_match != absent};
        }
    }
    return std::nullopt;
}

/// Names of addresses may have any spelling.
std::optional<double> find_address_quota(const metadata::Image& image, const std::string& address) {
    std::vector<std::string> spellings{address};
    if (const auto parsed = IpAddress::parse(address); parsed && parsed->bytes().size() == 16) {
        std::string& java = spellings.emplace_back();
        for (std::size_t i = 0; i < 16; i += 2)
            java +=
                fmt::format("{}{:x}", i == 0 ? "" : ":", load_big_endian<std::uint16_t>(parsed->bytes().data() + i));
    }
    for (std::size_t i = 0; i <= spellings.size(); ++i) {
        protocol::ClientQuotaRecord quota;
        quota.key = "connection_creation_rate";
        const bool is_default = i == spellings.size();
        add_entity(quota, "ip", spellings[is_default ? 0 : i],
                   is_default ? EntityMatch::by_default : EntityMatch::by_name);
        if (const auto rate = metadata::find_quota(image.client_quotas, quota)) return rate;
    }
    return std::nullopt;
}

metadata::ConfigView static_settings(const Properties& file) {
    static const metadata::Image empty;
    return {empty, no_node, file};
}

}  // namespace

Security::Security(security::NodeSettings node_settings, const Properties& file, runtime::Workers* login_workers)
    : settings(std::move(node_settings)),
      workers(login_workers),
      audit(!settings.audit_file.empty()),
      quotas(std::make_unique<Quotas>(static_settings(file))) {}

Security::~Security() = default;

void throttle(net::Request& request, runtime::Duration pause, runtime::TimePoint now) {
    if (pause <= runtime::Duration::zero()) return;
    const auto pause_ms = static_cast<std::int32_t>(std::chrono::ceil<std::chrono::milliseconds>(pause).count());
    request.throttle_ms = std::max(request.throttle_ms, pause_ms);
    request.peer->paused_until = std::max(request.peer->paused_until, now + pause);
}

Quotas::Quotas(const metadata::ConfigView& config) {
    const auto number = [&config](std::string_view key) { return metadata::parse_integer(*config.broker_value(key)); };
    const auto seconds = [](std::int64_t count) {
        return std::chrono::seconds(std::clamp<std::int64_t>(count, 1, 86'400));
    };
    const std::int64_t window_s = number("quota.window.size.seconds");
    window_ = seconds(window_s);
    burst_ = seconds(window_s * (number("quota.window.num") - 1));
    mutation_burst_ = seconds(number("controller.quota.window.size.seconds") * number("controller.quota.window.num"));
    connection_rate_ = number("max.connection.creation.rate");
}

Meter Quotas::meter(std::string key, double rate, runtime::Duration burst, runtime::TimePoint now) {
    auto bucket = counters_.with([&](Counters& counters) {
        if (counters.by_key.size() >= counters.sweep_at_size) {
            std::erase_if(counters.by_key, [now](const auto& entry) {
                return entry.second.use_count() == 1 &&
                       entry.second->with([now](const auto& tokens) { return tokens.is_full(now); });
            });
            counters.sweep_at_size = 2 * counters.by_key.size() + 64;
        }
        auto& found = counters.by_key[std::move(key)];
        if (!found) found = std::make_shared<runtime::Guarded<security::TokenBucket>>();
        return found;
    });
    return {std::move(bucket), rate, burst};
}

bool has_any_quota(const metadata::Image& image, std::string_view principal, std::string_view client_id) {
    return std::ranges::any_of(quota_keys, [&](std::string_view key) {
        return match_quota(image, key, user_of_principal(principal), client_id).has_value();
    });
}

std::optional<Meter> Quotas::resolve(const metadata::Image& image, const net::Request& request, QuotaKind kind,
                                     runtime::TimePoint now) {
    const std::string_view name = quota_keys[static_cast<std::size_t>(kind)];
    const std::string_view user = user_of_principal(request.peer->principal);
    const std::optional<MatchedQuota> quota = match_quota(image, name, user, request.client_id);
    if (!quota) return std::nullopt;
    // A default gives each name a counter of its own.
    const std::string user_part = quota->is_per_user ? fmt::format("{}:{}", user.size(), user) : "";
    std::string key = fmt::format("{}/{}/{}", name, user_part, quota->is_per_client ? "=" + request.client_id : "");
    return meter(std::move(key), kind == QuotaKind::request_time ? quota->value / 100 : quota->value,
                 kind == QuotaKind::mutations ? mutation_burst_ : burst_, now);
}

std::optional<Meter> Quotas::find(const metadata::Image& image, const net::Request& request, QuotaKind kind,
                                  runtime::TimePoint now) {
    if (image.client_quotas.empty()) return std::nullopt;
    if (!request.peer->quotas) request.peer->quotas = std::make_unique<QuotaCache>();
    auto& cache = static_cast<QuotaCache&>(*request.peer->quotas);
    if (cache.client_id != request.client_id || !(cache.quotas == image.client_quotas)) {
        cache.client_id = request.client_id;
        cache.is_resolved = {};
    }
    cache.quotas = image.client_quotas;
    const auto index = static_cast<std::size_t>(kind);
    if (!std::exchange(cache.is_resolved[index], true)) cache.meters[index] = resolve(image, request, kind, now);
    return cache.meters[index];
}

net::Service::Holdup Quotas::on_connection(const metadata::Image& image, const std::string& address, bool is_exempt,
                                           runtime::TimePoint now) {
    // A connection that would wait longer than `max_wait` is held for that time and closed. It does not count.
    const auto admit = [&](std::string key, double rate, runtime::Duration max_wait, std::string_view limit) {
        const Meter counter = meter(std::move(key), rate, burst_, now);
        const runtime::Duration wait = counter.charge(1, now);
        if (wait <= max_wait) return net::Service::Holdup{wait};
        counter.charge(-1, now);
        return net::Service::Holdup{max_wait, fmt::format("it exceeds {} of {} connections a second", limit, rate)};
    };
    net::Service::Holdup holdup;
    if (const auto rate = image.client_quotas.empty() ? std::nullopt : find_address_quota(image, address); rate > 0)
        holdup = admit("ip/" + address, *rate, window_, "its address's connection_creation_rate");
    if (!holdup.refusal.empty() || is_exempt || connection_rate_ == std::numeric_limits<std::int32_t>::max())
        return holdup;
    net::Service::Holdup of_broker = admit("connections", std::max(static_cast<double>(connection_rate_), 1.0), burst_,
                                           "max.connection.creation.rate");
    of_broker.time = std::max(of_broker.time, holdup.time);
    return of_broker;
}

}  // namespace moldau::api
