#include <moldau/base/json.h>

#include "../commands.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const ClusterId&) {
    CLI_CO_CHECK(co_await context.session.refresh(std::vector<std::string>()));
    const std::string& id = context.session.cluster().id;
    Json json;
    json.begin_object().field("cluster_id", id).end_object();
    if (context.is_kafka_tool()) context.print("Cluster ID: ");
    context.print((context.json() ? json.take() : id) + "\n");
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
