#include <algorithm>
#include <iterator>

#include <moldau/node/directory_report.h>

namespace moldau::node {

Result<std::vector<storage::SavedTail>> list_saved_tails(runtime::Disk& disk,
                                                         std::span<const DirectoryReport> directories) {
    std::vector<storage::SavedTail> all;
    for (const DirectoryReport& directory : directories) {
        if (directory.is_offline) continue;
        MOLDAU_TRY(tails, storage::list_saved_tails(disk, directory.path));
        std::ranges::move(tails, std::back_inserter(all));
    }
    return all;
}

}  // namespace moldau::node
