// kafka-metadata-shell, as far as scripts use it to count the registered brokers.

#include "kafka_tools/tools.h"
#include "storage/metadata_log.h"

namespace moldau::cli {
namespace {

/// Scripts for Confluent's image name its data directory. Moldau's image uses that only if a volume is mounted there.
Result<StoredMetadata> read_metadata_in_image(runtime::Disk& disk, const std::string& directory) {
    for (const std::string& each : {directory, std::string("/var/lib/moldau/data")}) {
        MOLDAU_TRY(is_formatted, disk.exists(runtime::join_path(each, "meta.properties")));
        if (is_formatted) return read_stored_metadata(disk, each);
        if (directory != "/var/lib/kafka/data") break;
    }
    return fail(Errc::not_found, fmt::format("{} is not a log directory", directory));
}

}  // namespace

Result<Plan> parse_metadata_shell(const Words& arguments) {
    ToolFlags flags(arguments, {});
    const std::string file = flags.take_one({"--snapshot"}).value_or("");
    const std::size_t end = file.rfind("/__cluster_metadata-0/");
    if (end == std::string::npos || !file.ends_with(".log"))
        return fail(Errc::invalid, "--snapshot must name a segment, as in DIRECTORY/__cluster_metadata-0/NUMBER.log");
    const Words command = flags.take_operands();
    if (command != Words{"ls", "/brokers"} && command != Words{"ls", "/image/cluster/brokers"})
        return fail(Errc::invalid, "only 'ls /brokers' is supported; 'moldau log dump' prints the records");
    MOLDAU_CHECK(flags.check_all_taken());
    return Plan{.connect = {}, .command = ToolCommand(StoredBrokersTool{file.substr(0, end)})};
}

ToolTask run_tool(const Context& context, const StoredBrokersTool& asked) {
    runtime::Disk& disk = context.world.disk;
    const auto stored = co_await runtime::run_blocking(
        disk, context.world.shard, [&] { return read_metadata_in_image(disk, asked.log_directory); });
    if (!stored) co_return failed(FailureKind::other, stored.error().message);
    for (const auto& [id, broker] : stored->image.brokers) context.print(fmt::format("{}\n", id));
    co_return Outcome<>();
}

}  // namespace moldau::cli
