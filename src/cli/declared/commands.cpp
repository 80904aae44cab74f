#include "declared/commands.h"

#include <moldau/base/plural.h>
#include <moldau/client/admin/acl_patterns.h>
#include <moldau/client/admin/protection.h>
#include <moldau/client/net_connector.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/declared/present_state.h>
#include <moldau/declared/reset_losses.h>
#include <moldau/declared/schema_difference.h>
#include <moldau/declared/state_writer.h>

#include "declared/files.h"
#include "declared/new_passwords.h"
#include "schemas/connection.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

constexpr std::string_view registry_advice = "name the registry with --registry or MOLDAU_REGISTRY, or in the profile";

bool is_registry_named(const Context& context) {
    return !context.connect->registry.empty() ||
           (context.security != nullptr && !context.security->settings.registry.url.empty());
}

/// The default registry belongs to the default broker. With another broker it may be that of another cluster.
bool has_registry(const Context& context) {
    const std::vector<runtime::Endpoint>& brokers = context.session.bootstrap();
    return is_registry_named(context) ||
           (context.connect->profile.empty() && brokers.size() == 1 && brokers.front().port == 9092 &&
            (brokers.front().host == "127.0.0.1" || brokers.front().host == "localhost"));
}

runtime::Task<bool> can_log_in(const Context& context, security::ScramMechanism mechanism, const std::string& user,
                               const std::string& password) {
    if (context.security == nullptr || !context.security->settings.login) co_return false;
    net::Credentials credentials = context.security->credentials();
    credentials.login = security::scram_client(mechanism, user, password, false);
    NetConnector connector(context.world.shard, context.world.transport, std::move(credentials));
    Session session(context.world.shard, connector, {context.session.bootstrap(), context.session.timeout()});
    const Outcome<> opened = co_await session.open();
    session.close();
    co_return opened.has_value();
}

/// Protects the users that the nodes and this command may need from --prune.
runtime::Task<void> keep_privileged_users(const Context& context, declared::Declaration& declaration) {
    if (!declaration.state.users && !declaration.state.acls && !declaration.state.quotas) co_return;
    if (context.security != nullptr && !context.security->settings.user.empty())
        declaration.kept.privileged_users.insert(context.security->settings.user);
    for (const std::string& principal : co_await fetch_super_users(context.session))
        if (principal.starts_with("User:")) declaration.super_users.insert(principal.substr(5));
    declaration.kept.privileged_users.insert(declaration.super_users.begin(), declaration.super_users.end());
}

/// Prints the first failures, and returns the exit code of the first.
ExitCode report_refusals(const Context& context, const std::vector<Failure>& failures, std::string_view result) {
    constexpr std::size_t max_shown = 20;
    for (const Failure& failure : std::span(failures).first(std::min(failures.size(), max_shown)))
        context.report(failure);
    if (failures.size() > max_shown) context.note("moldau: and {} more", failures.size() - max_shown);
    context.note("moldau: {}", result);
    return exit_code_of(failures.front().code);
}

/// Returns the reasons why the changes cannot be made.
runtime::Task<std::vector<Failure>> find_refusals(const Context& context, const declared::DifferenceReport& report,
                                                  const declared::BrokerChanges& changes, bool executes) {
    std::vector<Failure> refusals;
    for (const std::string& problem : report.problems()) refusals.push_back({FailureKind::invalid, problem});
    for (const auto& [topic, failure] : co_await find_protected(context.session, changes.deleted_topics))
        refusals.push_back({FailureKind::invalid, failure.message + "; declare it, or remove that setting first"});
    if (!refusals.empty()) co_return refusals;
    Outcome<std::vector<Failure>> validated = co_await declared::validate_changes(context.session, changes);
    if (!validated) co_return std::vector{validated.error()};
    refusals = std::move(*validated);
    // A user with only the right to describe may still see the difference.
    const auto is_denial = [](const Failure& failure) { return failure.code == FailureKind::denied; };
    if (!executes && std::erase_if(refusals, is_denial) > 0)
        context.note(
            "moldau: this user is not allowed to make some of the changes, so the brokers have not validated them");
    for (Failure& refusal : refusals)
        if (refusal.code == FailureKind::other && !refusal.retriable) refusal.code = FailureKind::invalid;
    co_return refusals;
}

/// Returns the resets that would lose records. With --accept-loss it only names them.
runtime::Task<std::vector<Failure>> refuse_losses(const Context& context, const Apply& asked,
                                                  const declared::ClusterState& present,
                                                  const declared::BrokerChanges& changes) {
    const auto losses = co_await declared::find_reset_losses(context.session, present, changes);
    if (!losses) co_return std::vector{losses.error()};
    std::vector<Failure> refusals;
    for (const std::string& loss : *losses) {
        if (asked.accepts_loss)
            context.note("moldau: {}", loss);
        else
            refusals.push_back(
                {FailureKind::invalid, loss + ". Declare the values that you want, or add --accept-loss"});
    }
    co_return refusals;
}

