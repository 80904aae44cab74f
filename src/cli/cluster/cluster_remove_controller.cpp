#include <moldau/base/json.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/protocol/messages/remove_raft_voter.h>
#include <moldau/protocol/messages/unregister_controller.h>

#include "../commands.h"

namespace moldau::cli {

namespace {

runtime::Task<Outcome<DirectoryId>> find_directory(Session& session, NodeId node) {
    CLI_CO_TRY(quorum, co_await fetch_quorum(session));
    const QuorumReplica* replica = quorum.find(node);
    if (replica == nullptr || !replica->is_voter())
        co_return failed(FailureKind::not_found,
                         fmt::format("node {} is not a voter; 'moldau cluster quorum' lists them", node));
    co_return replica->directory_id;
}

/// Removes the registration, too: the levels of features cannot be raised above those that a registered node supports.
runtime::Task<Outcome<>> unregister(Session& session, NodeId node) {
    protocol::UnregisterControllerRequest request;
    request.controller_id = node;
    CLI_CO_TRY(answer, co_await session.call(request));
    if (answer->error_code == protocol::ErrorCode::controller_id_not_registered) co_return Outcome<>();
    co_return check_error(answer->error_code, "its registration", answer->error_message);
}

}  // namespace

CommandTask run_command(const Context& context, const RemoveController& asked) {
    std::optional<DirectoryId> directory = asked.directory_id;
    if (!directory) {
        CLI_CO_TRY(found, co_await find_directory(context.session, asked.node));
        directory = found;
    }
    Outcome<> unregistered;
    if (!asked.dry_run) {
        CLI_CO_CHECK(co_await connect_to_active_controller(context.session));
        protocol::RemoveRaftVoterRequest request;
        request.cluster_id.reset();  // null: the cluster that is asked
        request.voter_id = asked.node;
        request.voter_directory_id = *directory;
        CLI_CO_CHECK(co_await context.session.ask(request, fmt::format("controller {}", asked.node)));
        if (asked.unregisters) unregistered = co_await unregister(context.session, asked.node);
        if (!unregistered)
            context.note(
                "moldau: controller {} is removed, but still registered, which may prevent upgrades of features: {}",
                asked.node, unregistered.error().message);
    }
    if (context.json()) {
        Json json;
        json.begin_object()
            .field("controller", asked.node.value())
            .field("directory_id", directory->to_string())
            .field("removed", !asked.dry_run)
            .end_object();
        context.print(json.take() + "\n");
    } else if (context.is_kafka_tool()) {
        context.print(fmt::format("{} KRaft controller {} with directory id {}\n",
                                  asked.dry_run ? "DRY RUN of removing" : "Removed", asked.node, *directory));
        if (!unregistered) co_return ExitCode::failed;
        if (asked.unregisters)
            context.print(fmt::format("{} KRaft controller {}\n",
                                      asked.dry_run ? "DRY RUN of unregistering" : "Unregistered", asked.node));
    } else {
        context.print(fmt::format("{} controller {} with directory {} from the voters.\n",
                                  asked.dry_run ? "Would remove" : "Removed", asked.node, *directory));
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
