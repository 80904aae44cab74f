#include <moldau/base/json.h>
#include <moldau/client/features.h>

#include "../commands.h"
#include "output/table.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const ClusterFeatures&) {
    CLI_CO_TRY(features, co_await fetch_features(context.session));
    Table table({{"FEATURE"}, {"FINALIZED", Align::right}, {"SUPPORTED", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [name, feature] : features) {
        table.add({name, std::to_string(feature.finalized), fmt::format("{}-{}", feature.min, feature.max)});
        json.begin_object()
            .field("name", name)
            .field("finalized", feature.finalized)
            .field("supported_min", feature.min)
            .field("supported_max", feature.max)
            .end_object();
    }
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
