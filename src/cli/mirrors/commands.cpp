#include "commands.h"

#include "../security/commands.h"
#include "../topics/selection.h"

namespace moldau::cli {
namespace {

MirrorTask run_mirror_command(const Context& context, const MirrorCommand& asked) {
    using enum MirrorCommand::Verb;
    if (asked.verb == tails) co_return co_await handle_saved_tails(context, asked);
    CLI_CO_TRY(overview, co_await fetch_mirrors(context.session));
    if (asked.verb == list) {
        list_mirrors(context, overview);
        co_return Outcome<>();
    }
    if (asked.verb != create && asked.verb != rejoin && !overview.mirrors.contains(asked.name))
        co_return failed(FailureKind::not_found,
                         fmt::format("there is no mirror '{}'; 'moldau mirror list' lists the mirrors", asked.name));
    if (asked.verb == create || asked.verb == alter || asked.verb == remove)
        co_return co_await define_mirror(context, asked, overview);
    if (asked.verb == verify) co_return co_await verify_mirror(context, asked);
    if (asked.verb != describe) co_return co_await operate_mirror(context, asked, overview);
    std::vector<std::string> names;
    for (const auto& [name, topic] : overview.topics)
        if (topic.mirror == asked.name) names.push_back(name);
    CLI_CO_TRY(topics, select_matching(asked.topics, std::move(names), "of the mirror"));
    describe_mirror(context, asked, overview, topics);
    co_return Outcome<>();
}

}  // namespace

Outcome<> read_source_config(MirrorCommand& asked) {
    if (asked.verb != MirrorCommand::Verb::switch_roles) return {};
    ConnectOptions source{.bootstrap = asked.source_bootstrap,
                          .command_config = asked.source_config,
                          .is_bootstrap_default = asked.source_bootstrap.empty()};
    MOLDAU_TRY(security, load_client_security(source));
    asked.source_bootstrap = std::move(source.bootstrap);
    asked.source_security = std::make_shared<const ClientSecurity>(std::move(security));
    return {};
}

CommandTask run_command(const Context& context, const MirrorCommand& asked) {
    const Outcome<> outcome = co_await run_mirror_command(context, asked);
    co_return outcome ? ExitCode::ok : context.report(outcome.error());
}

}  // namespace moldau::cli
