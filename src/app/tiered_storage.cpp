#include "tiered_storage.h"

#include <thread>

#include <moldau/metadata/tiered_topics.h>
#include <moldau/objects/settings.h>
#include <moldau/posix/private_files.h>
#include <moldau/posix/workers.h>

namespace moldau::app {
namespace {

// Threads start only when they are needed.
constexpr unsigned upload_threads = 4;
constexpr unsigned request_threads = 32;

Result<std::unique_ptr<TieredStorage>> open_store_in(BrokerOptions& options, runtime::Disk& disk,
                                                     const security::Host& host) {
    MOLDAU_TRY(settings, objects::read_store_settings(options.node.file, host));
    options.warnings.insert(options.warnings.end(), settings.warnings.begin(), settings.warnings.end());
    MOLDAU_TRY(store, objects::open_store(settings, disk, host));
    if (const auto* directory = std::get_if<objects::DirectorySettings>(&settings.backend)) {
        // Other clusters may have other prefixes. A hung share must delay neither the start nor the stop.
        const std::string folder = settings.key_prefix.substr(0, settings.key_prefix.rfind('/') + 1);
        std::thread(posix::hide_from_others, runtime::join_path(directory->root, folder)).detach();
    }
    return std::make_unique<TieredStorage>(std::move(store), std::move(settings.key_prefix),
                                           posix::make_workers("upload", upload_threads),
                                           posix::make_workers("download", request_threads));
}

}  // namespace

std::unique_ptr<TieredStorage> open_tiered_storage(BrokerOptions& options, runtime::Disk& disk,
                                                   const security::Host& host) {
    if (!options.node.is_broker || !metadata::has_remote_storage(options.node.file)) return nullptr;
    auto storage = open_store_in(options, disk, host);
    if (storage) return std::move(*storage);
    options.warnings.push_back(
        fmt::format("tiered storage is off, and replicas of tiered topics stay offline: {}", storage.error().message));
    // Not "false", which is the operator's way to say that health must not miss the store.
    options.node.file.erase(std::string(metadata::remote_storage_key));
    return nullptr;
}

}  // namespace moldau::app
