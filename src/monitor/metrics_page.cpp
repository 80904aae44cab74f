#include "metrics_page.h"

#include <moldau/base/log.h>
#include <moldau/base/version.h>
#include <moldau/config/config_def.h>
#include <moldau/metrics/snapshot.h>
#include <moldau/posix/process_usage.h>
#include <moldau/runtime/async.h>
#include <moldau/storage/saved_tail.h>

#include "cluster_metrics.h"
#include "group_metrics.h"
#include "kafka/names.h"
#include "partition_metrics.h"
#include "share_metrics.h"

namespace moldau::monitor {

using metrics::Type;
using runtime::Task;

namespace {

/// Their series take about 20 MB.
constexpr std::size_t many_offsets = 100'000;

/// What only the system knows.
struct SystemNumbers {
    posix::ProcessUsage process;
    std::map<std::string, runtime::DiskSpace> space;  ///< of the directories that are online
    Result<std::vector<storage::SavedTail>> tails;
};

/// With the names that Prometheus' client libraries give them, so that common dashboards find them.
void add_process_metrics(Page& page, const posix::ProcessUsage& usage, Timestamp started_at, runtime::Duration uptime) {
    page.add("process_cpu_seconds_total", Type::counter, "Processor time of this process.",
             std::chrono::duration<double>(usage.cpu_time).count());
    page.add("process_resident_memory_bytes", Type::gauge, "Memory that this process keeps in RAM.",
             usage.resident_bytes);
    page.add("process_virtual_memory_bytes", Type::gauge, "Address space of this process.", usage.virtual_bytes);
    page.add("process_open_fds", Type::gauge, "Open files and connections.", usage.open_files);
    page.add("process_max_fds", Type::gauge, "Files and connections that may be open.", usage.max_open_files);
    page.add("process_start_time_seconds", Type::gauge, "Start time of this process, in seconds since 1970.",
             static_cast<double>(started_at.value()) / 1000);
    page.add("moldau_disk_read_bytes_total", Type::counter, "Bytes that this process has read from devices.",
             usage.disk_read_bytes);
    page.add("moldau_disk_written_bytes_total", Type::counter, "Bytes that this process has written to devices.",
             usage.disk_written_bytes);
    page.add("moldau_uptime_seconds", Type::gauge, "Time since the start of this process.",
             std::chrono::duration<double>(uptime).count());
}

void add_directory_metrics(Page& page, std::span<const node::DirectoryReport> directories,
                           const std::map<std::string, runtime::DiskSpace>& space,
                           const std::map<std::string, std::uint64_t>& used) {
    const auto add = [&page](std::string_view name, std::string_view help, const Page::Labeled& by_path) {
        page.add_labeled(name, help, "directory", by_path);
    };
    Page::Labeled free;
    Page::Labeled total;
    Page::Labeled offline;
    for (const auto& [path, bytes] : space) {
        free.emplace_back(path, bytes.free_bytes);
        total.emplace_back(path, bytes.total_bytes);
    }
    for (const node::DirectoryReport& directory : directories)
        offline.emplace_back(directory.path, directory.is_offline);
    add("moldau_log_directory_free_bytes", "Free space of the file system that holds the log directory.", free);
    add("moldau_log_directory_total_bytes", "Size of the file system that holds the log directory.", total);
    add("moldau_log_directory_used_bytes", "Size of the segments in the log directory.", {used.begin(), used.end()});
    add("moldau_log_directory_offline", "1 if the log directory has failed.", offline);
}

void add_tail_metrics(Page& page, const Result<std::vector<storage::SavedTail>>& tails, const node::View& view) {
    if (tails)
        page.add("moldau_saved_tails", Type::gauge, "Saved tails: records that a replica had to remove from its log.",
                 tails->size());
    std::size_t unsaved = 0;
    for (const auto& [key, partition] : view.partitions) unsaved += partition->copying.has_unsaved_tail() ? 1U : 0U;
    page.add("moldau_unsaved_tails", Type::gauge, "Replicas that do not follow because they cannot save their tail.",
             unsaved);
}

void add_node_info(Page& page, const node::Node& node) {
    if (node.cluster_id().empty()) return;  // the directories are not open yet
    static constexpr std::string_view name = "moldau_node_info";
    const std::string labels = metrics::label("cluster_id", node.cluster_id()) + "," +
                               metrics::label("node_id", std::to_string(node.options().id.value()));
    page.add(name, Type::gauge, "Cluster and id of this node.", 1,
             [labels](std::string& out, std::size_t /*at*/) { metrics::write_sample(out, name, labels, 1); });
}

void add_unreachable_brokers(Page& page, const std::vector<NodeId>& brokers) {
    Page::Labeled ids;
    for (const NodeId id : brokers) ids.emplace_back(std::to_string(id.value()), 1);
    page.add_labeled("moldau_broker_unreachable", "1 for each broker to which this node fails to connect.", "node_id",
                     std::move(ids));
}

bool is_enabled(const metadata::ConfigView& config, std::string_view setting) {
    return metadata::parse_boolean(config.broker_value(setting).value_or("false"));
}

GroupDetail group_detail_of(const metadata::ConfigView& config) {
    const std::string detail = config.broker_value("moldau.metrics.group.detail").value_or("");
    if (detail == "group") return GroupDetail::group;
    return detail == "topic" ? GroupDetail::topic : GroupDetail::partition;
}

}  // namespace

Task<Page> make_metrics_page(const runtime::World& world, runtime::Shard& control, node::Node& node, Phase phase,
                             Timestamp started_at, ScrapeHistory& history) {
    runtime::Shard& home = world.shard(0);
    const node::NodeOptions& options = node.options();
    const bool is_ready = unready_reason(node, home, phase).empty();
    Page page;
    page.add_labeled("moldau_build_info", "Version of the broker.", "version", {{std::string(program_version), 1}});
    add_node_info(page, node);
    page.add("moldau_ready", Type::gauge, "1 if /readyz answers that the broker is ready.", is_ready ? 1 : 0);
    page.add("moldau_quorum_recovering", Type::gauge, "1 while this node recovers a lost or restored metadata log.",
             node.is_recovering() ? 1 : 0);
    page.add("moldau_stalled", Type::gauge, "1 while a disk or a thread of this broker hangs.",
             node.stall().empty() ? 0 : 1);
    page.add("moldau_cut_off_partitions", Type::gauge,
             "Partitions that this broker does not serve, because nobody confirms that it still leads them.",
             node.count_cut_off());
    if (is_ready) add_unreachable_brokers(page, node.unreachable_brokers(home.now()));

    const std::vector<node::DirectoryReport> directories = co_await node.describe_directories(home);
    const SystemNumbers system = co_await runtime::run_blocking(world.disk, home, [&disk = world.disk, &directories] {
        SystemNumbers numbers{posix::process_usage(), {}, node::list_saved_tails(disk, directories)};
        for (const node::DirectoryReport& directory : directories) {
            if (directory.is_offline) continue;
            if (const auto space = disk.space(directory.path)) numbers.space.emplace(directory.path, *space);
        }
        return numbers;
    });
    add_process_metrics(page, system.process, started_at, home.now().time_since_epoch());
    add_tail_metrics(page, system.tails, node.view(home));

    const auto snapshot = std::make_shared<metrics::Snapshot>();
    for (runtime::Shard* shard : world.shards)
        co_await runtime::call_on(home, *shard, [shard, snapshot] { snapshot->add(shard->metrics(), shard->index()); });
    co_await runtime::call_on(home, control,
                              [&control, snapshot] { snapshot->add(control.metrics(), metrics::control_shard); });
    page.add_text([snapshot](std::string& out) { snapshot->write(out); });
    const runtime::Duration counted_at = home.now().time_since_epoch();

    // A copy, since the node replaces its view while the shards are read.
    const node::View view = node.view(home);  // NOLINT(performance-unnecessary-copy-initialization)
    const metadata::ConfigView config = node.config(*view.image);
    auto statuses = co_await read_groups(home, view);
    const auto partitions = co_await read_partitions(home, view, options.id, config, directories, history.traffic);
    std::optional<QuorumNumbers> quorum = co_await read_quorum(home, node);
    add_directory_metrics(page, directories, system.space, partitions->directory_bytes);
    add_quorum_metrics(page, quorum);
    if (is_ready) add_broker_counts(page, *view.image);
    if (is_ready && node.controller().is_here()) co_await add_rule_metrics(page, home, *view.image, config);
    add_partition_metrics(page, partitions, options.is_broker);
    LeaderOffsets leader_offsets;
    if (is_ready)
        leader_offsets = co_await fetch_leader_offsets(home, node.links(home), *view.image, options.id, statuses);
    const auto groups =
        std::make_shared<const GroupNumbers>(std::move(statuses), partitions, std::move(leader_offsets));
    if (group_detail_of(config) == GroupDetail::partition && groups->offsets.size() > many_offsets &&
        !std::exchange(history.has_advised_on_detail, true))
        log::warn(
            "/metrics has two series for each of {} committed offsets; moldau.metrics.group.detail=topic adds them up",
            groups->offsets.size());
    add_group_metrics(page, groups, group_detail_of(config));
    if (is_ready) co_await add_lag_metrics(page, node, home, groups, history.lags);
    if (is_ready) co_await add_share_metrics(page, node, world, home);
    if (!is_enabled(config, "moldau.metrics.kafka.names")) co_return page;

    const auto offline = std::ranges::count_if(directories, &node::DirectoryReport::is_offline);
    const auto scrape = std::make_shared<const Scrape>(
        Scrape{.self = options.id,
               .is_broker = options.is_broker,
               .is_controller = options.is_controller,
               .phase = phase,
               .is_ready = is_ready,
               .process = system.process,
               .offline_directories = static_cast<std::size_t>(offline),
               .brokers = node::brokers_at(*view.image, options.inter_broker_listener, node::Fenced::left_out),
               .quorum = std::move(quorum),
               .partitions = partitions,
               .groups = groups,
               .recent = history.snapshots.add({counted_at, snapshot}),
               .partition_shards = world.partition_shards().size()});
    kafka::add_jmx_names(page, scrape);
    if (is_enabled(config, "moldau.metrics.kafka.exporter.names")) kafka::add_exporter_names(page, scrape);
    co_return page;
}

}  // namespace moldau::monitor
