// kafka-log-dirs.

#include <ranges>

#include <moldau/base/json.h>
#include <moldau/base/number.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/cluster_layout.h>

#include "kafka_tools/tools.h"

namespace moldau::cli {
namespace {

std::set<std::string> take_comma_list(ToolFlags& flags, std::string_view name) {
    const std::string list = flags.take_one({name}).value_or("");
    std::set<std::string> entries;
    for (const auto& part : std::views::split(list, ','))
        if (!part.empty()) entries.emplace(std::string_view(part));
    return entries;
}

void add_log_dirs(Json& json, const protocol::DescribeLogDirsResponse& response, const std::set<std::string>& topics) {
    json.key("logDirs").begin_array();
    for (const auto& directory : response.results) {
        json.begin_object().key("partitions").begin_array();
        for (const auto& topic : directory.topics) {
            if (!topics.empty() && !topics.contains(topic.name.str())) continue;
            for (const auto& each : topic.partitions) {
                json.begin_object().field("partition", fmt::format("{}-{}", topic.name, each.partition_index));
                json.field("size", each.partition_size).field("offsetLag", each.offset_lag);
                json.field("isFuture", each.is_future_key).end_object();
            }
        }
        std::optional<std::string_view> error;
        if (directory.error_code != protocol::ErrorCode::none)
            error = "org.apache.kafka.common.errors.KafkaStorageException";
        json.end_array().field("error", error).field("logDir", directory.log_dir.view()).end_object();
    }
    json.end_array();
}

}  // namespace

Result<Plan> parse_log_dirs_tool(const Words& arguments) {
    ToolFlags flags(arguments, {"--describe"});
    if (!flags.take_switch("--describe")) return fail(Errc::invalid, "--describe is required");
    LogDirsTool asked{take_comma_list(flags, "--topic-list"), {}};
    for (const std::string& entry : take_comma_list(flags, "--broker-list")) {
        const auto id = parse_number<std::int32_t>(entry);
        if (!id) return fail(Errc::invalid, fmt::format("--broker-list: '{}' is not the id of a broker", entry));
        asked.brokers.emplace(*id);
    }
    return flags.finish_plan(ToolCommand(std::move(asked)));
}

ToolTask run_tool(const Context& context, const LogDirsTool& asked) {
    CLI_CO_CHECK(co_await context.session.refresh(std::vector<std::string>()));
    CLI_CO_TRY(registered, co_await fetch_brokers(context.session));
    std::erase_if(registered.by_id, [](const auto& each) { return each.second.is_fenced; });
    std::set<NodeId> brokers = asked.brokers;
    for (const NodeId id : brokers)
        if (!registered.by_id.contains(id))
            co_return failed(FailureKind::not_found, fmt::format("--broker-list: no broker {} is active", id));
    if (brokers.empty())
        for (const auto& [id, broker] : registered.by_id) brokers.insert(id);
    context.print("Querying brokers for log directories information\n");
    Json json;
    json.begin_object().key("brokers").begin_array();
    for (const NodeId id : brokers) {
        CLI_CO_TRY(response, co_await describe_log_directories(context.session, id, nullptr));
        add_log_dirs(json.begin_object().field("broker", id.value()), response.message, asked.topics);
        json.end_object();
    }
    json.end_array().field("version", 1).end_object();
    context.print(
        fmt::format("Received log directory information from brokers {}\n{}\n", fmt::join(brokers, ","), json.text()));
    co_return Outcome<>();
}

}  // namespace moldau::cli
