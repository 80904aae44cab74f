#include "moves/move_file.h"

#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/text_encoding.h>
#include <moldau/protocol/text.h>

namespace moldau::cli {
namespace {

bool is_id(const boost::json::value& value) {
    return value.is_int64() && value.get_int64() >= 0 && value.get_int64() <= INT32_MAX;
}

enum class LogDirs : std::uint8_t { any, named };

Result<> add_directories(const boost::json::array& paths, const TopicPartition& name, LogDirs log_dirs,
                         Reassignment& targets) {
    const BrokerIds& replicas = targets.replicas.at(name);
    if (log_dirs == LogDirs::named && paths.size() != replicas.size())
        return fail(Errc::invalid, "\"log_dirs\" must have a path or \"any\" for each replica");
    for (std::size_t i = 0; i < paths.size(); ++i) {
        if (paths[i] == "any") continue;
        if (log_dirs == LogDirs::any)
            return fail(Errc::invalid, "\"log_dirs\" may only hold \"any\"; use --broker with --log-dir");
        if (!paths[i].is_string() || paths[i].get_string().size() > protocol::max_text_bytes)
            return fail(Errc::invalid, "\"log_dirs\" must be a list of paths");
        targets.directories[{replicas[i], name}] = std::string_view(paths[i].get_string());
    }
    return {};
}

Result<> add_target(const boost::json::value& entry, LogDirs log_dirs, Reassignment& targets) {
    const auto topic = string_member(entry, "topic");
    const auto index = integer_member(entry, "partition");
    const boost::json::array* ids = array_member(entry, "replicas");
    if (!topic || topic->empty() || topic->size() > protocol::max_text_bytes)
        return fail(Errc::invalid, "\"topic\" must be the name of a topic");
    if (!index || !is_id(*index)) return fail(Errc::invalid, "\"partition\" must be a number, 0 or greater");
    if (ids == nullptr || !std::all_of(ids->begin(), ids->end(), is_id))
        return fail(Errc::invalid, "\"replicas\" must be a list of broker ids, such as [1,2,3]");
    BrokerIds replicas;
    for (const boost::json::value& id : *ids) replicas.emplace_back(static_cast<std::int32_t>(id.get_int64()));
    const TopicPartition name{std::string(*topic), static_cast<std::int32_t>(*index)};
    if (!targets.replicas.emplace(name, std::move(replicas)).second)
        return fail(Errc::invalid, fmt::format("{} is listed twice", to_text(name)));
    const boost::json::array* paths = array_member(entry, "log_dirs");
    return paths == nullptr ? Result<>() : add_directories(*paths, name, log_dirs, targets);
}

Result<Reassignment> parse_targets(std::string_view text, LogDirs log_dirs) {
    MOLDAU_TRY(decoded, decode_text(text, Charset::utf_8));
    MOLDAU_TRY(document, parse_json(decoded));
    const boost::json::array* entries = array_member(document, "partitions");
    if (entries == nullptr) return fail(Errc::invalid, "it has no list \"partitions\"");
    if (integer_member(document, "version").value_or(1) != 1) return fail(Errc::invalid, "\"version\" must be 1");
    Reassignment targets;
    for (std::size_t i = 0; i < entries->size(); ++i)
        if (Result<> added = add_target((*entries)[i], log_dirs, targets); !added)
            return std::unexpected(std::move(added).error().within(fmt::format("entry {} of partitions", i + 1)));
    return targets;
}

}  // namespace

Result<std::map<TopicPartition, BrokerIds>> parse_move_file(std::string_view text) {
    MOLDAU_TRY(targets, parse_targets(text, LogDirs::any));
    return std::move(targets.replicas);
}

Result<Reassignment> parse_reassignment(std::string_view text) {
    return parse_targets(text, LogDirs::named);
}

std::string move_file_of(const Moves& moves, const std::vector<DiskMove>& disk_moves) {
    Json json;
    json.begin_object().field("version", 1).key("partitions").begin_array();
    for (const auto& [name, move] : moves) {
        json.begin_object().field("topic", name.topic).field("partition", name.partition);
        json.array_field("replicas", move.to).array_field("current_replicas", move.from);
        json.field("size_bytes", move.size_bytes).end_object();
    }
    if (!disk_moves.empty()) json.end_array().key("disk_moves").begin_array();
    for (const DiskMove& move : disk_moves) {
        json.begin_object().field("topic", move.name.topic).field("partition", move.name.partition);
        json.field("broker", move.broker.value()).field("from", move.from).field("to", move.to);
        json.field("size_bytes", move.size_bytes).end_object();
    }
    return json.end_array().end_object().take() + "\n";
}

}  // namespace moldau::cli
