// The command line of kafka-reassign-partitions, and its files.

#include <moldau/base/json_reader.h>
#include <moldau/base/text_encoding.h>

#include "arguments/values.h"
#include "kafka_tools/tools.h"

namespace moldau::cli {
namespace {

/// Reads {"version":1,"topics":[{"topic":"orders"}]}.
Result<std::set<std::string>> parse_topics_to_move(std::string_view text) {
    MOLDAU_TRY(decoded, decode_text(text, Charset::utf_8));
    MOLDAU_TRY(document, parse_json(decoded));
    const boost::json::value* entries = find_member(document, "topics");
    if (entries == nullptr || !entries->is_array()) return fail(Errc::invalid, R"(it has no list "topics")");
    if (integer_member(document, "version").value_or(1) != 1) return fail(Errc::invalid, R"("version" must be 1)");
    std::set<std::string> topics;
    for (const boost::json::value& entry : entries->get_array()) {
        const auto topic = string_member(entry, "topic");
        if (!topic || topic->size() > protocol::max_text_bytes)
            return fail(Errc::invalid,
                        fmt::format(R"(entry {} must look like {{"topic":"orders"}})", topics.size() + 1));
        if (!topics.emplace(*topic).second)
            return fail(Errc::invalid, fmt::format("topic '{}' is listed twice", *topic));
    }
    return topics;
}

template <class T>
Result<T> take_json_file(ToolFlags& flags, std::string_view flag, Result<T> (*parse)(std::string_view)) {
    MOLDAU_TRY(content, flags.take_file(flag));
    Result<T> parsed = parse(content);
    if (!parsed) return std::unexpected(std::move(parsed).error().within(flag));
    return parsed;
}

Result<ToolCommand> take_generate(ToolFlags& flags) {
    MOLDAU_TRY(topics, take_json_file(flags, "--topics-to-move-json-file", parse_topics_to_move));
    const auto list = flags.take_one({"--broker-list"});
    if (!list) return fail(Errc::invalid, "--generate needs --broker-list, such as 1,2,3");
    MOLDAU_TRY(ids, parse_broker_ids(*list));
    const std::set<NodeId> brokers(ids.begin(), ids.end());
    if (brokers.size() < ids.size()) return fail(Errc::invalid, "--broker-list names a broker twice");
    return ReassignGenerate{std::move(topics), brokers, !flags.take_switch("--disable-rack-aware")};
}

Result<> check_targets(const Reassignment& wanted) {
    if (wanted.replicas.empty()) return fail(Errc::invalid, "the file names no partition");
    for (const auto& [name, replicas] : wanted.replicas)
        if (replicas.empty() || std::set(replicas.begin(), replicas.end()).size() < replicas.size())
            return fail(Errc::invalid, fmt::format("{} needs replicas, each on a different broker", to_text(name)));
    return {};
}

Result<ToolCommand> take_file_action(ToolFlags& flags, const std::string& action) {
    MOLDAU_TRY(wanted, take_json_file(flags, "--reassignment-json-file", parse_reassignment));
    if (action == "verify") return ReassignVerify{std::move(wanted), flags.take_switch("--preserve-throttles")};
    MOLDAU_TRY(timeout_ms, flags.take_number("--timeout"));
    const runtime::Duration timeout = runtime::duration_of_ms(std::max<std::int64_t>(timeout_ms.value_or(10'000), 0));
    if (action == "cancel")
        return ReassignCancel{std::move(wanted), flags.take_switch("--preserve-throttles"), timeout};
    MOLDAU_CHECK(check_targets(wanted));
    MOLDAU_TRY(throttle, flags.take_number("--throttle"));
    MOLDAU_TRY(directory_throttle, flags.take_number("--replica-alter-log-dirs-throttle"));
    return ReassignExecute{.wanted = std::move(wanted),
                           .is_additional = flags.take_switch("--additional"),
                           .may_change_factor = !flags.take_switch("--disallow-replication-factor-change"),
                           .throttle_bytes = throttle.value_or(-1),
                           .directory_throttle_bytes = directory_throttle.value_or(-1),
                           .directory_timeout = timeout};
}

}  // namespace

Result<Plan> parse_reassign_tool(const Words& arguments) {
    ToolFlags flags(
        arguments, {"--generate", "--execute", "--verify", "--cancel", "--list", "--additional", "--preserve-throttles",
                    "--disable-rack-aware", "--disallow-replication-factor-change"});
    MOLDAU_TRY(action, flags.take_action({"--generate", "--execute", "--verify", "--cancel", "--list"}));
    if (action == "list") return flags.finish_plan(ToolCommand(ReassignList{}));
    MOLDAU_TRY(command, action == "generate" ? take_generate(flags) : take_file_action(flags, action));
    return flags.finish_plan(std::move(command));
}

}  // namespace moldau::cli
