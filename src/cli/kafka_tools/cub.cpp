// cub, with which compose files for Confluent's images wait for a cluster or a registry.

#include <algorithm>

#include <moldau/base/base64.h>
#include <moldau/base/number.h>
#include <moldau/security/host.h>

#include "arguments/values.h"
#include "kafka_tools/tools.h"
#include "kafka_tools/waiting.h"

namespace moldau::cli {
namespace {

Result<std::int32_t> parse_cub_number(std::string_view name, const std::string& text) {
    const auto number = parse_number<std::int32_t>(text);
    if (!number || *number < 0)
        return fail(Errc::invalid, fmt::format("{}: '{}' is not a number of at least 0", name, text));
    return *number;
}

/// Returns a plan whose single attempts end early enough for another one.
Result<Plan> finish_cub_plan(const ToolFlags& flags, ToolCommand command, std::int32_t wait_s) {
    MOLDAU_CHECK(flags.check_all_taken());
    Plan plan{.connect = {}, .command = std::move(command)};
    plan.connect.timeout = std::chrono::seconds(std::clamp(wait_s, 1, 10));
    return plan;
}

Result<Plan> parse_kafka_ready(ToolFlags& flags, const Words& operands) {
    if (operands.size() != 3) return fail(Errc::invalid, "usage: cub kafka-ready BROKERS SECONDS -b HOST:PORT");
    MOLDAU_TRY(count, parse_cub_number("BROKERS", operands[1]));
    MOLDAU_TRY(wait_s, parse_cub_number("SECONDS", operands[2]));
    if (flags.has({"-z", "--zookeeper_connect"}))
        return fail(Errc::invalid, "-z is not supported; name a broker with -b HOST:PORT");
    const auto servers = flags.take_one({"-b", "--bootstrap_broker_list"});
    if (!servers) return fail(Errc::invalid, "kafka-ready needs -b HOST:PORT");
    MOLDAU_TRY(endpoints, parse_endpoints(without_listener_names(*servers)));
    const std::string config = flags.take_one({"-c", "--config"}).value_or("");
    // The file sets the protocol. The flag only chose among the listeners that ZooKeeper knew.
    const std::string protocol = flags.take_one({"-s", "--security-protocol"}).value_or("PLAINTEXT");
    if (config.empty() && !is_same_word(protocol, "PLAINTEXT"))
        return fail(Errc::invalid, fmt::format("-s {} needs the client's settings: -c FILE", protocol));
    const AwaitBrokers asked{static_cast<std::size_t>(count), std::chrono::seconds(wait_s)};
    MOLDAU_TRY(plan, finish_cub_plan(flags, asked, wait_s));
    plan.connect.bootstrap = std::move(endpoints);
    plan.connect.command_config = config;
    return plan;
}

Result<Plan> parse_registry_ready(ToolFlags& flags, const Words& operands) {
    if (operands.size() != 4) return fail(Errc::invalid, "usage: cub sr-ready HOST PORT SECONDS");
    MOLDAU_TRY(port, parse_cub_number("PORT", operands[2]));
    MOLDAU_TRY(wait_s, parse_cub_number("SECONDS", operands[3]));
    const char* scheme = flags.take_switch("--secure") ? "https" : "http";
    AwaitRegistry asked{fmt::format("{}://{}:{}/config", scheme, operands[1], port), {}, std::chrono::seconds(wait_s)};
    if (const auto user = flags.take_one({"--username"}))
        asked.user_info = *user + ":" + flags.take_one({"--password"}).value_or("");
    return finish_cub_plan(flags, std::move(asked), wait_s);
}

ToolTask probe_brokers(const Context& context, const AwaitBrokers& asked) {
    Session& session = context.session;
    CLI_CO_CHECK(co_await session.open());
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    const std::size_t count = session.cluster().brokers.size();
    if (count >= asked.count) co_return Outcome<>();
    co_return failed(FailureKind::other, fmt::format("expected {} brokers but found only {}", asked.count, count));
}

ToolTask probe_registry(const Context& context, const AwaitRegistry& asked) {
    security::HttpRequest request{.url = asked.url};
    request.timeout_ms = std::chrono::ceil<std::chrono::milliseconds>(context.session.timeout()).count();
    request.connect_timeout_ms = request.timeout_ms;
    if (!asked.user_info.empty()) request.authorization = "Basic " + base64(bytes_of(asked.user_info));
    const auto response = co_await runtime::run_blocking(context.world.disk, context.world.shard,
                                                         [&request] { return security::exchange_with_curl(request); });
    if (!response) co_return failed(FailureKind::unreachable, response.error().message);
    if (response->status == 200 && response->body.contains("compatibilityLevel")) co_return Outcome<>();
    co_return failed(FailureKind::other,
                     fmt::format("{} responds with status {} and no compatibility level", asked.url, response->status));
}

/// Repeats a probe after any failure, because users and names of hosts also appear while containers start.
template <class Asked>
ToolTask await_ready(const Context& context, const Asked& asked, ToolTask (*probe)(const Context&, const Asked&)) {
    runtime::Shard& shard = context.world.shard;
    const runtime::TimePoint deadline = runtime::after(shard.now(), asked.wait);
    while (true) {
        const Outcome<> ready = co_await probe(context, asked);
        if (ready) co_return Outcome<>();
        if (shard.now() >= deadline)
            co_return failed(ready.error().code, "not ready in time: " + ready.error().message);
        co_await pause_before_retry(context.session);
    }
}

}  // namespace

Result<Plan> parse_cub(const Words& arguments) {
    ToolFlags flags(arguments, {"--secure", "--ignore_cert"});
    const Words operands = flags.take_operands();
    const std::string command = operands.empty() ? "" : operands.front();
    if (command.empty()) return fail(Errc::invalid, "a command is required; see --help");
    if (command == "kafka-ready") return parse_kafka_ready(flags, operands);
    if (command == "sr-ready") return parse_registry_ready(flags, operands);
    if (command == "zk-ready") return finish_cub_plan(flags, AwaitZooKeeper{}, 0);
    return fail(Errc::invalid,
                fmt::format("'{}' is not supported; the commands are kafka-ready, sr-ready and zk-ready", command));
}

ToolTask run_tool(const Context& context, const AwaitBrokers& asked) {
    return await_ready(context, asked, probe_brokers);
}

ToolTask run_tool(const Context& context, const AwaitRegistry& asked) {
    return await_ready(context, asked, probe_registry);
}

// A script that waits for ZooKeeper must go on after that service was removed from its compose file.
ToolTask run_tool(const Context& context, const AwaitZooKeeper& /*asked*/) {
    context.note("moldau: Moldau needs no ZooKeeper, so zk-ready does not wait for one");
    co_return Outcome<>();
}

}  // namespace moldau::cli
