#include "connections.h"

#include <fmt/format.h>

namespace moldau::lake {
namespace {

objects::S3Settings chain_settings(const CatalogSettings& settings, const security::Host& host) {
    // Only STS needs the region, and any will do.
    std::string region = settings.storage.region;
    if (region.empty()) region = settings.signing_region;
    if (region.empty()) region = region_in_environment(host);
    return {.region = region.empty() ? "us-east-1" : region,
            .access_key_id = settings.storage.access_key_id,
            .secret_access_key = settings.storage.secret_access_key,
            .session_token = settings.storage.session_token,
            .uses_instance_role = settings.uses_instance_role,
            .names = storage_setting_names};
}

}  // namespace

std::string region_in_environment(const security::Host& host) {
    const std::string region = host.variable("AWS_REGION").value_or("");
    return region.empty() ? host.variable("AWS_DEFAULT_REGION").value_or("") : region;
}

Connections::Connections(CatalogSettings settings, security::Host host, objects::Exchange exchange)
    : settings_(std::move(settings)),
      host_(std::move(host)),
      exchange_(std::move(exchange)),
      chain_(chain_settings(settings_, host_), host_, std::bind_front(&Connections::exchange, this)) {}

Result<objects::Response> Connections::exchange(objects::Request request) const {
    if (is_cancelled_) return fail(Errc::closed, "the request is cancelled");
    request.is_cancelled = &is_cancelled_;
    return exchange_(request);
}

Result<objects::Credentials> Connections::own_credentials() {
    // First, because a renewal would log the failure that the caller reports.
    MOLDAU_CHECK(chain_.current());
    chain_.renew_if_due();
    return chain_.current();
}

Result<> Connections::with_store(const objects::S3Settings& bucket, std::chrono::milliseconds timeout,
                                 const std::function<Result<>(objects::Store&)>& use) {
    const Timestamp deadline = host_.wall_time() + timeout.count();
    const auto exchange_in_time = [&](objects::Request request) -> Result<objects::Response> {
        request.timeout = std::min(timeout, std::chrono::milliseconds(deadline - host_.wall_time()));
        if (request.timeout.count() > 0) return exchange(std::move(request));
        return fail(Errc::timed_out, fmt::format("a file took more than {} s", timeout.count() / 1000));
    };
    // A store with a key has no state, and each table may have a bucket and a key of its own.
    const auto store = objects::open_bucket(bucket, host_, exchange_in_time);
    const auto entry = stores_in_use_.with([&store](auto& stores) { return stores.insert(stores.end(), store.get()); });
    Result<> outcome = use(*store);
    stores_in_use_.with([entry](auto& stores) { stores.erase(entry); });
    return outcome;
}

void Connections::cancel() {
    is_cancelled_ = true;
    // They may pause between two tries.
    stores_in_use_.with([](const auto& stores) {
        for (objects::Store* store : stores) store->cancel();
    });
}

}  // namespace moldau::lake
