// remote new-generation: asks the broker that writes the backups to end a lockout, and waits for that.

#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/retry.h>
#include <moldau/metadata/tiered_topics.h>

#include "store.h"

namespace moldau::cli {
namespace {

runtime::Task<Outcome<bool>> fetch_lockout(Session& session) {
    const ConfigEntity cluster{ConfigEntity::Kind::broker, ""};
    const std::vector keys{std::string(metadata::clone_key)};
    CLI_CO_TRY(entries, co_await fetch_configs(session, cluster, keys));
    co_return !entries.empty() && entries.front().value.has_value();
}

runtime::Task<Outcome<std::optional<client::WaitReason>>> find_new_owner(Session& session, TopicId former,
                                                                         TopicId& owner) {
    CLI_CO_TRY(is_locked_out, co_await fetch_lockout(session));
    CLI_CO_TRY(present, co_await backup::fetch_owner(session));
    owner = present;
    if (!is_locked_out && owner != former) co_return std::nullopt;
    co_return client::WaitReason("the generation has not begun yet; see the log of the broker with the lowest id");
}

runtime::Task<Outcome<>> begin_new_generation(const Context& context, const RemoteCommand& asked) {
    Session& session = context.session;
    CLI_CO_TRY(is_locked_out, co_await fetch_lockout(session));
    if (!is_locked_out)
        co_return failed(FailureKind::invalid,
                         "this cluster is not locked out of its store, so it needs no new generation");
    const std::vector catalogue{std::string(metadata::remote_metadata_topic)};
    CLI_CO_CHECK(co_await session.refresh(catalogue));
    CLI_CO_TRY(former, co_await backup::fetch_owner(session));
    const ConfigEntity cluster{ConfigEntity::Kind::broker, ""};
    const KeyValues request{{std::string(metadata::clone_key), "false"}};
    CLI_CO_CHECK(co_await change_configs(session, cluster, request, {}, !asked.executes));
    TopicId owner = former;
    // The broker acts in its next round, which may be seconds away.
    const runtime::TimePoint deadline = runtime::after(session.deadline(), std::chrono::seconds(10));
    if (asked.executes)
        CLI_CO_CHECK(
            co_await client::retry_until(session, deadline, [&] { return find_new_owner(session, former, owner); }));
    Json json;
    json.begin_object().field("former_owner", former.to_string()).field("owner", owner.to_string());
    json.field("executed", asked.executes).end_object();
    const std::string text = fmt::format(
        "{1}\nThe backups of {0} stay; 'moldau remote restore --backup={0}' reads them.\n"
        "No remote segment leaves the store while both generations are there. Once no cluster writes the former one, "
        "run "
        "'moldau remote forget {0}'.\n",
        former,
        asked.executes ? fmt::format("The cluster now writes its backups as {}, beginning with all its records.", owner)
                       : std::string("The cluster would back up all its records again, under a new owner."));
    context.print(context.json() ? json.take() + "\n" : text);
    context.note("{}", asked.executes ? "Done." : "Nothing was changed; add --execute to begin the generation.");
    co_return Outcome<>();
}

}  // namespace

CommandTask remote_new_generation(const Context& context, const RemoteCommand& asked) {
    const Outcome<> done = co_await begin_new_generation(context, asked);
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
