#include "table_service.h"

#include <future>
#include <thread>

#include <moldau/lake/directory_catalog.h>
#include <moldau/lake/marker.h>
#include <moldau/lake/settings.h>
#include <moldau/metadata/tables.h>
#include <moldau/posix/disk.h>
#include <moldau/posix/private_files.h>
#include <moldau/posix/workers.h>
#include <moldau/security/crypto.h>

namespace moldau::app {
namespace {

using background::storage_timeout;

std::uint64_t unpredictable_number() {
    return std::hash<std::string>()(security::random_text());
}

/// A call to a hung share cannot be cancelled. So it gets a thread that refers to nothing of the broker.
Result<std::string> mark_in_time(const std::string& directory, const std::string& name_space) {
    const Uuid new_marker = Uuid::from_halves(unpredictable_number(), unpredictable_number());
    std::packaged_task<Result<std::string>()> mark([directory, name_space, new_marker] {
        posix::hide_from_others(runtime::join_path(directory, name_space));
        posix::PosixDisk disk;
        return lake::mark_directory(disk, directory, new_marker);
    });
    std::future<Result<std::string>> marker = mark.get_future();
    std::thread thread(std::move(mark));
    if (marker.wait_for(storage_timeout) == std::future_status::ready) {
        thread.join();
        return marker.get();
    }
    thread.detach();
    return fail(Errc::timed_out,
                fmt::format("{} has not responded within {} s; check its mount", directory, storage_timeout.count()));
}

}  // namespace

Result<std::unique_ptr<TableService>> TableService::open(BrokerOptions& options, runtime::Disk& disk,
                                                         const security::Host& host) {
    auto service = std::make_unique<TableService>();
    node::NodeOptions& node = options.node;
    const metadata::Image no_image;
    const metadata::ConfigView config(no_image, node.id, node.file);
    const auto is_set = [&config](std::string_view key) { return !config.broker_value(key).value_or("").empty(); };
    if (!node.is_broker || (!is_set("moldau.tables.catalog.uri") && !is_set("moldau.tables.directory"))) return service;

    MOLDAU_TRY(settings, lake::read_catalog_settings(node.file, host));
    service->surroundings_ = {host.wall_time, unpredictable_number};
    service->thread_count_ =
        static_cast<unsigned>(metadata::parse_integer(config.broker_value("moldau.tables.threads").value_or("1")));
    service->surroundings_.memory =
        std::make_shared<lake::MemoryBudget>(service->thread_count_ * lake::MemoryBudget::bytes_per_round);
    std::string place(metadata::table_place_prefix);
    if (settings.directory.empty()) {
        MOLDAU_TRY(catalog, lake::open_rest_catalog(settings, disk, host));
        service->catalog_ = std::move(catalog);
    } else if (const auto marker = mark_in_time(settings.directory, settings.name_space)) {
        auto catalog =
            lake::open_directory_catalog(disk, settings.directory, settings.name_space, service->surroundings_);
        service->catalog_ = lake::require_marker(std::move(catalog), disk, settings.directory, *marker);
        place += *marker;
    } else {
        options.warnings.push_back(
            fmt::format("this broker writes no tables until its next start: "
                        "moldau.tables.directory: {}",
                        marker.error().message));
        return service;
    }
    node.further_features = {std::string(metadata::tables_feature), place + "." + settings.name_space};
    options.notes.push_back(fmt::format("tables go to {}", service->catalog_->name()));
    return service;
}

tables::Options TableService::make_options() {
    if (catalog_) workers_ = posix::make_workers("table", thread_count_ + tables::max_hanging_rounds);
    const auto start_reader = [this]() -> runtime::Shard& {
        // It parses schemas, and delays no Kafka client.
        reader_.emplace(posix::ShardsOptions{.count = 1, .slow_turn_limit = std::chrono::seconds(1)}).start();
        return (*reader_)[0];
    };
    return {catalog_.get(), surroundings_, workers_.get(), thread_count_, start_reader};
}

void TableService::join() {
    if (reader_) {
        reader_->stop();
        reader_->join();
    }
    workers_.reset();
}

}  // namespace moldau::app
