#include <moldau/base/json.h>
#include <moldau/protocol/messages/alter_client_quotas.h>
#include <moldau/protocol/messages/describe_client_quotas.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {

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

CommandTask run_command(const Context& context, const QuotaList& asked) {
    const auto quotas = co_await fetch_quotas(context.session, asked.entity);
    if (!quotas) co_return context.report(quotas.error());
    Table table({{"USER"}, {"CLIENT"}, {"IP"}, {"QUOTA"}, {"VALUE", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [entity, values] : *quotas) {
        const auto cell = [&entity](const char* type) {
            return entity.contains(type) ? entity.at(type).value_or("(default)") : "-";
        };
        for (const auto& [key, value] : values) {
            table.add({cell("user"), cell("client-id"), cell("ip"), key, fmt::to_string(value)});
            json.begin_object().key("entity").begin_object();
            for (const auto& [type, name] : entity) json.field(type, name);
            json.end_object().field("quota", key).key("value").json(fmt::to_string(value)).end_object();
        }
    }
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const QuotaChange& asked) {
    auto values = asked.values;
    if (values.empty()) {
        auto quotas = co_await fetch_quotas(context.session, asked.entity);
        if (!quotas) co_return context.report(quotas.error());
        for (const auto& [key, value] : (*quotas)[asked.entity]) values[key] = std::nullopt;
        if (values.empty())
            co_return context.report({FailureKind::not_found, "there is no such quota; 'moldau quota list' shows all"});
    }
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    for (const auto& [type, name] : asked.entity)
        entry.entity.push_back({type, name ? std::optional<protocol::Text>(*name) : std::nullopt});
    for (const auto& [key, value] : values) entry.ops.push_back({key, value.value_or(0), !value});
    const auto answer = co_await context.session.call(request);
    if (!answer) co_return context.report(answer.error());
    for (const auto& result : (*answer)->entries)
        if (result.error_code != protocol::ErrorCode::none)
            co_return context.report(failure_of(result.error_code, "the quota", result.error_message));
    for (const auto& [key, value] : values)
        context.print(value ? fmt::format("Set {} to {}.\n", key, *value) : fmt::format("Removed {}.\n", key));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
