#include <moldau/base/json.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/protocol/messages/add_raft_voter.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"

namespace moldau::cli {

using protocol::Text;

CommandTask run_command(const Context& context, const AddController& asked) {
    const NewController& controller = asked.controller;
    protocol::AddRaftVoterRequest request;
    request.cluster_id = Text::borrow(controller.cluster_id);
    request.timeout_ms = 30'000;
    request.voter_id = controller.node;
    request.voter_directory_id = controller.directory_id;
    for (const raft::Endpoint& listener : controller.listeners)
        request.listeners.push_back(
            {.name = Text::borrow(listener.listener), .host = Text::borrow(listener.host), .port = listener.port});
    if (!asked.dry_run) {
        CLI_CO_CHECK(co_await connect_to_active_controller(context.session));
        CLI_CO_CHECK(co_await context.session.ask(request, fmt::format("controller {}", controller.node)));
    }
    const std::string directory = controller.directory_id.to_string();
    if (context.json()) {
        Json json;
        json.begin_object()
            .field("controller", controller.node.value())
            .field("directory_id", directory)
            .field("added", !asked.dry_run)
            .end_object();
        context.print(json.take() + "\n");
    } else if (context.is_kafka_tool()) {
        context.print(fmt::format("{} controller {} with directory id {} and endpoints: {}\n",
                                  asked.dry_run ? "DRY RUN of adding" : "Added", controller.node, directory,
                                  kafka_endpoints_text(controller.listeners, ", ")));
    } else {
        context.print(fmt::format("{} controller {} with directory {} to the voters.\n",
                                  asked.dry_run ? "Would add" : "Added", controller.node, directory));
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
