#include <algorithm>
#include <iterator>

#include <moldau/node/directory_report.h>
#include <moldau/storage/tail_files.h>

namespace moldau::node {

Result<std::vector<storage::SavedTail>> list_saved_tails(runtime::Disk& disk,
                                                         std::span<const DirectoryReport> directories) {
    std::vector<storage::SavedTail> all;
    for (const DirectoryReport& directory : directories) {
        if (directory.is_offline) continue;
        MOLDAU_TRY(tails, storage::list_saved_tails(disk, directory.path));
        std::ranges::copy_if(tails, std::back_inserter(all), storage::is_reported);
    }
    return all;
}

}  // namespace moldau::node
