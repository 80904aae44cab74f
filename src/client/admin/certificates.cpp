#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <moldau/base/utc.h>
#include <moldau/client/admin/certificates.h>
#include <moldau/client/admin/configs.h>
#include <moldau/config/resource_type.h>
#include <moldau/security/expiring_certificate.h>

namespace moldau::client {
namespace {

Problem certificate_problem(NodeId broker, const security::ExpiringCertificate& certificate, Timestamp now) {
    const bool has_expired = certificate.expires_at < now;
    return {.kind = has_expired ? "certificate-expired" : "certificate-expires",
            .message = fmt::format("The certificate '{}' in the chain of listener {} of broker {} {} at {}.",
                                   certificate.subject, certificate.listener, broker,
                                   has_expired ? "expired" : "expires", utc(certificate.expires_at)),
            .remedy =
                "Renew it in the broker's key store or trust store, which needs no restart. If you have, the broker's "
                "log says why it keeps the former stores.",
            .nodes = {broker}};
}

}  // namespace

runtime::Task<void> add_certificate_problems(Session& session, NodeId broker, ClusterState& state) {
    const auto request =
        configs_request(ConfigEntity::Kind::broker, {fmt::to_string(broker)}, {security::expiring_certificates_key});
    const auto response = co_await session.call(request);
    if (!response) {
        state.failed_checks[fmt::format("the certificates of broker {}", broker)] = response.error().message;
        co_return;
    }
    const Timestamp now = session.shard().clock().wall_time();
    for (const auto& result : response->message.results)
        for (const auto& entry : result.configs)
            if (entry.value && entry.name.view() == security::expiring_certificates_key)
                if (const auto certificate = security::ExpiringCertificate::parse(entry.value->view()))
                    state.certificate_problems.push_back(certificate_problem(broker, *certificate, now));
    std::ranges::sort(state.certificate_problems, {},
                      [](const Problem& each) { return std::tie(each.nodes, each.message); });
}

}  // namespace moldau::client
