#include <moldau/base/json.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/protocol/messages/update_features.h>

#include "../commands.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const UpgradeFeatures& asked) {
    protocol::UpdateFeaturesRequest request;
    request.validate_only = asked.dry_run;
    for (const auto& [name, level] : asked.levels) {
        auto& update = request.feature_updates.emplace_back();
        update.feature = protocol::Text::borrow(name);
        update.max_version_level = level;
    }
    CLI_CO_CHECK(co_await connect_to_active_controller(context.session));
    CLI_CO_TRY(response, co_await context.session.ask(request, "the upgrade"));
    // Versions 0 and 1 report each feature by itself.
    for (const auto& result : response->results)
        CLI_CO_CHECK(check_error(result.error_code, result.feature, result.error_message));

    Json json;
    json.begin_array();
    std::string text;
    for (const auto& [name, level] : asked.levels) {
        json.begin_object().field("name", name).field("level", level).field("upgraded", !asked.dry_run).end_object();
        text += fmt::format("{} {} to {}.\n", asked.dry_run ? "Would upgrade" : "Upgraded", name, level);
    }
    context.print(context.json() ? json.end_array().take() + "\n" : text);
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