/// Schemas come first, because the registry cannot validate them in advance.
runtime::Task<std::vector<Failure>> make_changes(Session& session, const declared::BrokerChanges& changes,
                                                 declared::SchemaDifference* schemas) {
    if (schemas != nullptr) {
        Outcome<> done = schemas->register_schemas();
        if (done) done = schemas->prune();
        if (!done) co_return std::vector{done.error()};
    }
    const Outcome<std::vector<Failure>> refusals = co_await declared::execute_changes(session, changes);
    co_return refusals ? *refusals : std::vector{refusals.error()};
}

}  // namespace

Outcome<> read_files_to_apply(Environment& environment, Apply& asked) {
    MOLDAU_TRY(declaration, read_declaration(environment, asked));
    asked.declaration = std::make_shared<const declared::Declaration>(std::move(declaration));
    return {};
}

CommandTask run_command(const Context& context, const Apply& asked) {
    declared::Declaration declaration = *asked.declaration;
    for (const std::string& note : declaration.notes) context.note("moldau: {}", note);
    const declared::PasswordCheck has_password = std::bind_front(can_log_in, std::cref(context));
    CLI_CO_TRY(present, co_await declared::fetch_declared_sections(context.session, declaration.state, has_password));
    co_await keep_privileged_users(context, declaration);
    const std::string secrets = asked.password_file.empty() ? "" : generate_passwords(declaration.state, present);
    declared::DifferenceReport report(asked.prunes);
    const declared::BrokerChanges changes = declared::find_broker_changes(declaration, present, report);

    std::optional<RegistryClient> registry;
    std::optional<declared::SchemaDifference> schemas;
    if (declaration.state.schemas.subjects || declaration.state.schemas.compatibility) {
        if (!has_registry(context))
            co_return context.report(
                {FailureKind::invalid, fmt::format("the files have schemas; {}", registry_advice)});
        CLI_CO_CHECK(co_await check_registry_of_cluster(context));
        CLI_CO_TRY(connected, connect_to_registry(*context.connect, context.security));
        CLI_CO_CHECK(schemas.emplace(registry.emplace(std::move(connected)), declaration, report).compare());
    }
    std::vector<Failure> refusals = co_await find_refusals(context, report, changes, asked.executes);
    if (refusals.empty()) refusals = co_await refuse_losses(context, asked, present, changes);
    if (!refusals.empty()) co_return report_refusals(context, refusals, "nothing was changed");

    for (const std::string& warning : pattern_warnings(changes.new_acls)) context.note("moldau: warning: {}", warning);
    for (const std::string& warning : report.warnings()) context.note("moldau: warning: {}", warning);
    if (asked.executes && !secrets.empty()) {
        if (const Outcome<> saved = save_secrets(asked.password_file, secrets); !saved)
            co_return report_refusals(context, {saved.error()}, "nothing was changed");
        context.note("moldau: the passwords of the new users are in {}", asked.password_file);
    }
    if (!context.json()) context.print(report.text());
    declared::SchemaDifference* const schema_changes = schemas ? &*schemas : nullptr;
    if (asked.executes) refusals = co_await make_changes(context.session, changes, schema_changes);
    if (!refusals.empty()) {
        // The exit code 2 promises that nothing was done.
        if (refusals.front().code == FailureKind::invalid) refusals.front().code = FailureKind::other;
        co_return report_refusals(context, refusals,
                                  "some changes may have been made; repeat the command for the rest");
    }
    context.print(context.json() ? report.json(asked.executes) : report.summary(asked.executes));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const Export& /*asked*/) {
    CLI_CO_TRY(state, co_await declared::fetch_whole_state(context.session));
    std::vector<std::string> notes;
    for (const auto& [name, setting] : *state.config)
        if (!setting.value)
            notes.push_back(fmt::format("{} is not exported, because the brokers hide its value", name));
    const auto is_mirrored = [](const auto& each) { return !each.second.mirror.empty(); };
    if (const auto first = std::ranges::find_if(*state.topics, is_mirrored); first != state.topics->end())
        notes.push_back(
            fmt::format("{}, such as {}. A mirror decides the partitions and most settings of its topics. In a cluster "
                        "that lacks these topics, 'apply' creates them as ordinary topics, which a mirror cannot fill",
                        counted(std::ranges::count_if(*state.topics, is_mirrored), "topic belongs to a mirror",
                                "topics belong to a mirror"),
                        first->first));
    if (const Outcome<Users> users = co_await fetch_users(context.session, std::nullopt); users && !users->empty())
        notes.emplace_back("SCRAM users are not exported, because the brokers hide their passwords");

    Outcome<declared::SchemaStates> schemas = failed(FailureKind::unreachable, "");
    if (has_registry(context)) {
        CLI_CO_CHECK(co_await check_registry_of_cluster(context));
        CLI_CO_TRY(registry, connect_to_registry(*context.connect, context.security));
        schemas = declared::fetch_schema_states(registry, notes);
    }
    if (schemas)
        state.schemas = std::move(*schemas);
    else if (is_registry_named(context) || schemas.error().code != FailureKind::unreachable)
        co_return context.report(schemas.error());
    else
        notes.push_back(fmt::format("schemas are not exported; {}", registry_advice));

    context.print(declared::write_state(state));
    for (const std::string& note : notes) context.note("moldau: {}", note);
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
