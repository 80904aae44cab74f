#include <moldau/base/json.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/runtime/endpoint_text.h>

#include "../commands.h"

namespace moldau::cli {
namespace {

using ApiRanges = decltype(protocol::ApiVersionsResponse::api_keys);

std::string_view api_name(std::int16_t key) {
    const protocol::ApiInfo* api = protocol::find_api(key);
    return api == nullptr ? "UNKNOWN" : api->name;
}

/// Returns the text of kafka-broker-api-versions.
std::string api_versions_text(NodeId id, const BrokerInfo& broker, const ApiRanges& ranges) {
    std::vector<std::string> lines;
    for (const auto& range : ranges) {
        const protocol::ApiInfo* api = protocol::find_api(range.api_key);
        const std::string from = range.min_version == range.max_version ? "" : fmt::format("{} to ", range.min_version);
        const std::string usable =
            api == nullptr ? "" : fmt::format(" [usable: {}]", std::min(range.max_version, api->max_version));
        lines.push_back(
            fmt::format("\t{}({}): {}{}{}", api_name(range.api_key), range.api_key, from, range.max_version, usable));
    }
    return fmt::format("{} (id: {} rack: {} isFenced: false) -> (\n{}\n)\n", to_text(broker.endpoint), id,
                       broker.rack.value_or("null"), fmt::join(lines, ",\n"));
}

void write_api_versions(Json& json, NodeId id, const ApiRanges& ranges) {
    json.begin_object().field("broker", id.value()).key("apis").begin_array();
    for (const auto& range : ranges) {
        json.begin_object().field("name", api_name(range.api_key)).field("key", range.api_key);
        json.field("min_version", range.min_version).field("max_version", range.max_version).end_object();
    }
    json.end_array().end_object();
}

}  // namespace

CommandTask run_command(const Context& context, const ClusterApiVersions&) {
    Session& session = context.session;
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    const auto brokers = session.cluster().brokers;
    protocol::ApiVersionsRequest request;
    request.client_software_name = "moldau";
    request.client_software_version = "1";
    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const auto& [id, broker] : brokers) {
        const auto answer = co_await session.call(request, {.node = id});
        if (answer) {
            write_api_versions(json, id, (*answer)->api_keys);
            if (!context.json()) context.print(api_versions_text(id, broker, (*answer)->api_keys));
        } else if (context.is_kafka_tool()) {
            // Health checks of containers pass although they cannot reach an address that is advertised to the host.
            context.print(
                fmt::format("{} (id: {}) -> ERROR: {}\n", to_text(broker.endpoint), id, answer.error().message));
        } else {
            code = first_failure(code, context.report(answer.error()));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
