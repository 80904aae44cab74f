#include <moldau/client/admin/quotas.h>
#include <moldau/protocol/messages/describe_client_quotas.h>

namespace moldau::client {

runtime::Task<Outcome<QuotaValues>> fetch_quotas(Session& session, const QuotaEntity& entity) {
    protocol::DescribeClientQuotasRequest request;
    for (const auto& [type, name] : entity)
        request.components.push_back(
            {type, static_cast<std::int8_t>(name ? 0 : 1), name ? std::optional<protocol::Text>(*name) : std::nullopt});
    CLI_CO_TRY(answer, co_await session.call(request));
    if (answer->error_code != protocol::ErrorCode::none || !answer->entries)
        co_return std::unexpected(failure_of(answer->error_code, "the quotas", answer->error_message));
    QuotaValues quotas;
    for (const auto& entry : *answer->entries) {
        QuotaEntity owner;
        for (const auto& part : entry.entity)
            owner[part.entity_type.str()] = part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
        for (const auto& value : entry.values) quotas[owner][value.key.str()] = value.value;
    }
    co_return quotas;
}

}  // namespace moldau::client
