#include <moldau/base/json.h>
#include <moldau/protocol/messages/alter_client_quotas.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const QuotaList& asked) {
    CLI_CO_TRY(quotas, co_await fetch_quotas(context.session, asked.entity));
    Table table({{"USER"}, {"CLIENT"}, {"IP"}, {"QUOTA"}, {"VALUE", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [entity, values] : quotas) {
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

runtime::Task<Outcome<>> change_quotas(Session& session, QuotaChange change) {
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    for (const auto& [type, name] : change.entity)
        entry.entity.push_back({type, name ? std::optional<protocol::Text>(*name) : std::nullopt});
    for (const auto& [key, value] : change.values) entry.ops.push_back({key, value.value_or(0), !value});
    CLI_CO_TRY(answer, co_await session.call(request));
    co_return check_results(answer->entries, "the quota");
}

CommandTask run_command(const Context& context, const QuotaChange& asked) {
    auto values = asked.values;
    if (values.empty()) {
        CLI_CO_TRY(quotas, co_await fetch_quotas(context.session, asked.entity));
        for (const auto& [key, value] : quotas[asked.entity]) values[key] = std::nullopt;
        if (values.empty())
            co_return context.report({FailureKind::not_found, "there is no such quota; 'moldau quota list' shows all"});
    }
    CLI_CO_CHECK(co_await change_quotas(context.session, {asked.entity, values}));
    for (const auto& [key, value] : values)
        context.print(value ? fmt::format("Set {} to {}.\n", key, *value) : fmt::format("Removed {}.\n", key));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
