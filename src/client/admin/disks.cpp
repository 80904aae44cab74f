#include <algorithm>

#include <moldau/client/admin/disks.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/storage/log_directory.h>

namespace moldau::client {

using protocol::ErrorCode;
using storage::LogDirectory;

runtime::Task<Outcome<std::vector<UnusableDisk>>> fetch_unusable_disks(Session& session, NodeId broker) {
    const protocol::DescribeLogDirsRequest request;  // names no partitions
    CLI_CO_TRY(answer, co_await session.call(request));
    if (answer->error_code != ErrorCode::none)
        co_return std::unexpected(failure_of(answer->error_code, "the log directories"));
    std::vector<UnusableDisk> disks;
    for (const auto& directory : answer->results) {
        if (directory.error_code == ErrorCode::kafka_storage_error)
            disks.push_back({directory.log_dir.str(), 0, broker, true});
        if (directory.error_code != ErrorCode::none || directory.total_bytes < 0) continue;  // older brokers tell none
        const std::int64_t reserve = std::min<std::int64_t>(
            LogDirectory::max_reserve_bytes, directory.total_bytes / std::int64_t{LogDirectory::reserve_share});
        if (directory.usable_bytes <= reserve)
            disks.push_back({directory.log_dir.str(), directory.usable_bytes, broker});
    }
    co_return disks;
}

}  // namespace moldau::client
