#include <algorithm>

#include <moldau/client/admin/disk_layout.h>
#include <moldau/storage/log_directory.h>

namespace moldau::client {

bool Disk::is_full() const {
    using storage::LogDirectory;
    const std::int64_t reserve_bytes = std::min<std::int64_t>(LogDirectory::max_reserve_bytes,
                                                              total_bytes / std::int64_t{LogDirectory::reserve_share});
    return total_bytes > 0 && free_bytes <= reserve_bytes;
}

std::vector<DiskMove> running_disk_moves(const Disks& disks) {
    std::vector<DiskMove> moves;
    for (const auto& [broker, own] : disks) {
        for (const Disk& target : own) {
            for (const auto& [name, copied_bytes] : target.arriving) {
                const auto source =
                    std::ranges::find_if(own, [&](const Disk& each) { return each.replicas.contains(name); });
                if (source == own.end()) continue;
                const std::int64_t size = source->replicas.at(name);
                moves.push_back(
                    {name, broker, source->path, target.path, size, std::max<std::int64_t>(size - copied_bytes, 0)});
            }
        }
    }
    return moves;
}

}  // namespace moldau::client
