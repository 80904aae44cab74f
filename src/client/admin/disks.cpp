#include <moldau/client/admin/disk_layout.h>
#include <moldau/client/admin/disks.h>
#include <moldau/protocol/messages/describe_log_dirs.h>

namespace moldau::client {

using protocol::ErrorCode;

runtime::Task<Outcome<std::vector<UnusableDisk>>> fetch_unusable_disks(Session& session, NodeId broker) {
    const protocol::DescribeLogDirsRequest request;  // names no partitions
    CLI_CO_TRY(answer, co_await session.ask(request, "the log directories"));
    std::vector<UnusableDisk> disks;
    for (const auto& directory : answer->results) {
        if (directory.error_code == ErrorCode::kafka_storage_error)
            disks.push_back({directory.log_dir.str(), 0, broker, true});
        if (directory.error_code != ErrorCode::none) continue;
        const Disk disk{directory.log_dir.str(), directory.total_bytes, directory.usable_bytes};
        if (disk.is_full() || disk.free_bytes < disk.total_bytes / 10)
            disks.push_back({disk.path, disk.free_bytes, broker, false, !disk.is_full()});
    }
    co_return disks;
}

}  // namespace moldau::client
